// What follows from sealed records for whoever opens them (SPEC.md 13.7, 13.8, 13.10, 14.2, 20); the cases of opened.json.
// Keys, ids and spaces are hexadecimal. It follows no carried keys, and no tells by audiences: other files do.

import { readBody } from "./bodies.mjs";
import { attempt, encode, hex, same } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";
import { documentsOf, eventsOf, listOf } from "./documents.mjs";
import { hitFaults } from "./hit_faults.mjs";
import { readHit } from "./hits.mjs";
import { Compartments } from "./readers.mjs";
import * as sealed from "./sealed.mjs";
import { receiptsOwed } from "./workflows.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");
const ids = (list) => list.map(({ id }) => id).sort();
const orNone = (read) => attempt(() => [read()], () => []);

export class Holder extends Compartments {
  constructor(network, ledger, key, seed) {
    super(network, ledger);
    this.key = key;
    this.entries = [...ledger.counting.values()].flat().filter(({ body }) => body !== null);
    this.grants = this.entries.filter(({ kind }) => kind === "grant")
      .map((entry) => ({ entry, id: hex(entry.id), by: hex(entry.key), space: hex(entry.space), ...sealed.readGrant(entry.body) }));
    const open = (list, name, opening) => this.offers.flatMap((offer) => offer[list].filter(([to]) => same(to, name))
      .map(([, box]) => ({ ...offer, secret: opening(box, unhex(offer.by)) })));
    const own = open("people", unhex(key), (box, by) => sealed.openBoxOf(box, by, unhex(seed)));
    this.secrets = [...own, ...own.flatMap((circle) =>
      open("circles", circle.key, (box, by) => sealed.openCircleBox(box, by, circle.secret, circle.space)))].map(({ secret }) => secret);
    this.opened = this.entries.filter(({ kind }) => kind === "sealed").flatMap((entry) => this.unseal(entry).slice(0, 1));
  }

  /** A sealed entry as it would be in plain, with its `home`, once for each key that opens it. */
  unseal(entry) {
    const context = ({ key, space }) => [this.network, key, space];
    const own = this.secrets.flatMap((secret) => orNone(() => sealed.bodyKey(entry.body, secret, ...context(entry))));
    const handed = this.grants.flatMap((grant) => this.secrets.flatMap((secret) =>
      orNone(() => sealed.handedKeys(grant, secret, ...context(grant.entry))).flat().filter((_, at) => same(grant.entries[at], entry.id))));
    return [...own, ...handed].flatMap((key) =>
      orNone(() => ({ ...entry, ...sealed.openBody(entry.body, key, ...context(entry)), space: null, home: hex(entry.space) })));
  }

  /** The records of one compartment, each with the steps that are sealed there. */
  recordsIn(home) {
    const counting = new Map([["", this.opened.filter((one) => one.home === home)]]);
    return documentsOf({ ...this.ledger, counting }).map((document) => Object.assign(document, { home }));
  }

  get records() {
    return [...new Set(this.opened.map(({ home }) => home))].flatMap((home) => this.recordsIn(home));
  }

  /** The sealed steps on a record, in whatever compartment. */
  stepsOn(record) {
    return this.opened.filter(({ kind }) => kind === "step").map(({ id, key, body }) => ({ ...readBody("step", body), id: hex(id), by: hex(key) }))
      .filter((step) => hex(step.record) === record);
  }

  definition(space) {
    return this.lists.find((one) => one.definition && hex(sealed.spaceOf(this.network, encode(one.definition))) === space)?.definition;
  }

  /** The compartment of this key's own circle. */
  ownSpace(nonce) {
    const circle = [unhex(this.firstRoot(this.key)), this.standing.get(this.key).unit, ""];
    return hex(sealed.spaceOf(this.network, encode({ nonce, owner: null, readers: [circle] })));
  }

  /** The entries of one kind about hits, with their bodies' fields. */
  said(kind) {
    return this.opened.filter((one) => one.kind === kind)
      .flatMap(({ id, key, seq, time, home, body }) => orNone(() => ({ ...readHit(kind, body), id: hex(id), by: hex(key), seq, time, home })));
  }

  // -- 13.8, 13.10 ----------------------------------------------------------------------------------

  /** The tells of a record that hold, and who reads it by its home or by these. */
  audiences(record) {
    const atHome = this.compartment(record.home).people;
    const isOwned = ({ owner }) => owner === null || this.members.has(this.roots.get(hex(owner)).agency);
    const tells = this.grants.filter((one) => hex(one.record) === record.id && one.tell === null && atHome.includes(one.by))
      .filter(({ space }) => this.definition(space) && isOwned(this.definition(space)));
    return { tells, insiders: [...new Set([...atHome, ...tells.flatMap(({ space }) => this.compartment(space).people)])] };
  }

  isWithdrawn(record) {
    return record.values("retracted").some(({ op }) => op.fields.hide === true && op.fields.undo !== true);
  }

