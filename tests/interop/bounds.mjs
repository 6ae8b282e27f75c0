// The cases of bound.json: what happens at bounds that only a large input reaches.

import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { blake2b } from "@noble/hashes/blake2.js";
import { councilKeys } from "./authority.mjs";
import { readChain } from "./checkpoints.mjs";
import { check, decode, encode, hex } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";
import { documentsOf } from "./documents.mjs";
import { consultedInBundle } from "./duties.mjs";
import { readFrame } from "./entries.mjs";
import { auditBundle } from "./ledger.mjs";
import { LinkedNode } from "./link.mjs";
import { heads } from "./outlook.mjs";
import { checkProof } from "./proof.mjs";
import { bundleOf, joined, keyOf, numbered } from "./recipes.mjs";
import { answerTo } from "./reconcile.mjs";
import { largestFile, readParts, readWords } from "./stick.mjs";
import { readAnswer } from "./visit.mjs";

const ledgerOf = ({ writes }, charter, count) => ({ ...auditBundle(bundleOf(writes, charter.network, count), charter, true), charter });
const expect = (found, expected) => check(JSON.stringify(found) === JSON.stringify(expected), `it comes to ${JSON.stringify(found)}`);

const CASES = {
  council(one, charter) {
    for (const { holds, logs, capped } of one.stages) {
      const ledger = ledgerOf(one, charter, holds);
      const [{ standing }, announced] = [ledger.judgement, new Map(heads(ledger))];
      for (const [name, expected] of Object.entries(logs)) {
        const key = hex(keyOf(name));
        expect([standing.get(key)?.rank ?? null, ledger.counting.get(key)?.length ?? 0, announced.get(key) ?? 0], expected);
      }
      expect([...councilKeys(charter, ledger.acts)].map((key) => standing.get(key)).filter((known) => known?.certifier).map(({ name }) => name), capped);
    }
  },
  frame(one, charter) {
    const frames = [];
    const send = (_, [name, , frame]) => name === "frame" && frames.push(readFrame(frame).flatMap(([, , , rows]) => rows));
    const node = new LinkedNode("N", ledgerOf(one, charter), charter.network, { now: 0, after() {}, send });
    node.opened("B", true);
    const wants = one.wanted.map(keyOf).map((key) => [key, 0, node.store.size(hex(key))]);
    for (const message of [["hello", 2, charter.network, node.store.digest(), 0, { can: [], program: "peer 1.0" }], ["want", wants]]) node.received("B", Buffer.from(encode(message)));
    expect([Buffer.concat(frames.flat()).length, frames.map((rows) => rows.length)], [one.row_bytes, one.frames]);
  },
  answer: (one) => expect(hex(sha256(answerTo(decode(joined(one.message)), numbered(one.heads)) ?? "")), one.sha256),
  record(one, charter) {
    const [{ standing, leftOut }] = documentsOf(ledgerOf(one, charter));
    expect([standing.length, leftOut], [one.values, one.left_out]);
  },
  bundle(one, charter) {
    const ledger = ledgerOf(one, charter);
    const { count, records } = consultedInBundle(ledger);
    const named = ledger.counting.get(hex(keyOf("ali"))).filter(({ id }) => records.includes(hex(id)));
    expect([count, named.map(({ seq }) => seq)], [one.marked, [one.named]]);
  },
  checkpoint({ parts, root, note }) {
    const count = parts.reduce((sum, part) => sum + part);
    const left = numbered(count).map(([key, , id]) => Buffer.concat([key, Buffer.from("0000000000000001", "hex"), id]));
    const entries = parts.map((part, seq) => ({ kind: "checkpoint", seq, body: Buffer.from(encode({
      entries: count, full: true, heads: Buffer.concat(left.splice(0, part)), logs: count,
      note: Buffer.from(note, "hex"), rest: parts.length - 1 - seq, root: Buffer.from(root, "hex"),
    })) }));
    expect([...readChain(entries, () => {})].map(({ state }) => state.size), [count]);
  },
  proof(one, _, charterFile) {
    const { verdict, reason } = checkProof(joined(one.file), charterFile);
    if (verdict !== "proven" && reason !== one.reason) return { otherReason: `${verdict} because of ${reason}` };
    return check(verdict === "proven", reason);
  },
  visit(one) {
    const [secret, nonce, question] = [Buffer.alloc(10), Buffer.alloc(24), Buffer.from("a question")];
    const key = blake2b(Buffer.from("hamkor/visit/answers/1\0"), { key: secret, dkLen: 32 });
    const answer = Buffer.concat([nonce, xchacha20poly1305(key, nonce, sha256(question)).encrypt(joined(one.text))]);
    expect([answer.length, readAnswer(secret, answer, question).file.length / 2], [one.answer_bytes, one.file_bytes]);
  },
  stick(one, { network }) {
    const [start, text, segments] = [joined(one.start), joined(one.text), []];
    for (let at = 0; at < text.length; at += 65_520) {
      const nonce = Buffer.from(segments.length.toString(16).padStart(48, "0"), "hex");
      segments.push(xchacha20poly1305(Buffer.from(one.key, "hex"), nonce, start.subarray(0, 32)).encrypt(text.subarray(at, at + 65_520)));
    }
    const parts = [...readParts(Buffer.concat([start, ...segments]), sha256("N"), network)];
    expect(parts.map(([, content]) => 1 + content.length), [one.part_bytes]);
  },
  words: (one, { network }) => expect(readWords(joined(one.content), network).length, 1),
  room: (one) => expect(largestFile(one.room_bytes), one.file_bytes),
};

/** Raises Refused unless the case comes out as it says. */
export const readBound = (one, charter, charterFile) => CASES[one.is](one, charter, charterFile);
