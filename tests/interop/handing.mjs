// Which key a writer takes, whom it gives it, and when a node helps (SPEC.md 13.5: writing, newcomers).
// Only entries that count are read, and a compartment without a good key is taken to lack nothing.

import { attempt, check, encode, hex, same } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";
import { Compartments } from "./readers.mjs";
import * as sealed from "./sealed.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");

/** Keys, spaces and the names of keys are hexadecimal. A scope is a circle or the compartment. */
class Writer extends Compartments {
  constructor(network, ledger, author, seed) {
    super(network, ledger);
    Object.assign(this, { author, seed, secrets: new Map() });
    const { definition } = this.lists.find((one) => one.definition);
    const space = hex(sealed.spaceOf(network, encode(definition)));
    const { now } = this.readersOf(space, definition);
    const circles = now.filter(([, , name]) => name === "").map((reader) => this.circle(reader));
    const persons = now.filter(([, , name]) => name !== "").flatMap((reader) => this.keysOf(reader));
    const texts = [...ledger.counting.values()].flat().filter((one) => ["sealed", "grant"].includes(one.kind) && hex(one.space) === space);
    const used = texts.map(({ kind, body }) => hex((kind === "grant" ? sealed.readGrant(body).keys : body).subarray(1, 17)));
    this.scopes = [...circles, { space, ...this.compartment(space), persons, circles, used }];
    for (const scope of this.scopes) this.unseal(scope, circles);
  }

  circle(reader) {
    const [space, people] = [hex(sealed.circleOf(this.network, unhex(reader[0]), reader[1])), this.keysOf(reader)];
    const used = this.offers.flatMap(({ circles }) => circles.map(([name]) => hex(name)));
    return { space, people, persons: people, used, good: this.goodKeys(space, 32, people, this.departures(reader), []) };
  }

  offersIn({ space }) {
    return this.offers.filter((one) => hex(one.space) === space);
  }

  /** Open the boxes for this writer and its circles, and what those keys carry. */
  unseal(scope, circles) {
    const keep = (name, open) => attempt(() => {
      const secret = open();
      if (same((scope.circles ? sealed.epochName : sealed.circleName)(secret, unhex(scope.space)), name)) this.secrets.set(hex(name), secret);
    }, () => {});
    for (const { key, by, ...boxes } of this.offersIn(scope)) {
      for (const [to, box] of boxes.people) if (hex(to) === this.author) keep(key, () => sealed.openBoxOf(box, unhex(by), this.seed));
      for (const [to, box] of boxes.circles.filter(([name]) => this.secrets.has(hex(name)))) {
        for (const { space } of circles) keep(key, () => sealed.openCircleBox(box, unhex(by), this.secrets.get(hex(to)), unhex(space)));
      }
    }
    for (let before = -1; before < this.secrets.size;) {
      before = this.secrets.size;
      for (const { key, by, carries } of this.proven(scope)) {
        for (const [older, under] of carries) keep(older, () => sealed.carried(under, this.secrets.get(hex(key)), unhex(by), older));
      }
    }
  }

  /** The entries about keys that are open here, by authors who had them. */
  proven(scope) {
    return this.offersIn(scope).filter(({ key }) => this.secrets.has(hex(key)))
      .filter(({ key, by, proof }) => same(sealed.proofOf(this.secrets.get(hex(key)), unhex(by)), proof));
  }

  /** The keys that can be reached from a key, without itself. */
  below(scope, name) {
    const [found, rest] = [new Set(), [name]];
    for (const newer of rest) {
      for (const { carries } of this.proven(scope).filter(({ key }) => hex(key) === newer)) {
        for (const older of carries.map(([one]) => hex(one)).filter((one) => !found.has(one))) rest.push(older), found.add(older);
      }
    }
    return found;
  }

  /** Whether a circle has good keys, of which this writer opens none. */
  awaits({ good }) {
    return good.length > 0 && !good.some((name) => this.secrets.has(name));
  }

  /** Steps 2 to 4 of writing. */
  plan(scope) {
    const able = scope.good.filter((name) => this.secrets.has(name));
    const [key = null] = able.filter((name) => !able.some((other) => this.below(scope, other).has(name))).sort();
    const readers = [...scope.persons, ...(scope.circles ?? []).flatMap(({ good, people }) => (good.length ? good : people))];
    const mine = (scope.circles ?? []).filter(({ people }) => people.includes(this.author));
    if (mine.length && mine.every((circle) => this.awaits(circle))) readers.push(this.author);
    const served = this.proven(scope).filter((one) => hex(one.key) === key).flatMap(({ by, people, circles }) =>
      [...people.map(([to, box]) => [to, sealed.sealingKey(to), box]), ...circles.map(([to, box]) => [to, to, box])]
        .filter(([, reader, box]) => same(sealed.sealSecret(this.secrets.get(key), unhex(by), reader), box)).map(([to]) => hex(to)));
    const isSure = ({ made }) => made !== null && made.every(([log, seq]) => this.isKnown([hex(log), Number(seq)]));
    const older = this.proven(scope).filter(isSure).map((one) => hex(one.key)).filter((name) => scope.used.includes(name));
    const carries = older.filter((name) => name !== key && !this.below(scope, key).has(name));
    return { key, to: [...new Set(readers)].filter((one) => !served.includes(one)).sort(), carries: [...new Set(carries)].sort() };
  }

  /** What a node does unasked: [subject, after how many ms]. */
  turns(scope) {
    const { key, to, carries } = this.plan(scope);
    const subjects = scope.circles
      ? (key && scope.used.length > 0 && to.length + carries.length ? [scope.space] : [])
      : [...(key ? to : []), ...(!key || carries.length ? [scope.space] : [])];
    const nodes = scope.people.filter((one) => this.standing.get(one).rank === "node");
    return subjects.flatMap((subject) => {
      const place = (node) => hex(sha256(unhex(subject), unhex(node)));
      const order = nodes.filter((node) => node !== subject).map(place).sort();
      const before = !scope.circles && this.awaits(scope) ? order.length : 0;
      return order.includes(place(this.author)) ? [[subject, 60_000 * (before + order.indexOf(place(this.author)))]] : [];
    });
  }
}

/** Raises Refused unless a case of handing.json comes out as it says. */
export function playHanding({ author, seed, space, key, to, carries, turns }, network, ledger) {
  const writer = new Writer(network, ledger, author, unhex(seed));
  const scope = writer.scopes.find((one) => one.space === space);
  const found = JSON.stringify([writer.plan(scope), writer.turns(scope)]);
  check(found === JSON.stringify([{ key, to, carries }, turns]), `the writer does otherwise: ${found}`);
}
