// Asks for the agency's decision every few seconds. The screen is replaced only when there is something new on it.
const PAUSE_MS = 2000;

async function send(form, body) {
  const reply = await fetch(form.action, { method: "POST", body });
  return [reply, new DOMParser().parseFromString(await reply.text(), "text/html")];
}

async function check(form) {
  const [reply, fresh] = await send(form);
  if (fresh.querySelector("[data-repeats]")) setTimeout(check, PAUSE_MS, form);
  else if (reply.ok) location.replace(reply.url);
  else document.querySelector("main").replaceWith(fresh.querySelector("main"));
}

for (const form of document.querySelectorAll("[data-repeats]")) setTimeout(check, PAUSE_MS, form);

// A refusal is shown above the form as it is, because no screen may contain a passphrase.
document.querySelector("#key")?.addEventListener("submit", async event => {
  const form = event.target;
  if (event.submitter?.hasAttribute("formaction")) return;
  event.preventDefault();
  if (form.ariaBusy) return;
  form.ariaBusy = "true";
  const [reply, fresh] = await send(form, new URLSearchParams(new FormData(form))).finally(() => (form.ariaBusy = null));
  if (reply.ok) return location.replace(reply.url);
  if (!fresh.querySelector("#key")) return document.querySelector("main").replaceWith(fresh.querySelector("main"));
  document.querySelector("[role=alert]")?.remove();
  form.before(fresh.querySelector("[role=alert]"));
  form.previousElementSibling.scrollIntoView({ block: "nearest" });
});
