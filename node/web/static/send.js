// Sends files, and the forms that run a command. Questions and refusals appear in a dialog, so the typed text stays.
import { showModal, STEADY_MS } from "./cards.js";
import { dropUnusedFiles, files, forget, forms, keepFile, remember, reportAll, tell, textsOf, tokenOf, unconfirmed } from "./typed.js";

const TOO_LARGE = 413;
let connection = new AbortController();
let delivering = Promise.resolve();
let destination = null; // the screen that follows once nothing is left to send

// A request over Wi-Fi that has gone would wait for minutes.
document.addEventListener("unreached", () => {
  connection.abort(new TypeError("Failed to fetch"));
  connection = new AbortController();
});

export async function post(address, body) {
  const options = { method: "POST", body, headers: { Accept: "application/json" }, signal: connection.signal };
  return (await fetch(address, options)).json();
}

// A summary opens at its first line. The tap or key that asked for it does not also sign it.
function holdForReading(dialog) {
  const shownMs = performance.now();
  dialog.scrollTop = 0;
  dialog.addEventListener("keydown", event => {
    if (event.repeat && event.key === "Enter") event.preventDefault();
  });
  dialog.addEventListener("click", event => {
    if (event.isTrusted && performance.now() - shownMs < STEADY_MS) event.preventDefault();
  });
}

// Shows a question; gives the fields of its answer, or null.
function ask(html) {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  dialog.setAttribute("aria-labelledby", "asked");
  dialog.innerHTML = html;
  showModal(dialog);
  if (dialog.querySelector(".summary, .review")) holdForReading(dialog);
  // Another answer to an offer makes another plan, which the server draws.
  dialog.addEventListener("change", ({ target }) => {
    if (target.name.startsWith(":offer.")) target.form.requestSubmit(target.form.elements[":again"]);
  });
  // So does a checklist, but only once she has done with it: a dialog that is drawn anew would lose her next tick.
  dialog.addEventListener("input", ({ target }) => {
    const isAsShown = target.type === "radio" && target.value === "1";
    if (!target.name.startsWith(":checklist.") || isAsShown) return;
    for (const button of dialog.querySelectorAll("footer [name=':answer']")) button.remove();
    target.form.elements[":again"].hidden = false;
  });
  return new Promise(resolve => {
    let answer = null;
    dialog.querySelector("[method=dialog]").onsubmit = ({ target, submitter }) => {
      if (submitter.name) answer = textsOf(target, submitter);
    };
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(answer);
    });
  });
}

// Hands a file to the page's process, and gives the finished request. `fetch` would not tell its progress.
function upload(token, file) {
  const request = Object.assign(new XMLHttpRequest(), { responseType: "json" });
  const headers = { Accept: "application/json", "X-Name": encodeURIComponent(file.name), "X-Token": token };
  request.open("POST", "/upload");
  for (const header of Object.entries(headers)) request.setRequestHeader(...header);
  request.upload.onprogress = ({ loaded, total }) => (files.has(token) ? tell("fileschange", loaded / (total || 1)) : request.abort());
  connection.signal.onabort = () => request.abort();
  request.send(file);
  return new Promise(resolve => (request.onloadend = () => resolve(request)));
}

// A file that does not arrive stays in the tab, since a camera's photo may exist nowhere else.
async function uploadAll() {
  for (const [token, kept] of files) {
    if (kept.isConfirmed) continue;
    const { response: reply, status } = await upload(token, kept.file);
    if (reply?.dialog && !kept.wasRefused) ask(reply.dialog);
    kept.wasRefused ||= Boolean(reply?.dialog);
    kept.isConfirmed = Boolean(reply?.token);
    if (status === TOO_LARGE) dropFile(token);
    else if (!kept.isConfirmed && files.has(token)) break;
    tell("uploaded", { token, html: reply?.html ?? "" });
    tell("fileschange");
  }
  return !unconfirmed(files).length;
}

function dropFile(token) {
  files.delete(token);
  for (const [key, kept] of forms) {
    if (kept.action && kept.fields.some(([, value]) => value === token)) forms.delete(key);
    kept.fields = kept.fields.filter(([, value]) => value !== token);
  }
  dropUnusedFiles();
}

// Runs a command, and puts its questions to the officer. Gives its last reply.
async function run(action, fields) {
  const reply = await post(action, new URLSearchParams(fields));
  if (reply.locked) tell("locked");
  const answer = reply.dialog && (await ask(reply.dialog));
  return answer ? run(action, [...fields, ...answer]) : reply;
}

async function deliverNow() {
  await reportAll();
  if (!(await uploadAll())) return;
  for (const [key, { action, fields }] of forms) {
    if (!action) continue;
    const reply = await run(action, fields).catch(() => null);
    if (!reply || reply.locked) return;
    destination = reply.go ?? destination;
    forms.delete(key);
    dropUnusedFiles();
  }
  if (!destination || unconfirmed(forms).length || !("entered" in document.body.dataset)) return;
  location.assign(destination);
  destination = null;
}

// Sends all that the page's process has not confirmed, and then opens the screen `next`, if there is one.
export function deliver(next) {
  destination = next ?? destination;
  return (delivering = delivering.then(deliverNow));
}

async function send(form, button) {
  if (form.querySelector("[name=':file']")) {
    await deliver();
    if (unconfirmed(files).length) throw new Error("a file has not arrived");
  }
  if (!form.isConnected) return;
  const action = button?.getAttribute("formaction") ?? form.getAttribute("action");
  const staying = "stay" in form.dataset ? [[":stay", "1"]] : [];
  const reply = await run(action, [...textsOf(form, button), ...staying, [":once", tokenOf(form)]]);
  if (reply.line) form.dispatchEvent(new CustomEvent("refused", { detail: reply }));
  if (!reply.go || reply.locked) return;
  await forget(form);
  if (!("stay" in form.dataset)) return location.assign(reply.go);
  if (form.contains(document.activeElement)) document.activeElement.blur(); // or it would count as in use, and stay
  tell("signed", reply.receipt);
}

addEventListener("submit", async event => {
  const form = event.target;
  if (!("command" in form.dataset)) return;
  event.preventDefault();
  if (form.ariaBusy) return;
  form.ariaBusy = "true";
  try {
    await send(form, event.submitter);
  } catch {
    if ("key" in form.dataset || form.querySelector("[type=text], textarea")) remember(form);
    if (form.isConnected) await ask(document.querySelector("#unanswered").innerHTML);
  } finally {
    form.ariaBusy = null;
  }
});

addEventListener("change", ({ target }) => {
  if (!target.matches("[data-at-once]") || !target.files.length) return;
  const token = crypto.randomUUID();
  const fields = [...textsOf(target.form), [":once", token], ...[...target.files].map(file => [":file", keepFile(file)])];
  forms.set(token, { fields, screen: location.pathname, action: target.form.getAttribute("action") });
  target.value = "";
  tell("fileschange");
  deliver();
});
