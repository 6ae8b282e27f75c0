// Compartments (SPEC.md 13): names, boxes, and what sealed bodies say.

import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { hsalsa, secretbox } from "@noble/ciphers/salsa.js";
import { ed25519, x25519 } from "@noble/curves/ed25519.js";
import { blake2b } from "@noble/hashes/blake2.js";
import { ascends, check, compare, decode, encode, hasFields, isBytes, isCode, isMap, isPlainText, same } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";

const PADDED_MIN = 256;
const PADDED_MAX = 258_048;
const BODY_MAX = 262_144;
const NEVER = ["act", "address", "alarm", "checkpoint", "erasure", "keys", "readers", "sealed", "team", "version"];

const joined = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));

/** H(secret; a): BLAKE2b of the parts with the secret as key. */
const derived = (secret, parts, size = 32) => Buffer.from(blake2b(joined(...parts), { key: secret, dkLen: size }));

// -- names --------------------------------------------------------------------------------------------

export const spaceOf = (network, definition) => sha256("hamkor/space/1\0", network, definition);
export const circleOf = (network, agency, unit) => sha256("hamkor/circle/1\0", network, encode([agency, unit]));
export const epochName = (secret, space) => derived(secret, ["hamkor/epoch/1\0", space], 16);
const circlePrivate = (secret, circle) => derived(secret, ["hamkor/pair/1\0", circle]);
export const circleName = (secret, circle) => Buffer.from(x25519.getPublicKey(circlePrivate(secret, circle)));

// -- boxes --------------------------------------------------------------------------------------------

/** The X25519 key that follows from an Ed25519 one; null where libsodium gives none. */
export function sealingKey(key) {
  try {
    const point = ed25519.Point.fromBytes(key);
    if (point.isSmallOrder() || !point.isTorsionFree()) return null;
  } catch {
    return null;
  }
  return Buffer.from(ed25519.utils.toMontgomery(key));
}

const SIGMA = new Uint32Array(new Uint8Array(Buffer.from("expand 32-byte k")).buffer);

/** crypto_box and its inverse: XSalsa20-Poly1305 under HSalsa20 of what the two keys share. */
function boxOf(own, other, nonce) {
  const shared = new Uint32Array(new Uint8Array(x25519.getSharedSecret(own, other)).buffer);
  const key = new Uint32Array(8);
  hsalsa(SIGMA, shared, new Uint32Array(4), key);
  return secretbox(new Uint8Array(key.buffer), nonce);
}

/** The box in which `author` gives a secret to the reader of an X25519 key. */
export function sealSecret(secret, author, reader) {
  const own = derived(secret, ["hamkor/box/1\0", author, reader]);
  const ephemeral = x25519.getPublicKey(own);
  const nonce = blake2b(joined(ephemeral, reader), { dkLen: 24 });
  return joined(ephemeral, boxOf(own, reader, nonce).seal(secret));
}

/** The secret in a box of `author` for whoever has this private key; null: it is wrong, or for somebody else. */
export function openBox(box, author, own) {
  const reader = x25519.getPublicKey(own);
  const nonce = blake2b(joined(box.subarray(0, 32), reader), { dkLen: 24 });
  try {
    const secret = Buffer.from(boxOf(own, box.subarray(0, 32), nonce).open(box.subarray(32)));
    return same(sealSecret(secret, author, reader), box) ? secret : null;
  } catch {
    return null; // its tag is another, or its ephemeral key is of small order
  }
}

export const openBoxOf = (box, author, seed) => openBox(box, author, ed25519.utils.toMontgomerySecret(seed));
export const openCircleBox = (box, author, secret, circle) => openBox(box, author, circlePrivate(secret, circle));

/** An older secret under a newer one, and back. */
export const carried = (secret, newer, author, name) =>
  derived(newer, ["hamkor/carried/1\0", author, name]).map((byte, i) => byte ^ secret[i]);

// -- bodies of readers and keys -----------------------------------------------------------------------

const byReader = (a, b) => compare(a[0], b[0]) || compare(Buffer.from(a[1]), Buffer.from(b[1])) ||
  compare(Buffer.from(a[2]), Buffer.from(b[2]));
