// The map on which a point is picked. A first click shows the surroundings, and a second one picks the point.
const POSITION_WAIT_MS = 60_000; // without the internet, a phone is slow to find its satellites
const NEAR_DEGREES = 1.2; // of latitude, that the closer view shows

function fill(field, text) {
  field.value = text;
  for (const type of ["input", "change"]) field.dispatchEvent(new Event(type, { bubbles: true }));
}

// Fills in how exact the device's position is, next to that position. It says nothing about a point that replaces it.
function fillAccuracy(point, metres) {
  const accuracy = point.form.elements[`${point.name}.accuracy_m`];
  point.closest(".question").after(accuracy.closest(".question"));
  fill(accuracy, metres);
  point.addEventListener("input", () => accuracy.value === String(metres) && fill(accuracy, ""), { once: true });
}

// "Use my position". Under the place, it first fetches the position's own question from among the folded ones.
for (const button of document.querySelectorAll("[data-locate]")) {
  button.addEventListener("click", () => {
    const field = button.form.elements[button.dataset.locate];
    const question = field.closest(".question");
    if (!question.contains(button)) {
      button.closest(".question").after(question);
      button.parentElement.remove();
    }
    const { dataset: texts, lastElementChild: status } = question.querySelector(".locate");
    const before = field.value;
    const found = ({ coords }) => {
      status.textContent = "";
      if (!field.isConnected || field.value !== before) return; // the officer may have typed a point meanwhile
      const metres = Math.ceil(coords.accuracy);
      fill(field, `${coords.latitude.toFixed(5)}, ${coords.longitude.toFixed(5)}`);
      fillAccuracy(field, metres);
      status.textContent = texts.found.replace("{metres}", metres);
      field.addEventListener("input", () => (status.textContent = ""), { once: true });
    };
    status.textContent = texts.waiting;
    const options = { enableHighAccuracy: true, timeout: POSITION_WAIT_MS };
    navigator.geolocation.getCurrentPosition(found, () => (status.textContent = texts.failed), options);
  });
}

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
    fill(field, `${(-y / 100).toFixed(4)}, ${(x / 100 / narrowing).toFixed(4)}`);
  });
}
