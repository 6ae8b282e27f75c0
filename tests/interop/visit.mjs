// Visits (SPEC.md 19.3): questions, answers, and the host's places and times; the cases of visit.json.

import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { blake2b } from "@noble/hashes/blake2.js";
import { attempt, check, decode, hasFields, hex, isBytes, Refused, same } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";
import { fromWords } from "./text.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");
const [ASKS, ANSWERS] = ["asks", "answers"].map((word) => Buffer.from(`hamkor/visit/${word}/1\0`));
const OPENING = Buffer.from("\x13/multistream/1.0.0\n\x10/hamkor/visit/1\n");
const MINUTE = 60_000;
const ANSWER_MAX = (4 << 20) + 1024;

function opened(secret, purpose, message, ad) {
  const key = blake2b(purpose, { key: secret, dkLen: 32 });
  try {
    return Buffer.from(xchacha20poly1305(key, message.subarray(0, 24), ad).decrypt(message.subarray(24)));
  } catch {
    throw new Refused("the secret does not open it");
  }
}

function readQuestion(secret, message) {
  const body = decode(opened(secret, ASKS, message, ASKS));
  check(hasFields(body, "file", "guest") && isBytes(body.guest, 16) && (body.file === null || isBytes(body.file)), "no question");
  return { guest: hex(body.guest), file: body.file && hex(body.file) };
}

export function readAnswer(secret, message, question) {
  check(message.length <= ANSWER_MAX, "an answer has at most 4 MiB and 1 KiB");
  const body = decode(opened(secret, ANSWERS, message, sha256(question)), { max: ANSWER_MAX });
  check(hasFields(body, "file", "node", "state") && (body.file === null || isBytes(body.file)), "no answer");
  check(body.node === null || isBytes(body.node, 32), "no node");
  check(["open", "waits", "done", "refused", "taken"].includes(body.state), "no state");
  return { state: body.state, file: body.file && hex(body.file) };
}

class Host {
  constructor({ secret, node, places }) {
    Object.assign(this, { secret: unhex(secret), node, places, files: new Map(), end: node ? 10 * MINUTE : Infinity });
  }

  decide(now, state, file) {
    Object.assign(this, { state, file });
    if (["done", "refused"].includes(state)) this.end = Math.min(this.end, now + 5 * MINUTE);
  }

  /** What the answer says; "": its length is 0; null: no visit is offered. */
  answer(now, message) {
    if (now >= this.end) return null;
    return attempt(() => {
      const { guest, file } = readQuestion(this.secret, message);
      if (!this.files.has(guest) && this.files.size >= this.places) return { state: "taken", file: null, node: null };
      if (file !== null) this.files.set(guest, file);
      return { state: this.state, file: this.file, node: this.node };
    }, () => "");
  }
}

const PLAYS = {
  pair({ secret, words, question, answer, guest, file, state, given }) {
    check(same(fromWords(words), unhex(secret)), "other words");
    const found = [readQuestion(unhex(secret), unhex(question)), readAnswer(unhex(secret), unhex(answer), unhex(question))];
    check(JSON.stringify(found) === JSON.stringify([{ guest, file }, { state, file: given }]), "they say something else");
  },
  course(one) {
    const host = new Host(one);
    for (const { at_ms: now, decides, file, question, answer } of one.steps) {
      if (decides) host.decide(now, decides, file);
      else check(JSON.stringify(host.answer(now, unhex(question))) === JSON.stringify(answer), `another answer at ${now}`);
    }
    check([...host.files.values()].sort().join() === one.brought.join(), "other files were brought");
  },
  founding({ steps }) {
    const [brought, guests] = [new Map(), [...new Set(steps.map(({ guest }) => guest))]];
    const allBrought = (kind) => guests.every((guest) => brought.get(guest)?.toString().startsWith(`hamkor ${kind} `));
    const all = ["mia", ...guests].sort();
    let answer = ["open", null, [], [], false];
    for (const { guest, brings, hears } of steps) {
      brought.set(guest, unhex(brings));
      if (brings === "") answer = ["refused", ...answer.slice(1)];
      if (allBrought("card")) answer = ["open", "charter", [], [], false];
      if (allBrought("charter")) answer = ["open", "invitation", all, ["mia"], true];
      if (allBrought("invitation")) answer = ["done", "invitation", all, all, true];
      check(JSON.stringify(answer) === JSON.stringify(hears), "a founder hears something else");
    }
  },
  wire({ sends, hears }) {
    const sent = unhex(sends[0]);
    const isHeard = same(sent.subarray(0, OPENING.length), OPENING) && sent.readUInt32BE(OPENING.length) <= 128 * 1024;
    check((isHeard ? `${hex(OPENING)}00000000` : "") === hears, "the host says something else");
  },
};

/** Raises Refused unless a case comes out as it says; a refused case is an answer. */
export const playVisit = (one) =>
  void (one.is ? PLAYS[one.is](one) : readAnswer(unhex(one.secret), unhex(one.answer), unhex(one.question)));
