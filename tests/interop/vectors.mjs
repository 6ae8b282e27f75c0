// The vectors of SPEC.md: what is valid is read and says what it should, what is not is refused.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import zlib from "node:zlib";
import { isFollowed, isNote, readAct, readBody, readCharter, renderNote } from "./bodies.mjs";
import { speakers } from "./authority.mjs";
import { readBound } from "./bounds.mjs";
import { readChain } from "./checkpoints.mjs";
import { attempt, check, decode, hasFields, hex, isMap, same } from "./codec.mjs";
import { isConsistent, logLeaf, node, rootFromPath, sha256, Tree, treeRoot } from "./crypto.mjs";
import { documentsOf, eventsOf, reviewOf, statedReview } from "./documents.mjs";
import { playDuty } from "./duties.mjs";
import { isSigned, readFrame, readRow } from "./entries.mjs";
import { textStates } from "./erased.mjs";
import { playErasing } from "./erasing.mjs";
import { playFleet } from "./fleet.mjs";
import { playHanding } from "./handing.mjs";
import { playHandshake } from "./handshake.mjs";
import { readDeskCase } from "./desk_scene.mjs";
import { readHitCase } from "./hits.mjs";
import { auditBundle, lacksItsBody, readMessage, readMessages, unpack } from "./ledger.mjs";
import { playOpened } from "./opened.mjs";
import { readOutlook } from "./outlook.mjs";
import { postingsOf } from "./postings.mjs";
import { checkProof } from "./proof.mjs";
import { Compartments } from "./readers.mjs";
import { answerTo } from "./reconcile.mjs";
import { playScene } from "./scene.mjs";
import * as sealed from "./sealed.mjs";
import { compareSources, faultsSince } from "./sources.mjs";
import { readStick } from "./stick.mjs";
import { playStop } from "./stop.mjs";
import { holding, isWithdrawn } from "./tells.mjs";
import { readText } from "./text.mjs";
import { playTransfer } from "./transfer.mjs";
import { playDesks, playUnit } from "./units.mjs";
import { playUpgrade } from "./upgrade.mjs";
import { playVisit } from "./visit.mjs";
import { custodiesIn, erasedHolding, goneAlertsOf } from "./remains.mjs";
import { custodyOf, placeFinder } from "./exhibits.mjs";
import { handoverOf } from "./cases.mjs";
import { alertStates, causeOf, endersOf, receiptsOwed, requestStates } from "./workflows.mjs";

const unhex = (digits) => (digits === null ? null : Buffer.from(digits, "hex"));
const load = (folder, family) => JSON.parse(readFileSync(join(folder, `${family}.json`), "utf8"));
const isZstd = ({ hex: digits }) => digits.startsWith("01");