  /** The ids of all that goes with a record which somebody of that agency has told. */
  toHandOn(record, teller) {
    if (this.isWithdrawn(record)) return ids(record.steps.filter(({ step }) => step === "retract"));
    const isSequel = (one) => one.type === "alert" && ["updates", "cancels"].some((relation) => one.links(relation).some(([to]) => to === record.id));
    const mayTell = (one) => one.originator === teller || !listOf(one.field("handling")?.codes).some((code) => ["H1", "H2"].includes(code));
    const sequels = this.recordsIn(record.home).filter(isSequel).filter(mayTell);
    return [record.id, ...ids(record.steps), ...sequels.flatMap((one) => this.toHandOn(one, teller))];
  }

  /** The grants by which a node makes up for what audiences lack. */
  debts(record) {
    const { tells, insiders } = this.audiences(record);
    return tells.flatMap(({ id, by, space }) => {
      const given = this.grants.filter((one) => one.space === space && insiders.includes(one.by)).flatMap((one) => one.entries.map(hex));
      const entries = this.toHandOn(record, this.standing.get(by).agency).filter((known) => !given.includes(known)).sort();
      const place = (node) => hex(sha256(unhex(id), unhex(node)));
      const line = insiders.filter((key) => this.standing.get(key).rank === "node").map(place).sort();
      const to = this.readersOf(space, this.definition(space)).now.flatMap((reader) => this.goodKeys(
        hex(sealed.circleOf(this.network, unhex(reader[0]), reader[1])), 32, this.keysOf(reader), this.departures(reader), []));
      const wait = 10_000 + 60_000 * line.indexOf(place(this.key));
      return entries.length ? [{ after_ms: wait, space, record: record.id, tell: id, entries, to }] : [];
    });
  }
}

/** For each kind of case: what it says of a holder. record: the one that the case names, if it is open. */
const BARE_ENDS = ['{"cause":"cancelled"}', '{"cause":"replaced"}', '{"undo":true}'];

const PLAYS = {
  hands: (holder) => ({ hands: holder.records.flatMap((record) => holder.debts(record))[0] ?? null }),
  writes(holder, record, { does, audience }) {
    const comment = [["comment", record.home], ...holder.audiences(record).tells.map(({ space }) => ["grant", space])];
    const tell = [["grant", audience], ...holder.definition(audience) ? [] : [["readers", null]], ["tell", record.home]];
    return { writes: { comment, tell, read: [["consultation", record.home]] }[does] };
  },
  desk(holder) {
    const nonce = Buffer.from("hamkor/hit/1\0\0\0\0");
    return { targets: ids(holder.said("target").filter(({ home }) => holder.definition(home).owner === null)), space: holder.ownSpace(nonce) };
  },
  audits: (holder) => ({ faults: hitFaults((kind) => holder.said(kind), (key) => holder.firstRoot(key) === holder.firstRoot(holder.key)) }),
  shows(holder, record) {
    if (record === undefined) return { fields: null, steps: [] };
    const fields = Object.fromEntries(record.values("field").map(({ name, value }) => [name, value]));
    const steps = holder.stepsOn(record.id);
    if (!holder.isWithdrawn(record) || holder.standing.get(holder.key).agency === record.originator) return { fields, steps: ids(steps) };
    const { to, handling: { tlp, codes } } = fields;
    return { fields: { to, handling: { tlp, codes } }, steps: ids(steps.filter(({ step }) => step === "retract")) };
  },
  receipts(holder) {
    const owed = receiptsOwed(holder.records, holder.key, holder.standing.get(holder.key));
    return { for: Object.fromEntries(holder.records.filter(({ id }) => owed.includes(id)).map(({ id, home }) => [id, home])) };
  },
  consults(holder, _, { read }) {
    const homeOf = (known) => holder.records.find(({ id }) => id === known)?.home ?? null;
    const consultations = [...new Set(read.map(homeOf))].map((home) => [read.filter((known) => homeOf(known) === home), home]);
    return { consultations, search: holder.ownSpace(Buffer.alloc(0)) };
  },
  counts(holder) {
    const { counted } = eventsOf([...documentsOf(holder.ledger), ...holder.records]); // of a group the first counts
    return { uncounted: ids(holder.records).filter((id) => !counted.includes(id)) };
  },
  erases(holder, record) {
    const steps = holder.stepsOn(record.id).filter(({ by }) => holder.firstRoot(by) === holder.firstRoot(holder.key))
      .filter(({ step, fields }) => step !== "end" || !BARE_ENDS.includes(JSON.stringify(fields)));
    const targets = ids(holder.said("target").filter((one) => same(one.record, unhex(record.id))));
    const rows = holder.said("heard").filter(({ by }) => holder.standing.get(by).rank === "node").flatMap(({ questions }) => questions);
    const questions = rows.filter(([target]) => targets.includes(hex(target))).map(([, question]) => hex(question));
    return { names: [record.id, ...ids(steps), ...targets, ...questions].sort() };
  },
};

/** The fields of a case of opened.json, as this program finds them. */
export function playOpened(one, network, ledger) {
  const holder = new Holder(network, ledger, one.key, one.seed);
  return PLAYS[one.is](holder, holder.records.find(({ id }) => id === one.record), one);
}
