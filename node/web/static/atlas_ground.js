// Paints the ground of a map: land, water, roads, borders, and as many names as have room.
// A box is [left, top, right, bottom] in pixels. A scale is in pixels for a degree of latitude.
const DEGREE_KM = 111.2;
const LINE_PX = 14;
const ROADS_FROM_SCALE = 70;
const SMALL_TOWNS_FROM_SCALE = 130;
const LARGE_TOWN = 100_000; // people
const SMALL_TOWN = 25_000;
const BUTTONS_PX = [50, 130];
const language = document.documentElement.lang;

const overlaps = (one, other) => one[0] < other[2] && other[0] < one[2] && one[1] < other[3] && other[1] < one[3];
const widen = ([left, top, right, bottom], gap) => [left - gap, top - gap, right + gap, bottom + gap];

export async function loadGround() {
  const response = await fetch(new URL("atlas.json", import.meta.url));
  const { layers, countries, towns } = await response.json();
  return {
    paths: Object.fromEntries(Object.entries(layers).map(([name, commands]) => [name, new Path2D(commands)])),
    countries: countries.map(({ names, points }) => ({ name: names[language].toUpperCase(), points })),
    towns: towns.map(([latitude, longitude, people, uzbek, russian]) => {
      return { point: [latitude, longitude], people, name: language === "ru" ? russian : uzbek };
    }),
  };
}

// No label covers one of the `taken` boxes. The places at the `marked` points are named first, and all others also
// keep off the `crossed` boxes. `names` are those that locations have taught.
export function paintGround(atlas, { taken = [], crossed = [], names = [], marked = new Set() }) {
  const canvas = atlas.frame.querySelector("canvas");
  [canvas.width, canvas.height] = [atlas.width * devicePixelRatio, atlas.height * devicePixelRatio];
  if (!atlas.ground) return;
  const pen = canvas.getContext("2d");
  const style = getComputedStyle(atlas.frame);
  const colourOf = name => style.getPropertyValue(`--${name}`);
  pen.scale(devicePixelRatio, devicePixelRatio);
  pen.lineJoin = "round";
  paintLayers(atlas, pen, colourOf);

  const labels = new Labels(atlas, pen, colourOf, style.fontFamily, taken);
  const isMarked = place => marked.has(String(place.point));
  const isNear = atlas.scale >= SMALL_TOWNS_FROM_SCALE;
  const towns = atlas.ground.towns.filter(town => !isMarked(town));
  labels.writeScale();
  for (const place of names.filter(isMarked)) labels.writeTaught(place, 0);
  for (const town of atlas.ground.towns.filter(isMarked)) labels.writeTown(town, 0);
  labels.taken = labels.taken.concat(crossed);
  for (const country of atlas.ground.countries) labels.writeCountry(country);
  for (const town of towns.filter(town => town.people >= LARGE_TOWN)) labels.writeTown(town, 5);
  for (const place of names.filter(place => isNear && !isMarked(place))) labels.writeTaught(place, 3);
  for (const town of towns) if (town.people < LARGE_TOWN && (isNear || town.people >= SMALL_TOWN)) labels.writeTown(town, 9);
}

function paintLayers(atlas, pen, colourOf) {
  const unit = atlas.scale / 1000; // the paths are in thousandths of a degree
  const matrix = new DOMMatrix([unit * atlas.narrowing, 0, 0, -unit, ...atlas.toPixel([0, 0])]);
  const project = name => {
    const projected = new Path2D();
    projected.addPath(atlas.ground.paths[name], matrix);
    return projected;
  };
  const fill = (name, colour) => {
    pen.fillStyle = colourOf(colour);
    pen.fill(project(name), "evenodd");
  };
  const stroke = (name, colour, lineWidth) => {
    Object.assign(pen, { strokeStyle: colourOf(colour), lineWidth });
    pen.stroke(project(name));
  };
  const hasAllRoads = atlas.scale >= ROADS_FROM_SCALE;
  fill("country", "land");
  stroke("regions", "region-line", 0.9);
  fill("lakes", "water");
  stroke("rivers", "water", hasAllRoads ? 2.2 : 1.2);
  if (hasAllRoads) stroke("roads", "road", 1.1);
  stroke("main_roads", "main-road", hasAllRoads ? 1.8 : 0.9);
  stroke("borders", "region-line", 1.1);
  stroke("country", "border", 1.3);
}

