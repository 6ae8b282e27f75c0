// The chart of ties: places and draws it, lights up a point's neighbours, and shows the ties of a period.
import { CELL, layOut, route } from "./layout.js";

const SCALE_MIN = 0.85; // below it labels are hard to read, so the sheet scrolls instead
const chart = document.querySelector("#chart");
const sheet = chart.parentElement;
const entities = [...chart.querySelectorAll(".entity")];
const ties = [...chart.querySelectorAll(".tie")].map(group => ({
  group,
  ends: group.dataset.ends.split(" ").map(Number),
  days: group.dataset.days.trim().split(" "),
}));
const neighbours = entities.map(() => []);
for (const { ends: [a, b] } of ties) {
  neighbours[a].push(b);
  neighbours[b].push(a);
}

function draw() {
  const places = layOut(neighbours);
  places.forEach(({ x, y }, at) => entities[at].setAttribute("transform", `translate(${x} ${y})`));
  const routes = ties.map(({ ends }) => route(places[ends[0]], places[ends[1]], places));
  ties.forEach(({ group: { children: [line, count] } }, at) => {
    line.setAttribute("d", routes[at].path);
    count.setAttribute("transform", `translate(${routes[at].middle.x} ${routes[at].middle.y + 4})`);
  });
  const [left, top] = [Math.min(...places.map(p => p.x)) - CELL.width * 0.6, Math.min(...places.map(p => p.y)) - CELL.height / 2];
  const [width, height] = [Math.max(...places.map(p => p.x)) + CELL.width * 0.6 - left, Math.max(...places.map(p => p.y)) + CELL.height * 0.75 - top];
  chart.setAttribute("viewBox", `${left} ${top} ${width} ${height}`);
  chart.classList.add("placed");
  for (const label of [...chart.querySelectorAll(".entity text")].filter(one => one.getComputedTextLength() > CELL.width - 6)) {
    label.setAttribute("textLength", CELL.width - 6);
    label.setAttribute("lengthAdjust", "spacingAndGlyphs");
  }

  const whole = document.querySelector("#whole");
  const centre = places[Math.max(0, entities.findIndex(entity => entity.matches(".selected")))];
  function resize() {
    const fitting = Math.min(1.15, (sheet.offsetWidth - 4) / width, (sheet.offsetHeight - 4) / height);
    const scale = whole.checked ? fitting : Math.max(SCALE_MIN, fitting);
    whole.parentElement.hidden = fitting >= SCALE_MIN;
    chart.setAttribute("width", width * scale);
    chart.setAttribute("height", height * scale);
    sheet.scrollTo((centre.x - left) * scale - sheet.clientWidth / 2, (centre.y - top) * scale - sheet.clientHeight / 2);
  }
  whole.addEventListener("change", resize);
  addEventListener("resize", resize);
  resize();
}
if (entities.length) draw();

function light({ target }) {
  const at = entities.indexOf(target.closest(".entity"));
  chart.classList.toggle("pointed", at >= 0);
  entities.forEach((entity, other) => entity.classList.toggle("near", other === at || neighbours[other].includes(at)));
  for (const { group, ends } of ties) group.classList.toggle("near", ends.includes(at));
}
document.body.addEventListener("pointerover", light);
document.body.addEventListener("focusin", light);

chart.addEventListener("click", event => {
  const entity = event.target.closest("[data-entity]");
  if (!entity) return;
  event.preventDefault();
  const form = document.querySelector("#change");
  form.replaceChildren(Object.assign(document.createElement("input"), { type: "hidden", name: "select", value: entity.dataset.entity }));
  form.submit();
});

sheet.addEventListener("pointermove", event => {
  if (event.buttons === 1 && event.pointerType === "mouse") sheet.scrollBy(-event.movementX, -event.movementY);
});
document.querySelector("#kinds").addEventListener("change", ({ target }) => target.form.submit());

// The sliders change the drawing at once. The path, the panel and the export follow when their form is sent.
function connectSliders(form) {
  const days = form.dataset.days.split(" ");
  const [first, last] = form.querySelectorAll("[type=range]");
  const [since, until] = form.querySelectorAll("[type=hidden]");
  function show() {
    const isWhole = !since.value && !until.value;
    const tied = new Set();
    for (const { group, ends, days: own } of ties) {
      const count = own.filter(day => since.value <= day && day <= (until.value || day)).length;
      group.classList.toggle("outside", !count);
      group.lastElementChild.textContent = count > 1 ? count : "";
      if (count) ends.forEach(end => tied.add(end));
    }
    entities.forEach((entity, at) => entity.classList.toggle("outside", !(isWhole || tied.has(at) || entity.matches(".selected"))));
    for (const slider of [first, last]) slider.ariaValueText = slider.previousElementSibling.textContent = days[slider.value];
  }
  first.value = Math.max(0, days.findIndex(day => day >= since.value));
  last.value = until.value ? days.findLastIndex(day => day <= until.value) : days.length - 1;
  form.addEventListener("input", ({ target }) => {
    if (Number(first.value) > Number(last.value)) first.value = last.value = target.value;
    since.value = first.value === first.min ? "" : days[first.value];
    until.value = last.value === last.max ? "" : days[last.value];
    show();
  });
  for (const slider of [first, last]) slider.addEventListener("pointerup", () => form.submit());
  show();
}
document.querySelectorAll("#period").forEach(connectSliders);
