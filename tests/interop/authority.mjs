// Who may do what (SPEC.md 4.4): a pure function of the charter and a set of acts.
//
// An act here is {key, seq, id, refs, act}: key, id and refs in hexadecimal, `act` as readAct gives it. A cutoff is
// {seq, id}; id null: no entry counts.

import { hex } from "./codec.mjs";
import { consentHolds } from "./bodies.mjs";

export const COUNCIL_ENTRIES_MAX = 65_536;

export const isAfter = (seq, cutoff) => cutoff !== undefined && (cutoff.id === null || seq > cutoff.seq);

/** Of two cutoffs, the lower: none before any, then the smaller seq, then the smaller id. */
function lower(a, b) {
  if (a === undefined || b === undefined) return a ?? b;
  if (a.id === null || b.id === null) return a.id === null ? a : b;
  if (a.seq !== b.seq) return a.seq < b.seq ? a : b;
  return a.id <= b.id ? a : b;
}

const cut = (cutoffs, key, cutoff) => cutoffs.set(key, lower(cutoffs.get(key), cutoff));
const cutoffOf = ({ seq, id }) => ({ seq, id: id === null ? null : hex(id) });

/** The cutoff that a removal gives a key: as it names it, or wholly. */
function removedAt(change, key) {
  const named = change.cutoffs.find(([other]) => hex(other) === key);
  return named ? cutoffOf({ seq: named[1], id: named[2] }) : { seq: 0, id: null };
}

// -- 4.4.1: the council -------------------------------------------------------------------------------

/** The keys whose acts are read for the council: the charter's, and those that such keys would make an agency's. */
export function councilKeys(charter, acts) {
  const keys = new Set(charter.agencies.map((agency) => hex(agency.key)));
  const proposals = acts.filter(({ seq, act }) => act.act === "propose" && seq < COUNCIL_ENTRIES_MAX);
  for (let before = -1; before !== keys.size; ) {
    before = keys.size;
    for (const { key, act } of proposals) {
      const named = (act.change.admit ?? act.change.rekey)?.key;
      if (named && keys.has(key)) keys.add(hex(named));
    }
  }
  return keys;
}

/** The council's acts in the order in which they are read: by height, then by id. */
function inOrder(charter, acts) {
  const keys = councilKeys(charter, acts);
  const votes = acts.filter(({ key, act }) => keys.has(key) && (act.act === "propose" || act.act === "approve"));
  const byId = new Map(votes.map((vote) => [vote.id, vote]));
  const before = new Map();
  const logs = new Map();
  for (const vote of [...votes].sort((a, b) => a.seq - b.seq)) {
    before.set(vote.id, logs.get(vote.key));
    logs.set(vote.key, vote.id);
  }
  const heights = new Map();
  const under = (vote) => {
    const found = [before.get(vote.id), ...vote.refs];
    if (vote.act.act === "approve") found.push(hex(vote.act.proposal));
    return found.filter((id) => byId.has(id));
  };
  for (const start of votes) {
    const stack = [start]; // not recursion: a chain of acts may be as long as a log
    while (stack.length) {
      const vote = stack.at(-1);
      const missing = under(vote).filter((id) => !heights.has(id));
      if (missing.length && !heights.has(vote.id)) {
        stack.push(...missing.map((id) => byId.get(id)));
        continue;
      }
      heights.set(vote.id, 1 + Math.max(-1, ...under(vote).map((id) => heights.get(id))));
      stack.pop();
    }
  }
  return votes.sort((a, b) => heights.get(a.id) - heights.get(b.id) || (a.id < b.id ? -1 : 1));
}

/** One reading of the council's acts, with the cutoffs `inForce` from the beginning. */
class Reading {
  constructor(charter, votes, inForce) {
    this.threshold = charter.threshold;
    this.members = new Map(charter.agencies.map((agency) => [agency.name, hex(agency.key)]));
    this.roots = new Map(charter.agencies.map(({ key, name, title }) => [hex(key), { agency: name, title, first: hex(key) }]));
    this.inForce = inForce;
    this.cutoffs = new Map(); // by what has passed
    this.cutBy = new Map(); // proposal that passed -> the root key that it cut
    this.removals = []; // {change, roots: all root keys of that code until then, first: the agency's first root key}
    this.proposals = new Map(); // those that count: id -> {change, yes: Map key -> seq of its first yes, passed}
    this.said = saidYes(votes, inForce);
    this.changes = new Map(votes.filter(({ act }) => act.act === "propose").map(({ id, act }) => [id, act.change]));
    for (const vote of votes) this.read(vote);
  }

