// How different values of a field merge: lists by element, maps by key (SPEC.md 10.1.1).

import { encode, hex, isMap, isText } from "./codec.mjs";

const WHOLE = ["position", "point"];
const NEVER_EMPTY = ["items", "names", "to", "recipients"];
const WORDS = "items_as_written";
const UNITS = new Map([["kg", ["mg", 1_000_000n]], ["g", ["mg", 1000n]], ["l", ["ml", 1000n]]]);
const REPEAT = ""; // in place of the step that removes a copy which no side has

class StaysWhole extends Error {}

const listOf = (value) => (Array.isArray(value) ? value : []);
const mapOf = (value) => (isMap(value) ? value : {});
const keyOf = (value) => hex(encode(value ?? null));
const distinct = (values) => [...new Set(values)];

function shapeOf(name, values) {
  const present = values.filter((value) => value !== null);
  if (WHOLE.includes(name) || present.length === 0) return "single";
  if (present.every(Array.isArray)) return "list";
  return present.every(isMap) ? "map" : "single";
}

/** What alike values have in common: an item's substance and amount, or else all. */
function likenessOf(value) {
  const [, whole, fraction = ""] = (isText(value?.amount) && /^([0-9]{1,30})(?:\.([0-9]{1,30}))?$/.exec(value.amount)) || [];
  if (!whole || !isText(value.substance) || !isText(value.unit)) return keyOf(value);
  const [unit, factor] = UNITS.get(value.unit) ?? [value.unit, 1n];
  return JSON.stringify([value.substance, String(BigInt(whole + fraction.padEnd(30, "0")) * factor), unit]);
}

/** The base and the steps after it, oldest first. */
function linesOf(name, sides, history, creation) {
  const parents = new Map([[creation, []]]);
  const past = new Map([[creation, new Set([creation])]]);
  const isSetter = (id) => history.get(id)?.sets.has(name);
  const hasGap = (id) => history.get(id).named.some((ref) => !history.has(ref));
  const visit = (id) => {
    if (past.has(id)) return;
    if (parents.has(id)) throw new StaysWhole();
    const seen = hasGap(id) ? history.get(id).seen?.() ?? [] : [];
    const named = distinct([...history.get(id).named.filter(isSetter), ...new Map(seen.filter(([, ref]) => isSetter(ref))).values()]).sort();
    parents.set(id, named.length ? named : [creation]);
    parents.get(id).forEach(visit);
    past.set(id, new Set([id, ...parents.get(id).flatMap((parent) => [...past.get(parent)])]));
  };
  sides.forEach(visit);
  const saw = (id, other) => past.get(id).has(other);
  const latest = (ids) => ids.filter((id) => !ids.some((other) => other !== id && saw(other, id)));
  const all = [...past.keys()];
  const after = (base) => all.filter((id) => !saw(base, id));
  const isCrossed = (base) => [...sides, ...after(base).flatMap((id) => parents.get(id))].every((id) => saw(id, base));
  const base = all.findLast(isCrossed);
  const steps = after(base);
  const gaps = steps.filter(hasGap);
  if (steps.length > 1000 || gaps.length > 1 || gaps.some((id) => !history.get(id).seen)) throw new StaysWhole();
  return { order: [base, ...steps], saw, latest, sides: latest(sides), parents, all, before: (id) => (id === base ? [] : latest(parents.get(id))) };
}

/** Pairing: the name of each written element. found: [{name, says: Map of step to {key, value} or null}]. */
function namesOf(found, written) {
  const has = (old, value) => [...old.says.values()].some((said) => said?.key === keyOf(value));
  const paired = written.map(() => undefined);
  const shorter = Math.min(found.length, written.length);
  let front = 0;
  for (; front < shorter && has(found[front], written[front]); front++) paired[front] = found[front];
  for (let back = 1; back <= shorter - front && has(found.at(-back), written.at(-back)); back++) paired[written.length - back] = found.at(-back);
  const pair = (fits) => written.forEach((value, i) => { paired[i] ??= found.find((old, j) => !paired.includes(old) && fits(old, value, j, i)); });
  pair(has);
  pair((old, value) => isText(value?.substance) && [...old.says.values()].some((said) => said?.value?.substance === value.substance));
  const oldNeighbours = found.map((_, j) => found.slice(0, j).findLast((old) => paired.includes(old)));
  const newNeighbours = written.map((_, i) => paired.slice(0, i).findLast(Boolean));
  pair((_old, _value, j, i) => oldNeighbours[j] === newNeighbours[i]);
  const used = new Set(found.map(({ name }) => name));
  return written.map((value, i) => {
    if (paired[i]) return paired[i].name;
    let number = 0;
    while (used.has(`${keyOf(value)} ${number}`)) number++;
    used.add(`${keyOf(value)} ${number}`);
    return `${keyOf(value)} ${number}`;
  });
}

