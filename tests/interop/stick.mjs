// The file on a stick, and the words in it (SPEC.md 21).

import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { ed25519, x25519 } from "@noble/curves/ed25519.js";
import { blake2b } from "@noble/hashes/blake2.js";
import { check, decode, hex, isBytes, isInt, isMap, Refused, same } from "./codec.mjs";
import { sha256, verify } from "./crypto.mjs";
import { unzstd } from "./zstd.mjs";

const SEGMENT = 65_536;
const WORDS_MAX = 8 << 20;
const PART_MAX = WORDS_MAX + 65_536;
const FILE_MAX = 3.75 * 2 ** 30;

function orRefused(work, message) {
  try {
    return work();
  } catch {
    throw new Refused(message);
  }
}

/** The file's key and where its segments begin, for the node of that seed. */
function openBox(file, seed, network) {
  const ephemeral = file.subarray(0, 32);
  const secret = orRefused(() => x25519.getSharedSecret(ed25519.utils.toMontgomerySecret(seed), ephemeral), "no key");
  const purpose = Buffer.concat([Buffer.from("hamkor/stick/box/1\0"), network, ephemeral, ed25519.getPublicKey(seed)]);
  const pad = blake2b(purpose, { key: secret, dkLen: 48 });
  for (let at = 32; at + 48 <= Math.min(file.length, 32 + 48 * 65_536); at += 48) {
    if (!same(file.subarray(at, at + 15), pad.subarray(0, 15))) continue;
    const box = pad.map((byte, index) => byte ^ file[at + index]);
    check(isInt(box[15], 3, 16), "from 8 to 65,536 boxes");
    return { key: box.subarray(16), start: 32 + 48 * 2 ** box[15] };
  }
  throw new Refused("no box for this node");
}

/** Kind and content of each part. Raises Refused where the file is damaged, after the parts before the damage. */
export function* readParts(file, seed, network) {
  const { key, start } = openBox(file, seed, network);
  let text = Buffer.alloc(0);
  let number = 0;
  function take(size) {
    for (; text.length < size; number++) {
      const nonce = Buffer.alloc(24);
      nonce.writeUInt32BE(number, 20);
      const sealed = file.subarray(start + number * SEGMENT, start + (number + 1) * SEGMENT);
      const cipher = xchacha20poly1305(key, nonce, file.subarray(0, 32));
      text = Buffer.concat([text, orRefused(() => cipher.decrypt(sealed), "altered or cut short")]);
    }
    const taken = text.subarray(0, size);
    text = text.subarray(size);
    return taken;
  }
  for (let size; (size = take(4).readUInt32BE());) {
    check(size <= PART_MAX, "a part that is too large");
    yield [take(1)[0], take(size - 1)];
  }
}

/** The largest padded size (13.4) that a writer gives a file, on a stick with room for 64 KiB or more. */
export function largestFile(room) {
  const size = Math.min(room, FILE_MAX);
  const exponent = Math.floor(Math.log2(size));
  return size - size % 2 ** (exponent - Math.floor(Math.log2(exponent)) - 1);
}

function items(packed, size, most) {
  check(isBytes(packed) && packed.length % size === 0 && packed.length <= most * size, `items of ${size} bytes`);
  return Array.from({ length: packed.length / size }, (_, at) => Buffer.from(packed.subarray(at * size, (at + 1) * size)));
}

function count(item, at) {
  check(item.readBigUInt64BE(at) < 2n ** 53n, "more entries than a log can have");
  return Number(item.readBigUInt64BE(at));
}

function readWord(raw, network) {
  const word = decode(raw.subarray(64), { max: WORDS_MAX });
  check(isMap(word) && isBytes(word.node, 32), "a word is a map with a node");
  check([word.serial, word.time_ms, word.signed].every((number) => isInt(number)), "numbers from 0 to 2^53-1");
  const heads = items(word.heads, 48, Infinity).map((head) => [hex(head.subarray(0, 32)), count(head, 32), hex(head.subarray(40))]);
  const bodies = items(word.bodies, 48, 64).map((span) => [hex(span.subarray(0, 32)), count(span, 32), count(span, 40)]);
  const [wants, offers, took] = [word.wants, word.offers, word.took].map((list) => items(list, 32, 4096).map(hex));
  const signed = Buffer.concat([Buffer.from("hamkor/stick/word/1\0"), network, sha256(raw.subarray(64))]);
  check(verify(word.node, signed, raw.subarray(0, 64)), "its signature does not hold");
  return { ...word, node: hex(word.node), heads, bodies, wants, offers, took };
}

/** The words in a part, whose signatures must hold; null where they need a zstd decoder and this Node.js has none. */
export function readWords(content, network) {
  check(content[0] <= 1, "words are plain (0) or zstd (1)");
  const plain = content[0] === 0 ? content.subarray(1) : unzstd(content.subarray(1), WORDS_MAX);
  if (plain === null) return null;
  check(plain.length <= WORDS_MAX, "words are at most 8 MiB");
  const words = [];
  for (let at = 0; at < plain.length;) {
    const end = at + 4 <= plain.length ? at + 4 + plain.readUInt32BE(at) : Infinity;
    check(end <= plain.length, "a word is cut short");
    words.push(readWord(plain.subarray(at + 4, end), network));
    at = end;
  }
  return words;
}

/** One vector of stick.json. */
export function readStick(raw, one, network) {
  const digests = () => [...readParts(raw, Buffer.from(one.seed, "hex"), network)].map(([kind, part]) => [kind, hex(sha256(part))]);
  const found = one.is === "file" ? digests() : readWords(raw, network)?.map(({ node, serial, heads }) => ({ node, serial, heads })) ?? null;
  const expected = one.parts ?? one.words;
  if (found === null) return null;
  return expected && check(JSON.stringify(found) === JSON.stringify(expected), "it says something else");
}
