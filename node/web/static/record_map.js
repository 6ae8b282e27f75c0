// Lays out the records on a map. None covers another: a few stand beside their place, and many become one pile.
import { Atlas, COUNTRY, SCALE_MAX } from "./atlas.js";

const PITCH_PX = 28; // between the middles of two pins
const PILE_PX = 60; // the side of a square within which records may be piled
const SQUARE_PINS = 4; // that such a square has room for
const STORY_PINS = 12; // so few records are never piled
const RINGS = 14; // of free spots around a place, which hold more pins than a pile has links
const CROSSED_PX = 16; // between the points of a route that names keep off
const HOME = { marginPx: 58, spanDegrees: 1.1 };
const frame = document.querySelector("#sheet .atlas");
const openedSpots = new Set();
let spots = [];
let names = [];
let layout = { scale: 0, pins: [] };

const pointOf = text => text.split(" ").map(Number);
const cellOf = (pixel, side) => pixel.map(pixels => Math.floor(pixels / side));
const isInSight = (x, y) => Math.min(x, y, atlas.width - x, atlas.height - y) > -PITCH_PX / 2;
const steps = Array.from({ length: 2 * RINGS + 1 }, (_, index) => (index - RINGS) * PITCH_PX);
const OFFSETS = steps.flatMap(down => steps.map(right => [-right, down]));
OFFSETS.sort((one, other) => Math.hypot(...one) - Math.hypot(...other));

function groupBy(things, keyOf) {
  const groups = new Map();
  for (const thing of things) {
    const key = keyOf(thing);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(thing);
  }
  return [...groups.values()];
}

// A record counts once, even if locations disagree and it is drawn at each.
function countOf(someSpots) {
  const linked = new Set(someSpots.flatMap(spot => spot.links.map(link => link.dataset.number ?? link.getAttribute("href"))));
  return someSpots.reduce((sum, spot) => sum + spot.count - spot.links.length, linked.size);
}

function readScreen() {
  spots = [...frame.querySelectorAll(".pin")].map(group => {
    const [style, links] = [group.getAttribute("class"), [...group.children].reverse()];
    const { at, count = links.length } = group.dataset;
    return { key: `${style} ${at}`, style, point: pointOf(at), links, count: Number(count) };
  });
  names = [...frame.querySelectorAll(".taught-names text")].map(text => {
    return { point: pointOf(text.dataset.at), name: text.textContent };
  });
  layout = { scale: 0, pins: [] };
  for (const link of frame.querySelectorAll(".pin a[transform]")) link.removeAttribute("transform");
}

// Returns a pin for each record. If a spot has more records than links, its first pin stands for the rest too.
function spread({ point, links, count }) {
  return links.map((link, index) => ({ point, link, count: index ? 1 : count - links.length + 1 }));
}

// Returns the pins of the records in one square. Only those of the same shape and colour are piled together.
function pinsOfSquare(square) {
  if (countOf(square) <= SQUARE_PINS) return square.flatMap(spread);
  const opened = square.filter(spot => openedSpots.has(spot.key));
  const groups = groupBy(square.filter(spot => !openedSpots.has(spot.key)), spot => spot.style);
  const pile = piled => [{ point: piled[0].point, link: piled[0].links[0], count: countOf(piled), piled }];
  return [...groups.flatMap(group => (countOf(group) > 1 ? pile(group) : group.flatMap(spread))), ...opened.flatMap(spread)];
}

// Returns all pins, each with its offset from its place. That depends on the zoom alone, so moving the map keeps it.
function layOut() {
  const [originX, originY] = atlas.toPixel([0, 0]);
  const fixedPixel = point => atlas.toPixel(point).map((pixels, axis) => pixels - (axis ? originY : originX));
  const squares = groupBy(spots, spot => String(cellOf(fixedPixel(spot.point), PILE_PX)));
  const pins = countOf(spots) <= STORY_PINS ? spots.flatMap(spread) : squares.flatMap(pinsOfSquare);
  const taken = new Map(); // a cell has the middle of one pin at most
  const tried = new Map(); // by place: how many of its offsets are taken
  const isFree = ([x, y]) => {
    const [column, row] = cellOf([x, y], PITCH_PX - 1);
    const near = [-1, 0, 1].flatMap(right => [-1, 0, 1].map(down => taken.get(`${column + right},${row + down}`)));
    return near.every(other => !other || Math.max(Math.abs(other[0] - x), Math.abs(other[1] - y)) >= PITCH_PX - 1);
  };
  const settle = (pin, tries) => {
    const [x, y] = fixedPixel(pin.point);
    const moved = index => [x + OFFSETS[index][0], y + OFFSETS[index][1]];
    let index = tried.get(pin.point) ?? 0;
    while (index < tries && !isFree(moved(index))) index++;
    tried.set(pin.point, index);
    if (index >= tries) return;
    taken.set(String(cellOf(moved(index), PITCH_PX - 1)), moved(index));
    pin.offset = OFFSETS[index];
  };
  for (const pin of pins) settle(pin, 1); // first those that can stand on their own place, so that no other takes it
  for (const pin of pins) if (!pin.offset) settle(pin, OFFSETS.length);
  for (const pin of pins) pin.offset ??= OFFSETS[0]; // there is no room at all
  return pins;
}