  agencyOf(key) {
    const agency = this.roots.get(key)?.agency;
    return this.members.get(agency) === key ? agency : undefined;
  }

  agenciesOf(yeses) {
    return [...new Set([...yeses].map(([key]) => this.roots.get(key).agency))];
  }

  read({ key, seq, id, act }) {
    const agency = this.agencyOf(key);
    if (agency === undefined || isAfter(seq, this.inForce.get(key)) || isAfter(seq, this.cutoffs.get(key))) return;
    if (act.act === "propose") this.proposals.set(id, { change: act.change, yes: new Map(), passed: false });
    const known = act.act === "propose" ? id : hex(act.proposal);
    const proposal = this.proposals.get(known);
    if (proposal === undefined || proposal.passed) return;
    if (!proposal.yes.has(key)) proposal.yes.set(key, seq);
    this.decide(known, proposal);
    if (proposal.passed) proposal.deciding = id;
  }

  decide(id, proposal) {
    const { change } = proposal;
    const concerned = concernedBy(change);
    const owned = [...proposal.yes].filter(([key, seq]) => !this.isDisowned(key, seq, id));
    const yes = this.agenciesOf(owned).filter((agency) => agency !== concerned && this.members.has(agency));
    if (yes.length < this.threshold || !this.canBeDone(change)) return;
    proposal.passed = true;
    this.carryOut(change, id);
  }

  canBeDone({ admit, rekey, remove, threshold }) {
    if (admit) return !this.members.has(admit.name) && !this.roots.has(hex(admit.key)) && this.members.size < 64;
    if (rekey) return this.members.has(rekey.name) && !this.roots.has(hex(rekey.key));
    if (remove) return this.members.has(remove.name);
    return threshold <= this.members.size;
  }

  carryOut({ admit, rekey, remove, threshold }, id) {
    if (admit) {
      this.members.set(admit.name, hex(admit.key));
      this.roots.set(hex(admit.key), { agency: admit.name, title: admit.title, first: hex(admit.key) });
    } else if (rekey) {
      const old = this.members.get(rekey.name);
      cut(this.cutoffs, old, cutoffOf(rekey));
      this.cutBy.set(id, old);
      this.members.set(rekey.name, hex(rekey.key));
      this.roots.set(hex(rekey.key), this.roots.get(old));
    } else if (remove) {
      const key = this.members.get(remove.name);
      cut(this.cutoffs, key, removedAt(remove, key));
      this.cutBy.set(id, key);
      this.members.delete(remove.name);
      const roots = [...this.roots].filter(([, root]) => root.agency === remove.name).map(([root]) => root);
      this.removals.push({ change: remove, roots: new Set(roots), first: this.roots.get(key).first });
    } else {
      this.threshold = threshold;
    }
  }

  /** Whether the yes of key Y to proposal P is disowned by another who said yes to P, and later to Y's cutting. */
  isDisowned(y, first, p) {
    const said = this.said.get(p) ?? new Map();
    for (const [x, seqOfP] of said) {
      if (x === y) continue;
      for (const [r, voters] of this.said) {
        const seqOfR = voters.get(x);
        if (seqOfR === undefined || seqOfR <= seqOfP) continue;
        if (this.cutsBefore(r, y, first) && this.isSupported(r)) return true;
      }
    }
    return false;
  }

  /** Whether change R cut the log of Y before that entry, or would if it passed now. */
  cutsBefore(r, y, seq) {
    const change = this.changes.get(r);
    const { rekey, remove } = change;
    if (!rekey && !remove) return false;
    const passed = this.proposals.get(r)?.passed;
    const name = (rekey ?? remove).name;
    const root = passed ? this.cutBy.get(r) : this.members.get(name);
    if (root !== y) return false;
    return isAfter(seq, rekey ? cutoffOf(rekey) : removedAt(remove, y));
  }

