// The logs of a running node: admission (SPEC.md 5.2), heads and their digest (6.2).
// Authority stays as in the ledger that it begins with: acts that arrive are not read, and no branch is endorsed.

import { check, compare, encode, hex, same } from "./codec.mjs";
import { isSigned, readFork, readFrame, readRow } from "./entries.mjs";
import { unpack } from "./ledger.mjs";
import { fingerprint, listOf } from "./reconcile.mjs";

const FRAME_BYTES = 512 * 1024;

const rowOf = ({ kind, time, refs, space, body, bodySize, bodyHash, signature }) =>
  encode([kind, time, refs, space, body ?? [bodySize, bodyHash], signature]);

let lastRead = {}; // a flood repeats one frame

/** The runs of a frame, each as its entries. Raises Refused. */
function runsOf(frame) {
  if (!same(frame, lastRead.frame ?? null)) {
    const runs = readFrame(frame, unpack).map(([key, seq, prev, rows]) =>
      rows.reduce((run, row, i) => [...run, readRow(row, key, seq + i, run.at(-1)?.id ?? prev)], []));
    lastRead = { frame, runs };
  }
  return lastRead.runs;
}

export class Store {
  constructor({ counting, judgement }, network) {
    Object.assign(this, { judgement, network, logs: new Map([...counting].map(([log, chain]) => [log, [...chain]])) });
    this.forks = new Map(); // log -> the message that proves it
  }

  hasStanding(log) {
    return this.judgement.standing.has(log);
  }

  certifies(log) {
    return ["agency", "admin"].includes(this.judgement.standing.get(log)?.rank);
  }

  size(log) {
    return this.logs.get(log)?.length ?? 0;
  }

  entry(log, seq) {
    return this.logs.get(log)?.[seq];
  }

  entries() {
    return [...this.logs.values()].flat().length;
  }

  head(log) {
    return [Buffer.from(log, "hex"), this.size(log), this.logs.get(log).at(-1)?.id ?? null, this.forks.has(log)];
  }

  heads() {
    return [...this.logs.keys()].sort().map((log) => this.head(log)).filter(([, size, , forked]) => size > 0 || forked);
  }

  digest() {
    return fingerprint(this.heads());
  }

  /** The first message of a reconciliation, for at most 64 logs. */
  opening() {
    const salt = this.digest().subarray(0, 8);
    return ["ranges", salt, [listOf(salt, this.heads())]];
  }

  /** The first run to send for a want, at most a frame's; null if there is none. */
  run(log, first, end) {
    let entries = (this.logs.get(log) ?? []).slice(first, end).slice(0, 4096);
    let bytes = 0;
    entries = entries.filter((entry) => (bytes += rowOf(entry).length) <= FRAME_BYTES);
    entries = entries.slice(0, entries.findLastIndex((entry) => isSigned(entry, this.network)) + 1);
    return entries.length ? [entries[0].key, first, entries[0].prev, entries.map(rowOf)] : null;
  }

  /** Take in the proof of a fork, or raise Refused. Says whether it is new. */
  prove(message) {
    const [[{ key, seq }]] = readFork(message, this.network);
    if (this.forks.has(hex(key)) && this.size(hex(key)) <= seq) return false;
    this.forks.set(hex(key), message);
    this.logs.set(hex(key), (this.logs.get(hex(key)) ?? []).slice(0, seq));
    return true;
  }

  /** Take in a frame, or raise Refused and write nothing. Says what became of its runs. */
  admit(frame) {
    const found = { added: [], late: [], bare: [], gaps: [], parted: [], repeated: [], forks: [], early: 0, beyond: 0, held: 0, branches: 0 };
    const logs = new Map(this.logs);
    for (const run of runsOf(frame)) this.admitRun(run, logs, found);
    this.logs = logs;
    return found;
  }

  admitRun(run, logs, found) {
    const [log, first] = [hex(run[0].key), run[0].seq];
    const chain = logs.get(log) ?? [];
    const holds = (entry) => isSigned(entry, this.network);
    const most = this.forks.has(log) ? chain.length : (this.judgement.cutoffs.get(log)?.seq ?? Infinity) + 1;
    if (!this.hasStanding(log)) return void found.early++;
    const isSought = this.forks.has(log) && this.judgement.cutoffs.get(log)?.seq >= chain.length;
    if (isSought && first === chain.length) return void found.branches++; // the branch itself is not kept here
    if (first >= most) return void found.beyond++;
    if (first > chain.length) return void (found.early++, found.gaps.push([log, first]));
    if (first > 0 && !same(run[0].prev, chain[first - 1].id)) return void found.parted.push([log, first, run[0].prev, false]);
    if (first === chain.length) check(run[0].time >= (chain.at(-1)?.time ?? 0), "time");
    const other = run.find(({ seq, id }) => seq < chain.length && !same(id, chain[seq].id));
    const fresh = run.filter(({ seq }) => seq >= chain.length && seq < most);
    if (other || fresh.length) check(holds(run.at(-1)), "signature");
    if (other) {
      const sides = [other, chain[other.seq]].sort((a, b) => compare(a.id, b.id));
      this.forks.set(log, ["fork", ...sides.map(({ header, signature }) => [header, signature]), [], []]);
      found.forks.push(this.forks.get(log));
      return void logs.set(log, chain.slice(0, other.seq));
    }
    const late = run.filter(({ seq, body }) => body !== null && chain[seq]?.body === null);
    const kept = fresh.slice(0, fresh.findLastIndex(holds) + 1);
    logs.set(log, [...chain.map((entry) => late.find(({ seq }) => seq === entry.seq) ?? entry), ...kept]);
    found.held += Math.min(chain.length - first, run.length);
    found.beyond += run.at(-1).seq >= most ? 1 : 0;
    found.late.push(...late.map(({ seq }) => [log, seq]));
    found.bare.push(...kept.filter(({ body }) => body === null).map(({ seq }) => [log, seq]));
    if (kept.length) found.added.push([log, chain.length, chain.length + kept.length]);
    else if (late.length === 0) found.repeated.push(log);
    return undefined;
  }
}
