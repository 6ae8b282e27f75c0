// The form for a record: shows under each line what was understood, moves on with Enter, and has the draft kept.
import "./photos.js";
import "./point.js";
import { post } from "./send.js";
import { remember, stampTime, textsOf } from "./typed.js";

const READ_AFTER_MS = 250;
const KEEP_AFTER_MS = 1000;
const FRESH_MS = 5000; // within which a time that was typed counts from the clock of the page's process
const TEXTS = ".line > :is(input[type=text], textarea)";
const form = document.querySelector("#writing");
const choicesOf = field => field.parentElement.querySelector("[type=hidden]");
const choicesIn = tokens => tokens.replace(/ ?@\d+/g, "");
const paragraph = textContent => Object.assign(document.createElement("p"), { textContent }).outerHTML;
const typedMs = new WeakMap(); // by field
let readTimer, keepTimer;

function show(field, html) {
  const reading = field.closest(".line").querySelector(".reading");
  if (reading.dataset.html !== html) reading.innerHTML = reading.dataset.html = html;
  field.ariaInvalid = reading.querySelector(".problem:not(.notice)") ? "true" : null;
  return reading;
}

// Asks what a line means. Until it is `finished`, its problems and questions wait.
async function read(field, finished) {
  if (!field.isConnected) return null; // the screen was locked
  const text = field.value;
  const chosen = choicesOf(field).value;
  const isFresh = "time" in field.dataset && Date.now() - typedMs.get(field) < FRESH_MS;
  const fields = { name: field.name, text, chosen, finished: finished ? "1" : "", is_fresh: isFresh ? "1" : "" };
  fields[":seen"] = form.elements[":seen"]?.value ?? ""; // names the record that is being corrected
  const reply = text.trim() ? await post(`/new/${form.dataset.type}/line`, new URLSearchParams(fields)).catch(() => ({})) : {};
  if (!field.isConnected || field.value !== text || choicesIn(choicesOf(field).value) !== choicesIn(chosen)) return null;
  if (isFresh && reply.now_ms && Date.now() - typedMs.get(field) < FRESH_MS) {
    typedMs.delete(field);
    stampTime(field, reply.now_ms);
    remember(form);
  }
  return show(field, (reply.html ?? "") + (reply.remarks ?? []).map(paragraph).join(""));
}

// Moves on at once, so that no letter of a fast typist is lost, and returns if the line leaves something open.
async function finish(field) {
  clearTimeout(readTimer);
  const stops = [...form.querySelectorAll("input, textarea, select, summary, .primary")];
  const next = stops.slice(stops.indexOf(field) + 1).find(one => one.checkVisibility() && (one.type === "text" || one.name !== (field.name || "to")));
  const before = next.value;
  next.focus();
  const reading = field.matches(TEXTS) ? await read(field, true) : null;
  if (!reading || document.activeElement !== next || next.value !== before) return;
  (reading.querySelector("[data-first]") ?? (field.ariaInvalid ? field : next)).focus();
}

function addEmptyLine(line) {
  if (!line.closest("[data-many]") || line.nextElementSibling?.matches(".line")) return;
  const empty = line.cloneNode(true);
  for (const input of empty.querySelectorAll("input")) input.value = input.placeholder = "";
  empty.firstElementChild.ariaRequired = null;
  empty.firstElementChild.placeholder = line.closest("[data-many]").dataset.many;
  show(empty.firstElementChild, "");
  line.after(empty);
}

function keep() {
  clearTimeout(keepTimer);
  if (keepTimer && form.isConnected) navigator.sendBeacon(`/new/${form.dataset.type}/draft`, new URLSearchParams(textsOf(form)));
  keepTimer = null;
}

function keepSoon() {
  if (form.elements[":began"]) keepTimer ??= setTimeout(keep, KEEP_AFTER_MS);
}

function fill(field, text) {
  field.value = text;
  field.dispatchEvent(new Event("input", { bubbles: true }));
  field.focus();
}

// The box "All units" ticks the others, and is ticked while they all are.
const allUnits = form.querySelector("#all-units");
const otherUnits = [...form.querySelectorAll("[name=to]")].filter(box => box.value !== allUnits?.dataset.except);
const showAllUnits = () => allUnits && (allUnits.checked = otherUnits.every(box => box.checked));
showAllUnits();

form.addEventListener("input", ({ target }) => {
  if (target === allUnits) for (const box of otherUnits) box.checked = allUnits.checked;
  showAllUnits();
  keepSoon();
  if (!target.matches(TEXTS)) return target.closest(".line") && show(target, "");
  choicesOf(target).value = "";
  typedMs.set(target, Date.now());
  addEmptyLine(target.parentElement);
  clearTimeout(readTimer);
  readTimer = setTimeout(() => read(target, document.activeElement !== target), READ_AFTER_MS);
});

form.addEventListener("change", ({ target }) => target.matches(TEXTS) && read(target, true));

form.addEventListener("click", ({ target }) => {
  if (target.dataset.object) return fill(form.elements.object, target.dataset.object);
  if (!target.dataset.choice) return;
  const field = target.closest(".line").firstElementChild;
  choicesOf(field).value += ` ${target.dataset.choice}`;
  keepSoon();
  remember(form);
  finish(field);
});

form.addEventListener("keydown", event => {
  const { key, target } = event;
  if (key === "Enter" && event.ctrlKey) form.requestSubmit();
  else if (key === "Enter" && target.matches("input:not([type=file])")) finish(target); // never signs by accident
  else if (key === "ArrowRight" && target.dataset.choice) target.nextElementSibling?.focus();
  else if (key === "ArrowRight" && "first" in target.dataset) target.querySelector("button").focus();
  else if (key === "ArrowLeft" && target.dataset.choice) target.previousElementSibling?.focus();
  else return;
  event.preventDefault();
});

function showRefusal({ line: [name, index], html }) {
  const field = form.querySelectorAll(`[name="${name}"]`)[index];
  field.closest("details")?.setAttribute("open", "");
  return show(field, html).querySelector("[data-first]") ?? field;
}

const readersProblem = form.querySelector("#readers-problem");
const showReadersProblem = text => readersProblem && Object.assign(readersProblem, { textContent: text, hidden: !text });
form.querySelector("#readers")?.addEventListener("input", () => showReadersProblem(""));

form.addEventListener("refused", ({ detail }) => {
  detail.further.forEach(showRefusal);
  showReadersProblem(detail.readers);
  showRefusal(detail).focus();
});

form.addEventListener("traychange", keepSoon);
form.addEventListener("submit", keep);
addEventListener("pagehide", keep);
if (form.elements[":began"]) history.replaceState(history.state, "", form.dataset.key); // Back and reload return here
for (const field of form.querySelectorAll(TEXTS)) {
  const isTypedTime = "time" in field.dataset && choicesOf(field).value; // a correction's other lines are the record's own
  if (field.value && (form.elements[":began"] || isTypedTime)) read(field, true);
}
