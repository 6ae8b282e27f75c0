// Erasure (SPEC.md 14): who owns a text, what is closed and erased, and which missing texts are faults.

import { consentHolds, readBody } from "./bodies.mjs";
import { attempt, hex } from "./codec.mjs";

export const ERASABLE = ["record", "sealed", "step"];

/** Whether a key with that certificate may order its agency's texts erased. */
export const mayOrder = ({ rank, roles }) =>
  ["agency", "admin"].includes(rank) || (rank === "officer" && roles.includes("coordinator"));

/** The agencies that own what a key wrote, as first root keys. */
function ownersOf({ judgement: { roots, firstRoot, removals }, everyAct }, author) {
  const naming = (subject) => everyAct.filter(({ act }) => act.act === "certify" && hex(act.subject) === subject);
  const given = (roots.has(author) ? [] : naming(author)).flatMap(({ key, act }) => {
    const asAdmin = naming(key).filter((one) => one.act.rank === "admin" && one.act.agency === act.agency);
    const signers = roots.has(key) || act.rank === "admin" ? [key] : asAdmin.map((one) => one.key);
    return signers.filter((root) => roots.get(root)?.agency === act.agency).map((root) => ({ root, ...act }));
  });
  const agencies = (certificates) => certificates.map(({ root }) => firstRoot(root));
  const consented = agencies(given.filter(({ subject, agency, consent }) => consentHolds(subject, agency, consent)));
  const own = firstRoot(author);
  let owners = own === undefined ? agencies(given) : [own];
  if (consented.length > 0 && !consented.includes(own)) owners = consented;
  return owners.map((owner) => removals.find(({ change, first }) => change.name === roots.get(owner).agency &&
    (first === owner || change.cutoffs.some(([key]) => hex(key) === author)))?.first ?? owner);
}

/** Id of a text -> key -> the grounds that it gave, in the order of its log. */
function ordersIn(entries) {
  const orders = new Map();
  for (const { key, kind, body, space } of entries) {
    if (kind !== "erasure" || body === null || space !== null) continue;
    const { ground, entries: named } = attempt(() => readBody(kind, body), () => ({ entries: [] }));
    for (const id of named.map(hex)) {
      if (!orders.has(id)) orders.set(id, new Map());
      orders.get(id).set(hex(key), [...(orders.get(id).get(hex(key)) ?? []), ground]);
    }
  }
  return orders;
}

/** The ids of the entries that are closed, and erased. holds: whether a key's grounds come to an order. */
function statesOf(ledger, entries, orders, holds) {
  const { standing, firstRoot } = ledger.judgement;
  const count = ({ id, key, kind }) => {
    if (!ERASABLE.includes(kind) || !orders.has(hex(id))) return 0;
    const owners = ownersOf(ledger, hex(key));
    return [...orders.get(hex(id))].filter(([by, grounds]) =>
      holds(grounds) && owners.includes(firstRoot(by)) && mayOrder(standing.get(by))).length;
  };
  const records = new Map(entries.filter(({ kind }) => kind === "record").map((one) => [hex(one.id), count(one)]));
  const states = { closed: [], erased: [] };
  for (const entry of entries) {
    const along = entry.kind === "step" ? entry.refs.map((ref) => records.get(hex(ref))) : [];
    const byNode = standing.get(hex(entry.key))?.rank === "node";
    if (count(entry) >= 2 || (!byNode && along.some((keys) => keys >= 2))) states.erased.push(hex(entry.id));
    else if (count(entry) === 1 || along.includes(1)) states.closed.push(hex(entry.id));
  }
  return states;
}

/** What is closed and erased on a node that takes in the whole ledger at once. */
export const textStates = (ledger) =>
  statesOf(ledger, ledger.everyEntry, ordersIn([...ledger.counting.values()].flat()), (grounds) => grounds.at(-1) !== null);

/** Name the entries that count, whose texts everybody could read, and that are missing for no reason. */
export function auditMissing(audit, ledger) {
  const holes = [...ledger.counting.values()].flat().filter(({ body, space }) => body === null && space === null)
    .filter(({ id }) => !audit.faults.some((fault) => fault.kind === "missing" && fault.id === hex(id))); // an alteration
  if (holes.length === 0) return;
  const ever = (grounds) => grounds.some((ground) => ground !== null);
  const orders = ordersIn(ledger.everyEntry);
  const erased = new Set(statesOf(ledger, holes, orders, ever).erased);
  const kinds = new Map([...ledger.counting.values()].flat().map(({ id, kind }) => [hex(id), kind]));
  for (const step of holes.filter(({ kind, refs }) => kind === "step" && !refs.some((ref) => kinds.get(hex(ref)) === "record"))) {
    // Its record does not count, and may not be here: whoever ordered it erased is taken for its author.
    for (const id of step.refs.filter((ref) => !kinds.has(hex(ref)))) {
      for (const by of [...(orders.get(hex(id))?.keys() ?? [])].filter((key) => ledger.judgement.standing.has(key))) {
        const record = { id, key: Buffer.from(by, "hex"), kind: "record" };
        if (statesOf(ledger, [record, step], orders, ever).erased.includes(hex(step.id))) erased.add(hex(step.id));
      }
    }
  }
  for (const { id, key, seq } of holes.filter((hole) => !erased.has(hex(hole.id)))) {
    audit.fault("missing", key, seq, id, "its text is not here, and was not erased by two keys of its agency");
  }
}

/** The orders on a text that count and whose writers have a say. `stands`: its writer has not withdrawn it since. */
export function ordersOn(ledger, text) {
  const { standing, firstRoot } = ledger.judgement;
  const owners = ownersOf(ledger, hex(text.key));
  const erasures = [...ledger.counting.values()].flat()
    .filter(({ kind, body, space, key }) => kind === "erasure" && body !== null && space === null &&
      owners.includes(firstRoot(hex(key))) && mayOrder(standing.get(hex(key))))
    .map((entry) => ({ ...entry, said: attempt(() => readBody(entry.kind, entry.body), () => ({ entries: [] })) }))
    .filter(({ said }) => said.entries.map(hex).includes(hex(text.id)));
  const withdraws = (later, one) => later.said.ground === null && hex(later.key) === hex(one.key) && later.seq > one.seq;
  return erasures.filter(({ said }) => said.ground !== null)
    .map((one) => ({ ...one, count: one.said.entries.length, stands: !erasures.some((later) => withdraws(later, one)) }));
}
