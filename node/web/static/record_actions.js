// Opens and closes the forms of a record's actions.

// Only one action's form is open at a time. What was typed into another stays there.
function openForm(opener) {
  const card = document.getElementById(opener.dataset.opens);
  for (const other of document.querySelectorAll(".action-form[open]")) other.open = false;
  document.querySelector("#more-actions").open = false;
  card.open = true;
  card.querySelector("input:not([type=hidden]), textarea, select, button").focus({ preventScroll: true });
  card.scrollIntoView({ block: "nearest" });
}

function closeForm(card) {
  card.open = false;
  document.querySelector("#record-actions .primary").focus({ preventScroll: true });
}

addEventListener("click", event => {
  const { target } = event;
  if (target.closest("[data-opens]")) openForm(target.closest("[data-opens]"));
  if (target.closest(".action-form > summary")) {
    event.preventDefault();
    closeForm(target.closest(".action-form"));
  }
});

addEventListener("keydown", ({ key, target }) => {
  if (key === "Escape" && target.closest(".action-form")) closeForm(target.closest(".action-form"));
});
