// What the officer has typed and chosen on this screen. Each change goes to the page's process, which holds it in memory.
// A form is always kept as the list of all its inputs, and comes back with all of them or with none. The form of a whole
// record has a `data-key`, and arrives filled in, since its lines depend on that list. Any other is filled in here.
const TEXTS = "[type=text], textarea, select";
const PROTECTION = ["sealed", ":sealed", ":readers", ":choice", ":tlp"].map(name => `[name="${name}"]:not(button)`).join();
const REPORT_MS = 15_000;
const page = document.body.dataset;
// By key: { fields, screen, isConfirmed }. One with an `action` only waits for its files, and is then sent there.
export const forms = new Map();
export const files = new Map(); // by the token that a form's field ":file" holds: { file, isConfirmed }
const tokens = new WeakMap(); // by which a form is signed once, however often and from whichever window it is sent
let reporting = Promise.resolve();
let nextReport = null;
let clockOffsetMs = page.now - Date.now(); // by which the page's process is ahead of this browser

export const tell = (name, detail) => document.dispatchEvent(new CustomEvent(name, { detail }));
export const valuesOf = (fields, wanted) => fields.filter(([name]) => name === wanted).map(([, value]) => value);
export const unconfirmed = map => [...map].filter(([, one]) => !one.isConfirmed);

export function tokenOf(form) {
  if (!tokens.get(form)) tokens.set(form, crypto.randomUUID());
  return tokens.get(form);
}

// What tells a small form from the others on its screen.
function nameOf(form) {
  const action = form.getAttribute("action");
  const position = [...document.forms].filter(other => other.getAttribute("action") === action).indexOf(form);
  return position > 0 ? `${action}#${position}` : action;
}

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
  if (history.state && !unconfirmed(forms).length) history.replaceState(null, "");
}

// What cannot be reported now waits for the next call, which live.js makes when the connection is back.
export const reportChanges = () => Promise.allSettled(unconfirmed(forms).filter(([, kept]) => !kept.action).map(reportOne));

// Out of range each attempt takes long, so all that is typed meanwhile shares the next one.
export const reportAll = () => (nextReport ??= reporting = reporting.then(() => ((nextReport = null), reportChanges())));

function keep(form, fields, isConfirmed = false) {
  const key = form.dataset.key ?? `${location.pathname} ${nameOf(form)}`;
  const screen = form.dataset.key ?? location.pathname;
  forms.set(key, { fields: [...fields, [":once", tokenOf(form)]], screen, isConfirmed, isEmpty: !fields.length });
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

const isChoice = control => control.matches("[type=checkbox], [type=radio]");

// Whether the form can take this value again. A unit may have gone, or the form may now be about something else.
function canTake(form, [name, value]) {
  const fits = control => {
    if (control.matches("select")) return [...control.options].some(option => option.value === value);
    return control.matches(TEXTS) || control.value === value;
  };
  return !value || name.startsWith(":") || [...form.elements].some(control => control.name === name && fits(control));
}

function restore(form, fields) {
  if (!fields.every(field => canTake(form, field))) return;
  const rest = [...fields]; // several texts may have one name
  for (const control of [...form.elements].filter(one => isChoice(one) || one.matches(TEXTS))) {
    const before = isChoice(control) ? control.checked : control.value;
    const position = rest.findIndex(([name, value]) => name === control.name && (!isChoice(control) || value === control.value));
    const text = position < 0 ? "" : rest.splice(position, 1)[0][1];
    if (isChoice(control)) control.checked = position >= 0;
    else control.value = text;
    if ("time" in control.dataset) form.elements[`:${control.name}`].value = valuesOf(fields, `:${control.name}`).join(" ");
    if (before !== (isChoice(control) ? control.checked : control.value)) unfold(control);
  }
  tokens.set(form, valuesOf(fields, ":once")[0]);
  remember(form, true);
}

function unfold(element) {
  for (let fold = element.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
}

// A reload may come before the report of a tick, and the text must not return without it. So the tab's history holds the
// choice of readers and mark until it is reported. It never holds the text, because a browser may write it to disk.
function holdProtection(form) {
  const choices = [...form.querySelectorAll(PROTECTION)].map(control => (isChoice(control) ? control.checked : control.value));
  history.replaceState({ ...history.state, [tokenOf(form)]: choices }, "");
}

function restoreProtection(form) {
  const choices = history.state?.[tokens.get(form)];
  if (!choices) return;
  form.querySelectorAll(PROTECTION).forEach((control, position) => {
    control[isChoice(control) ? "checked" : "value"] = choices[position];
  });
  remember(form);
}

addEventListener("input", ({ target }) => {
  if (target.matches("[data-time]")) stampTime(target);
  if (target.form && "command" in target.form.dataset) remember(target.form);
  if (target.form && target.matches(PROTECTION)) holdProtection(target.form);
});
addEventListener("pagehide", reportChanges);
for (const form of document.querySelectorAll("form[data-continued]")) {
  tokens.set(form, form.dataset.continued);
  remember(form, true);
}
for (const [name, fields] of Object.entries(JSON.parse(page.typed ?? "{}"))) {
  const form = [...document.forms].find(one => nameOf(one) === name);
  if (form) restore(form, fields);
}
[...document.forms].forEach(restoreProtection);
delete page.typed;
