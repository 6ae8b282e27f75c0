// Whom a unit's name means and what its node opens (SPEC.md 13.6), and which unit is an agency's desk (20.1).

import { ownerOf } from "./authority.mjs";
import { attempt, check, compare, hex } from "./codec.mjs";
import { readHit } from "./hits.mjs";
import { Compartments } from "./readers.mjs";

const agree = (found, expected) => check(JSON.stringify(found) === JSON.stringify(expected), `otherwise: ${JSON.stringify(found)}`);

class Units extends Compartments {
  /** The first root key of the member of the council that has this code. */
  rootOf(code) {
    return this.members.has(code) ? [...this.roots.values()].findLast(({ agency }) => agency === code).first : undefined;
  }

  /** The readers that a key means by a unit. teams: the agencies that were named, by "agency team". */
  meant(author, unit, teams) {
    const [owner, named] = [ownerOf(unit, this.agencies), teams.get(`${this.standing.get(author).agency} ${unit}`)];
    const circleOf = (code) => [this.rootOf(code), unit, ""];
    const isServed = (circle) => this.keysOf(circle).length > 0;
    if (owner !== undefined) return [isServed(circleOf(owner)) ? circleOf(owner) : [this.rootOf(owner), "", ""]];
    return (named?.map(circleOf) ?? [...this.agencies].map(circleOf).filter(isServed)).sort();
  }

  opens(node, space) {
    const { unit, agency } = this.standing.get(node);
    const guests = [...this.agencies].filter((code) => code !== agency).flatMap((code) => this.keysOf([this.rootOf(code), unit, ""]));
    return ownerOf(unit, this.agencies) !== undefined ||
      guests.every((key) => this.standing.get(key).rank === "node" || this.compartment(space).people.includes(key));
  }

  /** An agency's desk: what it says, and the nodes whose entries are the desk's. null: it has none. */
  deskOf(code) {
    const root = this.rootOf(code);
    const maySay = ([key]) => this.firstRoot(key) === root && ["agency", "admin"].includes(this.standing.get(key)?.rank);
    const [said] = [...this.ledger.counting].filter(maySay).flatMap(([, log]) => log)
      .filter(({ kind, space }) => kind === "desk" && space === null)
      .flatMap(({ id, body }) => attempt(() => [{ id, ...readHit("desk", body) }], () => []))
      .filter(({ unit }) => ownerOf(unit, this.agencies) === code).sort((a, b) => b.number - a.number || compare(b.id, a.id));
    if (root === undefined || said === undefined) return null;
    const certified = this.ledger.acts.filter(({ key, act }) => act.act === "certify" && this.firstRoot(key) === root && act.unit === said.unit);
    const nodes = certified.filter(({ act }) => act.rank === "node").map(({ act }) => hex(act.subject));
    return { unit: said.unit, phone: said.phone, members: this.keysOf([root, said.unit, ""]).sort(), nodes: [...new Set(nodes)].sort() };
  }
}

/** Raises Refused unless a case of unit.json comes out as it says. */
export function playUnit(one, network, ledger, teams) {
  const units = new Units(network, ledger);
  if (one.node) return agree(units.opens(one.node, one.space), one.opens);
  const readers = units.meant(one.author, one.unit, teams);
  agree(readers.map(([agency, unit]) => [agency, unit]), one.readers);
  const own = [units.firstRoot(one.author), units.standing.get(one.author).unit, ""];
  const shown = [own, ...readers].flatMap((reader) => units.keysOf(reader)).map((key) => units.standing.get(key).name);
  return one.shown && agree([...new Set(shown)].sort(), one.shown);
}

/** The same for a case of hit.json that `is` desks. */
export function playDesks({ desks }, network, ledger) {
  const units = new Units(network, ledger);
  const found = [...units.agencies].sort().map((code) => [code, units.deskOf(code)]);
  agree(Object.fromEntries(found.filter(([, desk]) => desk !== null)), desks);
}
