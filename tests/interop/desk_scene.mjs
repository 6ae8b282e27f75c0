// Plays a case of desk.json: a selector's forms, or a scene in which desks take turns.

import { check, encode, hex } from "./codec.mjs";
import { Desk, roundSize } from "./desk.mjs";
import { furtherSelectors, numberForms, personForms, phoneForms } from "./forms.mjs";
import { readHit } from "./hits.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");
const bytesOf = (parts) => Buffer.concat(parts.map((part) => (typeof part === "number" ? Buffer.alloc(part) : unhex(part))));

/** Entries as text in which neither their order shows, nor that of their rows. */
function unordered(entries) {
  const text = (value) => (Array.isArray(value) ? value.map((row) => hex(encode(row))).sort().join() : hex(encode(value)));
  return entries.map(({ kind, readers, body }) =>
    [kind, ...readers, ...Object.keys(body).sort().map((name) => text(body[name]))].join(" ")).sort().join("\n");
}

function play(steps) {
  let [desks, people, held] = [{}, [], []];
  const memories = {};
  const named = (name) => people.find((one) => one.name === name);
  const entryOf = (one) => ({ ...one, id: unhex(one.id), time: one.time_ms, body: bytesOf(one.body) });
  const deskOf = (agency) => new Desk(agency, desks, people, held.map((one) => ({ ...one, author: named(one.author) })));
  for (const [at, step] of steps.entries()) {
    if (step.desks) {
      [desks, people] = [step.desks, step.people.map((one) => ({ ...one, key: unhex(one.key) }))];
    } else if (step.given) {
      held.push(entryOf(step.given));
    } else if (step.erased) {
      held = held.filter(({ id }) => hex(id) !== step.erased);
    } else if (step.node) {
      const { agency, key } = named(step.node);
      check(deskOf(agency).waitMs(key, memories[step.node] ??= {}, step.clock_ms, step.is_due) === step.waits_ms, `step ${at}: another wait`);
    } else {
      const written = step.writes.map(entryOf);
      const right = written.map((one) => ({ ...one, body: readHit(one.kind, one.body) }));
      const found = deskOf(step.turn).writes(step.now_ms, right[0]?.body.secret ?? Buffer.alloc(32), step.lacks_entries);
      check(unordered(found) === unordered(right), `step ${at}: other entries: ${found.map(({ kind }) => kind)}`);
      held.push(...written);
    }
  }
}

const FORMS = {
  phone: ({ value, countries }) => phoneForms(value, countries),
  number: ({ value, plate }) => numberForms(plate ?? value),
  person: ({ sounds, year }) => personForms(sounds, year),
};

/** Raises Refused unless this program does what the case says. */
export function readDeskCase(one) {
  if (one.is === "scene") play(one.steps);
  else if (one.is === "round") check(roundSize(Array(one.kept).fill({ kept: true })) === one.bytes, "another size");
  else check(FORMS[one.is](one).join() === one.forms.join(), "other forms");
  if (one.is === "person") {
    const further = furtherSelectors(one.sounds, one.passport_sounds, one.year, [...one.forms, ...one.more]);
    check(JSON.stringify(further) === JSON.stringify(one.further), "other further selectors");
  }
}
