// What a node writes by itself, and when (SPEC.md 4.5, 4.6, 11.2, 12, 15); the scenes of duty.json. It signs nothing:
// entries are what the scenes say of them. Times are seconds.

import { check, hex, same } from "./codec.mjs";
import { documentsOf } from "./documents.mjs";
import { textStates } from "./erased.mjs";
import { checkpointsOf, ownKey, rootHere } from "./outlook.mjs";
import { receiptsOwed } from "./workflows.mjs";

const INTERVAL = 300;

class Node {
  constructor(charter) {
    Object.assign(this, { log: [], waiting: [], running: false, attestedAt: -Infinity, calls: 16, calledAt: 0, erased: 0 });
    this.isExercise = charter.name.split(" ")[0] === "EXERCISE";
  }

  last(kind) {
    return this.log.findLast(([written]) => written === kind)?.slice(1);
  }

  writeOnce(...entry) {
    if (!this.log.some((written) => written.join() === entry.join())) this.log.push(entry);
  }

  take(ledger) {
    Object.assign(this, { ledger, documents: documentsOf(ledger), standing: ledger.judgement.standing.get(ownKey(ledger)) });
    const erased = textStates(ledger).erased.length;
    if (erased > this.erased) this.isAwaited = true;
    this.erased = erased;
  }

  start({ program, can, addresses }) {
    this.running = true;
    const [oldProgram, oldCan] = this.last("version") ?? [];
    const isNew = oldProgram !== program || oldCan.join() !== can.join();
    if (isNew) this.log.push(["version", program, can]);
    if (isNew || this.last("address").join() !== addresses.join()) this.log.push(["address", addresses]);
  }

  call(now) {
    this.calls = Math.min(16, this.calls + (now - this.calledAt) / 300);
    this.calledAt = now;
    if (this.calls < 1) return;
    this.calls--;
    this.isAwaited = true;
  }

  /** The records whose content is shown. */
  ask({ record, word, why, officer, signs }) {
    const fits = (one) => (record ? one.id === record : one.field("text").split(" ").includes(word));
    const found = this.documents.filter(fits).filter((one) => why || !one.isMarked);
    const marked = found.filter((one) => one.isMarked).map(({ id }) => id);
    const reader = signs ?? null;
    if (signs && signs !== (officer ?? signs)) return [];
    if (marked.length > 0) this.waiting.push(...(signs ? [["reading"]] : []), ["consultation", marked, why, reader]);
    else if (word && why) this.waiting.push(["search", why, reader]);
    for (const one of found) {
      if (this.isExercise && this.standing.unit !== "control" && !one.isMarked) this.writeOnce("consultation", [one.id], "exercise", null);
      if (receiptsOwed([one], null, this.standing).length > 0 && record) this.writeOnce("read", one.id);
    }
    this.signed = found.map(({ id }) => id);
    return this.signed;
  }

  signAgain() {
    return [];
  }

  /** Write all that is due from one time to another. */
  work(from, until) {
    if (!this.running) return;
    this.log.push(...this.waiting.splice(0));
    for (const record of receiptsOwed(this.documents, null, this.standing)) this.writeOnce("receipt", record);
    const mustUpgrade = this.ledger.report.faults.some(({ kind }) => kind === "unknown-act");
    if (!mustUpgrade) this.raiseAlarms();
    if (!mustUpgrade) this.attest(from, until);
  }

  raiseAlarms() {
    const nodes = [...this.ledger.judgement.standing].filter(([, { rank }]) => rank === "node");
    for (const { entry, body, state } of nodes.flatMap(([key]) => checkpointsOf(this.ledger, key))) {
      const root = rootHere(this.ledger, state);
      if (root !== null && !same(root, body.root)) this.writeOnce("alarm", hex(entry.id), hex(root));
    }
  }

  attest(from, until) {
    const counting = [...this.ledger.counting.values()].flat();
    const others = counting.filter(({ kind }) => kind !== "checkpoint").map(({ id }) => hex(id));
    const state = [...others, ...this.log.filter(([kind]) => kind !== "checkpoint")];
    const at = Math.max(from, this.attestedAt + (this.isAwaited ? 10 : INTERVAL));
    if (state.join() === this.attested?.join() || at > until) return;
    const isFull = this.log.filter(([kind]) => kind === "checkpoint").length % 64 === 0;
    this.heads = new Map([...this.ledger.counting, ...(isFull ? [] : this.staying())]);
    this.log.push(["checkpoint", [...this.heads.values()].flat().length]);
    Object.assign(this, { attested: state, attestedAt: at, isAwaited: false });
  }

  /** The logs that stay as the checkpoint before had them: those that lag, but for two. */
  staying() {
    const own = ownKey(this.ledger);
    const gained = ([key, old]) => (this.ledger.counting.get(key) ?? []).slice(old.length);
    const continues = ([key, old]) => old.length > 0 && same(this.ledger.counting.get(key)?.[old.length - 1]?.id ?? null, old.at(-1).id);
    const lags = (log) => continues(log) && gained(log).length > 0 && gained(log).every(({ kind }) => kind === "checkpoint");
    const lagging = [...this.heads].filter(lags).sort(([a], [b]) => (a < b ? -1 : 1));
    const ring = [...lagging.filter(([key]) => key > own), ...lagging.filter(([key]) => key < own)];
    return ring.slice(1).sort((a, b) => gained(b).length - gained(a).length).slice(1);
  }
}

/** Raises Refused unless the scene comes out as it says. holding: the ledger after so many messages. */
export function playDuty({ steps, kinds }, charter, holding) {
  const node = new Node(charter);
  let now = 0;
  for (const step of steps) {
    const first = node.log.length;
    node.take(holding(step.holds));
    if (step.stops) node.running = false;
    if (step.starts) node.start(step.starts);
    if (step.called) node.call(now);
    if (step.shown) check((step.asks ? node.ask(step.asks) : node.signAgain()).join() === step.shown.join(), "others are shown");
    node.work(now, (now += step.wait_s));
    const written = JSON.stringify(node.log.slice(first).filter(([kind]) => kinds.includes(kind)));
    check(written === JSON.stringify(step.writes), `it writes ${written}`);
  }
}

/** What a node writes down when a bundle of all its ledger leaves it: how many marked records, and the latest. */
export function consultedInBundle(ledger) {
  const arrival = new Map(ledger.everyEntry.map(({ id }, at) => [hex(id), at]));
  const latest = ({ id, steps }) => Math.max(arrival.get(id), ...steps.map((step) => arrival.get(step.id)));
  const marked = documentsOf(ledger).filter(({ isMarked }) => isMarked).sort((a, b) => latest(b) - latest(a));
  return { count: marked.length, records: marked.slice(0, 1).map(({ id }) => id) };
}
