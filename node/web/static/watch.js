// Rings, keeps the screen on while the officer is on watch, and fills in the banner that says why a device cannot warn.
import { files, unconfirmed } from "./typed.js";

// The tab's name outlasts its screens and a restart of the station. On watch, it is followed by the versions of the
// cards that somebody has touched, which tell nothing about the alerts.
const ON_WATCH = "on watch";
const START_MS = 1000; // that a browser may take to start a sound that it allows
const REPEAT_MS = 5000;
const RECEIPT_MS = 6000;
export const ALERT_RINGS = 3;
const page = document.body.dataset;
const banner = document.querySelector("#warnings");
const audio = banner.querySelector("#silent") && new AudioContext();
const isHandheld = matchMedia("(pointer: coarse)").matches;
let hasWaited = false;
let wakeLock = null;
let rangMs = -REPEAT_MS;

const isOnWatch = () => window.name.startsWith(ON_WATCH);
const hasUntouchedCard = () => page.cards.split(" ").some(card => !window.name.includes(card));
const noteTouch = () => isOnWatch() && (window.name = `${ON_WATCH} ${page.cards}`);
export const warn = (id, isTrue) => banner.querySelector(`#${id}`)?.toggleAttribute("hidden", !isTrue);
export const pointAtBanner = () => banner.animate({ opacity: [1, 0.2, 1] }, { duration: 300, iterations: 2 });
const warnOfSilence = () => warn("silent", hasWaited && audio.state !== "running");
const isAwake = () => wakeLock && !wakeLock.released;
const warnOfSleep = () => warn("sleepy", isOnWatch() && !document.hidden && !isAwake());

// Before version 142, Chrome lets each new page vibrate only after a tap on that very page.
function warnOfStillness() {
  const mayVibrate = navigator.userActivation?.hasBeenActive ?? true;
  warn("still", isOnWatch() && isHandheld && navigator.vibrate && !mayVibrate);
}

export function ring(times) {
  if (!audio) return;
  rangMs = performance.now();
  for (let start = audio.currentTime, left = times; left > 0; start += 0.9, left--) {
    const tone = new OscillatorNode(audio, { frequency: 587 });
    const volume = new GainNode(audio, { gain: isOnWatch() ? 0.9 : 0.2 });
    tone.frequency.setValueAtTime(784, start + 0.15);
    volume.gain.setTargetAtTime(0, start + 0.2, 0.1);
    tone.connect(volume).connect(audio.destination);
    tone.start(start);
    tone.stop(start + 0.8);
  }
  vibrate(times);
}

function vibrate(times) {
  if (isOnWatch()) navigator.vibrate?.(Array(times).fill([600, 300]).flat());
}

function ringAgain() {
  if (!isOnWatch() || !hasUntouchedCard() || performance.now() - rangMs < REPEAT_MS) return;
  if (audio.state === "running") return ring(ALERT_RINGS);
  rangMs = performance.now(); // tones would pile up until the browser allows sound
  vibrate(ALERT_RINGS);
}

// A browser ends a wake lock whenever the page is hidden, and refuses one to save the battery.
// Safari grants one only during a tap, on each new page, so nothing may be awaited before the request.
async function keepAwake() {
  if (!isOnWatch()) wakeLock?.release();
  else if (!isAwake()) {
    const granted = await navigator.wakeLock?.request("screen").catch(() => null);
    if (isAwake() || !isOnWatch()) granted?.release(); // it was asked for twice, or the watch has ended meanwhile
    else wakeLock = granted;
    granted?.addEventListener("release", warnOfSleep);
  }
  warnOfSleep();
}

function resume() {
  document.documentElement.toggleAttribute("data-on-watch", isOnWatch());
  // An iPhone's silent switch mutes every other type. This one stops the officer's music, so it is only for the watch.
  if (navigator.audioSession) navigator.audioSession.type = isOnWatch() ? "playback" : "auto";
  if (document.hidden) return;
  audio.resume();
  keepAwake();
  warnOfStillness();
}

// What became of a signature on a card is said at the foot, apart from the screen. A warning stays until it is tapped.
document.addEventListener("signed", ({ detail: receipt }) => {
  for (const [textContent, isAlarm] of receipt ?? []) {
    const line = Object.assign(document.createElement("p"), { textContent, className: isAlarm ? "" : "receipt" });
    line.onclick = () => line.remove();
    banner.querySelector("#receipts").append(line);
    if (!isAlarm) setTimeout(line.onclick, RECEIPT_MS);
  }
});

document.addEventListener("fileschange", ({ detail: share }) => {
  const names = unconfirmed(files).map(([, { file }]) => file.name);
  warn("sending", names.length);
  banner.querySelector("#sending b").textContent = names.join(", ");
  if (share || !names.length) banner.querySelector("progress").value = share ?? 0;
});

if (audio) {
  audio.onstatechange = warnOfSilence;
  setTimeout(() => ((hasWaited = true), warnOfSilence()), START_MS);
  document.addEventListener("visibilitychange", resume);
  setInterval(ringAgain, REPEAT_MS / 10);
  for (const type of ["pointerdown", "keydown"]) {
    // A locked page has no card to touch, so any touch counts there.
    addEventListener(type, ({ target }) => (target.closest?.("#alarms") || !("entered" in page)) && noteTouch(), true);
  }
  addEventListener("keydown", resume);
  addEventListener("click", ({ target }) => {
    const button = target.closest("[data-watch]");
    if (button) window.name = button.dataset.watch === "on" ? `${ON_WATCH} ${page.cards}` : "";
    if (target.closest("#alarms")) noteTouch();
    resume();
    warn("no-vibration", button && isOnWatch() && isHandheld && !navigator.vibrate);
    if (button && isOnWatch()) ring(1); // so that the officer hears how loud it is
  });
  resume();
}
