// A map that is moved and zoomed by touch, mouse and keyboard. A point is [latitude, longitude], and a pixel [x, y].
import { loadGround, paintGround } from "./atlas_ground.js";

export const COUNTRY = [[45.8, 55.7], [36.9, 73.5]];
export const SCALE_MAX = 12_000; // pixels for a degree of latitude: a pixel is then about ten metres
const NARROWING = Math.cos((41.3 * Math.PI) / 180); // a degree of longitude in the middle of the country
const DRAG_PX = 6; // a finger that moves less has tapped
const KEY_PX = 60;
const ZOOM_STEP = 1.8;
const RETRY_MS = 5000;
const KEY_MOVES = { ArrowLeft: [1, 0], ArrowRight: [-1, 0], ArrowUp: [0, 1], ArrowDown: [0, -1] };
const KEY_ZOOMS = { "+": ZOOM_STEP, "=": ZOOM_STEP, "-": 1 / ZOOM_STEP };

const clamp = (number, least, most) => Math.min(most, Math.max(least, number));

// Returns the middle of some points, and their height and width in degrees of latitude.
function measure(points) {
  let [south, north, west, east] = [90, -90, 180, -180];
  for (const [latitude, longitude] of points) {
    [south, north] = [Math.min(south, latitude), Math.max(north, latitude)];
    [west, east] = [Math.min(west, longitude), Math.max(east, longitude)];
  }
  return { middle: [(south + north) / 2, (west + east) / 2], tall: north - south, wide: (east - west) * NARROWING };
}

// `content` has `home()`, which returns the arguments of `fit`, and `decorate()`, which draws over the ground and
// returns what the ground's labels must respect. It may have `choose(pixel)` for a click, and `renew()`.
export class Atlas {
  narrowing = NARROWING;
  centre = measure(COUNTRY).middle;
  scale = 1;
  width = 0;
  height = 0;
  isAtHome = true; // until the officer moves it, the view follows the records that arrive
  pointers = new Map();
  hasDragged = false;

  constructor(frame, content) {
    Object.assign(this, { frame, content });
    // A renewal of the screen removes whatever a script has drawn.
    this.renewals = new MutationObserver(() => this.renew());
    this.renewals.observe(frame, { subtree: true, childList: true, attributes: true });
    new ResizeObserver(() => this.renew()).observe(frame);
    matchMedia("screen and (prefers-color-scheme: dark)").addEventListener("change", () => this.draw());
    this.listenToPointers();
    this.listenToKeys();
    this.fetchGround();
  }

  async fetchGround() {
    this.ground = await loadGround().catch(() => null); // the records are drawn without it meanwhile
    if (this.ground) this.draw();
    else if (this.frame.isConnected) setTimeout(() => this.fetchGround(), RETRY_MS);
  }

  toPixel([latitude, longitude]) {
    const x = (longitude - this.centre[1]) * NARROWING * this.scale;
    return [this.width / 2 + x, this.height / 2 - (latitude - this.centre[0]) * this.scale];
  }

  toPoint([x, y]) {
    const east = (x - this.width / 2) / NARROWING / this.scale;
    return [this.centre[0] - (y - this.height / 2) / this.scale, this.centre[1] + east];
  }

  renew() {
    [this.width, this.height] = [this.frame.clientWidth, this.frame.clientHeight];
    if (!this.width) return; // it is hidden, or the screen was locked
    this.content.renew?.();
    if (this.isAtHome) this.goHome();
    else this.draw();
  }

  draw() {
    if (!this.frame.isConnected || !this.width) return;
    paintGround(this, this.content.decorate());
    this.renewals.takeRecords(); // these changes were our own
  }

  show(centre, scale) {
    const [[north, west], [south, east]] = COUNTRY;
    this.scale = this.limitScale(scale);
    this.centre = [clamp(centre[0], south - 1, north + 1), clamp(centre[1], west - 1, east + 1)];
    this.isAtHome = false;
    this.draw();
  }

  limitScale(scale) {
    const { tall, wide } = measure(COUNTRY);
    return clamp(scale, Math.min(this.height / tall, this.width / wide) * 0.6, SCALE_MAX);
  }

