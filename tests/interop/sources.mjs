// A source against an earlier audit, and against another source (SPEC.md 17). Each is what `auditBundle` details.

import { isFollowed, isNote, noteName, renderNote } from "./bodies.mjs";
import { readChain } from "./checkpoints.mjs";
import { hex, same } from "./codec.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");
const SINCE = [{ kind: "since" }];

/** The faults against the earlier audit that a checkpoint's `id` or signed `note` names; null if there is no verdict. */
export function faultsSince(ledger, network, id, note) {
  const isNamed = ({ entry, body }) => (note === undefined ? hex(entry.id) === id
    : renderNote(network, entry.key, body).file === note || isFollowed(note, network, entry.key, body));
  const checkpoint = [...ledger.held.values()].flatMap((log) => [...readChain(log.held.filter(Boolean), () => {})]).findLast(isNamed);
  if (checkpoint === undefined) return note === undefined ? null : faultsWithout(ledger, network, note);
  const isHeld = ([key, [size, last]]) => Boolean(ledger.held.get(key)?.chainWith(size - 1, hex(last)));
  const isFalse = ledger.report.faults.some((fault) => fault.kind === "differs" && fault.id === hex(checkpoint.entry.id));
  return [...checkpoint.state].every(isHeld) && !isFalse ? [] : SINCE;
}

/** What a note shows of a source that lacks its checkpoint. */
function faultsWithout({ named, judgement, counting, report }, network, note) {
  const key = [...named.keys()].find((one) => note.includes(`\n\u2014 ${noteName(unhex(one))} `));
  if (key === undefined) return SINCE;
  const [, logs, entries, root = ""] = /\nledger \S+ (\d+) (\d+) (\S+)\n/.exec(note) ?? [];
  const isSigned = isNote(note, network, unhex(key)) || isFollowed(note, network, unhex(key), { logs, entries, root: Buffer.from(root, "base64") });
  if (!isSigned) return null;
  const [cutoff, last] = [judgement.cutoffs.get(key), counting.get(key)?.at(-1)];
  const hasEnded = cutoff !== undefined && cutoff.id === (last ? hex(last.id) : null);
  const isVoid = judgement.standing.get(key)?.rank !== "node" || hasEnded;
  return isVoid && report.faults.length === 0 ? null : SINCE;
}

/** A log as far as it is one chain from seq 0 to a signature that holds. */
function verified(ledger, key) {
  const log = ledger.held.get(key);
  const chain = log?.held.slice(0, log.chained) ?? [];
  return chain.slice(0, chain.findLastIndex((entry) => entry.signed) + 1);
}

/** The kinds of faults that only two sources together show. It does not look for an endorsed branch that one lacks. */
export function compareSources(...sources) {
  const isAltered = sources.some(({ report }) => report.altered);
  return [...new Set(sources.flatMap(({ held }) => [...held.keys()]))].flatMap((key) => {
    const [shorter, longer] = sources.map((one) => verified(one, key)).sort((a, b) => a.length - b.length);
    const cutoffs = sources.flatMap(({ judgement }) => judgement.cutoffs.get(key) ?? []);
    const known = Math.min(...sources.map(({ held }) => held.get(key)?.forkedAt ?? Infinity));
    const parting = shorter.findIndex((entry, seq) => !same(entry.id, longer[seq].id));
    if (parting >= 0) return cutoffs.length === 0 && parting < known ? ["fork"] : [];
    const counts = Math.min(longer.length, known, ...cutoffs.map(({ seq, id }) => (id === null ? 0 : seq + 1)));
    return !isAltered && counts > shorter.length ? ["held-back"] : [];
  });
}
