// The map on which a point is picked. A first click shows the surroundings, and a second one picks the point.
const NEAR_DEGREES = 1.2; // of latitude, that the closer view shows

for (const map of document.querySelectorAll(".point-map svg")) {
  const field = map.closest(".question").querySelector("[type=text]");
  const back = map.parentElement.querySelector("button");
  const whole = map.getAttribute("viewBox");
  const aspect = map.viewBox.baseVal.width / map.viewBox.baseVal.height;
  const narrowing = Number(map.dataset.narrowing); // a degree of longitude, in degrees of latitude
  const pin = map.querySelector(".pin");

  const show = box => {
    map.setAttribute("viewBox", box);
    map.classList.toggle("near", box !== whole);
    back.hidden = box === whole;
  };
  back.addEventListener("click", () => {
    show(whole);
    field.focus();
  });
  map.addEventListener("click", event => {
    const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(map.getScreenCTM().inverse());
    const height = NEAR_DEGREES * 100;
    if (back.hidden) return show([x - (height * aspect) / 2, y - height / 2, height * aspect, height].join(" "));
    pin.setAttribute("d", `M${x} ${y}h0`);
    field.value = `${(-y / 100).toFixed(4)}, ${(x / 100 / narrowing).toFixed(4)}`;
    for (const type of ["input", "change"]) field.dispatchEvent(new Event(type, { bubbles: true }));
  });
}