// Writes each name only if it has room, so the most important must come first.
class Labels {
  constructor(atlas, pen, colourOf, family, taken) {
    Object.assign(this, { atlas, pen, colourOf, family });
    this.taken = [...taken, [atlas.width - BUTTONS_PX[0], 0, atlas.width, BUTTONS_PX[1]]];
    pen.textBaseline = "middle";
  }

  isFree(box, gap) {
    const isInside = Math.min(box[0], box[1], this.atlas.width - box[2], this.atlas.height - box[3]) > 2;
    return isInside && !this.taken.some(other => overlaps(widen(box, gap), other));
  }

  widthOf(text, font) {
    this.pen.font = `${font} ${this.family}`;
    return this.pen.measureText(text).width;
  }

  write(text, box, colour) {
    Object.assign(this.pen, { fillStyle: this.colourOf(colour), strokeStyle: this.colourOf("land"), lineWidth: 3 });
    this.pen.strokeText(text, box[0], box[1] + LINE_PX / 2);
    this.pen.fillText(text, box[0], box[1] + LINE_PX / 2);
    this.taken.push(box);
  }

  // Writes a name beside its dot, or if `gap` is 0, within `reach` of the record that stands on it.
  writeBeside(point, text, { font, colour, gap, reach = [16] }) {
    const [x, y] = this.atlas.toPixel(point);
    const dot = widen([x, y, x, y], 2);
    if (!this.isFree(dot, gap || -Infinity)) return;
    const width = this.widthOf(text, font);
    const corners = (gap ? [5] : reach).flatMap(away => [
      [x + away, y - LINE_PX / 2],
      [x - away - width, y - LINE_PX / 2],
      [x - width / 2, y - away - LINE_PX],
      [x - width / 2, y + away],
    ]);
    const box = corners.map(([left, top]) => [left, top, left + width, top + LINE_PX]).find(one => this.isFree(one, gap));
    if (!box) return;
    this.write(text, box, colour);
    this.taken.push(dot);
    this.pen.beginPath();
    this.pen.arc(x, y, 2.2, 0, 2 * Math.PI);
    this.pen.fill();
  }

  writeTown({ point, name, people }, gap) {
    const isLarge = people >= LARGE_TOWN || !gap;
    this.writeBeside(point, name, { font: isLarge ? "500 12px" : "11px", colour: isLarge ? "ink" : "quiet", gap });
  }

  writeTaught({ point, name }, gap) {
    this.writeBeside(point, name, { font: "italic 500 12px", colour: "accent", gap, reach: [16, 28] });
  }

  writeCountry({ name, points }) {
    const text = [...name].join("\u200a"); // hair spaces, since older browsers cannot space a canvas's letters
    const half = this.widthOf(text, "500 10px") / 2;
    const boxes = points.map(point => this.atlas.toPixel(point)).map(([x, y]) => [x - half, y - 7, x + half, y + 7]);
    const [originX, originY] = this.atlas.toPixel([0, 0]);
    const unit = this.atlas.scale / 1000;
    const isHome = (x, y) => {
      const [east, north] = [(x - originX) / unit / this.atlas.narrowing, (originY - y) / unit];
      return this.pen.isPointInPath(this.atlas.ground.paths.country, east * devicePixelRatio, north * devicePixelRatio);
    };
    const isAbroad = ([left, top, right, bottom]) => !isHome(left, (top + bottom) / 2) && !isHome(right, (top + bottom) / 2);
    const box = boxes.find(one => this.isFree(one, 4) && isAbroad(one));
    if (box) this.write(text, box, "quiet");
  }

  // A bar of a round length in the lower left corner.
  writeScale() {
    const kmPx = this.atlas.scale / DEGREE_KM;
    const km = [500, 200, 100, 50, 20, 10, 5, 2].find(length => length * kmPx < 90) ?? 1;
    const [text, bottom] = [this.atlas.frame.dataset.km.replace("{km}", km), this.atlas.height - 8];
    this.write(text, [10, bottom - LINE_PX - 3, 10 + Math.max(km * kmPx, this.widthOf(text, "11px")), bottom + 3], "quiet");
    this.pen.fillRect(10, bottom, km * kmPx, 2);
  }
}
