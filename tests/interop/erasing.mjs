// What a node keeps after an erasure, and what it shows people (SPEC.md 14.3); the cases of erasing.json.

import { readBody } from "./bodies.mjs";
import { hex } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";
import { textStates } from "./erased.mjs";
import { Holder } from "./opened.mjs";

const hashOf = (chunk) => hex(sha256(Buffer.from(chunk, "hex")));

/** [list, step] for each of these entries that attaches a file. */
export const attachments = (entries) => entries.filter(({ kind, space, body }) => kind === "step" && space === null && body !== null)
  .map(({ id, body }) => [readBody("step", body), hex(id)]).filter(([{ step }]) => step === "attach")
  .map(([{ fields }, id]) => [fields.chunks, id]);

/** The lists of the files that go. */
function filesGone(one, holder, erased) {
  const plain = attachments(holder.entries);
  const sealed = [...attachments(holder.opened), ...one.attached_here, ...one.taken];
  const steps = (known, list) => known.filter(([file]) => file === list).map(([, step]) => step);
  return [...plain, ...sealed].map(([list]) => list).filter((list) => {
    if (!steps(plain, list).every((step) => erased.has(step))) return false;
    if (steps(plain, list).length > 0 && steps(one.attached_here, list).length === 0) return true;
    return steps(sealed, list).every((step) => erased.has(step));
  });
}

/** What people are shown of the steps by other agencies that go with a record. */
function shown({ record, told }, holder, state) {
  const owner = holder.firstRoot(hex(holder.entries.find(({ id }) => hex(id) === record).key));
  const writers = holder.entries.filter(({ kind, refs }) => kind === "step" && refs.map(hex).includes(record)).map(({ key }) => hex(key))
    .filter((key) => holder.firstRoot(key) !== owner && holder.standing.get(key).rank !== "node");
  const others = {};
  for (const { agency } of writers.map((key) => holder.standing.get(key))) others[agency] = (others[agency] ?? 0) + 1;
  const news = (key) => (state && writers.includes(key) ? [state, writers.filter((other) => other === key).length] : null);
  return { others, told: Object.fromEntries(Object.keys(told).map((key) => [key, news(key)])) };
}

/** The fields of a case, as this program finds them. ledgers: what each of its bundles holds. */
export function playErasing(one, network, ledgers) {
  const erased = new Set(ledgers.flatMap((ledger) => textStates(ledger).erased));
  const holder = new Holder(network, ledgers.at(-1), one.key, one.seed);
  const lists = filesGone(one, holder, erased);
  const gone = [...lists, ...one.chunks.filter((chunk) => lists.includes(hashOf(chunk))).flatMap((list) => list.match(/.{64}/g))];
  const state = erased.has(one.record) ? "erased" : textStates(ledgers.at(-1)).closed.includes(one.record) && "closed";
  return {
    bare: [...erased].sort(), kept: one.chunks.filter((chunk) => !gone.includes(hashOf(chunk))),
    on_disk: holder.entries.some(({ id, body }) => !erased.has(hex(id)) && body.includes(one.word)),
    ...one.record && shown(one, holder, state),
  };
}
