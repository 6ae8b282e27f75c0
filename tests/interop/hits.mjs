// Hits (SPEC.md 20): code names, the question about a target, a desk's proofs, and the bodies.

import { createHash } from "node:crypto";
import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { ed25519 } from "@noble/curves/ed25519.js";
import { blake2b } from "@noble/hashes/blake2.js";
import { ascends, check, compare, decode, encode, hasFields, hex, isBytes, isCode, isInt, isPlainText,
  same } from "./codec.mjs";

const { Point } = ed25519;
const { Fp, Fn } = Point;
export const DAY = 86_400_000;

export const joined = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const word = (text) => `hamkor/hit/${text}/1\0`;
const H = (size, secret, ...parts) => Buffer.from(blake2b(joined(...parts), { key: secret, dkLen: size }));
const sha512 = (...parts) => createHash("sha512").update(joined(...parts)).digest();
const little = (bytes) => BigInt("0x" + Buffer.from(bytes).reverse().toString("hex"));
const xor = (one, other) => one.map((byte, at) => byte ^ other[at]);
export const cut = (bytes, size) =>
  Array.from({ length: bytes.length / size }, (_, i) => bytes.subarray(i * size, (i + 1) * size));

function number(value, size = 4) {
  const bytes = Buffer.alloc(size);
  bytes.writeUIntBE(value, 0, size);
  return bytes;
}

/** A multiplication takes milliseconds, and a desk works everything out anew at each turn. */
function remembered(find) {
  const known = new Map();
  return (...given) => {
    const key = hex(encode(given));
    if (!known.has(key)) known.set(key, find(...given));
    return known.get(key);
  };
}

// -- 20.2: the group ----------------------------------------------------------------------------------

const A = 486662n;

function map(bytes) {
  const r = Fp.create(little(bytes) & ((1n << 255n) - 1n));
  let u = Fp.div(Fp.neg(A), Fp.create(1n + 2n * r * r));
  if (Fp.pow(Fp.create(u * u * u + A * u * u + u), (Fp.ORDER - 1n) / 2n) > 1n) u = Fp.create(-u - A);
  const y = Fp.toBytes(Fp.div(Fp.create(u - 1n), Fp.create(u + 1n)));
  const even = Point.fromBytes(y);
  return (bytes[31] >> 7 ? even.negate() : even).clearCofactor();
}

function pointOf(form) {
  const d = sha512(word("point"), form);
  return map(d.subarray(0, 32)).add(map(d.subarray(32)));
}

/** The point in these bytes; null unless it is a canonical one of the group, other than the identity. */
function readPoint(bytes) {
  try {
    const point = Point.fromBytes(bytes);
    return point.isTorsionFree() && !point.is0() ? point : null;
  } catch {
    return null;
  }
}

const scalar = (secret, ...parts) => Fn.create(little(H(64, secret, ...parts)));
const factor = (secret, tag, i) => scalar(secret, word("blind"), tag, number(i));
const finalize = (form, point) =>
  sha512(number(Buffer.byteLength(form), 2), form, [0, 32], point.toBytes(), "Finalize").subarray(0, 32);
const blindOf = remembered((secret, tag, i, form) => pointOf(form).multiply(factor(secret, tag, i)).toBytes());
export const codeName = remembered((secret, form) =>
  finalize(form, pointOf(form).multiply(scalar(secret, word("scalar")))));
export const evaluated = remembered((secret, blind) =>
  readPoint(blind)?.multiply(scalar(secret, word("scalar"))).toBytes() ?? Buffer.alloc(32));

/** The other desk's code name of form i, from its point for that blind; null if that is no point. */
export const unblinded = remembered((secret, tag, i, form, bytes) => {
  const point = readPoint(bytes);
  return point && finalize(form, point.multiply(Fn.inv(factor(secret, tag, i))));
});

// -- 20.2: questions ----------------------------------------------------------------------------------

