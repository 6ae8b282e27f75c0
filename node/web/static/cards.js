// The cards at the top of every screen. One is open, and each of the others takes a single line.
const READ_AFTER_MS = 1000; // in view, before the sender is told "read"
export const STEADY_MS = 600; // for which a card that has just opened by itself ignores a finger that was aimed at another
const CUT_PX_MIN = 4; // letters may reach beyond their line by less
const stack = document.querySelector("#alarms");
const modals = [];
const reported = new Set();
let knownIds = [];
let openId = null;
let openedMs = -STEADY_MS;
let isUnfolded = false;
let readTimer;

function reportRead() {
  const id = document.getElementById(openId)?.dataset.unread;
  if (!id || document.hidden || reported.has(openId)) return;
  if (stack.scrollTop > 0) return;
  const cardId = openId;
  reported.add(cardId);
  fetch(`/r/${id}/read`, { method: "POST" }).catch(() => reported.delete(cardId));
}

// The button that unfolds the open card is offered only if a part of the card is cut off.
function offerUnfolding() {
  const parts = [...stack.querySelectorAll("[data-open] :is(.wording, .targets)")];
  stack.toggleAttribute("data-long", parts.some(part => part.scrollHeight > part.clientHeight + CUT_PX_MIN));
}

function open(id) {
  if (id !== openId) isUnfolded = false;
  stack.toggleAttribute("data-unfolded", isUnfolded);
  for (const card of stack.querySelectorAll(".alarm")) card.toggleAttribute("data-open", card.id === id);
  if (id !== openId) stack.scrollTop = 0;
  if (id !== openId || !readTimer) {
    clearTimeout(readTimer);
    readTimer = setTimeout(() => ((readTimer = null), reportRead()), READ_AFTER_MS);
  }
  openId = id;
  offerUnfolding();
}

// Call this after the cards have changed. The first of those that have come is opened, unless one outranks it.
export function showCards() {
  const cards = [...stack.querySelectorAll(".alarm")];
  const ids = cards.map(card => card.id);
  const foremost = cards.filter(card => card.dataset.precedence === cards[0].dataset.precedence);
  const newId = foremost.find(card => !knownIds.includes(card.id))?.id;
  if (newId && knownIds.includes(openId) && ids.includes(openId)) openedMs = performance.now();
  knownIds = ids;
  open(newId ?? (ids.includes(openId) ? openId : ids[0]));
}

// A modal dialog covers and disables all that is outside it, so the cards move into it.
export function showModal(dialog) {
  dialog.showModal();
  dialog.prepend(stack);
  modals.push(dialog);
  const moveOut = () => {
    modals.splice(modals.indexOf(dialog), 1);
    if (modals.length) modals.at(-1).prepend(stack);
    else document.body.append(stack);
  };
  dialog.addEventListener("close", moveOut, { once: true });
}

stack.addEventListener("click", event => {
  const closed = event.target.closest(".alarm:not([data-open])");
  if (closed || performance.now() - openedMs < STEADY_MS) event.preventDefault();
  if (closed) return open(closed.id);
  if (!event.target.closest(".unfold")) return;
  isUnfolded = !isUnfolded;
  open(openId);
});
addEventListener("resize", offerUnfolding);
showCards();