const keysIn = (says) => distinct([...says.values()].map((said) => said?.key));

/** The elements of one list, each as its options [{value, words}]. */
function replay(lines, listAt, wordsAt, naming) {
  const states = new Map();
  const removals = [];
  const join = (sides) => {
    const firstOf = ({ says }) => [...says.values()][0];
    const copies = (like) => sides.map((side) => states.get(side).filter((one) => likenessOf(firstOf(one).value) === like).length);
    const at = (side, name) => states.get(side).find((one) => one.name === name)?.says ?? new Map();
    const valuesOf = (name) => sides.flatMap((side) => [...at(side, name)]);
    const staying = (name) => valuesOf(name).filter(([id]) => sides.every((side) => at(side, name).has(id) || !lines.saw(side, id)));
    const names = distinct(sides.flatMap((side) => states.get(side).map(({ name }) => name)));
    const present = names.flatMap((name) => distinct(staying(name).map(([, said]) => likenessOf(said.value))));
    const joined = names.flatMap((name) => {
      let stays = staying(name);
      let isKeptByAll = false;
      if (stays.length === 0) {
        stays = [...sides.map((side) => at(side, name)).find((says) => says.size)];
        const { key, value } = stays[0][1];
        if (present.filter((one) => one === likenessOf(value)).length >= Math.min(...copies(likenessOf(value)))) return [];
        present.push(likenessOf(value));
        isKeptByAll = sides.every((side) => states.get(side).some((one) => firstOf(one).key === key));
      }
      const removers = removals.filter((one) => one.name === name && sides.some((side) => lines.saw(side, one.id))).map(({ id }) => id);
      const open = lines.latest(removers).filter((id) => !isKeptByAll && !stays.some(([writer]) => lines.saw(writer, id)));
      return [{ name, says: new Map([...stays, ...open.map((id) => [id, null])]) }];
    });
    const undisputed = joined.filter(({ says }) => keysIn(says).length === 1);
    const removedByOne = joined.filter(({ says }) => keysIn(says).length === 2 && keysIn(says).includes(undefined));
    const counted = [];
    for (const { says } of [...undisputed, ...removedByOne]) {
      const like = likenessOf(firstOf({ says }).value);
      counted.push(like);
      if (counted.filter((one) => one === like).length > Math.max(...copies(like))) says.set(REPEAT, null);
    }
    return joined;
  };
  for (const id of lines.order) {
    const before = lines.before(id);
    const found = before.length === 1 ? states.get(before[0]) : join(before);
    const names = naming(found, listAt(id));
    const written = listAt(id).map((value, i) => ({ name: names[i], key: keyOf(value), value, old: found.find(({ name }) => name === names[i]) }));
    const anew = [
      ...written.filter(({ key, old }) => !old || !keysIn(old.says).includes(key)).map(({ key }) => key),
      ...found.map(({ says }) => keysIn(says)).filter((keys) => keys.length > 1).flat(),
    ];
    states.set(id, written.map(({ name, key, value, old }) => (anew.includes(key) ? { name, says: new Map([[id, { key, value }]]) } : old)));
    removals.push(...found.filter(({ name }) => !names.includes(name)).map(({ name }) => ({ name, id })));
  }
  const wordsOf = (name, key) => lines.sides
    .map((side) => mapOf(wordsAt(side)[states.get(side).findIndex((one) => one.name === name && keysIn(one.says)[0] === key)]))
    .reduce((best, words) => (Object.keys(words).length > Object.keys(best).length ? words : best), {});
  const elements = join(lines.sides).map(({ name, says }) => {
    const rank = ([id, said]) => (id === REPEAT ? "0" : `${said ? 1 : 2}${id}`);
    const ordered = [...says].sort((a, b) => (rank(a) < rank(b) ? -1 : 1)).map(([, said]) => said);
    const options = ordered.filter((said, i) => ordered.findIndex((other) => other?.key === said?.key) === i);
    return options.map((said) => ({ value: said?.value ?? null, words: wordsOf(name, said?.key) }));
  });
  return [...elements.filter(([first]) => first.value !== null), ...elements.filter(([first]) => first.value === null)];
}

