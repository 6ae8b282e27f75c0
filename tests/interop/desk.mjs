// What a desk writes (SPEC.md 20.4), from the opened entries that it holds and the time. The numbers are the rules'.
//
// An entry is {id, kind, time, author, readers, body}; readers are units, ascending. An author is one of `people`:
// {name, agency, rank, unit, key, member}. Nothing is kept between two turns, and nothing is fast.

import { createHash } from "node:crypto";
import { attempt, compare, encode, hex, same } from "./codec.mjs";
import { callerOf, codeName, cut, DAY, evaluated, formsOf, joined, keyOf, proofOf, questionOf, readHit, shortened,
  tagOf, unblinded, wordsOf } from "./hits.mjs";

const [WAITS, PARTLY, DONE] = [1, 2, 3];
const NO_WORDS = Buffer.alloc(4);

const sha256 = (...parts) => createHash("sha256").update(joined(...parts)).digest();
const dayOf = (time) => Math.floor(time / DAY);
const earliest = (a, b) => a.from - b.from || compare(a.id, b.id);
const together = (a, b) => Math.max(a.from, b.from) < Math.min(a.end, b.end);
const has = (ids, id) => ids.some((one) => same(one, id));
const sameReaders = (a, b) => a.readers.join() === b.readers.join();
const furthest = (progresses) => Math.max(0, ...progresses);
const distinct = (list) => [...new Map(list.map((one) => [hex(one), one])).values()].sort(compare);
const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);
const itemsOf = (question) => question.items.length / 48;

/** The selectors of a target that have one of these forms. */
function maskOf({ selectors }, forms) {
  const mask = Buffer.alloc(Math.ceil(selectors.length / 8));
  selectors.forEach(([, own], i) => (mask[i >> 3] |= own.some((form) => forms.includes(form)) << (i % 8)));
  return mask;
}

const isNews = (mask, told) => mask.some((byte, at) => byte & ~told.reduce((bits, one) => bits | one[at], 0));
export const roundSize = (targets) => Math.min(2048 + 32 * targets.filter((one) => one.kept).length, 16_384);

function fitting(rows, size) {
  let room = size - 384;
  return rows.filter((row) => (room -= encode(row).length) >= 0);
}

/** A round of that size. The names of `body` ascend, and its `fill` is replaced. */
function filled(body, size) {
  const least = encode({ ...body, fill: Buffer.alloc(256) }).length;
  return { ...body, fill: Buffer.alloc(256 + size - least) };
}

export class Desk {
  /** desks: {unit, round_ms} by agency. */
  constructor(agency, desks, people, entries) {
    Object.assign(this, { agency, desks, unit: desks[agency].unit });
    this.others = Object.keys(desks).filter((one) => one !== agency).sort();
    this.people = people.filter((one) => one.agency === agency && one.unit === this.unit);
    this.entries = entries.flatMap((one) => this.read(one));
    const of = (kind) => this.entries.filter((one) => one.kind === kind);
    [this.namings, this.orders, this.answers, this.heard] = ["naming", "order", "answer", "heard"].map(of);
    this.secrets = new Map(this.namings.map(({ secret }) => [hex(keyOf(secret)), secret]));
    this.questions = of("question").map((one) => {
      const kept = one.blinds.length > 0;
      return { ...one, kept, from: one.from_ms, end: one.from_ms + (kept ? 180 : 1) * DAY };
    }).sort(earliest);
    this.targets = of("target").map((one) => this.target(one)).sort(earliest);
    this.asked = this.targets.filter((one) => one.questions.length);
  }

  // -- 20.3: what an entry says ---------------------------------------------------------------------

  /** The entry with its body's fields, and `by`, the agency whose desk wrote it; none if it says nothing. */
  read(entry) {
    const { author, readers, kind } = entry;
    const by = author.rank === "node" && this.desks[author.agency]?.unit === author.unit ? author.agency : null;
    const isOfficer = author.rank === "officer" && author.agency === this.agency;
    const fits = {
      target: isOfficer, order: isOfficer, naming: by === this.agency && readers.length === 1, question: by !== null,
      answer: by !== null && readers.length === 2 && readers.includes(author.unit), heard: by === this.agency,
    };
    if (!fits[kind] || !readers.includes(this.unit)) return [];
    return attempt(() => [{ ...entry, ...readHit(kind, entry.body), by }], () => []);
  }

