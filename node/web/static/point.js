// Fills in a form's point, from the device's position or from the map.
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

// From afar, a click shows the surroundings, and only a second one picks the point. Enter does so at the cross.
async function showMap(frame) {
  const { Atlas, COUNTRY } = await import("./atlas.js"); // few forms have a map
  const field = frame.closest(".question").querySelector("[type=text]");
  const dot = frame.querySelector(".picked");
  const typedPoint = () => field.value.match(/^\s*(\d+\.\d+)[,; ]+(\d+\.\d+)\s*$/)?.slice(1).map(Number);
  const atlas = new Atlas(frame, {
    home: () => ({ points: COUNTRY, marginPx: 0 }),
    decorate() {
      const point = typedPoint();
      dot.setAttribute("d", point ? `M${atlas.toPixel(point).join(" ")}h0` : "");
      return {};
    },
    choose(pixel) {
      const point = atlas.toPoint(pixel);
      if (atlas.height / atlas.scale > NEAR_DEGREES * 1.5) atlas.show(point, atlas.height / NEAR_DEGREES);
      else fill(field, point.map(degrees => degrees.toFixed(4)).join(", "));
    },
  });
  field.addEventListener("input", () => atlas.draw());
}

document.querySelectorAll(".point-map .atlas").forEach(showMap);
