// The forms of selectors (SPEC.md 20.3). How a name sounds is given: SPEC.md does not define it.

const LATIN = Object.fromEntries([..."АВЕКМНОРСТУХ"].map((letter, at) => [letter, "ABEKMHOPCTYX"[at]]));

export function phoneForms(typed) {
  const digits = typed.replace(/\D/g, "");
  const national = typed.includes("+") ? null : /^8?(\d{9})$/.exec(digits);
  return [`1 phone +${national ? "998" + national[1] : digits.replace(/^(00|810)/, "")}`];
}

export function numberForms(typed) {
  const signs = typed.replaceAll("№", "").normalize("NFKC").toUpperCase().match(/[\p{L}\p{N}]/gu) ?? [];
  const number = signs.map((sign) => LATIN[sign] ?? sign).join("");
  return /^[0-9A-Z]{4,24}$/.test(number) && /\d/.test(number) ? [`1 number ${number}`] : [];
}

/** sounds: those of the first name that was typed and those of the second, the likeliest first. */
export function personForms(sounds, year) {
  const [first, second] = sounds.map((all) => all.slice(0, 2));
  const pairs = first.flatMap((one) => second.map((other) => [one, other].sort()));
  return [...new Set(pairs.map((pair) => `1 person ${pair.join(" ")} ${year}`))];
}