  target(entry) {
    const [kept, forms] = [entry.mode !== "once", formsOf(entry)];
    const drops = this.orders.filter((order) =>
      has(order.drop, entry.id) && sameReaders(order, entry) && entry.readers.includes(order.author.unit));
    const questions = this.questions.filter((one) => one.by === this.agency && this.secretOf(one)
      && same(one.tag, tagOf(this.secretOf(one), entry.id)) && itemsOf(one) === forms.length);
    const told = (rows) =>
      this.heard.filter((one) => sameReaders(one, entry)).flatMap((one) => one[rows]).filter(([id]) => same(id, entry.id));
    return {
      ...entry, kept, forms, questions, dropped: drops.length > 0, from: entry.time,
      end: Math.min(entry.time + (kept ? 180 : 1) * DAY, ...drops.map(({ time }) => time)),
      told: { questions: told("questions").map(([, id]) => id), responses: told("responses"), inquiries: told("inquiries") },
    };
  }

  secretOf({ key }) { return this.secrets.get(hex(key)); }

  isAgreed({ id, kind, author }) {
    return this.orders.some((order) => has(order.agree, id) && order.author.unit === this.unit
      && (kind !== "target" || order.author.name !== author.name));
  }

  /** What an agency's desk has written about a question. rows: "replies" or "points". */
  said(agency, rows, id) {
    return this.answers.filter(({ by }) => by === agency).flatMap((one) => one[rows]).filter((row) => same(row[0], id));
  }

  progress(agency, { id }) { return furthest(this.said(agency, "replies", id).map((row) => row[1])); }

  proofsSaid(agency, { id }) { return this.said(agency, "replies", id).flatMap((row) => cut(row[2], 4)); }

  toldProgress(target, agency) { return furthest(target.told.responses.filter((row) => row[1] === agency).map((row) => row[2])); }

  // -- a turn ---------------------------------------------------------------------------------------

  /** The entries that are due, as {kind, readers, body}. drawn: the secret for a naming, should it need one.
   * lacksEntries: the node knows of entries of its agency that it has not received or cannot open. */
  writes(now, drawn, lacksEntries) {
    this.now = now;
    const without = sha256(...this.people.filter((one) => !one.member).map((one) => one.key).sort(compare));
    this.secret = this.namings // 1
      .filter((one) => one.author.member && Math.abs(now - one.time) < 365 * DAY && same(one.without, without))
      .sort((a, b) => compare(a.id, b.id))[0]?.secret;
    if (!this.secret) return [{ kind: "naming", readers: [this.unit], body: { secret: drawn, without } }];
    const { passing, waiting } = this.measured();
    if (passing.length) return this.ask(passing);
    this.isComplete = !lacksEntries && !waiting.some((one) => one.kept && one.told.questions.length);
    this.passed = new Set(); // the other desks' questions that are within the measure, or were agreed to
    const reports = this.reports(waiting);
    return [...this.others.flatMap((agency) => this.answer(agency)), ...(reports.length ? reports : this.unitRounds())];
  }

  // -- 5, 8: which targets are asked about ----------------------------------------------------------

  unasked(target) {
    const units = Object.values(this.desks).map(({ unit }) => unit);
    return units.filter((unit) => !target.questions.some(({ readers }) => readers.includes(unit)));
  }

  measured() {
    const [passing, waiting] = [[], []];
    const counted = this.asked.filter((one) =>
      !this.isAgreed(one) && dayOf(Math.min(...one.questions.map(({ time }) => time))) === dayOf(this.now));
    for (const target of this.targets) {
      const stands = this.now < target.end;
      const isErased = target.told.questions.some((id) => !this.questions.some((one) => same(one.id, id)));
      if (target.questions.length) {
        if (stands && this.unasked(target).length) passing.push(target);
      } else if (isErased || target.dropped) {
        continue;
      } else if (this.isAgreed(target)) {
        passing.push(target);
      } else if (stands || this.toldProgress(target, this.agency) !== WAITS) {
        const officers = [...counted, target].filter(({ author }) => author.name === target.author.name);
        const fits = target.mode !== "mute" && sum(officers.map((one) => one.selectors.length)) <= 200;
        if (fits) counted.push(target);
        (fits ? passing : waiting).push(target);
      }
    }
    return { passing, waiting };
  }