export const formsOf = (target) => [...new Set(target.selectors.flatMap(([, forms]) => forms))];
export const tagOf = (secret, id) => H(16, secret, word("tag"), id);
export const keyOf = (secret) => H(16, secret, word("key"));
export const wordsOf = (secret, tag) => H(4, secret, word("words"), tag);
export const proofOf = (name, tag) => H(4, name, word("proof"), tag);
const itemTag = (name, salt) => H(16, name, word("item"), salt);
const lock = (name, tag) => H(32, name, word("lock"), tag);
const boxOf = (content, tag) => xchacha20poly1305(content, Buffer.alloc(24), tag);

export function shortened(name) {
  const letters = [...name];
  while (Buffer.byteLength(letters.join("")) > 80) letters.pop();
  return letters.join("");
}

/** The first salt of the day that is not among those under which one of the forms stands. */
function saltOf(secret, tag, day, taken) {
  for (let n = 0; ; n++) {
    const salt = H(16, secret, word("salt"), number(day), number(n < 4 ? (tag[0] + n) % 4 : n));
    if (!taken.includes(hex(salt))) return salt;
  }
}

export function questionOf(secret, id, time, target, [name, unit], taken) {
  const tag = tagOf(secret, id);
  const salt = saltOf(secret, tag, Math.floor(time / DAY), taken);
  const text = Buffer.alloc(400);
  joined(encode([shortened(name), unit, target.phone, target.why, wordsOf(secret, tag)]), [0x80]).copy(text);
  const content = H(32, secret, word("box"), tag, text);
  const forms = formsOf(target);
  const names = forms.map((form, i) =>
    (target.mode === "mute" ? H(32, secret, word("decoy"), tag, number(i)) : codeName(secret, form)));
  const kept = target.mode !== "once" ? forms : [];
  return {
    blinds: joined(...kept.map((form, i) => blindOf(secret, tag, i, form))),
    box: boxOf(content, tag).encrypt(text), from_ms: time,
    items: joined(...names.flatMap((one) => [itemTag(one, salt), xor(content, lock(one, tag))])),
    key: keyOf(secret), salt, tag,
  };
}

// -- 20.4: rules 2 and 3 ------------------------------------------------------------------------------

/** Who asks, as the box says; null if it does not open, or says something else. */
function opens({ box, tag }, item, name) {
  try {
    const text = boxOf(xor(Buffer.from(item.subarray(16)), lock(name, tag)), tag).decrypt(box);
    const end = text.findLastIndex((byte) => byte !== 0);
    const caller = decode(Buffer.from(text.subarray(0, end)));
    return text[end] === 0x80 && isCaller(caller) ? caller : null;
  } catch {
    return null;
  }
}

/** Who asks, if the question has an item with this code name. */
export const callerOf = (question, name) => cut(question.items, 48)
  .map((item) => same(item.subarray(0, 16), itemTag(name, question.salt)) && opens(question, item, name)).find(Boolean);

/** What a desk that keeps one target replies to a question. points: the other desk's, for that target's blinds. */
function proofsOf(secret, id, time, target, points, question) {
  const end = question.from_ms + (question.blinds.length ? 180 : 1) * DAY;
  const stood = question.from_ms < time + 180 * DAY && time < end;
  const items = cut(question.items, 48);
  const names = formsOf(target).map((form, i) => unblinded(secret, tagOf(secret, id), i, form, cut(points, 32)[i]));
  const hit = stood && target.mode === "keep" ? names.filter((name) => callerOf(question, name)) : [];
  const proofs = hit.map((name) => proofOf(name, question.tag)).sort(compare);
  return joined(...proofs, Buffer.alloc(4 * (items.length - proofs.length)));
}

// -- 20.1, 20.3: bodies -------------------------------------------------------------------------------

