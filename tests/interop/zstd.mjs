// One zstd frame (RFC 8878) as SPEC.md 5.1 and 21.2 want it. Node.js's own decoder passes over what follows a frame,
// and does not always compare the stated size and window: so header and blocks are read here.

import zlib from "node:zlib";
import { check, Refused } from "./codec.mjs";

const [RAW, RLE] = [0, 1];
const BLOCK_MAX = 128 * 1024;

function readLayout(frame) {
  let at = 0;
  const take = (size) => (check(at + size <= frame.length, "the zstd frame is cut short"), frame.subarray(at, at += size));
  const number = (size) => take(size).reduceRight((sum, byte) => sum * 256 + byte, 0);
  const [magic, flags] = [number(4), number(1)];
  check(magic === 0xfd2fb528 && !(flags & 8), "no zstd frame");
  check(flags >= 0x20, "the zstd frame states its size");
  const descriptor = flags & 0x20 ? null : number(1);
  check(number([0, 1, 2, 4][flags & 3]) === 0, "the zstd frame needs a dictionary");
  const size = number(1 << (flags >> 6)) + (flags >> 6 === 1 ? 256 : 0);
  const window = descriptor === null ? size : 2 ** (7 + (descriptor >> 3)) * (8 + (descriptor & 7));
  const blocks = [];
  for (let head = 0; !(head & 1);) {
    head = number(3);
    const [type, length] = [head >> 1 & 3, head >> 3];
    check(length <= Math.min(window, BLOCK_MAX), "a zstd block that is too large");
    blocks.push({ type, length, bytes: take(type === RLE ? 1 : length) });
  }
  const checksum = take(flags & 4);
  check(at === frame.length, "something follows the zstd frame");
  return { size, window, blocks, isSimple: !checksum.length && blocks.every(({ type }) => type === RAW || type === RLE) };
}

function decoded(frame, size) {
  try {
    return zlib.zstdDecompressSync(frame, { maxOutputLength: size || 1 });
  } catch (error) {
    throw new Refused(`a damaged zstd frame: ${error.code}`);
  }
}

/** What the frame holds; null where that needs a decoder, and this Node.js has none. */
export function unzstd(frame, sizeMax, windowMax = Infinity) {
  const { size, window, blocks, isSimple } = readLayout(frame);
  check(size <= sizeMax, "the zstd frame states too large a size");
  check(window <= windowMax, "the zstd frame asks for too large a window");
  if (!isSimple && !zlib.zstdDecompressSync) return null;
  const plain = isSimple ? null : decoded(frame, size);
  const held = plain?.length ?? blocks.reduce((sum, { length }) => sum + length, 0);
  check(held === size, "the zstd frame holds another size than it states");
  return plain ?? Buffer.concat(blocks.map(({ type, length, bytes }) => type === RLE ? Buffer.alloc(length, bytes[0]) : bytes));
}