function create(tag, attributes, textContent = "") {
  const element = document.createElementNS(frame.querySelector("svg").namespaceURI, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  return Object.assign(element, { textContent });
}

// Gives a pin the shape that the legend has for it, its number or count, and a name.
function dress({ link, count, piled }) {
  const [, source, happening] = link.parentElement.classList;
  const [shapeKey, colourKey] = [source, happening].map(name => document.getElementById(`key-${name}`));
  const shape = { d: shapeKey.querySelector("path").getAttribute("d") };
  const number = link.dataset.number ?? "";
  const line = document.querySelector(`#lines [data-number="${number}"] .message`);
  const label = count > 1 ? `×${count < 1000 ? count : `${Math.floor(count / 1000)}k`}` : number;
  const what = count === 1 && line ? line.textContent : `${colourKey.textContent}, ${shapeKey.textContent}`;
  link.replaceChildren(
    create("title", {}, `${count > 1 ? `×${count}` : number} ${what}`.trim()),
    ...(count > 1 ? [create("path", { ...shape, transform: "translate(2.5 -2.5) scale(1.1)" })] : []),
    create("path", { ...shape, transform: count > 1 ? "scale(1.15)" : "scale(1)" }),
    create("text", { dy: ".36em", class: label.length > 2 ? "long" : "" }, label),
  );
  link.setAttribute("role", piled ? "button" : "link");
}

// Joins a vehicle's places, with an arrow on each leg. A leg is dashed if only the region of one end is known.
// Returns small boxes along the legs in sight.
function drawRoute(route) {
  const stops = JSON.parse(route.dataset.stops).map(([point, source]) => ({ pixel: atlas.toPixel(point), source }));
  const commands = { sure: "", unsure: "", arrows: "" };
  const crossed = new Map();
  stops.slice(1).forEach((stop, index) => {
    const [[fromX, fromY], [x, y]] = [stops[index].pixel, stop.pixel];
    const length = Math.hypot(x - fromX, y - fromY);
    commands[[stop, stops[index]].some(end => end.source === "region") ? "unsure" : "sure"] += `M${fromX} ${fromY}L${x} ${y}`;
    if (length < 1.5 * PITCH_PX) return;
    for (let done = 0; done < length; done += CROSSED_PX) {
      const [left, top] = [fromX + ((x - fromX) * done) / length, fromY + ((y - fromY) * done) / length];
      const cell = String(cellOf([left, top], CROSSED_PX));
      if (isInSight(left, top)) crossed.set(cell, [left, top, left + 1, top + 1]);
    }
    const [right, down] = [((x - fromX) / length) * 5, ((y - fromY) / length) * 5];
    const [tipX, tipY] = [(fromX + x) / 2 + 2 * right, (fromY + y) / 2 + 2 * down];
    commands.arrows += `M${tipX} ${tipY}l${down - 2 * right} ${-right - 2 * down}l${-2 * down} ${2 * right}z`;
  });
  route.replaceChildren(...Object.entries(commands).map(([name, d]) => create("path", { class: name, d })));
  return [...crossed.values()];
}

function decorate() {
  if (layout.scale !== atlas.scale) {
    for (const { link } of layout.pins) link.removeAttribute("transform");
    layout = { scale: atlas.scale, pins: layOut() };
  }
  const taken = [];
  let leaders = "";
  for (const pin of layout.pins) {
    const [placeX, placeY] = atlas.toPixel(pin.point);
    const [x, y] = [placeX + pin.offset[0], placeY + pin.offset[1]];
    if (!isInSight(x, y)) {
      pin.link.removeAttribute("transform");
      continue;
    }
    if (!pin.isDressed) dress(pin);
    pin.isDressed = true;
    pin.link.setAttribute("transform", `translate(${x} ${y})`);
    if (pin.offset.some(Boolean)) leaders += `M${x} ${y}L${placeX} ${placeY}`;
    taken.push([x - 13, y - 13, x + 13, y + 13]);
  }
  frame.querySelector(".leaders").setAttribute("d", leaders);
  const crossed = [...frame.querySelectorAll(".route")].flatMap(drawRoute);
  return { taken, crossed, names, marked: new Set(spots.map(spot => String(spot.point))) };
}

// Zooms in on a pile. If no zoom would part its records, they are spread around their place.
function openPile(piled) {
  const points = piled.map(spot => spot.point);
  const [latitude, longitude] = points[0];
  const isApart = point => Math.hypot(point[0] - latitude, point[1] - longitude) * SCALE_MAX > 2 * PILE_PX;
  frame.focus({ preventScroll: true });
  if (points.some(isApart) && atlas.scale < SCALE_MAX) return atlas.fit({ points, marginPx: HOME.marginPx });
  for (const spot of piled) openedSpots.add(spot.key);
  layout.scale = 0;
  atlas.show(points[0], atlas.scale);
}

function choosePile(event) {
  const link = event.target.closest("a");
  const piled = layout.pins.find(pin => pin.link === link)?.piled;
  if (!piled) return;
  event.preventDefault();
  openPile(piled);
}

const atlas = new Atlas(frame, {
  renew: readScreen,
  home() {
    return spots.length ? { points: spots.map(spot => spot.point), ...HOME } : { points: COUNTRY, marginPx: 0 };
  },
  decorate,
});
frame.addEventListener("click", choosePile);
frame.addEventListener("keydown", event => event.key === " " && choosePile(event));
