// What only a paired device needs: its camera, downloads, and a guard against leaving a screen while out of range.
import { isHolding } from "./held.js";
import { files, forms, reportAll, tell, unconfirmed } from "./typed.js";
import { pointAtBanner } from "./watch.js";

const ANSWER_MS = 5000;
const unreached = document.querySelector("#unreached");
const probe = document.querySelector("[rel=icon]").href;
let isLetThrough = false;
let choicesUnderWay = 0;
let hasLostChoice = false;

// The browser would replace this screen with its own error page, and all that the tab keeps would be lost.
async function leaveIfReached(leave) {
  const options = { cache: "no-store", signal: AbortSignal.timeout(ANSWER_MS) };
  const isReached = await fetch(probe, options).catch(() => tell("lost") && false);
  if (isReached) await reportAll();
  if (!isReached || unconfirmed(files).length) return pointAtBanner();
  isLetThrough = true;
  leave();
  isLetThrough = false;
}

addEventListener("submit", event => {
  const { target: form, submitter } = event;
  if (isLetThrough || event.defaultPrevented || form.getAttribute("method") === "dialog") return;
  event.preventDefault();
  leaveIfReached(() => form.requestSubmit(submitter?.isConnected ? submitter : null));
});

addEventListener("click", event => {
  const link = event.target.closest("a[href]:not([download], [href^='#'], [href^='ntfy:'])");
  if (!link || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  leaveIfReached(() => location.assign(link.getAttribute("href"))); // on a map, `href` is no text
});

// On a slow link a reload overtakes the last report, and the form would come back with its text but its earlier readers.
addEventListener("input", async ({ target }) => {
  if (!target.matches("[type=checkbox], [type=radio], select, [name=':readers']")) return;
  choicesUnderWay++;
  await reportAll();
  hasLostChoice = unconfirmed(forms).length > 0;
  choicesUnderWay--;
});

addEventListener("beforeunload", event => {
  const wouldLoseInput = unconfirmed(forms).length && (choicesUnderWay || hasLostChoice || !unreached.hidden);
  if (!isHolding() && !unconfirmed(files).length && !wouldLoseInput) return;
  event.preventDefault();
  event.returnValue = true; // before Chrome 119, only this makes the browser ask
});

// Some versions of Android offer the camera only for an input that asks for nothing else.
addEventListener("click", ({ target }) => {
  const chooser = target.closest(".camera, label.file");
  if (!chooser || target.matches("input")) return;
  const input = chooser.parentElement.querySelector("[type=file]");
  for (const name of ["accept", "capture"]) input.removeAttribute(name);
  if (!chooser.matches(".camera")) return;
  input.accept = "image/*";
  input.setAttribute("capture", "environment");
  input.click();
});

document.querySelector("#download")?.click();