const isReader = (value) => Array.isArray(value) && value.length === 3 && isBytes(value[0], 32) &&
  (value[1] === "" || isCode(value[1])) && isPlainText(value[2], 0) && (value[1] === "" || value[2] === "");
const areReaders = (value) => Array.isArray(value) && value.length >= 1 && value.length <= 256 &&
  value.every(isReader) && ascends(value, byReader);
const areIds = (value, most) => Array.isArray(value) && value.length <= most && value.every((id) => isBytes(id, 32)) &&
  ascends(value);
const isDefinition = (value) => hasFields(value, "nonce", "owner", "readers") &&
  (isBytes(value.nonce, 0) || isBytes(value.nonce, 16)) && (value.owner === null || isBytes(value.owner, 32)) &&
  areReaders(value.readers);

export function readReaders(bytes) {
  const body = decode(bytes, { max: BODY_MAX });
  check((hasFields(body, "definition") && isDefinition(body.definition)) ||
    (hasFields(body, "add", "saw", "space") && areReaders(body.add) && areIds(body.saw, 1024) && isBytes(body.space, 32)) ||
    (hasFields(body, "remove", "space") && areReaders(body.remove) && isBytes(body.space, 32)), "no body of readers");
  return body;
}

/** Of which agencies somebody says that a joint team is made (11.1). */
export function readTeam(bytes) {
  const body = decode(bytes, { max: BODY_MAX });
  check(hasFields(body, "agencies", "saw", "unit") && isCode(body.unit) && areIds(body.saw, 1024) &&
    areIds(body.agencies, 64) && body.agencies.length > 0, "no body of a team");
  return body;
}

export function readDefinition(bytes) {
  const found = decode(bytes, { max: BODY_MAX });
  check(isDefinition(found), "no definition");
  return found;
}

/** What stands in a row, pair after pair: [name, value], strictly ascending by name. */
function pairs(bytes, nameSize, size) {
  check(isBytes(bytes) && bytes.length % size === 0, `pairs of ${size} bytes`);
  const found = [];
  for (let at = 0; at < bytes.length; at += size) {
    found.push([bytes.subarray(at, at + nameSize), bytes.subarray(at + nameSize, at + size)]);
  }
  check(ascends(found, (a, b) => compare(a[0], b[0])), "pairs ascend");
  return found;
}

const FORKED = 2n ** 64n - 1n;

/** What a key's maker knew, in a row: [log's key, seq], strictly ascending; the seq FORKED says that it is forked. */
function places(bytes) {
  check(isBytes(bytes) && bytes.length % 40 === 0 && bytes.length <= 1024 * 40, "at most 1,024 places of 40 bytes");
  const rows = Array.from({ length: bytes.length / 40 }, (_, i) => bytes.subarray(i * 40, i * 40 + 40));
  const found = rows.map((row) => [row.subarray(0, 32), Buffer.from(row).readBigUInt64BE(32)]);
  check(ascends(rows) && found.every(([, seq]) => seq < 2n ** 53n || seq === FORKED), "places ascend, each with a seq");
  return found;
}

/** What shows that the author of a `keys` entry has the key. */
export const proofOf = (secret, author) => derived(secret, ["hamkor/proof/1\0", author], 16);

/** The body of a `keys` entry: {key, people, circles, carries, made, proof}, the middle three as pairs. */
export function readKeys(bytes) {
  const body = decode(bytes, { max: BODY_MAX });
  check(hasFields(body, "carries", "circles", "key", "made", "people", "proof"), "its fields");
  const { key, proof } = body;
  const made = body.made === null ? null : places(body.made);
  check(isBytes(key, 16) || isBytes(key, 32), "the name of a key");
  const people = pairs(body.people, 32, 112);
  const circles = pairs(body.circles, 32, 112);
  const carries = pairs(body.carries, key.length, key.length + 32);
  check(key.length === 16 || circles.length === 0, "a circle's key is for people");
  check(!carries.some(([name]) => same(name, key)), "a key does not carry itself");
  check(people.length + circles.length + carries.length > 0, "it says something");
  check(isBytes(proof, 16), "a proof of 16 bytes");
  return { key, people, circles, carries, made, proof };
}

