// How files travel between a node and one peer (SPEC.md 9.4, 13.7, 18.2), and the cases of transfer.json.

import { check, decode, encode, hex, same } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");
const wire = (messages) => messages.map((message) => hex(encode(message))).join();

/** The answers to questions that are all open at once. */
function answers(chunks, gets, pieceBytes) {
  return gets.slice(0, 64).flatMap(([, hash, start = 0]) => {
    const content = chunks.find((one) => same(sha256(one), hash)) ?? null;
    if (content === null) return [["chunk", hash, null]];
    const isWhole = start >= content.length || (start === 0 && content.length <= pieceBytes);
    if (isWhole) return [["chunk", hash, content]];
    const pieces = [];
    for (let at = start; at < content.length; at += pieceBytes) pieces.push(["piece", hash, at, content.length, content.subarray(at, at + pieceBytes)]);
    return pieces;
  });
}

/** Fetches one file. Hashes are hexadecimal, times are seconds. */
class Fetcher {
  constructor(file) {
    Object.assign(this, { file, now: 0, kept: new Map(), parts: new Map(), asked: new Map(), lacked: new Map() });
  }

  linked() {
    this.asked.clear();
  }

  /** The questions to send now. */
  gets() {
    const hashes = this.kept.has(this.file) ? hex(this.kept.get(this.file)).match(/.{64}/g) : [this.file];
    const isOpen = (hash) => this.now - this.asked.get(hash) < 10;
    const due = hashes.filter((hash) => !this.kept.has(hash) && !isOpen(hash) && !(this.now - this.lacked.get(hash) < 20));
    return due.slice(0, 4 - hashes.filter(isOpen).length).map((hash) => {
      this.asked.set(hash, this.now);
      const start = this.parts.get(hash)?.length;
      return ["get", unhex(hash), ...(start ? [start] : [])];
    });
  }

  received([name, raw, ...items]) {
    const hash = hex(raw);
    if (!this.asked.has(hash)) return;
    const content = name === "piece" ? this.join(hash, ...items) : items[0];
    if (content === undefined) return;
    this.asked.delete(hash);
    if (content !== null && same(sha256(content), raw)) this.kept.set(hash, content);
    else this.lacked.set(hash, this.now);
  }

  /** The chunk, once this piece completes it. */
  join(hash, start, size, content) {
    const before = this.parts.get(hash) ?? Buffer.alloc(0);
    if (start > before.length) return undefined;
    const part = Buffer.concat([before, content.subarray(Math.max(0, before.length - start))]);
    if (part.length < size) return void this.parts.set(hash, part);
    this.parts.delete(hash);
    return part;
  }
}

function takesOffer(ledger, [, , step], { attached_here: isAttachedHere, has_room: hasRoom }) {
  const entry = [...ledger.counting.values()].flat().find(({ id }) => same(id, step));
  if (entry === undefined) return false;
  return entry.kind === "sealed" && entry.body !== null && hasRoom && !isAttachedHere;
}

/** The first two `keep` messages that a node sends to its one peer. */
function offers({ judgement: { standing, cutoffs } }, one) {
  const isCertified = (key) => standing.get(key)?.rank === "node" && !cutoffs.has(key);
  const hasAll = (chunks) => {
    const held = new Map(chunks.map((chunk) => [hex(sha256(unhex(chunk))), chunk]));
    return held.has(one.file) && held.get(one.file).match(/.{64}/g).every((hash) => held.has(hash));
  };
  const sent = [];
  if (!hasAll(one.holds) || one.step === null || !one.peer_can.includes("keep")) return sent;
  for (let holder = one.taken_from; !isCertified(holder) && sent.length < 2;) {
    sent.push(["keep", unhex(one.file), unhex(one.step)]);
    if (hasAll(one.peer_holds)) holder = one.peer;
  }
  return sent;
}

function playFetch({ file, steps, keeps }) {
  const node = new Fetcher(file);
  for (const step of steps) {
    if (step.links) node.linked();
    if (step.message) node.received(decode(unhex(step.message)));
    const sent = node.gets();
    for (const end = node.now + (step.wait_s ?? 0); node.now < end;) {
      node.now++;
      sent.push(...node.gets());
    }
    check(Array.isArray(step.gets) ? wire(sent) === step.gets.join() : sent.length === step.gets, "other questions");
  }
  check([...node.kept.keys()].sort().join() === keeps.join(), "other chunks are kept");
}

/** Raises Refused unless the case comes out as it says. ledger: gives what its bundle holds. */
export function playTransfer(one, ledger) {
  if (one.is === "fetch") return playFetch(one);
  if (one.is === "offer") return check(wire(offers(ledger(), one)) === one.sends.join(), "other offers");
  if (one.is === "keep") return check(takesOffer(ledger(), decode(unhex(one.message)), one) === one.fetches, "fetched, or not");
  const found = answers(one.holds.map(unhex), one.gets.map((get) => decode(unhex(get))), one.piece_bytes);
  return check(wire(found) === one.answers.join(), "other answers");
}