  ask(targets) {
    const salted = this.asked.flatMap(({ forms, questions }) => questions.map(({ salt }) => ({ forms, salt })));
    return targets.map((target) => {
      const { id, time, author, forms } = target;
      const taken = salted.filter((one) => one.forms.some((form) => forms.includes(form))).map(({ salt }) => hex(salt));
      const body = { ...questionOf(this.secret, id, this.now, target, [author.name, author.unit], taken), from_ms: time };
      salted.push({ forms, salt: body.salt });
      return { kind: "question", readers: [...new Set([this.unit, ...this.unasked(target)])].sort(), body };
    });
  }

  // -- 2: matches -----------------------------------------------------------------------------------

  /** For each row of points under the key of another desk's question: a target's code names, null where none. */
  codeNames(target, { by, key }) {
    return target.questions.flatMap((own) => this.said(by, "points", own.id).filter((row) => same(row[1], key))
      .map(([, , points]) => target.forms.map((form, i) =>
        unblinded(this.secretOf(own), own.tag, i, form, points.subarray(32 * i, 32 * i + 32)))));
  }

  holders(question) { return this.asked.filter((one) => one.kept && together(one, question)); }

  /** {holder, form, caller} for each form of a kept target that a question asks about; of another desk's, `proof`. */
  matches(question) {
    if (question.by === this.agency) return this.ownMatches(question);
    return this.holders(question).flatMap((holder) => this.codeNames(holder, question).flatMap((names) =>
      names.flatMap((name, i) => {
        const caller = name && callerOf(question, name);
        return caller ? [{ holder, form: holder.forms[i], caller, proof: proofOf(name, question.tag) }] : [];
      })));
  }

  ownMatches(question) {
    const asking = this.asked.find((one) => one.questions.includes(question));
    if (!asking || asking.mode === "mute") return [];
    const { author, phone, why } = asking;
    const caller = [shortened(author.name), author.unit, phone, why, wordsOf(this.secretOf(question), question.tag)];
    return this.holders(question).filter((holder) => !sameReaders(holder, asking)).flatMap((holder) =>
      holder.forms.filter((form) => asking.forms.includes(form)).map((form) => ({ holder, form, caller })));
  }

  /** The matches of which the asker is told. */
  calls(question) {
    return this.matches(question).filter(({ holder }) =>
      holder.mode !== "mute" && this.now < Math.min(question.end, holder.end) + 28 * DAY);
  }

  proofs(question) { return distinct(this.calls(question).map(({ proof }) => proof)); }

  // -- 3, 4, 5: answers -----------------------------------------------------------------------------

  answer(agency) {
    const readers = [this.unit, this.desks[agency].unit].sort();
    const theirs = this.questions.filter(({ by }) => by === agency);
    const replies = this.replies(theirs, this.left(readers));
    const points = theirs.filter((one) => one.kept).flatMap((one) => this.points(one, replies));
    if (replies.length || points.length) return [{ kind: "answer", readers, body: { fill: null, points, replies } }];
    return this.deskRound(readers, theirs);
  }

  /** What is left today of an agency's measures. The replies are counted, since questions may have been erased. */
  left(readers) {
    const [left, first] = [{ once: 2000, kept: 500 }, new Map()];
    const written = this.answers.filter((one) => one.by === this.agency && sameReaders(one, { readers }));
    for (const { time, replies } of written.sort((a, b) => b.time - a.time)) {
      for (const [id, progress, proofs] of replies) if (progress >= PARTLY) first.set(hex(id), { id, time, proofs });
    }
    for (const { id, time, proofs } of first.values()) {
      if (dayOf(time) !== dayOf(this.now) || this.isAgreed({ id })) continue;
      left[this.said(this.agency, "points", id).length ? "kept" : "once"] -= proofs.length / 4;
    }
    return left;
  }

  passes(question, before, left) {
    if (before >= PARTLY || this.isAgreed(question)) return true;
    const measure = question.kept ? "kept" : "once";
    if (itemsOf(question) > left[measure] || (before === WAITS && this.now >= question.end)) return false;
    left[measure] -= itemsOf(question);
    return true;
  }

  lacksNames(question) {
    const isOwed = (holder) => this.now < holder.end || !this.unasked(holder).includes(this.desks[question.by].unit);
    return this.holders(question).filter(isOwed)
      .some((holder) => !this.codeNames(holder, question).some((names) => names.every(Boolean)));
  }