  /** Whether at least `threshold` agencies, the one concerned left out, said yes to R. */
  isSupported(r) {
    const concerned = concernedBy(this.changes.get(r));
    const agencies = new Set();
    for (const key of this.said.get(r).keys()) {
      const agency = this.roots.get(key)?.agency;
      if (agency !== undefined && agency !== concerned) agencies.add(agency);
    }
    return agencies.size >= this.threshold;
  }
}

const concernedBy = ({ rekey, remove }) => (rekey ?? remove)?.name;

/** Proposal -> key -> seq of its first yes, in acts that are not after a cutoff in force. */
function saidYes(votes, inForce) {
  const counting = votes.filter(({ key, seq }) => !isAfter(seq, inForce.get(key)));
  const said = new Map(counting.filter(({ act }) => act.act === "propose").map(({ id }) => [id, new Map()]));
  for (const { key, seq, id, act } of counting) {
    const voters = said.get(act.act === "propose" ? id : hex(act.proposal));
    if (voters) voters.set(key, Math.min(seq, voters.get(key) ?? Infinity));
  }
  return said;
}

const written = (cutoffs) => JSON.stringify([...cutoffs].sort(([a], [b]) => (a < b ? -1 : 1)));

/** Read until what passes is what was in force; a circle ends with the cutoffs of all its readings. */
function readCouncil(charter, acts) {
  const votes = inOrder(charter, acts);
  const seen = [];
  for (let inForce = new Map(); ; ) {
    const reading = new Reading(charter, votes, inForce);
    if (written(reading.cutoffs) === written(inForce)) return { reading, cutoffs: inForce };
    seen.push(inForce);
    const again = seen.findIndex((cutoffs) => written(cutoffs) === written(reading.cutoffs));
    if (again >= 0) {
      const all = new Map();
      for (const cutoffs of seen.slice(again)) for (const [key, cutoff] of cutoffs) cut(all, key, cutoff);
      const last = new Reading(charter, votes, all);
      const held = new Map(all);
      for (const [key, cutoff] of last.cutoffs) cut(held, key, cutoff);
      return { reading: last, cutoffs: held };
    }
    inForce = reading.cutoffs;
  }
}

// -- 4.4.2, 4.4.3: ranks and cutoffs ------------------------------------------------------------------

/** Whom each rank certifies and revokes. */
const GIVES = { agency: ["admin", "node", "officer"], admin: ["node", "officer"] };

/** Of certificates for one key, the first: the smaller certifier, then the greater seq (one rank at a time). */
const first = (a, b) => (a === undefined || b.key < a.key || (b.key === a.key && b.seq > a.seq) ? b : a);

// -- 11.1: units -------------------------------------------------------------------------------------

/** The agency whose unit it is; undefined: a joint team. */
export const ownerOf = (unit, agencies) =>
  [...agencies].filter((code) => `${unit}-`.startsWith(`${code}-`)).sort((a, b) => b.length - a.length)[0];

/** What units are called: code -> {title, regions}. said: {agency, act} of `unit` acts, the one that decides first. */
function namedUnits(said, agencies) {
  const units = new Map();
  for (const { agency, act } of said) {
    if (![undefined, agency].includes(ownerOf(act.unit, agencies))) continue;
    if (!units.has(act.unit)) units.set(act.unit, new Map());
    if (!units.get(act.unit).has(agency)) units.get(act.unit).set(agency, act);
  }
  return new Map([...units].map(([unit, words]) => {
    const ordered = [...words].sort(([a], [b]) => (a < b ? -1 : 1));
    const titles = new Set(ordered.map(([, { title }]) => title));
    const title = titles.size === 1 ? [...titles][0] : ordered.map(([agency, one]) => `${one.title} (${agency})`).join("; ");
    return [unit, { title, regions: [...new Set(ordered.flatMap(([, { regions }]) => regions))].sort() }];
  }));
}

