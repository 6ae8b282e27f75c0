// What a node takes from a stick, and what it leaves there (SPEC.md 21.1 to 21.3); the cases of stop.json.
// It plans the new file and does not write it; sizes are estimates. Keys and hashes are hexadecimal.

import { ed25519 } from "@noble/curves/ed25519.js";
import { readChain } from "./checkpoints.mjs";
import { attempt, hex } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";
import { documentsOf } from "./documents.mjs";
import { isSigned, readFrame, readRow } from "./entries.mjs";
import { textStates } from "./erased.mjs";
import { attachments } from "./erasing.mjs";
import { readParts, readWords } from "./stick.mjs";
import { receiptsOwed } from "./workflows.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");
const range = (first, end) => Array.from({ length: Math.max(0, end - first) }, (_, i) => first + i);
const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);
const [WORDS, FRAME, FORK, LIST, CHUNK] = [1, 2, 3, 4, 5];
const SMALLEST = 65_536;

class Stop {
  constructor(one, network, ledger) {
    Object.assign(this, { network, ledger, me: one.key, now: one.now_ms, own: one.attached_here ?? [], had: new Set(one.had) });
    const chunks = (one.chunks ?? []).map(([begins, size]) => Buffer.concat([unhex(begins)], size));
    this.chunks = new Map(chunks.map((chunk) => [hex(sha256(chunk)), chunk]));
    this.words = new Map();
    this.nodes = [...ledger.judgement.standing].filter(([key, { rank }]) => rank === "node" && !ledger.judgement.cutoffs.has(key)).map(([key]) => key);
    this.others = this.nodes.filter((key) => key !== this.me);
  }

  log(key) {
    if (!this.ledger.counting.has(key)) this.ledger.counting.set(key, []);
    return this.ledger.counting.get(key);
  }

  get logs() { return [...this.ledger.counting.keys()]; }

  get offered() { return this.others.flatMap((node) => this.words.get(node)?.offers ?? []); }

  /** The list and the chunks of a file; null unless all are here. */
  whole(list) {
    const chunks = this.chunks.has(list) ? [list, ...hex(this.chunks.get(list)).match(/.{64}/g)].map((hash) => this.chunks.get(hash)) : [null];
    return chunks.every(Boolean) ? chunks : null;
  }

  // -- steps 1 and 2 --------------------------------------------------------------------------------

  /** A file's parts up to any damage, and the entries in them. */
  read(raw, seed) {
    const file = { parts: [], isUnfinished: raw.subarray(0, 32).every((byte) => byte === 0), size: raw.length };
    file.isSound = attempt(() => { for (const part of readParts(raw, seed, this.network)) file.parts.push(part); return true; }, () => false);
    file.entries = file.parts.filter(([kind]) => kind === FRAME).flatMap(([, frame]) => readFrame(frame)).flatMap(([key, seq, first, rows]) => {
      let prev = first;
      return rows.map((row, at) => { const entry = readRow(row, key, seq + at, prev); prev = entry.id; return entry; });
    });
    return file;
  }

  admit(entries) {
    return entries.sort((a, b) => a.seq - b.seq).filter((entry) =>
      entry.seq === this.log(hex(entry.key)).length && isSigned(entry, this.network) && this.log(hex(entry.key)).push(entry)).length;
  }

  hear({ parts }) {
    for (const word of parts.filter(([kind]) => kind === WORDS).flatMap(([, part]) => readWords(part, this.network))) {
      if (this.nodes.includes(word.node) && word.serial > (this.words.get(word.node)?.serial ?? -1)) this.words.set(word.node, word);
    }
  }

  keepFiles({ parts }) {
    const attached = attachments([...this.ledger.counting.values()].flat()).map(([list]) => list);
    let named = "";
    for (const [kind, content] of parts) {
      const hash = hex(sha256(content));
      const isKept = kind === LIST ? attached.includes(hash) || (this.offered.includes(hash) && !this.had.has(hash)) : kind === CHUNK && named.includes(hash);
      if (kind === LIST) named = isKept ? hex(content) : "";
      if (isKept) this.chunks.set(hash, content);
    }
    for (const list of this.offered.filter((one) => this.whole(one))) this.had.add(list);
  }

  stays({ isUnfinished, isSound, entries }) {
    const { erased } = textStates(this.ledger);
    if (isUnfinished || entries.some(({ id, body }) => body !== null && erased.includes(hex(id)))) return false;
    return !isSound || entries.some(({ key, seq }) => seq >= this.log(hex(key)).length);
  }

  get ownSize() {
    return Math.max(0, ...[...this.words.values()].flatMap(({ heads }) => heads.filter(([key]) => key === this.me).map(([, size]) => size)));
  }

  writeReceipts() {
    const hasMet = this.others.some((node) => this.words.has(node)) && this.ownSize <= this.log(this.me).length;
    const owed = hasMet ? receiptsOwed(documentsOf(this.ledger), this.me, this.ledger.judgement.standing.get(this.me)) : [];
    return this.log(this.me).push(...owed.map(() => ({ kind: "receipt", body: Buffer.alloc(0), id: Buffer.alloc(32) })));
  }

  // -- step 3 ---------------------------------------------------------------------------------------

  speak() {
    const attached = attachments([...this.ledger.counting.values()].flat()).map(([list]) => list);
    const bare = this.logs.flatMap((key) => this.log(key).filter(({ body }) => body === null).map(({ seq }) => [key, seq, seq + 1]));
    return {
      time_ms: this.now, serial: Math.max(this.now, (this.words.get(this.me)?.serial ?? -1) + 1), bodies: bare,
      signed: Math.max(this.log(this.me).length, this.ownSize), wants: attached.filter((list) => !this.whole(list)).sort(),
      offers: this.own, took: this.offered.filter((list) => this.had.has(list)),
    };
  }

