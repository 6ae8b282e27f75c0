// Sends the forms that run a command. Its questions and refusals appear in a dialog, so the typed text stays.
const dialog = document.querySelector("dialog");
const tokens = new WeakMap(); // of forms and of uploaded files

export async function post(address, body, headers = {}) {
  return (await fetch(address, { method: "POST", body, headers: { Accept: "application/json", ...headers } })).json();
}

export const textsOf = (form, button) => [...new FormData(form, button)].filter(([, value]) => typeof value === "string");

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

async function send(form, button) {
  if (!tokens.has(form)) tokens.set(form, crypto.randomUUID());
  const fields = [...textsOf(form, button), [":once", tokens.get(form)]];
  for (const file of form.querySelector("[type=file]")?.files ?? []) {
    if (!tokens.has(file)) {
      const reply = await post("/upload", file, { "X-Name": encodeURIComponent(file.name) });
      if (!reply.token) return reply.go ? location.assign(reply.go) : ask(reply.dialog);
      tokens.set(file, reply.token);
    }
    fields.push([":file", tokens.get(file)]);
  }
  for (let answer = []; answer; ) {
    fields.push(...answer);
    const reply = await post(form.getAttribute("action"), new URLSearchParams(fields));
    if (reply.go) return location.assign(reply.go);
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
    await ask(document.querySelector("#unanswered").innerHTML);
  } finally {
    form.ariaBusy = null;
  }
});

addEventListener("change", ({ target }) => target.matches("[data-at-once]") && target.form.requestSubmit());
