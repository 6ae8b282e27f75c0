// The chart of links: draws the ties, lights up an entity's neighbours, and shows what had happened by a day.
import { CELL, layOut, route } from "./layout.js";

const SCALE_MIN = 0.85; // below it labels are hard to read, so the sheet scrolls instead
const chart = document.querySelector("#chart");
const sheet = chart.parentElement;
const entities = [...chart.querySelectorAll(".entity")];
const ties = [...chart.querySelectorAll(".tie")].map(line => ({ line, ends: line.dataset.ends.split(" ").map(Number) }));
const neighbours = entities.map(() => []);
for (const { ends: [a, b] } of ties) {
  neighbours[a].push(b);
  neighbours[b].push(a);
}

// A border post is in many records that have nothing else in common: its ties are faint, and pull nothing together.
const isHub = entities.map((entity, at) => entity.matches(".Location:not(:has(.ring))") && neighbours[at].length > 3);
const places = layOut(neighbours, isHub);
places.forEach(({ x, y }, at) => entities[at].setAttribute("transform", `translate(${x} ${y})`));
for (const { line, ends } of ties) {
  line.setAttribute("d", route(places[ends[0]], places[ends[1]], places));
  line.classList.toggle("weak", ends.some(end => isHub[end]));
}
const [left, top] = [Math.min(...places.map(p => p.x)) - CELL.width * 0.6, Math.min(...places.map(p => p.y)) - CELL.height / 2];
const [width, height] = [Math.max(...places.map(p => p.x)) + CELL.width * 0.6 - left, Math.max(...places.map(p => p.y)) + CELL.height - top];
chart.setAttribute("viewBox", `${left} ${top} ${width} ${height}`);
chart.classList.add("placed");
for (const label of [...chart.querySelectorAll("text")].filter(one => one.getComputedTextLength() > CELL.width - 6)) {
  label.setAttribute("textLength", CELL.width - 6);
  label.setAttribute("lengthAdjust", "spacingAndGlyphs");
}

const whole = document.querySelector("#whole");
function resize() {
  const fitting = Math.min(1.15, (sheet.offsetWidth - 4) / width, (sheet.offsetHeight - 4) / height);
  const scale = whole.checked ? fitting : Math.max(SCALE_MIN, fitting);
  whole.parentElement.hidden = fitting >= SCALE_MIN;
  chart.setAttribute("width", width * scale);
  chart.setAttribute("height", height * scale);
  sheet.scrollTo((places[0].x - left) * scale - sheet.clientWidth / 2, (places[0].y - top) * scale - sheet.clientHeight / 2);
}
whole.addEventListener("change", resize);
addEventListener("resize", resize);
resize();

function light({ target }) {
  const at = entities.indexOf(target.closest(".entity"));
  chart.classList.toggle("pointed", at >= 0);
  entities.forEach((entity, other) => entity.classList.toggle("near", other === at || neighbours[other].includes(at)));
  for (const { line, ends } of ties) line.classList.toggle("near", ends.includes(at));
  const titles = at < 0 ? [] : [at, ...neighbours[at]].map(one => entities[one].querySelector("title").textContent);
  document.querySelector("#pointed").textContent = titles.length ? `${titles[0]} ↔ ${titles.slice(1).join(" | ")}` : "";
}
document.body.addEventListener("pointerover", light);
document.body.addEventListener("focusin", light);

chart.addEventListener("click", event => {
  const entity = event.target.closest("[data-entity]");
  if (!entity) return;
  event.preventDefault();
  const form = document.querySelector("#follow");
  form.elements.entity.value = entity.dataset.entity;
  form.submit();
});

sheet.addEventListener("pointermove", event => {
  if (event.buttons === 1 && event.pointerType === "mouse") sheet.scrollBy(-event.movementX, -event.movementY);
});

const slider = document.querySelector("#until");
const days = [...new Set(entities.map(entity => entity.dataset.day).filter(Boolean))].sort();
function showUntil() {
  const day = days[slider.value] ?? "";
  const happened = at => entities[at].dataset.day <= day;
  const shown = entities.map((entity, at) => at === 0 || (entity.dataset.day ? happened(at) : neighbours[at].some(happened)));
  entities.forEach((entity, at) => entity.classList.toggle("later", !shown[at]));
  for (const { line, ends } of ties) line.classList.toggle("later", !ends.every(end => shown[end]));
  slider.ariaValueText = slider.nextElementSibling.textContent = day;
}
slider.value = slider.max = Math.max(0, days.length - 1);
slider.addEventListener("input", showUntil);
showUntil();