/** The agencies whose people speak for a unit when one of `asker` writes to it. teams: what `asker` says (11.1). */
export function speakers(asker, unit, agencies, teams) {
  const owner = ownerOf(unit, agencies);
  if (owner !== undefined) return [owner];
  return [...(teams.get(`${asker} ${unit}`) ?? agencies)].sort();
}

/** What the acts say: standing, cutoffs, members, threshold, units, proposals that passed, those that are open. */
export function judge(charter, all) {
  const council = councilKeys(charter, all);
  const acts = all.filter(({ key, seq }) => seq < COUNCIL_ENTRIES_MAX || !council.has(key)); // others are not held
  const { reading, cutoffs } = readCouncil(charter, acts);
  const standing = new Map();
  for (const [key, { agency, title }] of reading.roots) {
    standing.set(key, { rank: "agency", agency, name: title, unit: "", roles: [], certifier: null, seq: null });
  }
  const chief = new Map([...standing.keys()].map((key) => [key, key])); // key -> the root key its chain leads to
  const revocations = []; // {by: rank, key, seq, agency, subject, cutoff}

  const counting = (rank) =>
    acts.filter(({ key, seq }) => standing.get(key)?.rank === rank && !isAfter(seq, cutoffs.get(key)));

  const revocationsOf = (key) => {
    const { rank, agency } = standing.get(key);
    return revocations.filter((one) => one.subject === key && one.agency === agency && GIVES[one.by].includes(rank));
  };

  /** Apply what is known by now of a key that was certified. */
  const cutCertified = (key) => {
    for (const { cutoff } of revocationsOf(key)) cut(cutoffs, key, cutoff);
    for (const { change, roots } of reading.removals) {
      if (roots.has(chief.get(key))) cut(cutoffs, key, removedAt(change, key));
    }
  };

  const revoke = (rank) => {
    for (const { key, seq, act } of counting(rank)) {
      if (act.act !== "revoke") continue;
      const { agency } = standing.get(key);
      revocations.push({ by: rank, key, seq, agency, subject: hex(act.subject), cutoff: cutoffOf(act) });
    }
  };

  const certify = (rank, holds) => {
    const chosen = new Map();
    for (const one of counting(rank)) {
      const { act } = one;
      if (act.act !== "certify" || act.agency !== standing.get(one.key).agency) continue;
      const subject = hex(act.subject);
      if (standing.has(subject) || !GIVES[rank].includes(act.rank) || !holds(act)) continue;
      chosen.set(subject, first(chosen.get(subject), one));
    }
    for (const [subject, { key, seq, act }] of chosen) {
      const { rank: given, agency, name, unit, roles } = act;
      standing.set(subject, { rank: given, agency, name, unit, roles, certifier: key, seq });
      chief.set(subject, chief.get(key));
      cutCertified(subject);
    }
  };

  revoke("agency");
  const consented = ({ subject, agency, consent }) => consentHolds(subject, agency, consent);
  for (const round of [consented, (act) => act.rank === "admin" || consented(act), () => true]) {
    certify("agency", round);
    certify("admin", round);
  }
  revoke("admin");
  for (const [key, { rank }] of standing) if (rank !== "agency") cutCertified(key);

  const proposals = [...reading.proposals];
  const agencies = new Set([...reading.roots.values()].map(({ agency }) => agency));
  const naming = ["agency", "admin"].flatMap((rank) => counting(rank).filter(({ act }) => act.act === "unit")
    .sort((a, b) => (a.key === b.key ? b.seq - a.seq : a.key < b.key ? -1 : 1)));
  return {
    agencies, units: namedUnits(naming.map(({ key, act }) => ({ agency: standing.get(key).agency, act })), agencies),
    standing, cutoffs, members: reading.members, threshold: reading.threshold,
    roots: reading.roots, removals: reading.removals, revocationsOf,
    firstRoot: (key) => reading.roots.get(chief.get(key))?.first,
    passed: proposals.filter(([, { passed }]) => passed).map(([id]) => id),
    deciding: proposals.flatMap(([, { deciding }]) => deciding ?? []),
    open: proposals.filter(([, { passed }]) => !passed).map(([id, { yes }]) => [id, reading.agenciesOf(yes)]),
  };
}
