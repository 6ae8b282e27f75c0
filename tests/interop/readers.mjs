// Who reads a compartment, and which keys are good (SPEC.md 13.1, 13.2, 13.5).
//
// A reader is [agency, unit, name] and a place is [log, seq]; keys are hexadecimal.

import { isAfter } from "./authority.mjs";
import { attempt, encode, hex } from "./codec.mjs";
import { circleOf, readKeys, readReaders, spaceOf } from "./sealed.mjs";

const FORKED = Number(2n ** 64n - 1n);
const readerOf = ([agency, unit, name]) => [hex(agency), unit, name];
const names = (readers, reader) => (readers ?? []).some((one) => String(readerOf(one)) === String(reader));

/** Whether a certificate of the reader's agency is for that reader. */
function isFor([, unit, name], one) {
  if (one.rank === "agency") return false;
  if (unit !== "") return one.unit === unit;
  if (name !== "") return one.rank !== "node" && one.name === name;
  return one.rank !== "node" || `${one.unit || one.name}-`.startsWith(`${one.agency}-`);
}

export class Compartments {
  /** ledger: as `auditBundle` gives it with its details. */
  constructor(network, ledger) {
    Object.assign(this, { network, ledger }, ledger.judgement);
    const entries = [...ledger.counting.values()].flat().filter(({ body }) => body !== null);
    const read = (wanted, inSpace, parse) => entries.filter(({ kind, space }) => kind === wanted && (space !== null) === inSpace)
      .flatMap(({ id, key, seq, refs, space, body }) => attempt(() => [{ id: hex(id), by: hex(key), seq, refs: refs.map(hex), space, ...parse(body) }], () => []));
    this.lists = read("readers", false, readReaders);
    this.offers = read("keys", true, readKeys);
  }

  forkedAt(key) {
    return this.ledger.held.get(key)?.forkedAt ?? Infinity;
  }

  /** The keys that a reader stands for now. */
  keysOf(reader) {
    return [...this.standing].filter(([key, one]) => this.firstRoot(key) === reader[0] && isFor(reader, one) &&
      !this.cutoffs.has(key) && this.forkedAt(key) === Infinity).map(([key]) => key);
  }

  /** The readers of a compartment now, and the places of the removals. */
  readersOf(space, { owner, readers }) {
    const changes = owner === null ? [] : this.lists.filter((one) => one.space && hex(one.space) === space);
    const byOwner = ({ by }) => this.firstRoot(by) === hex(owner ?? Buffer.alloc(0)) && this.standing.get(by).rank !== "node";
    const leaves = ({ by }, [agency, , person]) => {
      const { rank, name } = this.standing.get(by);
      return this.firstRoot(by) === agency && (["agency", "admin"].includes(rank) || (rank === "officer" && name === person));
    };
    const additions = [{ add: readers, saw: [] }, ...changes.filter((one) => one.add && byOwner(one))];
    const [now, places] = [[], []];
    for (const { add, saw } of additions) {
      for (const reader of add.map(readerOf)) {
        const removals = changes.filter((one) => names(one.remove, reader) && (byOwner(one) || leaves(one, reader)));
        if (removals.every(({ id }) => saw.map(hex).includes(id))) now.push(reader);
        places.push(...removals.map(({ by, seq }) => [by, seq]));
      }
    }
    return { now, places };
  }

  /** The places that tell what has become of a key. */
  placesOf(key) {
    const one = this.standing.get(key);
    if (one === undefined) return [];
    if (!this.cutoffs.has(key)) {
      const certificate = one.certifier === null ? [] : [[one.certifier, one.seq]];
      return this.forkedAt(key) === Infinity ? certificate : [...certificate, [key, FORKED]];
    }
    const { seq, id } = this.cutoffs.get(key);
    const [revocation] = this.revocationsOf(key).filter(({ cutoff }) => cutoff.seq === seq && cutoff.id === id)
      .sort((a, b) => (b.by === "agency") - (a.by === "agency") || (a.key === b.key ? a.seq - b.seq : a.key > b.key ? -1 : 1));
    return revocation ? [[revocation.key, revocation.seq]] : this.firstYeses();
  }

  firstYeses() {
    const first = new Map();
    for (const { key, seq, id, act } of this.ledger.acts) {
      const proposal = act.act === "approve" ? hex(act.proposal) : id;
      if (this.roots.has(key) && this.passed.includes(proposal) && !first.has(key + proposal)) first.set(key + proposal, [key, seq]);
    }
    return [...first.values()];
  }

