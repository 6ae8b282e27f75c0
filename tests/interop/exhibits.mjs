// Which handovers of an exhibit are complete, and who holds it (SPEC.md 11.4).

import { ownerOf, speakers } from "./authority.mjs";
import { isInt, isText } from "./codec.mjs";
import { claims, Document } from "./documents.mjs";
import { standsIn } from "./stand_ins.mjs";

const LETTERS = Object.entries({
  a: "аәáâäāə", b: "б", c: "çč", ch: "ч", d: "д", e: "еэéë", f: "ф", g: "гғҝǵğ", h: "ҳһ", i: "иыӣіíîīı", j: "жҷҗҹ",
  k: "к", l: "л", m: "м", n: "нңńňñ", o: "оўөóöō", p: "п", q: "қ", r: "р", s: "сцşșš", sh: "шщ", t: "т",
  u: "уӯұүúûüū", v: "в", x: "х", y: "йјý", ya: "я", yo: "ё", yu: "ю", z: "зž", "": "ъь",
});
const LATIN = new Map(LETTERS.flatMap(([latin, letters]) => [...letters].map((letter) => [letter, latin])));

const [LATIN_TWINS, CYRILLIC_TWINS] = ["ABCEHKMOPTXYËƏaceopxykëə", "АВСЕНКМОРТХУЁӘасеорхукёә"];
const APOSTROPHES = /['‘’ʻʼʽ`]/g;

/** A run of letters in one alphabet, if its few letters of the other all have twins. */
function inOneAlphabet(run) {
  const letters = [...run];
  const cyrillic = letters.filter((letter) => /[\u0400-\u052f]/.test(letter));
  const others = letters.filter((letter) => !cyrillic.includes(letter));
  const areStray = (few, many, twins) => few.length > 0 && few.length <= many.length && few.every((one) => twins.includes(one));
  const turned = (from, to) => letters.map((letter) => to[from.indexOf(letter)] ?? letter).join("");
  if (areStray(others, cyrillic, LATIN_TWINS)) return turned(LATIN_TWINS, CYRILLIC_TWINS);
  if (!areStray(cyrillic, others, CYRILLIC_TWINS)) return run;
  return turned(CYRILLIC_TWINS, LATIN_TWINS).replaceAll("ë", "yo").replaceAll("Ë", "Yo");
}

/** A name in the form in which names are compared. */
const fold = (text) => text.replaceAll("´", "'").replaceAll("№", " ").normalize("NFKC").replace(APOSTROPHES, "")
  .replace(/\p{L}+/gu, inOneAlphabet).toLowerCase().replaceAll("ß", "ss")
  .replace(APOSTROPHES, "").replace(/(?<=^|\P{L}|[аеёиоуўэюяыъь])е/gu, "ye").replace(/[\u0300-\u036f]/g, "")
  .replace(/./gsu, (letter) => LATIN.get(letter) ?? letter).trim();
const wordsOf = (text) => text.match(/[\p{L}\p{N}_]+/gu) ?? [];

const GONE = ["destroyed", "used_up", "returned_to_owner", "given_to_court"];

const sealOf = ({ seal_no: seal }) => String(seal || "").toUpperCase()
  .replace(/[АВЕКМНОРСТУХ]/g, (letter) => "ABEKMHOPCTYX"["АВЕКМНОРСТУХ".indexOf(letter)]).replace(/[^\p{L}\p{N}]/gu, "");
const massOf = ({ net_mass_g: mass }) => (isInt(mass) || (isText(mass) && /^\d+(\.\d+)?$/.test(mass)) ? Number(mass) : null);
const massesDiffer = (one, other) => massOf(one) !== null && massOf(other) !== null && massOf(one) !== massOf(other);

const unitFinder = (agencies) => ({ unit, agency }) => (unit && [undefined, agency].includes(ownerOf(unit, agencies)) ? unit : "");

/** A function from a certificate to its place. */
export const placeFinder = (agencies) => (certificate) => unitFinder(agencies)(certificate) || certificate.agency;

/**
 * What the vectors state of an exhibit. `registrar` and each step's `author` are the certificates under which they were
 * written. `certificates` has all that count, a key's in ascending precedence, each with its `key`, its `date` (none
 * for a root key), and `hasEnded` if the key has a cutoff.
 */
export function custodyOf(exhibit, registrar, { agencies, teams, certificates, ledger }) {
  const [unitOf, placeOf] = [unitFinder(agencies), placeFinder(agencies)];
  const isCalled = (certificate, name) => (name !== "" && [certificate.agency, unitOf(certificate)].includes(name)) ||
    (certificate.rank === "officer" && wordsOf(name).length > 0 &&
      wordsOf(name).every((word) => wordsOf(fold(certificate.name)).includes(word)));

  function mayTake(give, taker) {
    const name = isText(give.fields.to) ? fold(give.fields.to) : "";
    const owner = ownerOf(name, agencies);
    if (taker.rank !== "officer") return false;
    if (taker.key === give.author.key) return false;
    if (isCalled(taker, name)) return speakers(give.author.agency, name, agencies, teams).includes(taker.agency);
    if (owner === taker.agency && !taker.unit) return true;
    if (owner !== undefined && owner !== taker.agency) return false;
    if (placeOf(taker) === placeOf(give.author)) return false;
    return !certificates.some((one) => isCalled(one, name) && (one.date ?? 0) <= give.written);
  }

  const steps = exhibit.steps.toSorted((a, b) => a.written - b.written);
  const takes = steps.filter(({ step }) => step === "take");
  const handovers = steps.filter(({ step }) => step === "give")
    .map((give) => ({ give, take: takes.find(({ fields, author }) => fields.give === give.id && mayTake(give, author)) }));

  /** The certificate under which the unit got the exhibit for which a `give` speaks; undefined if it speaks for its writer's. */
  function custodianOf(give) {
    const { fields, author } = give;
    const custodian = "after" in fields ? handovers.find(({ take }) => take?.id === fields.after)?.take.author : registrar;
    if (custodian === undefined || fields.for_unit !== placeOf(custodian)) return undefined;
    const servesThere = (one) => one.id === custodian.id || (one.rank === "officer" && placeOf(one) === fields.for_unit);
    const hasServed = certificates.some((one) => servesThere(one) && one.agency === author.agency);
    return hasServed && standsIn(give, servesThere, [custodian], ledger) ? custodian : undefined;
  }

  function isReclaimed(give) {
    const custodian = custodianOf(give);
    return custodian !== undefined && steps.some(({ step, fields, author }) => step === "reclaim" && fields.give === give.id &&
      author.rank === "officer" && placeOf(author) === placeOf(custodian) &&
      speakers(custodian.agency, placeOf(custodian), agencies, teams).includes(author.agency));
  }

  const mayRecall = (give, writer) => writer.key === give.author.key || (writer.rank === "officer" && placeOf(writer) === placeOf(give.author) &&
    speakers(give.author.agency, placeOf(writer), agencies, teams).includes(writer.agency));
  const callingOff = (give) => steps.filter(({ step, fields, author }) => fields.give === give.id &&
    ((step === "recall" && mayRecall(give, author)) || (step === "reject" && mayTake(give, author))));
  const isCounted = (give, take) => take !== undefined || callingOff(give).length === 0;

  const giverOf = (give) => placeOf(custodianOf(give) ?? give.author);
  const givenBy = (place) => handovers.filter(({ give, take }) => giverOf(give) === place && !isReclaimed(give) && isCounted(give, take));
  const completedBy = (place) => givenBy(place).filter(({ take }) => take);
  const reached = new Set([placeOf(registrar)]);
  for (const place of reached) for (const { take } of completedBy(place)) reached.add(placeOf(take.author));
  const arrivals = [placeOf(registrar), ...[...reached].flatMap(completedBy).map(({ take }) => placeOf(take.author))];
  const received = (place) => arrivals.filter((one) => one === place).length;

  /** Each value that a field of the record may have had when a `give` was written. */
  function registeredBefore(give, name) {
    const corrections = steps.filter(({ id }) => exhibit.history.get(id).sets.has(name));
    const cameBefore = (one) => (one.author.key === give.author.key ? one.seq < give.seq : give.saw.includes(one.id) || claims(give, one));
    const knewOfIt = (one) => one === give || one.saw.includes(give.id) || one.fields.give === give.id;
    const cameAfter = (one) => steps.some((other) => other.author.key === one.author.key && other.seq <= one.seq && knewOfIt(other));
    const standing = new Document(exhibit.creation, corrections.filter(cameBefore)).values("field", name).map(({ value }) => value);
    const unordered = give.positions ? [] : corrections.filter((one) => !cameBefore(one) && !cameAfter(one));
    return [...(standing.length ? standing : [null]), ...unordered.map(({ fields }) => fields.set[name])];
  }

  const gives = handovers.map(({ give }) => give);
  const moves = [...gives, ...handovers.flatMap(({ take }) => take ?? [])];
  const registration = { author: registrar };
  const receiptsOf = (place, some) => [registration, ...some].filter((one) => one.step !== "give" && placeOf(one.author) === place);
  const counts = (give) => givenBy(giverOf(give)).some((one) => one.give === give);

  const chain = steps.filter(({ step, fields }) => step === "give" ||
    (["take", "reclaim", "recall", "reject"].includes(step) && gives.some(({ id }) => id === fields.give)));
  const directlyFollows = (later, one) => (one.author.key === later.author.key && one.seq < later.seq) ||
    later.saw.includes(one.id) || one.id === (later.step === "give" ? later.fields.after : later.fields.give);
  const follows = (later, one) => chain.includes(later) &&
    (one === registration || chain.some((other) => directlyFollows(later, other) && (other === one || follows(other, one))));

  /** Whether its giver has the exhibit for a `give`, after the steps `done`. */
  function hasIt(give, done) {
    const place = giverOf(give);
    const [all, received] = [moves, done].map((some) => receiptsOf(place, some).length);
    if (givenBy(place).length > all) return all === 0 || received > 0;
    return all === 0 || received > givenBy(place).filter((one) => done.includes(counts(give) ? one.give : one.take)).length;
  }

  function ordersAfter(done) {
    const rest = moves.filter((one) => !done.includes(one));
    const next = rest.filter((one) => !rest.some((other) => follows(one, other)) && (one.step !== "give" || hasIt(one, done)));
    return rest.length ? next.flatMap((one) => ordersAfter([...done, one])) : [done];
  }
  const orders = ordersAfter([]);
  const before = (order, give) => order.slice(0, order.indexOf(give));

  /** The receipts that may be the last of its giver before a `give`. */
  function sourcesOf(give) {
    const place = giverOf(give);
    if (orders.length) return [...new Set(orders.flatMap((order) => receiptsOf(place, before(order, give)).slice(-1)))];
    const receipts = receiptsOf(place, moves).filter((one) => !follows(one, give));
    return receipts.filter((one) => !receipts.some((other) => follows(give, other) && follows(other, one)));
  }

  function isOpen(give) {
    const isRival = (one) => one?.step === "give" && one !== give && giverOf(one) === giverOf(give) && counts(one) === counts(give);
    const hasRival = (order) => orders.some((other) => isRival(other[order.indexOf(give)]) &&
      before(order, give).every((one, position) => other[position] === one));
    return orders.length === 0 || sourcesOf(give).length > 1 || orders.some(hasRival);
  }

  const statements = steps.filter(({ step }) => ["result", "account"].includes(step));
  const namesDirectly = (later, one) => directlyFollows(later, one) || (statements.includes(later) && later.fields.after === one.id);
  const comesAfter = (later, one) => [...chain, ...statements].some((other) => namesDirectly(later, other) && (other === one || comesAfter(other, one)));
  const shownGives = (orders[0] ?? gives).filter(({ step }) => step === "give");
  const inOrder = shownGives.map((one) => handovers.find(({ give }) => give === one));

  const isTakenTwice = (give, take) => takes.some((other) =>
    other !== take && other.fields.give === give.id && mayTake(give, other.author) && placeOf(other.author) === placeOf(take.author));
  const saysGone = ({ step, fields }) => step === "account" && GONE.includes(fields.what);

  /** A statement's receipt, and the `give` by which its place then handed the exhibit on. */
  function stayOf(statement) {
    const place = placeOf(statement.author);
    const received = inOrder.findLastIndex(({ give, take }) =>
      take && placeOf(take.author) === place && comesAfter(statement, isTakenTwice(give, take) ? give : take));
    const next = inOrder.slice(received + 1).find((one) => giverOf(one.give) === place && counts(one.give));
    return { receipt: inOrder[received]?.take ?? (place === placeOf(registrar) ? registration : null), next: next?.give };
  }
  const isLate = (statement) => stayOf(statement).next !== undefined && !comesAfter(stayOf(statement).next, statement);
  const withdrawals = new Document(exhibit.creation, steps);
  const isWithdrawn = ({ id, author }) => withdrawals.values("withdrawn", id).some(({ op }) => op.author.agency === author.agency);
  const stands = (statement) => stayOf(statement).receipt !== null && !isLate(statement) && !isWithdrawn(statement);
  const isOneOf = ({ step, fields }, ...happenings) => step === "result" || happenings.includes(fields.what);
  const statedUse = (one) => (isOneOf(one, "came_back", "sampled", "used_up") ? massOf({ net_mass_g: one.fields.used_g }) ?? 0 : 0);

  const ordered = [];
  while (ordered.length < statements.length) {
    const rest = statements.filter((one) => !ordered.includes(one));
    const left = (one) => massOf(one.fields) ?? 0;
    ordered.push(rest.filter((one) => !rest.some((other) => comesAfter(one, other)))
      .sort((a, b) => saysGone(a) - saysGone(b) || left(b) + statedUse(b) - left(a) - statedUse(a) || left(b) - left(a) || (a.id < b.id ? -1 : 1))[0]);
  }
  const isRepeated = (one) => ordered.slice(0, ordered.indexOf(one)).some((other) => stands(other) &&
    stayOf(other).receipt === stayOf(one).receipt && (saysGone(other) || massOf(other.fields) === massOf(one.fields) && statedUse(other) === statedUse(one)));
  const onTime = ordered.filter((one) => !isLate(one));
  const shownBefore = (give) => onTime.filter((one) => shownGives.find((later) => comesAfter(later, one)) === give);
  const shown = [...shownGives.flatMap((give) => [...shownBefore(give), give, ...ordered.filter((one) => isLate(one) && stayOf(one).next === give)]),
    ...shownBefore(undefined)];

  /** For the seal and for the mass: whether a `give` or a statement differs from each value that its place may have recorded. */
  function differences(step) {
    const receiptsOfStep = (one) => (one.step === "give" ? sourcesOf(one) : [stayOf(one).receipt].filter(Boolean));
    const sources = receiptsOfStep(step);
    const hasSameSources = (one) => receiptsOfStep(one).length === sources.length && receiptsOfStep(one).every((source) => sources.includes(source));
    const earlier = (one) => shown.slice(0, shown.indexOf(one));
    const compare = (fields, name, values) => [...new Set(values)].map((value) => (name === "seal_no"
      ? Boolean(value) && sealOf({ seal_no: value }) !== sealOf(fields) : massesDiffer({ net_mass_g: value }, fields)));

    function withReceipts(one, name) {
      if (name === "seal_no" && isOneOf(one, "came_back", "resealed", "sampled")) return [false];
      const used = one.step === "give" || isRepeated(one) ? 0 : statedUse(one);
      const fields = used ? { net_mass_g: (massOf(one.fields) + used).toFixed(6) } : one.fields;
      const recorded = sources.flatMap((source) => {
        const last = earlier(one).findLast((other) => other.step !== "give" && stands(other) && stayOf(other).receipt === source && other.fields[name]);
        return last || source.fields ? [(last ?? source).fields[name]] : registeredBefore(one, name);
      });
      const firstGive = earlier(one).find((other) => other.step === "give" && hasSameSources(other) && other.fields[name]);
      const followsGive = firstGive && !recorded.some(Boolean) && (one.step === "give" || !isLate(one));
      return compare(fields, name, followsGive ? [firstGive.fields[name]] : recorded);
    }

    function repeatsChange(name) {
      const previous = earlier(step).findLast((one) => hasSameSources(one) && (one.step === "give" || (name === "net_mass_g" && stands(one))));
      return previous?.step === "give" && [previous, step].every((one) => withReceipts(one, name).every(Boolean)) &&
        !compare(step.fields, name, [previous.fields[name]])[0];
    }
    return sources.length === 0 ? [] : ["seal_no", "net_mass_g"].map((name) => (repeatsChange(name) ? [false] : withReceipts(step, name)));
  }

  function placed(result) {
    const { next } = stayOf(result);
    const timing = next === undefined ? "" : comesAfter(next, result) ? "before" : comesAfter(result, next) ? "later" : "unknown";
    return { has_held: reached.has(placeOf(result.author)), give: next?.id ?? "", timing };
  }

  const results = statements.filter(({ step }) => step === "result");
  const holders = [...reached].filter((place) => received(place) > completedBy(place).length).sort();
  const end = ordered.find((one) => saysGone(one) && stands(one) && !stayOf(one).next);
  const idsOf = (chosen) => chosen.map(({ give }) => give.id).sort();
  return {
    handovers: Object.fromEntries(handovers.map(({ give, take }) => [give.id, take?.id ?? null])),
    ...(results.length ? { results: Object.fromEntries(results.map((result) => [result.id, placed(result)])) } : {}),
    ...(end && holders.length === 1 ? { gone: end.fields.what } : {}),
    holders,
    doubts: Object.fromEntries(handovers.filter((one) => isCounted(one.give, one.take)).map(({ give }) => [give.id, giverOf(give)])
      .filter(([, place]) => givenBy(place).length > received(place))
      .map(([id, place]) => [id, received(place) ? "given_twice" : "not_held"])
      .concat(handovers.filter(({ give }) => isReclaimed(give)).map(({ give }) => [give.id, "reclaimed"]))),
    differing: idsOf(handovers.filter(({ give, take }) =>
      take && (sealOf(give.fields) !== sealOf(take.fields) || massesDiffer(give.fields, take.fields)))),
    changed: shown.filter((one) => differences(one).some((field) => field.every(Boolean))).map(({ id }) => id).sort(),
    unordered: idsOf(handovers.filter(({ give }) => differences(give).some((field) => field.length > 1 && field.some(Boolean)))),
    open: idsOf(handovers.filter(({ give }) => isOpen(give))),
    called_off: handovers.flatMap(({ give }) => callingOff(give)).map(({ id }) => id).sort(),
  };
}
