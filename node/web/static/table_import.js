// A column that is chosen with the pointer is applied at once. With the keyboard, Enter or the button applies it.
const form = document.querySelector("#review");
let usesPointer = false;
form.addEventListener("pointerdown", () => (usesPointer = true));
form.addEventListener("keydown", () => (usesPointer = false));
form.addEventListener("change", ({ target }) => usesPointer && target.matches("select:not([name^=answer-])") && form.requestSubmit(document.querySelector("#apply")));
