// Builds the large inputs of bound.json from their recipes.

import { createPrivateKey, createPublicKey, sign } from "node:crypto";
import { encode } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";

const TIME = 1_767_225_600_000;
const PKCS8 = Buffer.from("302e020100300506032b657004220420", "hex"); // what stands before an Ed25519 seed
const ZERO = Buffer.from([0]);

const u32 = (number) => Buffer.from(number.toString(16).padStart(8, "0"), "hex");
const secretOf = (name) => createPrivateKey({ key: Buffer.concat([PKCS8, sha256(name)]), format: "der", type: "pkcs8" });

export const keyOf = (name) => createPublicKey(secretOf(name)).export({ format: "der", type: "spki" }).subarray(-32);
export const joined = (pieces) => Buffer.concat(pieces.map(([digits, count]) => Buffer.alloc(digits.length / 2 * count, digits, "hex")));

/** So many heads, by their numbers. */
export function numbered(count) {
  const keys = Array.from({ length: count }, (_, number) => Buffer.concat([u32(0), u32(number), Buffer.alloc(24)]));
  return keys.map((key) => [key, 1, sha256(key), false]);
}

/** For each of the writes its messages. */
function messagesOf(writes, network) {
  const places = new Map();
  const prefix = Buffer.concat([Buffer.from("hamkor/entry/1\0"), network]);
  return writes.map(([name, count, kind, pieces, named]) => {
    const [secret, key, body, refs] = [secretOf(name), keyOf(name), joined(pieces), named.map((id) => Buffer.from(id, "hex"))];
    const [runs, hash, most] = [[], sha256(body), Math.floor(512 * 1024 / (body.length + 256))]; // rows in a run
    let [seq, prev] = places.get(name) ?? [0, null];
    for (let done = 0; done < count; done++, seq++) {
      if (done % most === 0) runs.push([key, seq, prev, []]);
      const header = Buffer.from(encode([1, key, seq, prev, refs, kind, null, body.length, hash, TIME]));
      const signature = sign(null, Buffer.concat([prefix, header]), secret);
      runs.at(-1)[3].push(Buffer.from(encode([kind, TIME, refs, null, body, signature])));
      prev = sha256(ZERO, header, signature);
    }
    places.set(name, [seq, prev]);
    return runs.map((run) => encode(["frame", 0, Buffer.concat([ZERO, encode([run])])]));
  });
}

const signed = new Map(); // each misreading asks for the same

/** The bundle of the first so many writes. */
export function bundleOf(writes, network, count = Infinity) {
  const recipe = JSON.stringify(writes);
  if (!signed.has(recipe)) signed.set(recipe, messagesOf(writes, network));
  const messages = signed.get(recipe).slice(0, count).flat().flatMap((message) => [u32(message.length), message]);
  const content = Buffer.concat([Buffer.from("hamkor bundle 1\n"), network, ...messages, u32(0)]);
  return Buffer.concat([content, sha256(content)]);
}