/** The plain form of a value read with BigInts, and of one in a vector's JSON: both as text, to be compared. */
function written(value) {
  if (typeof value === "bigint" || typeof value === "number") return `i${value}`;
  if (value instanceof Uint8Array) return `b${hex(value)}`;
  if (Array.isArray(value)) return `[${value.map(written)}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  if (hasFields(value, "bytes") && typeof value.bytes === "string") return `b${value.bytes}`;
  if (hasFields(value, "integer") && typeof value.integer === "string") return `i${BigInt(value.integer)}`;
  return `{${Object.keys(value).sort().map((key) => JSON.stringify(key) + written(value[key]))}}`;
}

const says = (raw, { value }) => check(written(decode(raw, { exact: true })) === written(value), "another value");

function readEntry(raw, { key, seq, prev, network_id: network, id, header }) {
  const entry = readRow(raw, unhex(key), seq, unhex(prev));
  check(isSigned(entry, unhex(network)), "its signature does not hold");
  if (id) check(hex(entry.id) === id && hex(entry.header) === header, "another id or header");
}

function readChainCase({ key, seq, prev, rows, ids, network_id: network }) {
  let before = unhex(prev);
  let time = 0;
  const entries = rows.map((row, i) => {
    const entry = readRow(unhex(row), unhex(key), seq + i, before);
    check(entry.time >= time, "dates go back");
    check(!lacksItsBody(entry), "this kind needs its body");
    if (entry.kind === "act" || (entry.seq + 1) % 128 === 0) check(isSigned(entry, unhex(network)), "an anchor fails");
    [before, time] = [entry.id, entry.time];
    return entry;
  });
  check(isSigned(entries.at(-1), unhex(network)), "the last signature does not hold");
  check(entries.every((entry, i) => hex(entry.id) === ids[i]), "other ids");
}

function readMerkle({ leaves, logs, peaks, root, path, leaf, index, size, proof, first, first_root: firstRoot }) {
  if (path) {
    const found = rootFromPath(unhex(leaf), index, size, path.map(unhex));
    return check(found !== null && hex(found) === root, "it is not included");
  }
  if (proof) return check(isConsistent(first, size, unhex(firstRoot), unhex(root), proof.map(unhex)), "not consistent");
  const named = (count) => Array.from({ length: count }, (_, i) => sha256(`leaf ${i}`));
  if (logs) {
    const found = logs.map(([key, size]) => logLeaf(unhex(key), size, treeRoot(named(size))));
    return check(hex(treeRoot(found)) === root, "another root");
  }
  const tree = new Tree();
  for (const leaf of named(leaves)) tree.add(leaf);
  check(hex(tree.root()) === root && tree.peaks.map(([, peak]) => hex(peak)).join() === peaks.join(), "another root");
  return check(hex(byDefinition(named(leaves))) === root, "another root by the definition");
}

/** RFC 9162, 2.1.1, word for word. */
function byDefinition(leaves) {
  if (leaves.length < 2) return leaves[0] ?? sha256();
  const split = 2 ** Math.ceil(Math.log2(leaves.length) - 1);
  return node(byDefinition(leaves.slice(0, split)), byDefinition(leaves.slice(split)));
}

function readBundle(raw, { network, messages }) {
  const line = Buffer.from("hamkor bundle 1\n");
  check(same(raw.subarray(0, line.length), line), "no bundle");
  check(same(raw.subarray(line.length, line.length + 32), network), "of another network");
  const found = [...readMessages(raw)];
  if (messages) check(found.map(written).join() === messages.map((one) => written(decode(unhex(one)))).join(), "others");
}

/** A ledger and what counts in it: root, sizes, ranks. */
function readLedger(raw, { root, logs, standing, units, speaks = [], faults = [], charter }) {
  const ledger = auditBundle(raw, charter, true);
  const found = { ...ledger, ...ledger.judgement };
  const kinds = found.report.faults.map(({ kind }) => kind).filter((kind) => kind !== "fork" && kind !== "uncertified");
  check(kinds.join() === faults.join(), `other faults: ${kinds}`);
  check(found.report.root === root, `another root: ${found.report.root}`);
  for (const [key, counts, held] of logs) {
    check(found.counting.get(key)?.length === counts, `${key} counts otherwise`);
    check(found.held.get(key).end === held, `${key} is held otherwise`);
  }
  const founders = new Set(charter.agencies.map((agency) => hex(agency.key)));
  const ranks = [...found.standing].filter(([key]) => !founders.has(key)).map(([key, { rank }]) => key + rank);
  check(ranks.sort().join() === Object.entries(standing).map(([key, rank]) => key + rank).sort().join(), "other ranks");
  const named = Object.fromEntries([...found.units].map(([unit, { title, regions }]) => [unit, [title, regions]]));
  if (units) check(sorted(named) === sorted(units), "units are called otherwise");
  const teams = teamsOf(found);
  for (const [asker, unit, agencies] of speaks) {
    check(speakers(asker, unit, found.agencies, teams).join() === agencies.join(), `others speak for ${unit}`);
  }
}

/** Of which agencies joint teams are made (11.1), by "agency team"; of words that replace none, what all of them name. */
function teamsOf({ counting, standing }) {
  const said = [...counting].filter(([key]) => ["agency", "admin"].includes(standing.get(key)?.rank))
    .flatMap(([key, chain]) => chain.filter(({ kind, space }) => kind === "team" && !space)
      .map(({ id, body }) => ({ id: hex(id), by: standing.get(key).agency, ...sealed.readTeam(body) })));
  const replaced = new Set(said.flatMap(({ by, unit, saw }) => saw.map((id) => `${by} ${unit} ${hex(id)}`)));
  const teams = new Map();
  for (const { id, by, unit, agencies } of said) {
    if (replaced.has(`${by} ${unit} ${id}`)) continue;
    const named = agencies.map((key) => standing.get(hex(key))?.agency);
    const before = teams.get(`${by} ${unit}`) ?? named;
    teams.set(`${by} ${unit}`, before.filter((agency) => named.includes(agency)));
  }
  return teams;
}

/** What one record says, slot by slot. */
function readDocument(ledger, { name, hex: _, record, ...expected }) {
  const document = documentsOf(ledger).find(({ id }) => id === record);
  const names = (kind) => [...new Set(document.values(kind).map((one) => one.name))].sort();
  const values = (...slot) => document.values(...slot).map(({ value }) => value);
  const byJson = (a, b) => (sorted(a) < sorted(b) ? -1 : 1);
  const found = {
    fields: Object.fromEntries(names("field").map((field) => [field, values("field", field).sort(byJson)])),
    tags: names("tag"), links: names("link").map((link) => link.split(" ")), files: names("file"),
    retracted: values("retracted"), proposals: document.proposals, withdrawn: document.withdrawn,
    current: Object.fromEntries(Object.keys(expected.current ?? {}).map((field) => [field, document.field(field) ?? null])),
    element_conflicts: Object.assign({}, ...names("field").map((field) => document.merge(field)?.conflicts)),
    merged: names("field").filter((field) => document.merge(field)),
    reviewed: values("reviewed").map((said) => said.review_at).sort(), review_ms: statedReview(document),
  };
  for (const [slot, value] of Object.entries(expected)) check(sorted(found[slot]) === sorted(value), `${slot}: ${sorted(found[slot])}`);
}

/** Where records stand: a case has one map, of what is expected by record. */
function readWorkflow(ledger, { name, hex: _, ...maps }, charter, types) {
  const documents = documentsOf(ledger);
  const { agencies, standing } = ledger.judgement;
  const teams = teamsOf({ ...ledger, standing });
  const [[what, expected]] = Object.entries(maps);
  const chained = () => {
    const gone = goneAlertsOf(ledger);
    return [...documents.filter((one) => !gone.some(({ id }) => id === one.id)), ...gone];
  };
  for (const [known, value] of Object.entries(expected)) {
    const document = documents.find(({ id }) => id === known);
    const found = {
      requests: () => requestStates(document, agencies, teams),
      alerts: () => alertStates(document, agencies, teams),
      ended: () => endersOf(document, chained()),
      causes: () => causeOf(document, chained(), ledger),
      reviews: () => reviewOf(document, documents, charter.founded, types),
      marked: () => document.isMarked,
      handovers: () => handoverOf(document, documents, ledger, agencies, teams),
      receipts: () => receiptsOwed(documents, known, standing.get(known)),
    }[what]();
    check(sorted(found) === sorted(value), `${what}: ${sorted(found)}`);
  }
}

function readCustody(ledger, { name, hex: _, record, ...expected }) {
  const { agencies, standing } = ledger.judgement;
  const { certificates } = postingsOf(ledger);
  if ("erased" in expected) {
    const placeOf = placeFinder(agencies);
    const listed = erasedHolding(ledger, record, [...new Set(certificates.flatMap((one) => [one.agency, placeOf(one)]))], placeOf);
    return check(sorted(listed) === sorted(expected.erased), sorted(listed));
  }
  const exhibit = documentsOf(ledger).find(({ id }) => id === record);
  const found = custodyOf(exhibit, exhibit.author, { agencies, teams: teamsOf({ ...ledger, standing }), certificates, ledger });
  return check(sorted(found) === sorted(expected), sorted(found));
}

function readOrder({ record, order: { secret, refs, places }, erased }) {
  const found = custodiesIn(unhex(secret), unhex(record), refs.map(unhex), places);
  check(sorted(found) === sorted(erased), sorted(found));
}

function readProof({ file, hex: digits, result, reason, fields }, charterFile) {
  if (fields) check(sorted(checkProof(Buffer.from(file), charterFile, true).fields) === sorted(fields), "other fields");
  const found = checkProof(file === undefined ? unhex(digits) : Buffer.from(file), charterFile);
  if (result) check(same(Buffer.from(sorted(found)), Buffer.from(sorted(result))), `another result: ${sorted(found)}`);
  if (reason && found.reason !== reason) return { otherReason: `because of ${found.reason}, not ${reason}` };
  return check(found.verdict !== "refused", found.reason);
}

/** JSON with the names of every object in order. */
const sorted = (value) => JSON.stringify(value, (_, item) =>
  isMap(item) ? Object.fromEntries(Object.entries(item).sort(([a], [b]) => (a < b ? -1 : 1))) : item);

/** Raises Refused unless each field that a case has is what was found for it. */
function agrees(one, found) {
  for (const name of Object.keys(found).filter((field) => field in one)) {
    check(sorted(found[name]) === sorted(one[name]), `${name}: ${sorted(found[name])}`);
  }
}

/** A node's checkpoint entries, or a note: the state after the last one, its note and the note's key. */
function readCheckpoints({ bodies, seqs, state, note, followed, vkey, key, network_id: id, ...last }, network) {
  if (!bodies) return check(isNote(unhex(note).toString(), network, unhex(key)), "no note by that key");
  const entries = bodies.map((body, i) => ({ kind: "checkpoint", seq: seqs[i], body: unhex(body) }));
  const found = [...readChain(entries, () => {})].at(-1);
  check(found?.entry.seq === seqs.at(-1), "the last one is no checkpoint");
  if (state === undefined) return undefined;
  const heads = [...found.state].map(([log, [size, end]]) => [log, size, hex(end)]).sort();
  check(sorted(heads) === sorted([...state].sort()), "another state");
  check(hex(found.body.root) === last.root && found.body.logs === last.logs, "another root");
  const rendered = renderNote(unhex(id), unhex(key), found.body);
  check(rendered.vkey === vkey && rendered.file === unhex(note).toString(), "another note");
  if (followed) check(isFollowed(unhex(followed).toString(), unhex(id), unhex(key), found.body), "nothing to follow");
  return check(isNote(rendered.file, unhex(id), unhex(key)), "its note does not hold");
}

/** What each case of compartment.json shows, as its `is` says; the bytes that follow from it are those that it has. */
const COMPARTMENTS = {
  space: (raw, one) => (sealed.readDefinition(raw), [sealed.spaceOf(one.network_id, raw), one.space]),
  circle: (_, one) => [sealed.circleOf(one.network_id, one.agency, one.unit), one.space],
  sealing: (_, one) => [sealed.sealingKey(one.key) ?? Buffer.alloc(0), one.public],
  pair: (_, one) => [sealed.circleName(one.secret, one.space), one.public],
  epoch: (_, one) => [sealed.epochName(one.secret, one.space), one.epoch],
  box: (raw, one) => {
    check(same(sealed.sealSecret(one.secret, one.giver, one.public), raw), "another box");
    check(sealed.openBoxOf(raw, one.public, one.seed) === null, "another author has copied it");
    return [sealed.openBoxOf(raw, one.giver, one.seed), one.secret];
  },
  carried: (raw, one) => [sealed.carried(raw, one.under, one.giver, one.key), one.secret],
  proof: (raw, one) => [sealed.proofOf(one.secret, one.author), raw],
  readers: (raw, one) => (sealed.readReaders(raw), [raw, one.hex]),
  team: (raw, one) => (sealed.readTeam(raw), [raw, one.hex]),
  keys: (raw, one) => (sealed.readKeys(raw), [raw, one.hex]),
  list: (_, one) => [sealed.listOf(one.network_id, one.agency, one.title), one.space],
  grant: (raw, one) => {
    const keys = sealed.handedKeys(sealed.readGrant(raw), one.secret, one.network_id, one.author, one.space);
    return one.body ? [Buffer.concat(keys), one.body] : [raw, one.hex];
  },
  sealed: (raw, one) => {
    const key = sealed.bodyKey(raw, one.secret, one.network_id, one.author, one.space);
    const found = sealed.openBody(raw, key, one.network_id, one.author, one.space);
    if (!one.key) return [raw, one.hex];
    check(found.kind === one.kind && found.refs.map(hex).join() === one.refs.join(), "another kind, other refs");
    check(same(found.body, one.body), "another body");
    return [key, one.key];
  },
};

function readCompartment(raw, { is, name, error, reason, kind, unit, title, refs, value, scene, ...digits }) {
  if (is === "tells") return check(holding(scene).join() === scene.holding.join(), "other tells hold");
  if (is === "withdrawal") return check(isWithdrawn(scene) === scene.withdrawn, "withdrawn, or not");
  const bytes = Object.fromEntries(Object.entries(digits).map(([field, text]) => [field, unhex(text)]));
  const [found, expected] = COMPARTMENTS[is](raw, { ...bytes, kind, unit, title, refs });
  check(same(found, expected), "other bytes");
  if (value) says(raw, { value });
}

/** How each family's case is read: raises Refused. null: the case is of a kind that this program does not read. */
function readers(charterFile, folder) {
  const charter = readCharter(charterFile);
  let cast; // what the cases of link.json share
  return {
    act: (raw, one) => (readAct(raw), one.value && says(raw, one)),
    answer: (raw, { heads, answer }) => {
      const found = answerTo(decode(raw), heads.map(([key, size, id, forked]) => [unhex(key), size, unhex(id), forked]));
      check((found && hex(found)) === answer, "another answer");
    },
    bound: (_, one) => readBound(one, charter, charterFile),
    upgrade: (raw, one) => playUpgrade(one, (count, lacks) => auditBundle(raw, { ...charter, lacks }, true, count)),
    audit: (raw, one) => {
      if (one.reader) return null;
      const ledger = auditBundle(raw, charter, true);
      const { root, altered, reach } = ledger.report;
      const since = one.since || one.since_note ? faultsSince(ledger, charter.network, one.since, one.since_note) : [];
      check((since === null) === (one.no_verdict ?? false), "a verdict is given otherwise");
      const faults = [...ledger.report.faults, ...(since ?? [])];
      check(faults.filter(({ unchecked }) => unchecked).map(({ kind }) => kind).join() === (one.unchecked ?? []).join(), "unchecked otherwise");
      if (one.beside) {
        const found = compareSources(ledger, auditBundle(unhex(one.beside.hex), charter, true));
        check(found.sort().join() === one.beside.faults.join(), `the two sources differ otherwise: ${found}`);
      }
      check(altered === (one.altered ?? false), "altered otherwise");
      if ("reach" in one) check(sorted(reach ?? { none: 0 }) === sorted(one.reach ?? { none: 0 }), "another reach");
      return check(root === one.root && faults.map(({ kind }) => kind).sort().join() === one.faults.join(), "other findings");
    },
    body: (raw, one) => readBody(one.kind, raw),
    bundle: (raw, one) => (one.kind === "invitation" ? null : readBundle(raw, { ...one, network: charter.network })),
    chain: (_, one) => readChainCase(one),
    charter: (raw, one) => {
      const found = readCharter(raw);
      if (one.network_id) check(hex(found.network) === one.network_id, "another network");
    },
    compartment: readCompartment,
    codec: (raw, one) => ("value" in one ? says(raw, one) : decode(raw)),
    entry: readEntry,
    hit: (raw, one) => (one.is === "desks" ? playDesks(one, charter.network, auditBundle(raw, charter, true)) : readHitCase(raw, one)),
    desk: (_, one) => readDeskCase(one),
    erasure: (raw, one) => {
      const { closed, erased } = textStates(auditBundle(raw, charter, true));
      check(sorted([closed.sort(), erased.sort()]) === sorted([one.closed, one.erased]), "other texts go");
    },
    readers: (raw, one) => {
      const held = new Compartments(charter.network, auditBundle(raw, charter, true));
      agrees(one, { ...held.compartment(one.space), ...held.changes(one.space, one.removing) });
    },
    frame: (raw, one) => {
      if (isZstd(one) && !zlib.zstdDecompressSync) return null;
      const runs = readFrame(raw, unpack);
      return "value" in one ? check(written(runs) === written(one.value), "other runs") : undefined;
    },
    ledger: (raw, one) => readLedger(raw, { ...one, charter }),
    document: (raw, one) => readDocument(auditBundle(raw, charter, true), one),
    custody: (raw, one) => (one.order ? readOrder(one) : readCustody(auditBundle(raw, charter, true), one)),
    event: (raw, { counted, possible }) => {
      const found = eventsOf(documentsOf(auditBundle(raw, charter, true)));
      check(sorted(found) === sorted({ counted, possible }), `others count: ${sorted(found)}`);
    },
    workflow: (raw, one) => readWorkflow(auditBundle(raw, charter, true), one, charter, join(folder, "..", "types")),
    link: (_, one) => {
      if (one.zstd) return null; // Node.js has no zstd with a dictionary
      cast ??= load(folder, "link").valid[0];
      cast.ledger ??= auditBundle(unhex(cast.hex), charter, true);
      return playScene(one, cast.keys, cast.ledger, charter);
    },
    duty: (raw, one) => {
      const own = one.charter ? readCharter(unhex(one.charter)) : charter;
      playDuty(one, own, (count) => auditBundle(raw, own, true, count));
    },
    handshake: (raw, one) => playHandshake(one, (count) => auditBundle(raw, charter, true, count)),
    outlook: (raw, one) => readOutlook(one, { ...auditBundle(raw, charter, true), charter }),
    fleet: (_, one) => playFleet(one),
    handing: (raw, one) => playHanding(one, charter.network, auditBundle(raw, charter, true)),
    transfer: (raw, one) => playTransfer(one, () => auditBundle(raw, charter, true)),
    merkle: (_, one) => readMerkle(one),
    message: (raw, one) => (one.name.includes("fork") && !one.name.includes("forked") ? readMessage(raw) : null),
    checkpoint: (_, one) => readCheckpoints(one, charter.network),
    erasing: (_, one) => agrees(one, playErasing(one, charter.network, one.bundles.map((raw) => auditBundle(unhex(raw), charter, true)))),
    opened: (raw, one) => agrees(one, playOpened(one, charter.network, auditBundle(raw, charter, true))),
    stop: (raw, one) => agrees(one, playStop(one, charter.network, auditBundle(raw, charter, true))),
    posting: (raw, { key, units }) => {
      const ledger = auditBundle(raw, charter, true);
      const { under } = postingsOf(ledger);
      const found = ledger.counting.get(key).map(({ id }) => under.get(hex(id)).unit);
      check(found.join() === units.join(), `other units: ${found}`);
    },
    text: readText,
    unit: (raw, one) => {
      const ledger = auditBundle(raw, charter, true);
      return playUnit(one, charter.network, ledger, teamsOf({ ...ledger, ...ledger.judgement }));
    },
    visit: (_, one) => playVisit(one),
    stick: (raw, one) => readStick(raw, one, charter.network),
    proof: (_, one) => readProof(one, charterFile),
  };
}

/** The vectors of these families, by default of all that are read here. `run` gives "valid", "refused: …" or else. */
export function vectorsIn(folder, families) {
  const read = readers(unhex(load(folder, "charter").valid[0].hex), folder);
  return (families ?? Object.keys(read)).flatMap((family) => {
    const vectors = existsSync(join(folder, `${family}.json`)) ? load(folder, family) : {};
    return ["valid", "refused"].flatMap((title) => (vectors[title] ?? []).map((one) => ({
      name: `${family}: ${one.name}`, title, slow: one.slow === true,
      run: () => attempt(() => {
        const found = read[family](one.hex && unhex(one.hex), one);
        return found === null ? "skipped" : found?.otherReason ?? "valid";
      }, (reason) => `refused: ${reason}`),
    })));
  });
}

/** Run all vectors of the folder that are in a family that is read here; 0 when all passed. all: the slow ones too. */
export function runVectors(folder, all) {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const { name, title, slow, run } of vectorsIn(folder)) {
    const outcome = slow && !all ? "skipped" : run();
    const result = outcome === "skipped" ? outcome : outcome.startsWith(title) ? "passed" : "failed";
    counts[result]++;
    if (result === "failed") process.stderr.write(`${name}: should be ${title}; ${outcome}\n`);
  }
  process.stdout.write(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped\n`);
  return counts.failed ? 1 : 0;
}