  // Shows all points, and at least `spanDegrees` around them.
  fit({ points, marginPx, spanDegrees = 0 }) {
    const { middle, tall, wide } = measure(points);
    const down = (this.height - 2 * marginPx) / Math.max(tall, spanDegrees);
    const across = (this.width - 2 * marginPx) / Math.max(wide, spanDegrees);
    this.show(middle, Math.min(down, across));
  }

  goHome() {
    this.fit(this.content.home());
    this.isAtHome = true;
  }

  // Zooms by a factor, and brings what is at one pixel to another.
  move(from, to, factor = 1) {
    const [latitude, longitude] = this.toPoint(from);
    const scale = this.limitScale(this.scale * factor);
    const [right, down] = [to[0] - this.width / 2, to[1] - this.height / 2];
    this.show([latitude + down / scale, longitude - right / NARROWING / scale], scale);
  }

  pixelOf(event) {
    const { left, top } = this.frame.getBoundingClientRect();
    return [event.clientX - left, event.clientY - top];
  }

  // Returns the middle between the fingers, and how far they are apart.
  grip() {
    const [first, second = first] = this.pointers.values();
    const middle = [(first[0] + second[0]) / 2, (first[1] + second[1]) / 2];
    return { middle, gap: Math.hypot(first[0] - second[0], first[1] - second[1]) || 1 };
  }

  drag(event) {
    const [start, pixel] = [this.pointers.get(event.pointerId), this.pixelOf(event)];
    if (!start) return;
    this.hasDragged ||= Math.hypot(pixel[0] - start[0], pixel[1] - start[1]) > DRAG_PX;
    if (!this.hasDragged) return;
    this.frame.setPointerCapture(event.pointerId);
    const before = this.grip();
    this.pointers.set(event.pointerId, pixel);
    const after = this.grip();
    this.move(before.middle, after.middle, after.gap / before.gap);
  }

  click(event) {
    const button = event.target.closest(".zoom button");
    if (button) return this.press(button.dataset.key);
    if (!this.hasDragged || !event.detail) return this.content.choose?.(this.pixelOf(event));
    event.preventDefault(); // a drag that ends on a record does not open it
    event.stopPropagation();
  }

  listenToPointers() {
    const { frame } = this;
    frame.addEventListener("pointerdown", event => {
      if (event.button || event.target.closest("button")) return;
      if (event.isPrimary) this.hasDragged = false;
      this.pointers.set(event.pointerId, this.pixelOf(event));
    });
    frame.addEventListener("pointermove", event => this.drag(event));
    for (const type of ["pointerup", "pointercancel"]) addEventListener(type, event => this.pointers.delete(event.pointerId));
    frame.addEventListener("dragstart", event => event.preventDefault());
    frame.addEventListener("click", event => this.click(event), true);
    frame.addEventListener("dblclick", event => {
      if (this.content.choose || event.target.closest("a, button")) return;
      this.move(this.pixelOf(event), this.pixelOf(event), ZOOM_STEP);
    });
    const turnWheel = event => {
      if (!event.ctrlKey && !frame.contains(document.activeElement)) return; // the officer is scrolling past the map
      event.preventDefault();
      this.move(this.pixelOf(event), this.pixelOf(event), 2 ** clamp(-event.deltaY / 200, -0.6, 0.6));
    };
    frame.addEventListener("wheel", turnWheel, { passive: false });
  }

  listenToKeys() {
    this.frame.addEventListener("keydown", event => {
      const isForOthers = event.key === "Enter" && event.target !== this.frame;
      if (isForOthers || event.ctrlKey || event.altKey || event.metaKey || !this.press(event.key)) return;
      event.preventDefault();
      if (!event.target.matches("button")) this.frame.focus(); // a record that had the focus may be out of sight now
    });
  }

  // Does what a key stands for. Returns false if it stands for nothing.
  press(key) {
    const middle = [this.width / 2, this.height / 2];
    if (key in KEY_MOVES) this.move(middle, middle.map((pixels, axis) => pixels + KEY_MOVES[key][axis] * KEY_PX));
    else if (key in KEY_ZOOMS) this.move(middle, middle, KEY_ZOOMS[key]);
    else if (key === "0" || key === "Home") this.goHome();
    else if (key === "Enter" && this.content.choose) this.content.choose(middle);
    else return false;
    return true;
  }
}
