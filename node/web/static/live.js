// Keeps a screen up to date, without taking away what somebody is typing.
const PAUSE_MS = 150; // between two renewals, however much arrives
const CLOCKS_MS = 30_000; // clocks and links change without an arrival
const FAILURES_MAX = 3;
const page = document.body.dataset;
const entered = "entered" in page;
const windows = new BroadcastChannel("hamkor");
let changes = Number(page.changes);
let renewing = false;
let stale = false;

const hasTyping = node => [...node.querySelectorAll("input, textarea")].some(one => one.value !== one.defaultValue);
const isInUse = node => node.contains(document.activeElement) || hasTyping(node) || node.matches("[open], :has([open])");
const nameOf = node => node.id || `${node.tagName}.${node.getAttribute("class")}`;

// Makes `old` look like `fresh`. A form in use stays as it is, and typed text stays even if its card has gone.
function update(old, fresh) {
  if (old.isEqualNode(fresh) || (old.matches("form, details") && isInUse(old))) return;
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  const twins = new Map();
  const wanted = [...fresh.children];
  for (const child of [...old.childNodes]) {
    const at = child.tagName ? wanted.findIndex(one => nameOf(one) === nameOf(child)) : -1;
    if (at >= 0) twins.set(wanted.splice(at, 1)[0], child);
    else if (!child.tagName || !hasTyping(child)) child.remove();
  }
  let last = null;
  for (const child of [...fresh.childNodes]) {
    const twin = twins.get(child);
    const place = last ? last.nextSibling : old.firstChild;
    if (twin) update(twin, child);
    last = twin ?? child;
    if (last !== place && !last.contains(document.activeElement)) old.insertBefore(last, place);
  }
}

// Of many duties only some are named. One may then come without being named, or be named because another is done.
function hasNewDuty(fresh) {
  const growth = fresh.waitingCount - page.waitingCount;
  const wereAllNamed = page.waiting.split(" ").length >= Number(page.waitingCount);
  return growth > 0 || (wereAllNamed && fresh.waiting.split(" ").some(id => !page.waiting.includes(id)));
}

// A hidden window, a form and a marked record get only the frame: each reading of a record may be written down.
async function fetchScreen(whole) {
  const response = await fetch(whole ? location.href : `/frame${document.hidden ? "?hidden=1" : ""}`, { headers: { "X-Renewal": "1" } });
  if (!response.ok) return;
  const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
  if (!("entered" in fresh.body.dataset)) return leave();
  const isNow = location.pathname === "/"; // it shows every alert itself
  for (const id of ["count", "state", "key-warnings", ...(whole ? ["screen"] : isNow ? [] : ["alarms"])]) {
    update(document.getElementById(id), fresh.getElementById(id));
  }
  if (hasNewDuty(fresh.body.dataset)) ring();
  page.waiting = fresh.body.dataset.waiting;
  page.waitingCount = fresh.body.dataset.waitingCount;
  document.title = document.title.replace(/^(\(\d+\) )?/, fresh.title.match(/^\(\d+\) /)?.[0] ?? "");
  reportRead();
}

async function renew() {
  stale = true;
  if (renewing || !entered) return;
  renewing = true;
  try {
    while (stale) {
      stale = false;
      const whole = "renews" in page && !document.hidden;
      if (whole) await fetchScreen(true);
      if (!whole || location.pathname !== "/") await fetchScreen(false); // it counts what waits
      await new Promise(resolve => setTimeout(resolve, PAUSE_MS));
    }
  } finally {
    renewing = false;
  }
}

const reported = new Set();

// The sender sees "read" only once the text has stood in a visible window.
function reportRead() {
  for (const { dataset } of document.hidden ? [] : document.querySelectorAll("[data-unread]")) {
    if (!reported.has(dataset.unread)) fetch(`/r/${dataset.unread}/read`, { method: "POST" });
    reported.add(dataset.unread);
  }
}

function ring() {
  const audio = new AudioContext();
  const tone = new OscillatorNode(audio, { frequency: 587 });
  const volume = new GainNode(audio, { gain: 0.2 });
  tone.frequency.setValueAtTime(784, 0.15);
  volume.gain.setTargetAtTime(0, 0.2, 0.1);
  tone.connect(volume).connect(audio.destination);
  tone.onended = () => audio.close();
  tone.start();
  tone.stop(0.8);
}

function leave() {
  document.body.replaceChildren();
  location.replace("/");
}

function hear(state) {
  if (state.ended) document.body.replaceChildren(document.querySelector("#ended").content);
  if (!(state.changes > changes)) return;
  changes = state.changes;
  if (state.entered === entered) renew();
  else leave();
}

// One window listens for all: a browser opens only six connections to a server.
function listen() {
  const source = new EventSource("/changes");
  let state = {};
  let failures = 0;
  const spread = next => {
    state = next;
    windows.postMessage(state);
    hear(state);
  };
  windows.onmessage = () => windows.postMessage(state);
  source.onopen = () => (failures = 0);
  source.onmessage = event => spread(JSON.parse(event.data));
  source.onerror = () => {
    if (++failures < FAILURES_MAX) return;
    source.close(); // whoever takes the port next is a stranger
    spread({ ended: true });
  };
}

const renewWhileServed = () => document.querySelector("#screen") && renew();
windows.onmessage = event => hear(event.data);
windows.postMessage({}); // asks the listening window what has changed since this screen was made
navigator.locks.request("changes", () => new Promise(listen));
setInterval(renewWhileServed, CLOCKS_MS);
document.addEventListener("signed", renew);
document.addEventListener("visibilitychange", () => document.hidden || renewWhileServed());
addEventListener("pagehide", () => document.body.replaceChildren()); // "back" shows nothing from before Lock
addEventListener("pageshow", event => event.persisted && location.reload());
if ("hasAlarms" in page || document.querySelector("main > [role]")) renew(); // a signature may change what waits
reportRead();
