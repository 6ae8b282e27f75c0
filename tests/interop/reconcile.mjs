// The answer to a message of a reconciliation (SPEC.md 6.2). Heads are [key, size, id, forked], ascending by key.

import { compare, encode, hex, same } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";

const [SKIP, PRINTS, LIST, ANSWER] = [0, 1, 2, 3];
const RANGES_MAX = 1024;
const ITEMS_MAX = 4096;
const NONE = Buffer.alloc(0);

const bytesOf = (number, size) => Buffer.from(number.toString(16).padStart(2 * size, "0"), "hex");
const split = (bytes, size) => Array.from({ length: bytes.length / size }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
const tagOf = ([key]) => key.subarray(0, 8);
const within = (heads, lower, upper) => heads.filter(([key]) => compare(key, lower) >= 0 && (upper.length === 0 || compare(key, upper) < 0));
const printOf = (salt, heads) => sha256(salt, fingerprint(heads)).subarray(0, 8);
const markOf = (salt, head) => Buffer.concat([tagOf(head), sha256(salt, sha256(encode(head))).subarray(0, 8)]);

export function fingerprint(heads) {
  const sum = heads.reduce((total, head) => total + BigInt(`0x${hex(sha256(encode(head)))}`), 0n) % 2n ** 256n;
  return sha256(bytesOf(sum, 32), bytesOf(heads.length, 8));
}

export function listOf(salt, heads, upper = NONE) {
  const forked = [...heads.keys()].filter((at) => heads[at][3]);
  return [upper, LIST, Buffer.concat(heads.map((head) => markOf(salt, head))), heads.map(([, size]) => size), forked];
}

/** [lower, upper] of each of the equal parts of a range. */
function partsOf(lower, upper, count) {
  const place = (end) => BigInt(`0x${hex(end).padEnd(64, "0")}`);
  const [from, to] = [place(lower), upper.length > 0 ? place(upper) : 2n ** 256n];
  const inner = Array.from({ length: count - 1 }, (_, at) => bytesOf(from + (to - from) * BigInt(at + 1) / BigInt(count) || 1n, 32));
  const ends = [...inner.map((end) => end.subarray(0, end.findLastIndex(Boolean) + 1)), upper];
  return ends.map((end, at) => [ends[at - 1] ?? lower, end]);
}

function described(salt, heads, lower, upper) {
  if (heads.length <= 24) return listOf(salt, heads, upper);
  return [upper, PRINTS, Buffer.concat(partsOf(lower, upper, 16).map((part) => printOf(salt, within(heads, ...part))))];
}

/** The heads and the tags that answer a list. */
function compared(salt, heads, [marks, sizes, forked]) {
  const listed = split(marks, 16).map((mark, at) => ({ mark, tag: mark.subarray(0, 8), size: sizes[at], isForked: forked.includes(at) }));
  const [silent, tags] = [new Set(), new Map()];
  for (const { mark, tag, size, isForked } of listed) {
    const mine = heads.filter((head) => same(tagOf(head), tag));
    const [head] = mine;
    if (mine.length !== 1 || listed.filter((other) => same(other.tag, tag)).length > 1) tags.set(hex(tag), tag);
    else if (head[1] === size ? same(mark, markOf(salt, head)) && head[3] === isForked : head[1] < size && !head[3] && !isForked) silent.add(head);
  }
  return [heads.filter((head) => !silent.has(head)), [...tags.values()]];
}

/** What there is to say to each range or part, whatever the bounds. */
function* replies(salt, all, ranges) {
  let lower = NONE;
  for (const [upper, mode, ...said] of ranges) {
    const heads = within(all, lower, upper);
    if (mode === PRINTS) {
      const prints = split(said[0], 8);
      for (const [at, [from, end]] of partsOf(lower, upper, prints.length).entries()) {
        if (end.length > 0 && compare(end, from) <= 0) continue;
        const here = within(heads, from, end);
        yield same(printOf(salt, here), prints[at]) ? [end, SKIP] : described(salt, here, from, end);
      }
    } else {
      const asked = mode === ANSWER ? split(said[1], 8) : [];
      const [told, tags] = mode === LIST ? compared(salt, heads, said) : [heads.filter((head) => asked.some((tag) => same(tag, tagOf(head)))), []];
      yield told.length + tags.length > 0 ? [upper, ANSWER, told, Buffer.concat(tags)] : [upper, SKIP];
    }
    lower = upper;
  }
}

/** The message that answers a `ranges` message; null where nothing is left to say. */
export function answerTo([, salt, ranges], heads) {
  const answer = [];
  let [parts, room] = [0, ITEMS_MAX];
  for (const range of replies(salt, heads, ranges)) {
    const [upper, mode, first, second] = range;
    if (mode === SKIP && answer.at(-1)?.[1] === SKIP) answer.pop();
    else parts += mode === PRINTS ? first.length / 8 : 1;
    if (parts > RANGES_MAX) break;
    const items = mode === ANSWER ? first.length + second.length / 8 : mode === LIST ? second.length : 0;
    if (items > room) {
      if (mode === ANSWER && room > 0 && first.length > 0) answer.push([first[room]?.[0] ?? upper, ANSWER, first.slice(0, room), NONE]);
      break;
    }
    answer.push(range);
    room -= items;
  }
  if (answer.at(-1)?.[1] === SKIP) answer.pop();
  return answer.length > 0 ? Buffer.from(encode(["ranges", salt, answer])) : null;
}