// -- sealed bodies (13.4) -----------------------------------------------------------------------------

function padded(size) {
  if (size <= PADDED_MIN) return PADDED_MIN;
  const exponent = Math.floor(Math.log2(size));
  const unit = 2 ** (exponent - Math.floor(Math.log2(exponent)) - 1);
  return Math.ceil(size / unit) * unit;
}

function isSealedBody(body) {
  const size = body.length - 73 - 16;
  return body[0] === 1 && size >= PADDED_MIN && size <= PADDED_MAX && padded(size) === size;
}

const contextOf = (network, author, space) => joined("hamkor/body/1\0", network, author, space);

/** The key of one body, from the secret of the epoch that it names. */
export function bodyKey(body, secret, network, author, space) {
  check(same(body.subarray(1, 17), epochName(secret, space)), "another epoch's");
  return derived(secret, [contextOf(network, author, space), body.subarray(17, 41)]);
}

/** What is sealed in a body: {kind, refs, body}. Raises Refused unless this is its key and its place. */
export function openBody(body, key, network, author, space) {
  const [nonce, commitment, hidden] = [body.subarray(17, 41), body.subarray(41, 73), body.subarray(73)];
  const size = hidden.length - 16;
  check(isSealedBody(body), "no sealed body");
  check(same(commitment, derived(key, ["hamkor/commitment/1"])), "a commitment to another key");
  let text;
  try {
    text = Buffer.from(xchacha20poly1305(key, nonce, contextOf(network, author, space)).decrypt(hidden));
  } catch {
    check(false, "it does not open");
  }
  let end = text.length;
  while (end > 0 && text[end - 1] === 0) end--;
  check(end > 0 && text[end - 1] === 0x80 && padded(end) === size, "another padding");
  const content = decode(text.subarray(0, end - 1));
  check(Array.isArray(content) && content.length === 3, "kind, refs, body");
  const [kind, refs, inner] = content;
  check(isCode(kind) && !NEVER.includes(kind) && areIds(refs, 32) && isBytes(inner), "kind, refs, body");
  return { kind, refs, body: inner };
}

/** An entry as it would be in plain; itself where nothing is given that opens it. seal: [key, definition] (16). */
export function inPlain(entry, seal, network) {
  if (seal === null) return entry;
  const [key, definition] = seal;
  check(entry.kind === "sealed" && entry.space !== null && entry.body !== null, "a key, and nothing sealed");
  readDefinition(definition);
  check(same(spaceOf(network, definition), entry.space), "sealed for others");
  const shown = openBody(entry.body, key, network, entry.key, entry.space);
  check(shown.kind === "record" || shown.kind === "step", "a record or a step");
  return { ...entry, ...shown, space: null };
}

// -- grants and lists (13.8, 13.9) -----------------------------------------------------------------

export function readGrant(bytes) {
  const body = decode(bytes, { max: BODY_MAX });
  check(hasFields(body, "entries", "keys", "record", "tell") && areIds(body.entries, 1024) && body.entries.length > 0 &&
    isBytes(body.record, 32) && (body.tell === null || isBytes(body.tell, 32)) && isBytes(body.keys) &&
    isSealedBody(body.keys), "no body of a grant");
  return body;
}

/** The keys of a grant's entries, in their order. */
export function handedKeys({ entries, keys }, secret, network, author, space) {
  const { kind, refs, body } = openBody(keys, bodyKey(keys, secret, network, author, space), network, author, space);
  check(kind === "grant" && refs.length === 0 && body.length === 32 * entries.length, "a key for each entry");
  return entries.map((_, i) => body.subarray(32 * i, 32 * i + 32));
}

export const listOf = (network, owner, name) =>
  spaceOf(network, encode({ nonce: Buffer.from("hamkor/list/1\0\0\0"), owner, readers: [[owner, "", `#${name}`]] }));
