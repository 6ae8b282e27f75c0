// Asks for the agency's decision every few seconds. The screen is replaced only when there is something new on it.
const PAUSE_MS = 2000;

async function check(form) {
  const reply = await fetch(form.action, { method: "POST" });
  const fresh = new DOMParser().parseFromString(await reply.text(), "text/html");
  if (fresh.querySelector("[data-repeats]")) setTimeout(check, PAUSE_MS, form);
  else if (reply.ok) location.replace(reply.url);
  else document.querySelector("main").replaceWith(fresh.querySelector("main"));
}

for (const form of document.querySelectorAll("[data-repeats]")) setTimeout(check, PAUSE_MS, form);
