// What records say (SPEC.md 9, 10.1), which reports of an event count (10.2), when a record is reviewed (10.3).

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readBody } from "./bodies.mjs";
import { attempt, encode, hex, isBytes, isInt, isMap, isText } from "./codec.mjs";
import { mergeOf } from "./merge.mjs";
import { postingsOf } from "./postings.mjs";

const DAY = 86_400_000;
const MONTH = 30.4375 * DAY;

export const listOf = (value) => (Array.isArray(value) ? value : []);

/** The body of a step that ends an alert, which follows from its header (11.2). */
function endOf({ kind, refs, bodyHash }) {
  const timeRef = refs.map(hex).find((ref) => ref.startsWith("00".repeat(24)));
  const dated = timeRef === undefined ? {} : { time_ms: Number.parseInt(timeRef, 16) };
  return (kind === "step" && (dated.time_ms ?? 0) <= Number.MAX_SAFE_INTEGER ? refs : [])
    .flatMap((record) => ["cancelled", "replaced"].map((cause) => Buffer.from(encode({ fields: { cause }, record, step: "end", ...dated }))))
    .find((body) => hex(createHash("sha256").update(body).digest()) === hex(bodyHash));
}

/** A step's `saw` as a Map from key to seq, or null. */
function positionsOf(saw) {
  const isPair = (pair, i) => Array.isArray(pair) && pair.length === 2 && isBytes(pair[0], 32) && isInt(pair[1]) &&
    (i === 0 || hex(saw[i - 1][0]) < hex(pair[0]));
  return Array.isArray(saw) && saw.length <= 256 && saw.every(isPair) ? new Map(saw.map(([key, seq]) => [hex(key), seq])) : null;
}

export function claims(op, other) {
  const isOwnLog = op.author.key === other.author.key;
  if (isOwnLog && other.seq >= op.seq) return false;
  return op.positions ? other.seq <= op.positions.get(other.author.key) : isOwnLog;
}

const sawByPosition = (op, other) => claims(op, other) && !claims(other, op);

/** The records and steps that count and can be read, ascending by id. */
export function operationsOf({ counting, judgement }) {
  const { under } = postingsOf({ counting, judgement });
  return readOperations([...counting.values()].flat(), (key, id) => ({ ...judgement.standing.get(key), ...under.get(id) }));
}

