// The forms of selectors (SPEC.md 20.3). What SPEC.md leaves open is given: where a number is valid, which plate is
// meant, and how a name sounds.

const LATIN = Object.fromEntries([..."АВЕКМНОРСТУХ"].map((letter, at) => [letter, "ABEKMHOPCTYX"[at]]));

const digitOf = (sign) => sign.codePointAt(0) % 16; // Latin, Arabic and Persian digits begin at a multiple of 16

/** countries: the codes of those in which the number is valid, if it is written without one. */
export function phoneForms(typed, countries) {
  const digits = typed.replace("(0)", "").match(/\p{Nd}/gu).map(digitOf).join("");
  if (typed.includes("+") || digits.length > 11) return [`1 phone +${digits.replace(/^(00|810)/, "")}`];
  const national = /^8?(\d{9})$/.exec(digits);
  const home = national && countries.includes("998") ? ["998" + national[1]] : [];
  const lengths = { 7: 10, 993: 8 };
  const abroad = countries.filter((code) => code !== "998").map((code) => code + digits.slice(-(lengths[code] ?? 9)));
  return [...home, ...abroad].map((number) => `1 phone +${number}`);
}

/** A list has the line's number before a value, and perhaps a country's code beside a passport. */
function withoutSurroundings(typed) {
  const value = typed.replace(/^\d{1,4}[.)] /, "");
  const passport = /^(?:\d{1,4} )?(?:[A-Z]{3} )?([A-Z]{1,2} ?\d{7,8})(?: [A-Z]{3})?$/.exec(value);
  return passport ? passport[1] : value;
}

export function numberForms(typed) {
  const signs = withoutSurroundings(typed).replaceAll("№", "").normalize("NFKC").toUpperCase().match(/[\p{L}\p{N}]/gu) ?? [];
  const number = signs.map((sign) => LATIN[sign] ?? sign).join("");
  const kyrgyz = /^(0[1-9])(KG)?(\d{3}[A-Z]{2,3})$/.exec(number);
  const twins = kyrgyz ? [kyrgyz[1] + (kyrgyz[2] ? "" : "KG") + kyrgyz[3]] : [];
  return /^[0-9A-Z]{4,24}$/.test(number) && /\d/.test(number) ? [number, ...twins].map((one) => `1 number ${one}`) : [];
}

function pairForms([first, second], year) {
  const pairs = first.flatMap((one) => second.map((other) => [one, other].sort()));
  return [...new Set(pairs.map((pair) => `1 person ${pair.join(" ")} ${year}`))];
}

const likeliest = (all) => all.slice(0, 2);

/** sounds: those of the surname and those of the given name, the likeliest first. */
export const personForms = (sounds, year) => pairForms(sounds.map(likeliest), year);

/** The forms of a person's further selectors. taken: the forms of the first selector. */
export function furtherSelectors(sounds, passportSounds, year, taken) {
  const all = pairForms(sounds.map((own, at) => [...passportSounds[at], ...likeliest(own)]), year);
  const rest = all.filter((form) => !taken.includes(form));
  const selectors = [];
  while (rest.length) selectors.push([...rest.splice(0, 3), taken[0]]);
  return selectors;
}
