// What only a paired device needs: the download of what was just saved, its camera, and a guard for unsent typing.
import { isReported } from "./typed.js";

const unreached = document.querySelector("#unreached");
addEventListener("beforeunload", event => unreached.hidden || isReported() || event.preventDefault());
document.querySelector("#download")?.click();

// Some versions of Android offer the camera only for an input that asks for nothing else.
for (const input of matchMedia("(pointer: coarse)").matches ? document.querySelectorAll("label.file > input") : []) {
  const button = document.querySelector("#camera").content.firstElementChild.cloneNode(true);
  const label = input.parentElement;
  label.after(" ", button);
  label.addEventListener("click", ({ target }) => {
    if (target !== input) for (const name of ["accept", "capture"]) input.removeAttribute(name);
  });
  button.addEventListener("click", () => {
    input.accept = "image/*";
    input.setAttribute("capture", "environment");
    input.click();
  });
}