  /** [log, seq] of each entry that a node lacks. */
  lacks(node) {
    const [word, said] = [this.words.get(node), [...readChain(this.log(node), () => {})].at(-1)];
    const isLater = said && (!word || (said.entry.time > word.time_ms && said.entry.seq >= word.signed));
    const heads = isLater ? [...said.state].map(([key, [size, id]]) => [key, size, hex(id)]) : word?.heads ?? [];
    return this.logs.filter((key) => !isLater || key !== node).flatMap((key) => {
      const [, size = 0, last] = heads.find(([log]) => log === key) ?? [];
      const isOurs = size > this.log(key).length || size === 0 || hex(this.log(key)[size - 1].id).startsWith(last);
      return range(isOurs ? size : 0, this.log(key).length).map((seq) => [key, seq]);
    });
  }

  /** The entries for the new file, in order. isShort: not all fits. */
  entries(isShort) {
    const certifies = (key) => ["agency", "admin"].includes(this.ledger.judgement.standing.get(key)?.rank);
    const urgent = documentsOf(this.ledger).filter(({ type, written }) => ["alert", "rfi", "sop"].includes(type) && written >= this.now - 7 * 86_400_000);
    const isUrgent = (key) => Number(this.log(key).some(({ id }) => urgent.some((one) => one.id === hex(id))));
    const inOrder = (places) => places.sort(([a, i], [b, j]) => isUrgent(b) - isUrgent(a) || this.log(a).length - this.log(b).length || i - j);
    const lacks = this.others.map((node) => this.lacks(node));
    const places = [
      ...this.logs.filter(certifies).flatMap((key) => this.log(key).map((_, seq) => [key, seq])),
      ...(isShort ? lacks.sort((a, b) => a.length - b.length) : [lacks.flat()]).flatMap(inOrder),
      ...this.others.flatMap((node) => this.words.get(node)?.bodies ?? []).flatMap(([key, first, end]) => range(first, end).map((seq) => [key, seq])),
    ];
    return [...new Map(places.map((place) => [String(place), place])).values()]
      .map(([key, seq]) => ({ key, seq, size: 200 + (this.log(key)[seq].body?.length ?? 0) }));
  }

  files() {
    const lacked = attachments(this.others.flatMap((node) => this.lacks(node)).map(([key, seq]) => this.log(key)[seq])).map(([list]) => list);
    const wanted = this.others.map((node) => this.words.get(node) ?? { wants: [], offers: [], took: [] }).flatMap(({ wants, offers, took }) =>
      [...wants, ...[...this.own, ...this.offered].filter((list) => !took.includes(list) && !offers.includes(list))]);
    return [...new Set([...lacked, ...wanted])].filter((list) => this.whole(list))
      .map((list) => ({ list, size: sum(this.whole(list).map(({ length }) => length)) })).sort((a, b) => a.size - b.size);
  }
}

/** The fields of a case, as this program finds them. */
export function playStop(one, network, ledger) {
  const stop = new Stop(one, network, ledger);
  const old = one.files.map((raw) => stop.read(unhex(raw), unhex(one.seed)));
  const takes = stop.admit(old.flatMap(({ entries }) => entries));
  for (const file of old) stop.hear(file);
  for (const file of old) stop.keepFiles(file);
  const found = { takes, receipts: stop.writeReceipts(), keeps: [...stop.chunks.keys()].sort(), says: stop.speak() };

  let room = one.room_bytes ?? Infinity;
  const hasClosed = Object.values(textStates(ledger)).flat().length > 0;
  if (room < SMALLEST) return { ...found, stay: hasClosed ? [] : [...old.keys()], states: [], entries: {}, words: [], attached: [] };
  const size = Math.max(SMALLEST, sum([...stop.entries(false), ...stop.files()].map((part) => part.size)));
  const isShort = size + sum(old.map((file) => file.size)) > room;
  room = Math.min(room, isShort ? SMALLEST : Infinity); // the small sticks of the cases take no larger file
  const load = [...stop.entries(isShort), ...stop.files()].filter((part) => (room -= part.size) >= 0);
  const [entries, attached] = [{}, load.flatMap(({ list }) => list ?? [])];
  for (const { key, seq } of load.filter((part) => part.key)) (entries[key] ??= []).push(seq);
  const forks = sum([...ledger.held.values()].map((log) => log.forks.size));
  const [write, drop] = [(was) => [[was, "zeros"], [was, "whole"]], (is) => [["zeros", is], ["none", is]]];
  return {
    ...found, entries, order: Object.keys(entries), attached, forks, size_bytes: size,
    stay: [...old.keys()].filter((at) => stop.stays(old[at])), words: [...new Set([stop.me, ...stop.words.keys()])].sort(),
    serials: Object.fromEntries([...stop.words].filter(([node]) => node !== stop.me).map(([node, { serial }]) => [node, serial])),
    kinds: [WORDS, FRAME, ...forks ? [FORK] : [], ...attached.flatMap(() => [LIST, CHUNK])],
    opens: Object.fromEntries(Object.keys(one.opens ?? {}).map((seed) => [seed, stop.nodes.includes(hex(ed25519.getPublicKey(unhex(seed))))])),
    states: isShort ? [...drop("none"), ...write("none")] : [...write("whole"), ...drop("whole")],
  };
}
