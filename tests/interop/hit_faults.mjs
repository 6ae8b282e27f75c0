// What an auditor with a desk's key finds (SPEC.md 20.5), for targets of one selector that nobody has dropped.

import { hex, same } from "./codec.mjs";
import { callerOf, codeName, cut, DAY, formsOf, proofOf, tagOf, unblinded } from "./hits.mjs";

const DONE = 3;

/** The ids of the entries at fault. said: the opened entries of a kind. isOurs: whether a key is of the desk's agency. */
export function hitFaults(said, isOurs) {
  const [{ secret }] = said("naming");
  const rows = (kind, name, id) => said(kind).flatMap((entry) => entry[name].filter((row) => hex(row[0]) === id).map((row) => ({ entry, row })));
  const repliesTo = ({ id }) => rows("answer", "replies", id).filter(({ row }) => row[1] === DONE);
  const proves = ({ row }, name, { tag }) => cut(row[2], 4).some((proof) => same(proof, proofOf(name, tag)));
  return said("target").flatMap((target) => {
    const [form] = formsOf(target);
    const own = said("question").find(({ tag }) => same(tag, tagOf(secret, Buffer.from(target.id, "hex"))));
    if (!callerOf(own, codeName(secret, form))) return [own];
    const isProved = repliesTo(own).some((reply) => proves(reply, codeName(secret, form), own));
    const untold = rows("heard", "responses", target.id).filter(({ row }) => isProved && row[2] === DONE && row[3][0] === 0);
    const names = rows("answer", "points", own.id).map(({ row }) => unblinded(secret, own.tag, 0, form, row[2]));
    const hidden = said("question").filter(({ by }) => !isOurs(by)).flatMap((theirs) => {
      const end = Math.min(theirs.from_ms + (theirs.blinds.length ? 180 : 1) * DAY, target.time + 180 * DAY);
      const knew = ({ entry }) => entry.by === own.by && entry.seq > own.seq && entry.time < end + 28 * DAY;
      return repliesTo(theirs).filter(knew).filter((reply) => names.some((name) => callerOf(theirs, name) && !proves(reply, name, theirs)));
    });
    return [...untold, ...hidden].map(({ entry }) => entry);
  }).map(({ id }) => id);
}
