// Sends the forms that run a command. Its questions and refusals appear in a dialog, so the typed text stays.
import { forget, remember, textsOf, tokens } from "./typed.js";

const dialog = document.querySelector("dialog");
let connection = new AbortController();

// A request over Wi-Fi that has gone would wait for minutes.
document.addEventListener("unreached", () => {
  connection.abort(new TypeError("Failed to fetch"));
  connection = new AbortController();
});

export async function post(address, body, headers = {}) {
  const options = { method: "POST", body, headers: { Accept: "application/json", ...headers }, signal: connection.signal };
  return (await fetch(address, options)).json();
}

// Shows a question; gives the fields of its answer, or null.
function ask(html) {
  dialog.innerHTML = html;
  dialog.showModal();
  return new Promise(resolve => {
    let answer = null;
    dialog.onsubmit = ({ target, submitter }) => {
      if (submitter.name) answer = textsOf(target, submitter);
    };
    dialog.onclose = () => {
      dialog.replaceChildren();
      resolve(answer);
    };
  });
}

// Hands a file to the page's process. Gives the reply with its token, or null once the officer has seen why not.
export async function upload(file) {
  const unanswered = () => ({ dialog: document.querySelector("#unsent, #unanswered").innerHTML });
  const reply = await post("/upload", file, { "X-Name": encodeURIComponent(file.name) }).catch(unanswered);
  if (reply.go) location.assign(reply.go);
  else if (reply.dialog && (await ask(reply.dialog))) return upload(file); // a camera's photo may exist nowhere else
  return reply.token ? reply : null;
}

async function leave(form, address) {
  await forget(form);
  if (!("stay" in form.dataset)) return location.assign(address);
  document.activeElement.blur(); // or the form would count as in use, and stay
  document.dispatchEvent(new CustomEvent("signed"));
}

async function send(form, button) {
  await form.uploading;
  if (!tokens.has(form)) tokens.set(form, crypto.randomUUID());
  const fields = [...textsOf(form, button), [":once", tokens.get(form)]];
  for (const file of form.querySelector("[data-at-once]")?.files ?? []) {
    const reply = await upload(file);
    if (!reply) return;
    fields.push([":file", reply.token]);
  }
  for (let answer = []; answer; ) {
    fields.push(...answer);
    const reply = await post(button?.getAttribute("formaction") ?? form.getAttribute("action"), new URLSearchParams(fields));
    if (reply.go) return reply.locked ? location.assign(reply.go) : leave(form, reply.go);
    if (reply.line) return form.dispatchEvent(new CustomEvent("refused", { detail: reply }));
    answer = reply.dialog && (await ask(reply.dialog));
  }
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
    if ("key" in form.dataset || form.querySelector("[type=text], textarea")) remember(form); // now with its token
    await ask(document.querySelector("#unanswered").innerHTML);
  } finally {
    form.ariaBusy = null;
  }
});

addEventListener("change", ({ target }) => target.matches("[data-at-once]") && target.form.requestSubmit());
