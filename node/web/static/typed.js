// What the officer has typed and chosen on this screen. Each change goes to the page's process, which holds it in memory.
// The form of a whole record has a `data-key`, and comes back filled in. Small forms are filled in again here.
const TEXTS = "[type=text], textarea, select";
const REPORT_MS = 15_000;
const page = document.body.dataset;
// By key: { fields, screen, isConfirmed }. One with an `action` only waits for its files, and is then sent there.
export const forms = new Map();
export const files = new Map(); // by the token that a form's field ":file" holds: { file, isConfirmed }
export const tokens = new WeakMap(); // by which a form that is sent twice is signed once
let reporting = Promise.resolve();
let nextReport = null;
let clockOffsetMs = page.now - Date.now(); // by which the page's process is ahead of this browser

export const tell = (name, detail) => document.dispatchEvent(new CustomEvent(name, { detail }));
export const valuesOf = (fields, wanted) => fields.filter(([name]) => name === wanted).map(([, value]) => value);
export const unconfirmed = map => [...map].filter(([, one]) => !one.isConfirmed);

// The fields of a form that are text. A passphrase is among them only when the form is sent.
// The pressed button is added by hand, because older browsers ignore it as an argument of FormData.
export function textsOf(form, button) {
  const fields = [...new FormData(form)].filter(([, value]) => typeof value === "string");
  return button?.name ? [...fields, [button.name, button.value]] : fields;
}

// "now" and "2 days" count from when they are typed, so a time's hidden field says when that was.
// `nowMs` is the time of the page's process, if it has just told it.
export function stampTime(field, nowMs) {
  if (nowMs) clockOffsetMs = nowMs - Date.now();
  const stamp = field.form.elements[`:${field.name}`];
  stamp.value = `${stamp.value.replace(/ ?@\d+/g, "")} @${Date.now() + clockOffsetMs}`;
}

export function keepFile(file, token = crypto.randomUUID(), isConfirmed = false) {
  files.set(token, { file, isConfirmed });
  return token;
}

export function dropUnusedFiles() {
  const used = [...forms.values()].flatMap(({ fields }) => valuesOf(fields, ":file"));
  for (const token of files.keys()) if (!used.includes(token)) files.delete(token);
  tell("fileschange");
}

async function reportOne([key, kept]) {
  const body = new URLSearchParams([...kept.fields, [":owner", page.owner], [":key", key], [":back", kept.screen]]);
  const options = { method: "POST", body, keepalive: `${body}`.length < 30_000, signal: AbortSignal.timeout(REPORT_MS) };
  kept.isConfirmed = (await fetch("/typed", options)).ok;
  if (kept.isConfirmed && kept.isEmpty && forms.get(key) === kept) forms.delete(key);
}

// What cannot be reported now waits for the next call, which live.js makes when the connection is back.
export const reportChanges = () => Promise.allSettled(unconfirmed(forms).filter(([, kept]) => !kept.action).map(reportOne));

// Out of range each attempt takes long, so all that is typed meanwhile shares the next one.
export const reportAll = () => (nextReport ??= reporting = reporting.then(() => ((nextReport = null), reportChanges())));

function keep(form, fields, isConfirmed = false) {
  const key = form.dataset.key ?? `${location.pathname} ${form.getAttribute("action")}`;
  const screen = form.dataset.key ?? location.pathname;
  forms.set(key, { fields: [...fields, [":once", tokens.get(form) ?? ""]], screen, isConfirmed, isEmpty: !fields.length });
  dropUnusedFiles();
  return reportAll();
}

export function remember(form, isConfirmed) {
  if (!form.isConnected) return; // the screen was locked meanwhile
  const secrets = [...form.querySelectorAll("[type=password]")].map(field => field.name);
  const isEmpty = !form.dataset.key && ![...form.querySelectorAll(TEXTS)].some(field => field.value);
  keep(form, isEmpty ? [] : textsOf(form).filter(([name]) => !secrets.includes(name)), isConfirmed);
}

export const forget = form => (form.querySelector(TEXTS) ? keep(form, []) : null);

function restore(form, fields) {
  for (const field of form.querySelectorAll(TEXTS)) {
    const [text] = valuesOf(fields, field.name);
    if (!text) continue;
    field.value = text;
    if ("time" in field.dataset) form.elements[`:${field.name}`].value = valuesOf(fields, `:${field.name}`).join(" ");
    field.closest("details")?.setAttribute("open", "");
  }
  remember(form, true);
}

addEventListener("input", ({ target }) => {
  if (target.matches("[data-time]")) stampTime(target);
  if (target.form && "command" in target.form.dataset) remember(target.form);
});
addEventListener("pagehide", reportChanges);
for (const form of document.querySelectorAll("form[data-continued]")) remember(form, true);
for (const [action, fields] of Object.entries(JSON.parse(page.typed ?? "{}"))) {
  const form = [...document.forms].find(one => one.getAttribute("action") === action);
  if (form) restore(form, fields);
}
delete page.typed;