/** The words beside each step's items. */
function itemWords(lines, history) {
  const words = new Map();
  const itemsAt = (id) => listOf(history.get(id).sets.get("items"));
  for (const id of lines.all) {
    const { sets } = history.get(id);
    words.set(id, itemsAt(id).map((item, i) => {
      if (sets.has(WORDS)) return mapOf(listOf(sets.get(WORDS))[i]);
      const inherited = lines.parents.get(id).map((parent) => {
        const old = mapOf(itemsAt(parent)[i]);
        const fits = ([key]) => keyOf(old) === keyOf(item) || (key in old && keyOf(old[key]) === keyOf(mapOf(item)[key]));
        return Object.entries(words.get(parent)[i] ?? {}).filter(fits);
      });
      return Object.fromEntries(inherited.find((entries) => entries.length) ?? []);
    }));
  }
  return words;
}

/**
 * {value, words, conflicts} for a field whose values, said by `sides`, differ and merge; otherwise null.
 * history: for each operation that counts, the ids that it `named` and the fields that it `sets`; if it has `saw`, also
 * `seen`, which gives [key, id] of the steps that it saw by position, in the order of their logs.
 */
export function mergeOf(field, sides, history, creation) {
  const fieldAt = (id) => history.get(id).sets.get(field) ?? null;
  const differ = distinct(sides.map(fieldAt).map(keyOf)).length > 1;
  if (!differ || field === WORDS || sides.length > 31 || shapeOf(field, sides.map(fieldAt)) === "single") return null;
  const result = { words: null, conflicts: {} };
  let keyCount = 0;
  const counted = (path, options) => {
    if (options.length > 1) result.conflicts[path] = options.map(({ value }) => value);
    return options[0];
  };
  const merge = (lines, name, path, valueAt) => {
    const standing = lines.sides.map(valueAt);
    const shape = shapeOf(name, standing);
    if (shape === "single") {
      const [options] = replay(lines, (id) => (valueAt(id) === null ? [] : [valueAt(id)]), () => [], () => ["the value"]);
      return options ? counted(path, options).value : null;
    }
    if (shape === "map") {
      const keys = distinct(standing.flatMap((value) => Object.keys(value ?? {})));
      if ((keyCount += keys.length) > 256) throw new StaysWhole();
      const members = keys.map((key) => [key, merge(lines, key, `${path}.${key}`, (id) => mapOf(valueAt(id))[key] ?? null)])
        .filter(([, value]) => value !== null);
      return members.length ? Object.fromEntries(members) : null;
    }
    const words = path === "items" ? itemWords(lines, history) : new Map();
    const elements = replay(lines, (id) => listOf(valueAt(id)), (id) => words.get(id) ?? [], namesOf);
    const isEmptied = elements.length === 0 && standing.every((value) => value?.length);
    if (elements.length > 4096 || (isEmptied && NEVER_EMPTY.includes(name))) throw new StaysWhole();
    const kept = elements.map((options, i) => counted(`${path}[${i}]`, options)).filter(({ value }) => value !== null);
    if (kept.some((one) => Object.keys(one.words).length)) result.words = kept.map((one) => one.words);
    return kept.length ? kept.map(({ value }) => value) : null;
  };
  try {
    result.value = merge(linesOf(field, sides, history, creation), field, field, fieldAt);
    return result;
  } catch (error) {
    if (error instanceof StaysWhole) return null;
    throw error;
  }
}
