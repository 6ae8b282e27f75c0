// Every screen loads this. It starts the scripts that all need, and gives keys to what is done most.
import { showModal } from "./cards.js";
import "./live.js";

function closeMenus(except) {
  for (const menu of document.querySelectorAll(".menu[open]")) {
    if (menu.contains(except)) continue;
    if (menu.contains(document.activeElement)) menu.firstElementChild.focus();
    menu.open = false;
  }
}

function search() {
  const box = document.querySelector("#search");
  box.focus();
  box.select();
}

function answerNext() {
  const next = document.querySelector("#alarms [data-open] .actions > :last-child:is(a), #alarms [data-open] form:last-child button") ?? document.querySelector("#waiting :is([name=answer], .danger)");
  if (next) next.focus();
  else location.assign("/");
}

// Files and the report open inside this window: Lock could not empty a tab of their own.
function view(link) {
  const viewer = document.querySelector("#viewer");
  const title = (viewer.ariaLabel = link.textContent || link.firstElementChild.alt);
  const content = Object.assign(document.createElement(link.dataset.view), { src: link.href, title });
  content.onerror = () => content.replaceWith(Object.assign(document.createElement("iframe"), { src: link.href, title })); // it says why
  Object.assign(viewer.querySelector("[type=button]"), { hidden: !("printable" in link.dataset), onclick: () => printWhole(content) });
  viewer.onclose = () => viewer.querySelector(":scope > :is(img, iframe)")?.remove();
  viewer.append(content);
  showModal(viewer);
}

// Print the document in a frame. A preview links to the whole document, which is then loaded and printed in its place.
function printWhole(frame) {
  const link = frame.contentDocument?.querySelector("a#whole");
  if (!link) return frame.contentWindow.print();
  frame.onload = () => {
    frame.onload = null;
    if (frame.contentDocument?.contentType === "text/html") frame.contentWindow.print(); // an error is plain text
  };
  frame.contentWindow.location.replace(link.href);
}

// A screen may cut its lists, and paper must not. So the whole lists are loaded first.
function printUncut() {
  if (!document.querySelector("[data-rest]")) return print();
  const whole = new URL(location.href);
  whole.searchParams.set("all", "2");
  whole.hash = "print";
  location.assign(whole);
}

if (location.hash === "#print") {
  history.replaceState(null, "", location.pathname + location.search);
  addEventListener("load", () => print());
}

const KEYS = { "/": search, F2: search, F4: () => location.assign("/new/seizure"), F8: answerNext };

addEventListener("keydown", event => {
  if (event.key === "Escape") closeMenus(null);
  const printButton = document.querySelector("#viewer[open] [type=button]:not([hidden])");
  if (printButton && event.code === "KeyP" && (event.ctrlKey || event.metaKey)) return event.preventDefault(), printButton.click();
  const isText = event.key === "/" && event.target.matches("input, textarea");
  if (!KEYS[event.key] || isText || event.altKey || event.ctrlKey || !document.querySelector("#search")) return;
  event.preventDefault();
  KEYS[event.key]();
});

addEventListener("focusin", event => closeMenus(event.target));
addEventListener("click", event => {
  const { target } = event;
  closeMenus(target);
  if (target.closest("[data-view]")) {
    event.preventDefault();
    view(target.closest("[data-view]"));
  }
  if (target.hash === "#why") document.querySelector("#purpose").open = true;
  if (target.closest("[data-print]")) printUncut();
  const region = target.closest(".map g[id]");
  if (region) document.querySelector(`[data-region="${region.id}"]`)?.click();
});

// "All matches" ticks every row of a list, and ends when one of them is unticked.
document.addEventListener("change", ({ target }) => {
  const all = document.querySelector("#all-matches");
  if (!all || target.form !== all.form) return;
  if (target !== all) all.checked = false;
  else for (const box of all.form.elements) if (box.name === "record") box.checked = all.checked;
});