  /** The places of a reader's departures. */
  departures(reader) {
    const [agency] = reader;
    const certificates = this.ledger.acts.filter(({ key, seq, act }) => act.act === "certify" && this.firstRoot(key) === agency &&
      ["agency", "admin"].includes(this.standing.get(key).rank) && this.standing.get(key).agency === act.agency &&
      !isAfter(seq, this.cutoffs.get(key))).map(({ act }) => ({ ...act, key: hex(act.subject) }));
    const admins = this.keysOf([agency, "", ""]).filter((key) => this.standing.get(key).rank === "admin");
    const left = certificates.filter((one) => isFor(reader, one) && !this.keysOf(reader).includes(one.key));
    const deposed = certificates.filter((one) => one.rank === "admin" && !admins.includes(one.key));
    const roots = [...this.roots.keys()].filter((key) => this.firstRoot(key) === agency);
    return [...left, ...deposed].map(({ key }) => key).concat(roots).flatMap((key) => this.placesOf(key));
  }

  isKnown([log, seq]) {
    if (!this.standing.has(log) || isAfter(seq, this.cutoffs.get(log))) return true;
    return this.forkedAt(log) <= seq || seq < (this.ledger.counting.get(log)?.length ?? 0);
  }

  /** The names of the good keys of a space. size: of their names; circles: the circles' keys that may have them. */
  goodKeys(space, size, people, needed, circles) {
    const offers = this.offers.filter((one) => hex(one.space) === space && one.key.length === size && people.includes(one.by));
    const within = (boxes, allowed) => boxes.every(([key]) => allowed.includes(hex(key)));
    const leaked = new Set(offers.filter((one) => !within(one.people, people) || !within(one.circles, circles)).map(({ key }) => hex(key)));
    for (const name of leaked) {
      for (const [older] of offers.filter(({ key }) => hex(key) === name).flatMap(({ carries }) => carries)) leaked.add(hex(older));
    }
    const claims = offers.filter(({ made }) => made !== null)
      .map(({ by, key, made }) => ({ by, name: hex(key), made: made.map(([log, seq]) => [hex(log), Number(seq)]) }));
    const unsure = new Set(claims.filter(({ made }) => !made.every((place) => this.isKnown(place))).map(({ name }) => name));
    const covers = (made, [log, seq]) => made.some(([of, to]) => of === log && to >= seq && (to === FORKED) === (seq === FORKED));
    const last = new Map();
    for (const { by, name, made } of claims) {
      if (!leaked.has(name) && !unsure.has(name) && needed.every((place) => covers(made, place))) last.set(by, name);
    }
    return [...new Set(last.values())].sort();
  }

  /** Of a compartment with an owner (13.2, 13.9): whether anybody writes, what crossed, what a removal names. */
  changes(space, removing) {
    const { definition } = this.lists.find((one) => one.definition);
    const lastAdditions = (reader) => [...new Map(this.lists.filter(({ add }) => names(add, reader)).map(({ by, id }) => [by, id])).values()];
    const isIn = (reader) => this.readersOf(space, definition).now.map(String).includes(String(reader));
    const crossed = this.lists.flatMap((removal) => (removal.remove ?? []).map(readerOf).filter((reader) => !isIn(reader))
      .flatMap(lastAdditions).filter((id) => !removal.refs.includes(id)).map((id) => [id, removal.id]));
    const writes = definition.owner === null || this.members.has(this.roots.get(hex(definition.owner)).agency);
    return { writes, crossed, refs: removing && lastAdditions(removing).sort() };
  }

  /** The keys that read a compartment now, and the names of its good keys. */
  compartment(space) {
    const { definition } = this.lists.find((one) => one.definition && hex(spaceOf(this.network, encode(one.definition))) === space);
    const { now, places } = this.readersOf(space, definition);
    const people = [...new Set(now.flatMap((reader) => this.keysOf(reader)))].sort();
    const circles = now.filter(([, , name]) => name === "").flatMap((reader) => this.goodKeys(
      hex(circleOf(this.network, Buffer.from(reader[0], "hex"), reader[1])), 32, this.keysOf(reader), this.departures(reader), []));
    const watched = definition.owner === null ? now : [...now, [hex(definition.owner), "", ""]];
    const needed = [...places, ...watched.flatMap((reader) => this.departures(reader))];
    return { people, good: this.goodKeys(space, 16, people, needed, circles) };
  }
}