/** The operations among entries. writerOf: the certificate for a key and an entry's id, both in hexadecimal. */
export function readOperations(given, writerOf) {
  const entries = given.filter(({ kind, space }) => ["record", "step"].includes(kind) && !space)
    .map((entry) => ({ ...entry, body: entry.body ?? endOf(entry) })).filter(({ body }) => body);
  return entries.flatMap(({ id, key, seq, kind, body: bytes, refs, time }) => attempt(() => {
    const body = readBody(kind, bytes);
    const written = isInt(body.time_ms) ? Math.min(body.time_ms, time) : time;
    const author = { key: hex(key), ...writerOf(hex(key), hex(id)) };
    const [type, step, record] = kind === "record" ? [body.type, "", id] : [undefined, body.step, body.record];
    const seen = { saw: refs.map(hex), acts: listOf(body.acts).map(hex), seq, positions: positionsOf(body.saw) };
    return [{ id: hex(id), author, written, ...seen, fields: body.fields, type, step, record: hex(record) }];
  }, () => [])).sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** [kind of slot, its name, value] of all that an operation says; null takes away. */
function changesOf({ step, fields }) {
  const link = ({ relation, to, remove }) => ["link", `${relation} ${to}`, remove === true ? null : true];
  const tags = (names, value) => listOf(names).filter(isText).map((tag) => ["tag", tag, value]);
  const set = (values) => Object.entries(isMap(values) ? values : {}).map(([name, value]) => ["field", name, value]);
  const first = (name) => ({ tags: tags(fields.tags, true), links: listOf(fields.links).filter(isMap).map(link) })[name];
  switch (step) {
    case "": return set(fields).flatMap((slot) => (["tags", "links"].includes(slot[1]) ? first(slot[1]) : [slot]));
    case "amend": case "accept": return set(fields.set);
    case "tag": return [...tags(fields.add, true), ...tags(fields.remove, null)];
    case "link": return [link(fields)];
    case "attach": return [["file", fields.chunks, fields.detach === true ? null : fields]];
    case "retract": return [["retracted", "", fields.undo === true ? null : fields.reason]];
    case "review": return [["reviewed", "", fields]];
    case "withdraw": return [["withdrawn", fields.comment, fields.undo === true ? null : true]];
    case "end": return ["cancelled", "replaced"].filter((cause) => fields.undo === true || fields.cause === cause)
      .map((cause) => ["end", cause, fields.undo === true ? null : true]);
    default: return [];
  }
}

const SETS = ["tag", "link", "file", "withdrawn", "end"];
const ROOM = 4 << 20;

/** Whether no agency keeps more standing than it has room for. */
function haveRoom(standing) {
  const taken = new Map();
  for (const { name, value, op: { author: { agency } } } of standing) {
    taken.set(agency, (taken.get(agency) ?? 0) + 168 + 4 * [...String(name)].length + encode(value ?? null).length);
  }
  return [...taken.values()].every((bytes) => bytes <= ROOM);
}

export class Document {
  constructor(creation, steps) {
    Object.assign(this, { id: creation.id, type: creation.type, written: creation.written, author: creation.author, creation, steps });
    this.originator = creation.author.agency;
    const isOwn = (op) => op.author.agency === this.originator;
    const answers = (op) => isOwn(op) && op.saw.includes(op.fields.proposal);
    const proposals = steps.filter((op) => ["amend", "retract"].includes(op.step) && !isOwn(op));
    const withdraws = (op) => op.step === "decline" &&
      proposals.some(({ id, author }) => id === op.fields.proposal && op.saw.includes(id) && author.agency === op.author.agency);
    const answered = steps.filter((op) => (["accept", "decline"].includes(op.step) && answers(op)) || withdraws(op)).map((op) => op.fields.proposal);
    this.proposals = proposals.map(({ id }) => id).filter((id) => !answered.includes(id));
    const said = [creation, ...steps].filter((op) => op.step !== "accept" || answers(op))
      .flatMap((op) => changesOf(op).slice(0, 500).map(([kind, name, value]) => ({ kind, name, value, op })))
      .filter(({ kind, op }) => isOwn(op) || SETS.includes(kind));
    const usesPositions = ({ kind, value }) => !SETS.includes(kind) || (value === null && kind !== "end");
    const replaces = (later, one) => later.kind === one.kind && later.name === one.name && later.op !== one.op &&
      (one.op === creation || later.op.saw.includes(one.op.id) || (usesPositions(later) && sawByPosition(later.op, one.op))) &&
      (later.op.author.agency === one.op.author.agency || (later.value === null && isOwn(later.op) && one.kind !== "withdrawn"));
    const standingOf = (values) => values.filter((one) => !values.some((later) => replaces(later, one)))
      .filter(({ kind, value }) => value !== null || !SETS.includes(kind)).sort((a, b) => (a.op.id < b.op.id ? -1 : 1));
    const proposed = proposals.filter(({ id }) => this.proposals.includes(id))
      .flatMap((op) => changesOf(op).map(([, name, value]) => ({ name, value, op })));
    const of = (ops, values) => values.filter(({ op }) => ops.includes(op));
    const fit = (ops) => haveRoom([...standingOf(of(ops, said)), ...of(ops, proposed)]);
    const all = [creation, ...steps];
    const taken = fit(all) ? all : steps.reduce((ops, op) => (fit([...ops, op]) ? [...ops, op] : ops), [creation]); // any order will do
    this.leftOut = all.length - taken.length;
    this.proposals = this.proposals.filter((id) => taken.some((op) => op.id === id));
    this.standing = standingOf(of(taken, said));
    this.history = new Map(all.map((op) => [op.id, {
      named: op.saw.filter((id) => id !== creation.id && !(op.step === "accept" && id === op.fields.proposal)),
      seen: op.positions && (() => steps.filter((other) => sawByPosition(op, other)).sort((a, b) => a.seq - b.seq).map(({ id, author }) => [author.key, id])),
      sets: new Map(of([op], said).filter(({ kind }) => kind === "field").map(({ name, value }) => [name, value])),
    }]));
  }

  /** The values that stand in the slots of a kind, or in one of them, ascending by their operations' ids. */
  values(kind, name) {
    return this.standing.filter((one) => one.kind === kind && (name === undefined || one.name === name));
  }

  /** The merge of a field's different values (10.1.1), or null. */
  merge(name) {
    return mergeOf(name, this.values("field", name).map(({ op }) => op.id), this.history, this.id);
  }

  field(name) {
    const items = name === "items_as_written" && this.merge("items");
    if (items) return items.words ?? undefined;
    return (this.merge(name) ?? this.values("field", name)[0])?.value ?? undefined;
  }

  /** [id, agency] for each link of that relation, and each agency that says so. */
  links(relation) {
    return this.values("link").map(({ name, op }) => [...name.split(" "), op.author.agency])
      .filter(([said]) => said === relation).map(([, ...rest]) => rest);
  }

  /** The ids of the comments that are withdrawn. */
  get withdrawn() {
    const holds = (comment) => this.values("withdrawn", comment.id).some(({ op }) => op.author.agency === comment.author.agency);
    return this.steps.filter((op) => op.step === "comment" && holds(op)).map(({ id }) => id);
  }

  get isRetracted() {
    return this.values("retracted").some(({ value }) => value !== null);
  }

  /** SPEC.md 12. */
  get isMarked() {
    return this.values("field", "handling").some(({ value }) =>
      ["AMBER", "AMBER+STRICT", "RED"].includes(value?.tlp) || listOf(value?.codes).some((code) => /^H[0-3]$/.test(code)));
  }
}

/** The documents of an audited ledger, ascending by id. */
export function documentsOf(ledger) {
  const operations = operationsOf(ledger);
  return operations.filter(({ type }) => type).map((creation) =>
    new Document(creation, operations.filter(({ step, record }) => step && record === creation.id)));
}

/** The seizures that count, and the pairs that are possibly the same. */
export function eventsOf(documents) {
  const seizures = documents.filter(({ type }) => type === "seizure");
  const sayers = (a, b) => a.links("same_event").filter(([to]) => to === b.id).map(([, agency]) => agency);
  const pairs = seizures.flatMap((a, i) => seizures.slice(i + 1).map((b) => [a, b, [...sayers(a, b), ...sayers(b, a)]]))
    .filter(([, , said]) => said.length > 0);
  const groups = new Map(seizures.map((one) => [one, [one]]));
  for (const [a, b, said] of pairs) {
    if (!said.includes(a.originator) || !said.includes(b.originator)) continue;
    const joined = seizures.filter((one) => groups.get(a).includes(one) || groups.get(b).includes(one));
    for (const one of joined) groups.set(one, joined);
  }
  const counted = [...new Set(groups.values())].flatMap((group) => {
    const standing = group.filter((one) => !one.isRetracted);
    return standing.find((one) => (one.field("counting_agency") ?? one.originator) === one.originator) ?? standing[0] ?? [];
  });
  const possible = pairs.filter(([a, b]) => groups.get(a) !== groups.get(b) && !a.isRetracted && !b.isRetracted);
  return { counted: counted.map(({ id }) => id).sort(), possible: possible.map(([a, b]) => [a.id, b.id]) };
}

/** The day that a record or its last review names for the next one; null: its type's months apply. */
export function statedReview(document) {
  const last = document.values("reviewed").sort((a, b) => a.op.written - b.op.written).at(-1);
  const days = [...document.values("field", "handling"), last].map((said) => said?.value?.review_at)
    .filter((day) => /^\d{4}(-\d\d){0,2}$/.test(day)).map((day) => Date.parse(`${`${day}-01-01`.slice(0, 10)}T00:00+05:00`))
    .filter((day) => day > (last?.op.written ?? -1));
  return days.length ? Math.max(Math.min(...days), document.written) : null;
}

/** When a record is due for review, and when it is closed to searches. types: the folder of their schemas. */
export function reviewOf(document, documents, founded, types) {
  const term = documents.filter((one) => one.type === "retention" && one.field("record_type") === document.type &&
    one.originator === document.originator && !one.isRetracted && !one.isMarked).sort((a, b) => a.written - b.written).at(-1);
  const monthsOf = (type) => JSON.parse(readFileSync(join(types, `${type}.json`), "utf8")).review_months;
  const months = term?.field("review_months") ?? monthsOf(document.type) ?? 60;
  const due = statedReview(document) ?? Math.max(document.written, founded, Date.UTC(2026, 0)) + months * MONTH;
  return [due, due + (term?.field("closed_days") ?? 90) * DAY];
}
