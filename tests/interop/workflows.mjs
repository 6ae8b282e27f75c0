// Who answers for a unit (SPEC.md 11.1); receipts, deadlines and the ends of alerts (11.2).

import { ownerOf, speakers } from "./authority.mjs";
import { hex } from "./codec.mjs";
import { claims, listOf } from "./documents.mjs";
import { postingsOf } from "./postings.mjs";
import { logUpTo, standsIn } from "./stand_ins.mjs";

const HOURS = { urgent: 8, normal: 72, routine: 168 };
const RELATIONS = { cancel: "cancels", update: "updates" };
const CONTENT = {
  alert: ["kind", "status", "headline", "instruction", "targets", "region", "precedence", "valid_until"],
  rfi: ["question", "purpose"],
};

const unitOf = ({ unit, rank, name }) => unit || (rank === "node" ? name : "");
const timeOf = (text) => (/^\d{4}-\d\d-\d\dT(?!24)[\d:.]+(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : null);

/** Whether a step is the word of one of the units in `to`, to which the agency `asker` has written. */
export function isWordOf({ author }, unit, to, asker, agencies, teams) {
  if (unitOf(author)) return unitOf(author) === unit && speakers(asker, unit, agencies, teams).includes(author.agency);
  return to.filter((one) => ownerOf(one, agencies) === author.agency).join() === unit;
}

/** For each unit in `to`, the steps that are its word. */
function wordsOf(document, agencies, teams) {
  const to = listOf(document.field("to"));
  return to.map((unit) => document.steps.filter((step) => isWordOf(step, unit, to, document.originator, agencies, teams)));
}

function earliest(steps, ...names) {
  const times = steps.filter(({ step }) => names.includes(step)).map(({ written }) => written);
  return times.length ? Math.min(...times) : null;
}

/** The steps whose values are in a record's content now. */
function amendmentsOf(document) {
  const ops = CONTENT[document.type].flatMap((name) => document.values("field", name)).map(({ op }) => op);
  return document.steps.filter((step) => ops.includes(step)).slice(0, 31);
}

/** Whether a step responds to other content than the record has now. */
function isOutdated(response, document) {
  const { step, acts } = response;
  const saw = [...response.saw, ...document.steps.filter((one) => claims(response, one)).map(({ id }) => id)];
  const isKnown = (id) => id === document.id || acts.includes(id) || document.steps.some((one) => one.id === id);
  return ["ack", "reply", "refuse"].includes(step) && !(amendmentsOf(document).every(({ id }) => saw.includes(id)) && saw.every(isKnown));
}

/** For each unit that a request asks: its state, when its clock started, when its answer is due. */
export const requestStates = (request, agencies, teams) => wordsOf(request, agencies, teams).map((all) => {
  const isWithdrawn = ({ id, step, author }) => step !== "ack" && request.values("withdrawn", id).some(({ op }) => op.author.agency === author.agency);
  const replacing = all.filter(({ step }) => ["refuse", "delay"].includes(step));
  const isReplaced = ({ id, step }) => ["reply", "refuse"].includes(step) && replacing.some(({ fields }) => listOf(fields.instead_of).includes(id));
  const steps = all.filter((one) => !isWithdrawn(one) && !isReplaced(one));
  const started = earliest(all, "receipt", "read", "ack", "delay", "reply", "refuse");
  const named = timeOf(request.field("due_at"));
  if (started === null) return ["undelivered", null, named];
  const isReopened = steps.some((one) => one.step !== "ack" && isOutdated(one, request));
  const begun = Math.max(started, ...(isReopened ? amendmentsOf(request).map(({ written }) => written) : []));
  const due = named ?? begun + (HOURS[request.field("urgency")] ?? HOURS.routine) * 3_600_000;
  const delays = steps.filter(({ step }) => step === "delay").flatMap(({ fields }) => timeOf(fields.until) ?? []);
  const has = (name) => steps.some((one) => one.step === name && !isOutdated(one, request));
  const states = { replied: has("reply"), refused: has("refuse"), delayed: delays.length > 0, acknowledged: has("ack") };
  return [Object.keys(states).find((state) => states[state]) ?? "open", started, Math.max(due, ...delays)];
});

/** For each unit that an alert is for: when it was delivered, read and acknowledged. */
export const alertStates = (alert, agencies, teams) => wordsOf(alert, agencies, teams).map((steps) => {
  const acknowledged = earliest(steps.filter((one) => !isOutdated(one, alert)), "ack");
  const waitsAgain = acknowledged === null && earliest(steps, "ack") !== null;
  return [earliest(steps, "receipt", "read", "ack"), waitsAgain ? null : earliest(steps, "read", "ack"), acknowledged];
});

/** The records for which a node has yet to write a receipt. */
export const receiptsOwed = (documents, key, standing) => documents.filter((one) =>
  ["alert", "rfi", "sop"].includes(one.type) && listOf(one.field("to")).includes(unitOf(standing)) &&
  !one.steps.some(({ step, author }) => step === "receipt" && author.key === key && unitOf(author) === unitOf(standing))).map(({ id }) => id);

/** The alerts that end an alert, each with its adjusted time. A cancellation may come twice. */
function timedEndersOf(alert, documents) {
  const alerts = documents.filter(({ type }) => type === "alert");
  const names = (later, one) => later.links(RELATIONS[later.field("kind")]).some(([to, by]) => to === one.id && by === later.originator);
  const own = alerts.filter((later) => !later.isGone && later.originator === alert.originator && !later.isRetracted);
  const inRounds = (first, candidates) => {
    const found = [];
    for (let round = first.map((one) => [one, 0]); round.length > 0; found.push(...round)) {
      const before = round;
      round = candidates.filter((later) => !found.some(([one]) => one === later)).flatMap((later) => {
        const times = before.filter(([one]) => names(later, one)).map(([, time]) => time);
        return times.length ? [[later, Math.max(later.written, Math.max(...times) + 1)]] : [];
      });
    }
    return found;
  };
  const earlier = new Set(alert.field("kind") === "update" ? [alert] : []);
  for (const later of earlier) for (const one of alerts.filter((other) => names(later, other))) earlier.add(one);
  const cancellations = inRounds([...earlier].slice(1), own).filter(([one]) => one.field("kind") === "cancel" && one.written >= alert.written);
  return [...inRounds([alert], own.filter((one) => one !== alert)), ...cancellations];
}

/** The ids of the alerts that end an alert, ascending. */
export const endersOf = (alert, documents) => [...new Set(timedEndersOf(alert, documents).map(([{ id }]) => id))].sort();

/** The ends with this cause that hold on a plain alert. */
function endsOf(alert, cause, ledger) {
  const answers = ({ rank, agency }) => rank === "officer" && agency === alert.originator;
  const isAbandoned = (end) => {
    const { refs, time } = logUpTo(end, ledger).at(-1);
    const ended = refs.some((ref) => BigInt(`0x${hex(ref)}`) === BigInt(end.written)) ? end.written : time;
    const earlier = postingsOf(ledger).certificates.filter((one) => answers(one) && one.date <= ended);
    return standsIn(end, answers, [alert.author, ...earlier], ledger);
  };
  return alert.values("end", cause).map(({ op }) => op).filter((op) => op.author.agency === alert.originator || isAbandoned(op));
}

/** Why an alert is ended: "cancelled", "replaced" or "". */
export function causeOf(alert, documents, ledger) {
  const isCancelled = (one, since) => endsOf(one, "cancelled", ledger).some(({ written }) => written >= since) ||
    (one.field("kind") === "update" && one.links("updates").filter(([, by]) => by === one.originator)
      .flatMap(([to]) => documents.filter(({ id, originator }) => id === to && originator === one.originator))
      .some((earlier) => {
        const isBound = endsOf(earlier, "replaced", ledger).some(({ author }) => author.key === one.author.key);
        return isCancelled(earlier, Math.max(since, isBound ? 0 : one.written));
      }));
  if (isCancelled(alert, 0)) return "cancelled";
  const [latest] = timedEndersOf(alert, documents).sort(([a, timeA], [b, timeB]) => timeB - timeA || (a.id < b.id ? -1 : 1))[0] ?? [];
  if (latest) return latest.field("kind") === "cancel" ? "cancelled" : "replaced";
  return endsOf(alert, "replaced", ledger).length ? "replaced" : "";
}
