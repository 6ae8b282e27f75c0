// A column that is chosen with the pointer is applied at once. With the keyboard, Enter or the button applies it.
const form = document.querySelector("#review");
let usesPointer = false;
form.addEventListener("pointerdown", () => (usesPointer = true));
form.addEventListener("keydown", () => (usesPointer = false));
form.addEventListener("change", ({ target }) => usesPointer && target.matches("select:not([name^=answer-])") && form.requestSubmit(document.querySelector("#apply")));

// A wide table scrolls sideways, so say which of its columns are out of sight.
const columns = document.querySelector("#columns"), hint = document.querySelector("#off-screen");
function nameHiddenColumns() {
  const { left, right } = columns.getBoundingClientRect();
  const names = [...columns.querySelectorAll("thead b")].filter((name) => {
    const box = name.getBoundingClientRect();
    return box.right > right + 1 || box.left < left - 1;
  });
  hint.hidden = !names.length;
  hint.querySelector("b").textContent = names.map((name) => name.textContent).join(", ");
}
if (columns) {
  columns.addEventListener("scroll", nameHiddenColumns);
  new ResizeObserver(nameHiddenColumns).observe(columns);
}
