// Reports each change of a form to the page's process, which holds it in memory, and fills small forms in again.
// The form of a whole record has a `data-key`, and comes back filled in.
const TEXTS = "[type=text], textarea, select";
const { owner, typed } = document.body.dataset;
const changed = new Map(); // by key, the latest state that is not reported yet
const REPORT_MS = 15_000;
export const tokens = new WeakMap(); // by which a form that is sent twice is signed once
let reporting = Promise.resolve();

// The fields of a form that are text. A passphrase is among them only when the form is sent.
// The pressed button is added by hand, because older browsers ignore it as an argument of FormData.
export function textsOf(form, button) {
  const fields = [...new FormData(form)].filter(([, value]) => typeof value === "string");
  return button?.name ? [...fields, [button.name, button.value]] : fields;
}

async function reportOne([key, change]) {
  const body = new URLSearchParams([...change.fields, [":once", tokens.get(change.form) ?? ""]]);
  await fetch("/typed", { method: "POST", body, keepalive: `${body}`.length < 30_000, signal: AbortSignal.timeout(REPORT_MS) });
  if (changed.get(key) === change) changed.delete(key);
}

// What cannot be reported now waits for the next call, which live.js makes when the connection is back.
const reportChanges = () => Promise.allSettled([...changed].map(reportOne));
export const isReported = () => !changed.size;
export const reportAll = () => (reporting = reporting.then(reportChanges)).then(isReported);

function report(form, fields) {
  const key = form.dataset.key ?? `${location.pathname} ${form.getAttribute("action")}`;
  const screen = form.dataset.key ?? location.pathname;
  changed.set(key, { form, fields: [...fields, [":owner", owner], [":key", key], [":back", screen]] });
  return reportAll();
}

export function remember(form) {
  const secrets = [...form.querySelectorAll("[type=password]")].map(field => field.name);
  const isEmpty = !form.dataset.key && ![...form.querySelectorAll(TEXTS)].some(field => field.value);
  report(form, isEmpty ? [] : textsOf(form).filter(([name]) => !secrets.includes(name)));
}

export const forget = form => (form.querySelector(TEXTS) ? report(form, []) : null);

function restore(form, fields) {
  for (const field of form.querySelectorAll(TEXTS)) {
    const text = fields.find(([name]) => name === field.name)?.[1];
    if (!text) continue;
    field.value = text;
    field.closest("details")?.setAttribute("open", "");
  }
}

addEventListener("input", ({ target }) => target.form && "command" in target.form.dataset && remember(target.form));
addEventListener("pagehide", reportChanges);
for (const [action, fields] of Object.entries(JSON.parse(typed ?? "{}"))) {
  const form = [...document.forms].find(one => one.getAttribute("action") === action);
  if (form) restore(form, fields);
}
