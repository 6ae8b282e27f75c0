// What an order to erase says must outlast the text: an alert's place in its chain (SPEC.md 11.2), and who holds an
// exhibit (11.4).

import { blake2b } from "@noble/hashes/blake2.js";
import { hex } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";
import { Document, operationsOf } from "./documents.mjs";
import { ordersOn, textStates } from "./erased.mjs";
import { postingsOf } from "./postings.mjs";

const PLAIN = Buffer.alloc(32);
const SIGHT = hex(Buffer.from("hamksaw1"));

/** All that the refs of an order may state, in hexadecimal. */
function unmask(secret, record, refs) {
  const nonce = refs.filter((ref) => hex(ref).startsWith("ff".repeat(8))).sort(Buffer.compare).slice(0, 1);
  const maskOf = (n) => blake2b(Buffer.concat([Buffer.from("hamkor/custody/1\0"), record, Buffer.from([n]), ...nonce]), { key: secret, dkLen: 32 });
  return refs.flatMap((_, n) => refs.map((ref) => hex(Buffer.from(maskOf(n).map((byte, i) => byte ^ ref[i])))));
}

/** Which of the places hold and await an exhibit, by the refs of one order. */
export function custodiesIn(secret, record, refs, places) {
  const stated = unmask(secret, record, refs);
  const of = (role) => places.filter((place) => stated.includes(hex(sha256(Buffer.from(`${role} ${place}`))))).sort();
  return { held_by: of("held"), awaited_by: of("awaited") };
}

/** The plain records that count and are closed or erased, each with the headers of its steps. */
function goneRecords(ledger) {
  const { closed, erased } = textStates(ledger);
  const { under } = postingsOf(ledger);
  const entries = [...ledger.counting.values()].flat().map((entry) =>
    ({ ...entry, author: { key: hex(entry.key), ...ledger.judgement.standing.get(hex(entry.key)), ...under.get(hex(entry.id)) } }));
  return entries.filter(({ id, kind }) => kind === "record" && [...closed, ...erased].includes(hex(id))).map((record) =>
    ({ record, steps: entries.filter(({ kind, refs }) => kind === "step" && refs.map(hex).includes(hex(record.id))) }));
}

/** What remains of each closed or erased record, as an alert with its ends and the alerts that it updates. */
export function goneAlertsOf(ledger) {
  const held = [...ledger.counting.values()].flat().map(({ id }) => hex(id));
  return goneRecords(ledger).map(({ record, steps }) => {
    const stated = ordersOn(ledger, record).flatMap(({ refs }) => unmask(PLAIN, record.id, refs));
    const links = held.filter((id) => stated.includes(id)).map((to) => ({ relation: "updates", to }));
    const asOperation = ({ id, author, time, seq, refs }, step, fields) =>
      ({ id: hex(id), author, written: time, seq, saw: refs.map(hex), acts: [], positions: null, step, fields });
    const ends = operationsOf(ledger).filter((op) => op.record === hex(record.id) && op.step === "end" && op.fields.cause);
    const undoings = steps.filter((step) => !ends.some(({ id }) => id === hex(step.id)) && !ordersOn(ledger, step).some(({ stands }) => stands))
      .map((step) => asOperation(step, "end", { undo: true }));
    const creation = { ...asOperation(record, "", { kind: links.length ? "update" : "alert", links }), type: "alert" };
    return Object.assign(new Document(creation, [...ends, ...undoings]), { isGone: true });
  });
}

/** Who holds a plain exhibit that is closed or erased; null if it is not listed. */
export function erasedHolding(ledger, id, places, placeOf) {
  const { record, steps: all } = goneRecords(ledger).find((gone) => hex(gone.record.id) === id);
  const steps = all.filter(({ author }) => author.rank !== "node");
  const sight = SIGHT + hex(sha256(Buffer.concat(steps.map((step) => step.id).sort(Buffer.compare)))).slice(0, 48);
  const orders = ordersOn(ledger, record).filter(({ stands }) => stands).map((order) => {
    const said = custodiesIn(PLAIN, record.id, order.refs, places);
    const saw = unmask(PLAIN, record.id, order.refs).find((value) => value.startsWith(SIGHT));
    const mayBeUnseen = ({ author, time }) => time > order.time || said.awaited_by.includes(placeOf(author));
    const named = [...said.held_by, ...said.awaited_by];
    return { order, said, named, says: saw !== undefined || named.length > 0, isCertain: saw ? saw === sight : !steps.some(mayBeUnseen) };
  });
  const best = orders.filter(({ says }) => says).sort((a, b) => a.order.count - b.order.count || a.isCertain - b.isCertain ||
    a.order.time - b.order.time || Buffer.compare(a.order.id, b.order.id)).at(-1);
  if (best === undefined || best.isCertain) return best?.named.length ? best.said : null;
  const named = best.named.length ? best.named : [placeOf(record.author)];
  return { maybe_held_by: [...new Set([...named, ...steps.map(({ author }) => placeOf(author))])].sort() };
}
