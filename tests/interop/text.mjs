// The text form of files, and bytes as words (SPEC.md 19.1, 19.2); the cases of text.json.

import { check, hex, same } from "./codec.mjs";
import { sha256 } from "./crypto.mjs";

const SIGN = "[^\\p{L}\\p{N}]";
const SHAPE = ["bdfghjklmnprstvz", "aiou", "bdfghjklmnprstvz", "aiou", "bdfghjklmnprstvz"];
const [CYRILLIC, LATIN] = ["бдфгҳхжклмнпрствзаиоу", "bdfghhjklmnprstvzaiou"];

/** The file whose letters these are; null if they are damaged. */
function fileOf(between, kind) {
  const letters = between.replace(/^.*>/gm, "").replace(new RegExp(SIGN, "gu"), "").toUpperCase();
  if (!/^[A-Z2-7]*$/.test(letters)) return null;
  const bits = [...letters].map((one) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(one).toString(2).padStart(5, "0"));
  const raw = Buffer.from((bits.join("").match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)));
  const file = raw.subarray(0, -5);
  return file.toString().startsWith(`hamkor ${kind} `) && same(sha256(file).subarray(0, 5), raw.subarray(-5)) ? hex(file) : null;
}

function filesIn(raw, kind) {
  const encoding = { fffe: "utf-16le", feff: "utf-16be" }[hex(raw.subarray(0, 2))] ?? "utf-8";
  const text = new TextDecoder(encoding).decode(raw).replaceAll("\0", "").replace(/=\r?\n/g, "").replace(/=[0-9A-F]{2}/g, " ");
  const marks = [...text.matchAll(new RegExp(`(BEGIN|END)${SIGN}{1,40}HAMKOR${SIGN}{1,40}${kind}(?=${SIGN}|$)`, "giu"))];
  const files = marks.slice(1).map((end, at) => [marks[at], end]).filter((pair) => /^begin,end$/i.test(pair.map((mark) => mark[1])))
    .map(([begin, end]) => fileOf(text.slice(begin.index + begin[0].length, end.index), kind)).filter(Boolean);
  check(files.length > 0 || marks.length === 0, "cut short or damaged");
  return [...new Set(files)];
}

export function fromWords(typed) {
  const text = [...typed.toLowerCase()].map((one) => LATIN[CYRILLIC.indexOf(one)] ?? one).join("");
  return Buffer.from(text.split(new RegExp(SIGN, "u")).filter(Boolean).flatMap((word) => {
    check(word.length === 5 && SHAPE.every((letters, at) => letters.includes(word[at])), "no word");
    const value = SHAPE.reduce((sum, letters, at) => sum * letters.length + letters.indexOf(word[at]), 0);
    return [value >> 8, value & 255];
  }));
}

/** Raises Refused unless a case is read as it says. */
export function readText(raw, { kind, files, words, typed, bytes, network_id: network }) {
  if (!kind) return check(hex(fromWords(words ?? typed)) === (bytes ?? network.slice(0, 2 * 16)), "other bytes");
  const found = filesIn(raw, kind);
  return files && check(found.join() === files.join(), "other files");
}