  replies(questions, left) {
    return questions.flatMap((question) => {
      const before = this.progress(this.agency, question);
      if (this.passes(question, before, left)) this.passed.add(question);
      const progress = !this.passed.has(question) ? WAITS : !this.isComplete || this.lacksNames(question) ? PARTLY : DONE;
      if (progress <= before) return [];
      const proofs = Buffer.alloc(progress === WAITS ? 0 : 4 * itemsOf(question));
      joined(...this.proofs(question)).copy(proofs);
      return [[question.id, progress, proofs]];
    });
  }

  /** The secrets whose questions span a time at which this question stood. */
  secretsMeeting(question) {
    return [...this.secrets.values()].filter((secret) => {
      const spans = this.questions.filter(({ by, key }) => by === this.agency && same(key, keyOf(secret)));
      if (same(secret, this.secret)) spans.push({ from: this.now, end: this.now + 1 });
      return together(question, { from: Math.min(...spans.map((one) => one.from)), end: Math.max(...spans.map((one) => one.end)) });
    });
  }

  points(question, replies) {
    const isFirst = replies.some(([id, progress]) => same(id, question.id) && progress >= PARTLY);
    const given = this.said(this.agency, "points", question.id).map((row) => row[1]);
    const secrets = this.progress(this.agency, question) >= PARTLY
      ? this.secretsMeeting(question).filter((secret) => !has(given, keyOf(secret)))
      : isFirst ? [this.secret] : [];
    return secrets.map((secret) =>
      [question.id, keyOf(secret), joined(...cut(question.blinds, 32).map((blind) => evaluated(secret, blind)))]);
  }

  // -- 6: responses ---------------------------------------------------------------------------------

  /** [words, mask] of what an agency has hit of a target, by words. */
  hits(target, agency) {
    const found = new Map();
    for (const question of target.mode === "mute" ? [] : target.questions) {
      const secret = this.secretOf(question);
      const forms = agency === this.agency ? this.calls(question).map(({ form }) => form) : target.forms.filter((form) =>
        has(this.proofsSaid(agency, question), proofOf(codeName(secret, form), question.tag)));
      const words = hex(wordsOf(secret, question.tag));
      if (forms.length) found.set(words, [...found.get(words) ?? [], ...forms]);
    }
    return [...found.keys()].sort().map((words) => [Buffer.from(words, "hex"), maskOf(target, found.get(words))]);
  }

  report(target) {
    const own = this.isComplete ? DONE : PARTLY;
    const progresses = Object.keys(this.desks).map((agency) =>
      [agency, agency === this.agency ? own : furthest(target.questions.map((one) => this.progress(agency, one)))]);
    const age = this.now - Math.min(...target.questions.map(({ time }) => time));
    if (age >= 0 && age < 1500 && progresses.some(([, progress]) => !progress)) return { questions: [], responses: [] };
    return {
      questions: target.questions.filter(({ id }) => !has(target.told.questions, id)).map(({ id }) => [target.id, id]),
      responses: progresses.filter(([agency, progress]) => progress > this.toldProgress(target, agency))
        .map(([agency, progress]) => {
          const [words, mask] = this.hits(target, agency)[0] ?? [NO_WORDS, maskOf(target, [])];
          return [target.id, agency, progress, mask, words];
        }),
    };
  }

  reports(waiting) {
    const waits = (target) => ({ questions: [], responses: [[target.id, this.agency, WAITS, maskOf(target, []), NO_WORDS]] });
    const all = [
      ...waiting.filter((one) => !this.toldProgress(one, this.agency)).map((one) => ({ ...waits(one), readers: one.readers })),
      ...this.asked.map((one) => ({ ...this.report(one), readers: one.readers })),
    ];
    return byReaders(all.filter((one) => one.questions.length || one.responses.length)).map((group) => {
      const [questions, responses] = ["questions", "responses"].map((rows) => group.flatMap((one) => one[rows]));
      return { kind: "heard", readers: group[0].readers, body: { fill: null, inquiries: [], more: 0, questions, responses } };
    });
  }

  // -- 7: rounds ------------------------------------------------------------------------------------

  periodOf(time) { return time - (time % this.desks[this.agency].round_ms); }

  lingering() {
    const begin = this.periodOf(this.now);
    return this.asked.filter((one) => one.from < begin && begin < one.end + 30 * DAY);
  }

