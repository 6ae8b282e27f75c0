// Where the handover of a plain case stands (SPEC.md 11.7). A continuing case that is void is not told from a missing one.

import { hex } from "./codec.mjs";
import { isWordOf } from "./workflows.mjs";

const byTime = (a, b) => a.written - b.written || (a.id < b.id ? -1 : 1);

/** The state of each transfer of a case, and the ids of the cases that continue it and stand. */
export function handoverOf(first, documents, ledger, agencies, teams, passed = [first.id]) {
  const held = [...ledger.counting.values()].flat().map(({ id }) => hex(id));
  const linksTo = (one, id) => one.links("continues_case").some(([to, by]) => to === id && by === one.originator);

  /** The case that a takeover names if it stands, or else those that take its place. */
  const standing = ({ fields, author }) => {
    const own = documents.find(({ id }) => id === fields.case);
    if (passed.includes(fields.case)) return [];
    if (!own && !held.includes(fields.case)) return [fields.case];
    if (!own) return documents.filter((one) => linksTo(one, fields.case)).flatMap((one) => standing({ fields: { case: one.id }, author: one.author }));
    if (!(own.type === "case" && own.originator === author.agency)) return [];
    return own.isRetracted ? handoverOf(own, documents, ledger, agencies, teams, [...passed, own.id])[1] : [own.id];
  };
  const isOwn = ({ author }) => author.agency === first.originator;
  const transfers = first.steps.filter((one) => one.step === "transfer" && isOwn(one) && typeof one.fields.to === "string");
  const answered = transfers.sort(byTime).map(({ id, fields: { to } }) => {
    const named = (name) => first.steps.filter(({ step, fields }) => step === name && fields.transfer === id);
    const speaks = (one) => isWordOf(one, to, [to], first.originator, agencies, teams);
    const takeovers = named("takeover").filter(speaks).filter(({ fields }) => /^[0-9a-f]{64}$/.test(fields.case) && fields.case !== first.id);
    return { taken: takeovers.flatMap(standing), lapsed: takeovers, rejected: named("reject").filter(speaks), recalled: named("recall").filter(isOwn) };
  });
  const continuing = [...new Set(answered.flatMap(({ taken }) => taken))].sort();
  const unanswered = continuing.length > 0 || first.isRetracted ? "needless" : "waiting";
  return [answered.map((steps) => ["taken", "lapsed", "rejected", "recalled"].find((state) => steps[state].length) ?? unanswered), continuing];
}
