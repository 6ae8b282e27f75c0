// What a ledger tells of other nodes (SPEC.md 4.5, 4.6, 15.2) and what a writer heeds (4.3, 4.4, 9); the cases of
// outlook.json.

import { COUNCIL_ENTRIES_MAX, councilKeys } from "./authority.mjs";
import { consentHolds, readBody } from "./bodies.mjs";
import { readChain } from "./checkpoints.mjs";
import { attempt, check, decode, hex, isInt, same } from "./codec.mjs";
import { logLeaf, treeRoot } from "./crypto.mjs";
import { isNode } from "./handshake.mjs";

const RELEASED = ["certify", "unit", "revoke", "propose", "approve", "admit", "rekey", "remove", "threshold"];

const logOf = ({ counting }, key) => counting.get(key) ?? [];
const bodyOf = (entry, kind) => (entry?.kind === kind && !entry.space ? attempt(() => readBody(kind, entry.body), () => null) : null);

/** What a node says of itself. */
function described(ledger, key) {
  const log = logOf(ledger, key);
  const beforeAddresses = log.filter((_, seq) => log[seq + 1]?.kind === "address");
  const version = beforeAddresses.map((entry) => bodyOf(entry, "version")).findLast(Boolean);
  const addresses = log.map((entry) => bodyOf(entry, "address")).findLast(Boolean)?.addresses ?? [];
  const interval = isInt(version?.checkpoint_s, 0, 86_400) ? version.checkpoint_s : 300;
  return { known: log.length > 0, program: version?.program ?? null, can: version?.can ?? [], addresses, interval };
}

/** Whether all other certified nodes can read an act. */
function allRead(ledger, me, { act, change }) {
  const words = [act, ...Object.keys(change ?? {})].filter((name) => !RELEASED.includes(name));
  const others = [...ledger.judgement.standing.keys()].filter((key) => key !== me && isNode(ledger.judgement, key));
  return others.every((key) => words.every((word) => described(ledger, key).can.includes(word)));
}

/** The heads that a node announces. */
export function heads(ledger) {
  const council = councilKeys(ledger.charter, ledger.acts);
  return [...ledger.held].flatMap(([key, { held, forkedAt }]) => {
    const [log, forked] = [council.has(key) ? held.slice(0, forkedAt).slice(0, COUNCIL_ENTRIES_MAX) : logOf(ledger, key), forkedAt < Infinity];
    const isTold = (council.has(key) || ledger.judgement.standing.has(key)) && (log.length > 0 || forked);
    return isTold ? [[key, log.length, log.length > 0 ? hex(log.at(-1).id) : null, forked]] : [];
  }).sort();
}

/** The date of a writer's next record or step, and the names that it adds to the body. */
function nextBody(ledger, { key, kind, clock_ms: clock }) {
  const date = Math.max(clock, logOf(ledger, key).at(-1).time);
  const names = { _salt: true, acts: kind === "step" && actsToName(ledger, key).length > 0, time_ms: clock < date };
  return [date, Object.keys(names).filter((name) => names[name])];
}

export const checkpointsOf = (ledger, key) => [...readChain(logOf(ledger, key), () => {})];
const heldOf = ({ held }, key) => held.get(key)?.held ?? [];

/** The ledger root that a state has here; null where another entry, or none, is held at the end of one of its logs. */
export function rootHere(ledger, state) {
  const logs = [...state].sort(([a], [b]) => (a < b ? -1 : 1));
  if (!logs.every(([key, [size, id]]) => same(heldOf(ledger, key)[size - 1]?.id ?? null, id))) return null;
  return treeRoot(logs.map(([key, [size]]) =>
    logLeaf(Buffer.from(key, "hex"), size, treeRoot(heldOf(ledger, key).slice(0, size).map(({ id }) => id)))));
}