  hasRound(kind, readers) {
    return this.entries.some((one) => one.kind === kind && one.by === this.agency && one.fill !== null
      && sameReaders(one, { readers }) && this.periodOf(one.time) === this.periodOf(this.now));
  }

  deskRound(readers, theirs) {
    const kept = this.lingering().filter((one) => one.kept);
    if (!kept.length || this.hasRound("answer", readers)) return [];
    const passed = theirs.filter((one) => this.progress(this.agency, one) >= PARTLY);
    const rows = passed.sort((a, b) => compare(a.id, b.id)).flatMap((question) => {
      const late = this.proofs(question).filter((proof) => !has(this.proofsSaid(this.agency, question), proof));
      return Array.from({ length: Math.ceil(late.length / 32) }, (_, i) => [question.id, 0, joined(...late.slice(32 * i, 32 * i + 32))]);
    });
    const size = roundSize(kept) / 2;
    return [{ kind: "answer", readers, body: filled({ fill: null, points: [], replies: fitting(rows, size) }, size) }];
  }

  lateResponses(target) {
    return Object.keys(this.desks).sort().flatMap((agency) => this.hits(target, agency).filter(([words, mask]) => {
      const told = target.told.responses.filter((row) => row[1] === agency && same(row[4], words));
      return isNews(mask, told.map((row) => row[3]));
    }).map(([words, mask]) => [target.id, agency, 0, mask, words]));
  }

  /** The inquiries that these readers have not heard, the earliest first. */
  inquiries(readers) {
    const compared = this.questions.filter((one) => one.by === this.agency || this.passed.has(one));
    const rows = compared.filter((one) => this.now < one.end + 30 * DAY).flatMap((question) => {
      const matches = this.matches(question).filter(({ holder }) => sameReaders(holder, { readers }));
      return [...new Set(matches.map(({ holder }) => holder))].flatMap((holder) => {
        const found = matches.filter((one) => one.holder === holder);
        const [mask, { caller }] = [maskOf(holder, found.map(({ form }) => form)), found[0]];
        const told = holder.told.inquiries.filter((row) => row[1] === question.by && same(row[5][4], caller[4]));
        if (!isNews(mask, told.map((row) => row[2]))) return [];
        return [[holder.id, question.by, mask, question.from, Number(question.kept), caller]];
      });
    });
    const once = new Map(rows.map((row) => [hex(encode(row)), row])); // a question may have been written twice
    return [...once.values()].sort((a, b) => a[3] - b[3] || compare(a[0], b[0]));
  }

  unitRounds() {
    return byReaders(this.lingering()).filter(([{ readers }]) => !this.hasRound("heard", readers)).map((targets) => {
      const [{ readers }, size] = [targets[0], roundSize(targets)];
      const late = targets.sort((a, b) => compare(a.id, b.id)).flatMap((one) => this.lateResponses(one));
      const rows = [...late, ...this.inquiries(readers)];
      const sent = fitting(rows, size);
      const [responses, inquiries] = [sent.slice(0, late.length), sent.slice(late.length)];
      const body = { fill: null, inquiries, more: rows.length - sent.length, questions: [], responses };
      return { kind: "heard", readers, body: filled(body, size) };
    });
  }

  // -- 9: several nodes -----------------------------------------------------------------------------

  /** How much longer a node of the desk leaves what is due to the others. memory: what it keeps between two looks. */
  waitMs(node, memory, clock, isDue) {
    const written = this.entries.filter(({ by }) => by === this.agency);
    const latest = written.sort((a, b) => a.time - b.time || compare(a.author.key, b.author.key)).at(-1);
    if (!memory.wasDue || memory.latest !== latest?.id) memory.since = clock;
    Object.assign(memory, { wasDue: isDue, latest: latest?.id });
    const isLatest = ({ key }) => Number(same(key, latest?.author.key ?? null));
    const order = this.people.filter((one) => one.rank === "node" && one.member)
      .sort((a, b) => isLatest(b) - isLatest(a) || compare(sha256("desk", a.key), sha256("desk", b.key)));
    return isDue ? Math.max(0, memory.since + 10_000 * order.findIndex(({ key }) => same(key, node)) - clock) : 0;
  }
}

function byReaders(list) {
  const units = [...new Set(list.map(({ readers }) => readers.join()))];
  return units.map((unit) => list.filter(({ readers }) => readers.join() === unit));
}
