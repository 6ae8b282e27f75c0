// The tray of a new record's files. Each is handed to the page's process as soon as it is chosen, and they add up.
import { upload } from "./send.js";
import { remember } from "./typed.js";

const tray = document.querySelector("#tray");
const form = tray?.closest("form");

function noteChange() {
  remember(form);
  form.dispatchEvent(new CustomEvent("fileschange"));
}

async function add(files) {
  for (const file of files) {
    const reply = await upload(file);
    if (reply) tray.insertAdjacentHTML("beforeend", reply.html);
  }
  noteChange();
}

form?.querySelector("[type=file]").addEventListener("change", ({ target }) => {
  const files = [...target.files];
  target.value = "";
  form.uploading = Promise.allSettled([form.uploading]).then(() => add(files));
});

tray?.addEventListener("click", ({ target }) => {
  if (!target.closest("button")) return;
  target.closest("li").remove();
  form.querySelector("[type=file]").focus();
  noteChange();
});