/** The findings about a node's last checkpoint. */
export function findings(ledger, node) {
  const { state, body } = checkpointsOf(ledger, node).at(-1);
  const [root, logs] = [rootHere(ledger, state), [...state]];
  const isVoid = ([key, [size]]) => size - 1 > ledger.judgement.cutoffs.get(key)?.seq;
  const lacking = [...ledger.counting].flatMap(([key, log]) => log.slice(state.get(key)?.[0] ?? 0));
  return Object.entries({
    agrees: root !== null && same(root, body.root),
    behind: lacking.some(({ kind }) => kind !== "checkpoint"),
    "counts otherwise": logs.some(isVoid) && !lacking.some(({ kind }) => kind === "act"),
    differs: root !== null && !same(root, body.root),
    "held back": logs.some((log) => heldOf(ledger, log[0]).length < log[1][0] && !isVoid(log)),
    parts: logs.some(([key, [size, id]]) => !same(heldOf(ledger, key)[size - 1]?.id ?? id, id)),
  }).filter(([, holds]) => holds).map(([finding]) => finding);
}

/** The id of a node's first checkpoint that has an entry. */
function receipt(ledger, node, id) {
  const { key, seq } = ledger.everyEntry.find((entry) => hex(entry.id) === id);
  const found = checkpointsOf(ledger, node).find(({ state }) => {
    const [size, last] = state.get(hex(key)) ?? [0];
    return size > seq && same(heldOf(ledger, hex(key))[size - 1].id, last);
  });
  return found ? hex(found.entry.id) : null;
}

/** The acts that a writer's next entry names. */
function actsToName(ledger, writer) {
  const certifiers = (key) => (key ? [key, ...certifiers(ledger.judgement.standing.get(key).certifier)] : []);
  const named = logOf(ledger, writer).slice(-64).flatMap(({ refs }) => refs.map(hex));
  const logs = new Set([...certifiers(writer), ...ledger.counting.keys()].filter((key) => key !== writer));
  const newest = [...logs].flatMap((key) => logOf(ledger, key).findLast(({ kind }) => kind === "act") ?? []);
  return newest.map(({ id }) => hex(id)).filter((id) => !named.includes(id)).slice(0, 8);
}

/** Whether a writer may propose a new member or root key. */
function mayPropose({ judgement, acts }, { admit, rekey }) {
  const { key, name } = admit ?? rekey;
  const isOfOther = ({ act }) => act.act === "certify" && same(act.subject, key) && act.agency !== name &&
    consentHolds(key, act.agency, act.consent);
  return !(admit && [...judgement.agencies].includes(name)) && !acts.some(isOfOther);
}

const actOf = (one) => decode(Buffer.from(one.act, "hex"));

const OUTCOMES = {
  node(one, ledger) {
    const { known, program, addresses, interval } = described(ledger, one.key);
    return [[known, program, addresses, interval], [one.known, one.program, one.addresses, one.checkpoint_s]];
  },
  word: (one, ledger, me) => [allRead(ledger, me, actOf(one)), one.signs],
  heads: (one, ledger) => [heads(ledger), one.heads],
  body: (one, ledger) => [nextBody(ledger, one), [one.header_ms, one.names]],
  finding: (one, ledger) => [findings(ledger, one.key), one.findings],
  receipt: (one, ledger) => [receipt(ledger, one.key, one.entry), one.receipt],
  refs(one, ledger) {
    const named = actsToName(ledger, one.key);
    return [[named.length, one.refs.filter((id) => named.includes(id))], [one.count, one.refs]];
  },
  vote: (one, ledger) => [[mayPropose(ledger, actOf(one).change), ledger.judgement.deciding.toSorted()], [one.signs, one.refs]],
};

/** The key of the node that is certified as N. */
export const ownKey = ({ judgement }) => [...judgement.standing].find(([, { name }]) => name === "N")[0];

/** Raises Refused unless the case comes out as it says. */
export function readOutlook(one, ledger) {
  const [found, expected] = OUTCOMES[one.is](one, ledger, ownKey(ledger)).map((value) => JSON.stringify(value));
  check(found === expected, `it reads otherwise: ${found}`);
}