const isId = (value) => isBytes(value, 32);
const isTag = (value) => isBytes(value, 16);
const isWords = (value) => isBytes(value, 4);
const isProgress = (value) => isInt(value, 0, 3);
const isTime = (value) => isInt(value);
const isMask = (value) => isBytes(value) && value.length >= 1 && value.length <= 25;
const isWhy = (value) => isPlainText(value, 0, 240);
const isPhone = (value) => isPlainText(value, 0, 32);
const isFill = (value) => value === null || isBytes(value);
const parts = (size, least = 0) => (value) => isBytes(value) && isInt(value.length / size, least, 500);
const row = (...columns) => (value) =>
  Array.isArray(value) && value.length === columns.length && columns.every((fits, at) => fits(value[at]));
const listOf = (fits, least = 0, most = Infinity) => (value) =>
  Array.isArray(value) && value.length >= least && value.length <= most && value.every((one) => fits(one));
const isIds = (value) => listOf(isId)(value) && ascends(value);
const isCaller = row((name) => isPlainText(name, 1, 80), (unit) => unit === "" || isCode(unit), isPhone, isWhy, isWords);

const FIELDS = {
  desk: { number: isTime, phone: (value) => isPlainText(value), round_ms: (value) => isInt(value, 1000, DAY), unit: isCode },
  target: {
    selectors: listOf(row((text) => isPlainText(text), listOf((form) => isPlainText(form, 1, 100), 1, 4)), 1, 200),
    mode: (value) => ["once", "keep", "mute"].includes(value), why: isWhy, phone: isPhone,
    record: (value) => value === null || isId(value),
  },
  order: { agree: isIds, drop: isIds },
  naming: { secret: isId, without: isId },
  question: {
    key: isTag, tag: isTag, salt: isTag, box: (value) => isBytes(value, 416), items: parts(48, 1), blinds: parts(32),
    from_ms: isTime,
  },
  answer: { replies: listOf(row(isId, isProgress, parts(4))), points: listOf(row(isId, isTag, parts(32))), fill: isFill },
  heard: {
    questions: listOf(row(isId, isId)), responses: listOf(row(isId, isCode, isProgress, isMask, isWords)),
    inquiries: listOf(row(isId, isCode, isMask, isTime, (kept) => isInt(kept, 0, 1), isCaller)), more: isTime, fill: isFill,
  },
};
const WHOLE = {
  target: (body) => formsOf(body).length <= 500 && (body.why !== "" || body.record !== null),
  question: ({ items, blinds }) => blinds.length === 0 || blinds.length / 32 === items.length / 48,
};

/** The body of one of these kinds, read. Raises Refused where it is none. */
export function readHit(kind, bytes) {
  const body = decode(bytes, { max: 262_144 });
  check(hasFields(body, ...Object.keys(FIELDS[kind])), `the fields of a ${kind}`);
  for (const [name, fits] of Object.entries(FIELDS[kind])) check(fits(body[name]), `the ${name} of a ${kind}`);
  check(WHOLE[kind]?.(body) ?? true, `no ${kind}`);
  return body;
}

// -- the cases of hit.json ----------------------------------------------------------------------------

const unhex = (digits) => Buffer.from(digits, "hex");
const own = (one) => [unhex(one.secret), unhex(one.id), one.time_ms, readHit("target", unhex(one.target))];
const RESULTS = {
  map: (one) => map(unhex(one.of)).toBytes(),
  "code name": (one) => codeName(unhex(one.secret), one.form),
  points: (one) => evaluated(unhex(one.secret), unhex(one.of)),
  question: (one) => encode(questionOf(...own(one), one.officer, one.salts_taken)),
  reply: (one) => proofsOf(...own(one), unhex(one.points), readHit("question", unhex(one.question))),
};

/** Raises Refused unless a case is read, or its result is the one that it has. */
export function readHitCase(raw, one) {
  if (one.is === "body") readHit(one.kind, raw);
  else check(same(RESULTS[one.is](one), raw), "another result");
}
