"""Reads who a text names: the surname, the given name and the year of birth, in whatever order they are written.

    гр. Таджикистана Олим Акмалович Каримов, 2.3.1985 г.р.      Каримов + Олим, 1985
    Asan uulu Bakyt                                             Asan uulu + Bakyt
    Ahmad Shah Noorzai                                          Noorzai + Ahmad, also spelled Noorzai + AhmadShah

Titles, countries, initials and the father's name are left out. Where it is unclear which of the remaining words are
meant, each plausible pair is returned. `hit` compares people by the keys of these pairs.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import product
from typing import Final, Literal, NamedTuple

from keys.patterns import LazyPattern
from ledger.search.language import name_words
from ledger.search.language.case_endings import plain_forms
from ledger.search.language.folding import fold, mend_hard_signs
from ledger.search.language.name_words import is_given_name, is_surname
from ledger.search.language.sounds import passport_sound, respellings, sounds, spell_hard_signs, without_russian_g

_YEAR: Final = LazyPattern(r"(?<!\d)(?:19|20)\d\d(?!\d)")
_DAY: Final = LazyPattern(r"[0-2]?\d|3[01]")
_DAY_AND_YEAR: Final = LazyPattern(rf"(?:{_DAY.pattern}) {_YEAR.pattern}")
_APOSTROPHE: Final = "['`´‘’ʻʼʽ]"
_TOKEN: Final = LazyPattern(rf"(?i:[sd]/o\b)|(?:[^\W_]|[\u0300-\u036f]|(?<=\w){_APOSTROPHE})+|[();]")
_O_WITH_MARK: Final = LazyPattern(rf"o{_APOSTROPHE}|ў", re.IGNORECASE)
_INITIAL: Final = LazyPattern(r".|y[aoue]|[^aeiouy]{2}|dzh")
_PERSIAN_SPELLING: Final = LazyPattern("oo|^moh.m|hoss")
_ARTICLE: Final = LazyPattern(r"^abd[ueo]l(?=[^aeiouyl])")  # Abdulrahman is pronounced, and often written, Abdurahman
_DECLINED_PATRONYMIC: Final = LazyPattern(r"ich.|[vw]n.")  # spares most words the rules for case endings
_OTHER_SURNAME: Final = LazyPattern(  # alone in brackets, or after a word for a former name
    rf"(?:\((?=[^\s()]+\))|\b(?:девичья(?: фамилия)?|в девичестве|урожд\w*|ранее|бывш\w*|по мужу|она? же|n[eé]e|aka"
    rf"|formerly|qizlik familiyasi|avvalgi familiyasi)[.:]?\s)((?:[^\W\d_]|{_APOSTROPHE})+)",
    re.IGNORECASE,
)
_BRACKETS_IN_NAME: Final = LazyPattern(
    rf"(?<![^\s,])((?:[^\W\d_]|{_APOSTROPHE}){{1,40}}) ?\([^()\d]{{1,80}}\)(?= [^\W\d_])"
)
_LETTERS_MAX: Final = 40
_UNMARKED_WORDS_MAX: Final = 4  # more words than this, without a surname among them, are a sentence


@dataclass(frozen=True, slots=True)
class NameWord:
    """One part of a name, as it was typed and folded. `stem` is its first word, if it was joined from two."""

    typed: str
    folded: str
    role: Literal["name", "father", "patronymic"] = "name"
    stem: "NameWord | None" = None


class NamePair(NamedTuple):
    """The two words by which a person is compared."""

    surname: NameWord
    given: NameWord


class PersonName(NamedTuple):
    """What a text says about who somebody is.

    `pairs` has the plausible readings, the likeliest first, and is empty unless the text has two names. `variants` are
    other ways in which the same names are written. `year` is "" unless the text has exactly one year.
    `fathers` are its patronymics, in their plain form. `names` has the two words of the likeliest pair, and any further
    names that stand with them. `own_text` is the text without what stands beside the name, or "" if nothing was cut.
    """

    pairs: tuple[NamePair, ...] = ()
    variants: tuple[NamePair, ...] = ()
    year: str = ""
    has_initials: bool = False
    fathers: tuple[NameWord, ...] = ()
    names: tuple[NameWord, ...] = ()
    own_text: str = ""

    @property
    def has_own_surname(self) -> bool:
        """Whether it has two names, and the father's name need not serve as the surname."""
        return bool(self.pairs) and self.pairs[0].surname.role == "name"


def read_name(text: str) -> PersonName:
    """Read a text in which any word may belong to the name. For typed text, call `read_person`."""
    tokens = _split_tokens(_BRACKETS_IN_NAME.sub(_skip_after_surname, text) if "(" in text else text)
    person = _read_tokens(text, tokens)
    if not person.has_own_surname and (position := _locate_hidden_name(text, tokens)) is not None:
        return _read_tokens(text, tokens, position)
    return person


def _skip_after_surname(brackets: re.Match[str]) -> str:
    """Leave out what stands in brackets between a surname and a given name: «Шукурова (Бердиева) Малика»."""
    return brackets[1] if is_surname(fold(brackets[1])) else brackets[0]


def _read_tokens(text: str, tokens: Sequence[str], name_position: int | None = None) -> PersonName:
    years = _YEAR.findall(text)
    runs, has_initials = _split_into_runs(tokens, name_position)
    pairs, variants = list[NamePair](), list[NamePair]()
    runs = [_join_parts(run) for run in runs]
    for run in _select_runs(runs):
        run_pairs, run_variants = _pair_up(run)
        pairs += run_pairs
        variants += [*run_variants, *(variant for pair in run_pairs for variant in _respell(pair, run))]
    year = years[0] if len(years) == 1 else ""
    fathers = tuple(father for run in runs for word in run for father in _read_as_father(word, pairs))
    names = _list_names(text, runs, pairs[0]) if pairs else ()
    return PersonName(tuple(dict.fromkeys(pairs)), tuple(dict.fromkeys(variants)), year, has_initials, fathers, names)


def is_other_surname(text: str) -> bool:
    """Return whether a text is only a further surname of somebody who was named before it: «девичья Усманова»."""
    return _OTHER_SURNAME.fullmatch(re.split(r"\d", text, maxsplit=1)[0].strip(" .")) is not None


def pair_other_surnames(person: PersonName, text: str) -> list[NamePair]:
    """Return the given name with each further surname in a person's text: «Юлдашева Дилноза (Ахмедова)»."""
    words = (NameWord(typed, fold(typed)) for typed in _OTHER_SURNAME.findall(text) if person.pairs)
    return [
        NamePair(word, person.pairs[0].given) for word in words if is_surname(word.folded) and word not in person.names
    ]


def pair_keys(pair: NamePair, *, all_sounds: bool = False) -> list[str]:
    """Return up to four keys: each of the two likeliest sounds of one name with each of the other's, in sorted order.

    With `all_sounds`, the keys for the less likely sounds follow.
    """
    surname_sounds, given_sounds = map(rank_sounds, pair)
    combined = [*product(surname_sounds[:2], given_sounds[:2])]
    if all_sounds:
        combined += product(surname_sounds, given_sounds)
    return list(dict.fromkeys(" ".join(sorted(both)) for both in combined))


def passport_keys(pair: NamePair) -> list[str]:
    """Return the keys that join a pair with its spellings in passports, and that are not among its `pair_keys`."""
    surname_sounds, given_sounds = ([*list_passport_sounds(word), *rank_sounds(word)[:2]] for word in pair)
    usual = pair_keys(pair)
    keys = dict.fromkeys(" ".join(sorted(both)) for both in product(surname_sounds, given_sounds))
    return [key for key in keys if key not in usual]


def list_passport_sounds(word: NameWord) -> list[str]:
    """Return the sounds that a word has however a passport spells it. Only a word with ъ has two."""
    spellings = [word.folded, *(spell_hard_signs(word.typed) if word.stem is None else ())]
    return [passport_sound(spelling[:_LETTERS_MAX]) for spelling in spellings]


def rank_sounds(word: NameWord) -> list[str]:
    """Return the sounds of a word, the likeliest first.

    Folding loses which o was an o‘, and whether an s was a ş. The typed word still shows it, and decides the second.
    """
    all_sounds = sounds(word.folded)
    if _PERSIAN_SPELLING.search(word.folded):
        return list(dict.fromkeys((all_sounds[0], all_sounds[-1], *all_sounds)))
    spellings = [fold(_O_WITH_MARK.sub("u", word.typed)), *respellings(word.typed)] if word.stem is None else []
    spellings.append(without_russian_g(word.folded))
    as_pronounced = [sounds(spelling[:_LETTERS_MAX])[0] for spelling in spellings if spelling.isalpha()]
    return list(dict.fromkeys((all_sounds[0], *as_pronounced, *all_sounds)))


def is_short_part(clause: str) -> bool:
    """Return whether a clause without the word of a name is a part of one: «Каримов, О.А.», «Ю, Виктор»."""
    if fold(clause) in name_words.SHORT_SURNAMES | name_words.FILLER_OR_GIVEN_NAME:
        return True
    return (
        clause.endswith(".")
        and clause[0].isupper()
        and all(_INITIAL.fullmatch(fold(token)) for token in _split_tokens(clause))
    )


def has_known_name(clause: str) -> bool:
    words = list_possible_names(clause)
    return _has_sign_of_name(words) or any(is_given_name(word.folded) for word in words)


def list_possible_names(clause: str) -> list[NameWord]:
    """Return the words of a clause that may be names."""
    runs, _has_initials = _split_into_runs(_split_tokens(clause), None)
    return [word for run in runs for word in _join_parts(run)]


# -- from a text to the words of a name ---------------------------------------------------------------


def _split_tokens(text: str) -> list[str]:
    return _TOKEN.findall(mend_hard_signs(text))


def _locate_hidden_name(text: str, tokens: Sequence[str]) -> int | None:
    """Return the position of the first name that looks like a filler or an initial: "Umarov Soli", «Ю Виктор»."""
    folded = [*map(fold, tokens)]
    for index, (token, word) in enumerate(zip(tokens, folded, strict=True)):
        before, following = folded[index - 1 : index], folded[index + 1 : index + 3]
        if word in name_words.FILLER_OR_GIVEN_NAME and following[:1] != ["tavallud"]:  # Tajik for "year of birth"
            return index
        if word in name_words.SHORT_SURNAMES and token[0].isupper() and f"{token}." not in text:
            has_patronymic = any(map(name_words.PATRONYMIC.fullmatch, following[1:]))
            is_before_name = (
                name_words.FILLERS.issuperset(folded[:index])
                and token in ("Ю", "Yu", "Ин")
                and "".join(tokens[1:2]).istitle()
            )  # «Ю Геннадий»
            if has_patronymic or is_before_name or any(map(is_given_name, [*before, *following[:1]])):
                return None if any(map(is_surname, filter(None, folded))) else index
    return None


def _split_into_runs(tokens: Sequence[str], name_position: int | None) -> tuple[list[list[NameWord]], bool]:
    """Return the runs of adjacent words that may be names, and whether the text has initials."""
    folded = [fold(token) for token in tokens]
    runs: list[list[NameWord]] = [[]]
    has_initials = False
    for index, (token, word) in enumerate(zip(tokens, folded, strict=True)):
        before, after = folded[index - 1] if index else "", "".join(folded[index + 1 : index + 2])
        if index == name_position:
            runs[-1].append(NameWord(token, word))
        elif word in ("s/o", "d/o") or (word in name_words.CHILD_OF and runs[-1] and after):
            runs[-1].append(NameWord(token, "bin"))
        elif word == "of" and before in name_words.CHILD_OF:
            continue
        elif _is_other_word(word, before, after) or _is_month_of_date(word, before, folded[index + 1 : index + 3]):
            runs.append([])
        elif len(token) == 1 or _INITIAL.fullmatch(word):
            has_initials = has_initials or token[0].isupper()
        else:
            runs[-1].append(NameWord(token, word[:_LETTERS_MAX]))
    return [run for run in runs if run], has_initials


def _is_other_word(word: str, before: str, after: str) -> bool:
    """Return True if a folded word, between these two, is certainly not part of a name."""
    if not (word.isalpha() and word.isascii()) or word in name_words.FILLERS:
        return True
    if not name_words.BEFORE_OTHER_WORD.isdisjoint((word, before)):  # «уроженец Термеза»
        return True
    if not name_words.AFTER_OTHER_WORD.isdisjoint((word, after)):  # "Denov tumani"
        return True
    return name_words.COUNTRY.fullmatch(word) is not None


def _is_month_of_date(word: str, before: str, following: Sequence[str]) -> bool:
    """Return True if a folded word is a month beside the number of a day: «14 марта», "March 14"."""
    if name_words.MONTH_OR_GIVEN_NAME.fullmatch(word):  # her date of birth, age, phone or plate may stand beside it
        return bool(_DAY.fullmatch(before) or _DAY_AND_YEAR.fullmatch(" ".join(following)))
    after = "".join(following[:1])
    is_before_day = after.isdigit() and len(after) <= 2 and word != "jan"  # Jan also ends names: "Ahmad Jan 35"
    return (before.isdigit() or is_before_day) and name_words.MONTH.fullmatch(word) is not None


def _join_parts(run: Sequence[NameWord]) -> list[NameWord]:
    """Join the words that are one name, as in Abdul Aziz and Ali-Zade, and mark those that name the father."""
    words: list[NameWord] = []
    for word in run:
        last = words[-1] if words else None
        if last and word.folded in name_words.SON | name_words.DAUGHTER:
            words[-1] = _name_father(last, f"{last.typed} {word.typed}", is_son=word.folded in name_words.SON)
        elif last and len(run) > 2 and last.folded in name_words.SERVANT_OF:
            prefix = "abdul" if word.folded[0] in "aeiou" else "abdu"
            words[-1] = NameWord(f"{last.typed} {word.typed}", prefix + word.folded, stem=last)
        elif last and len(run) > 2 and word.folded in name_words.NAME_ENDINGS:
            words[-1] = NameWord(f"{last.typed}-{word.typed}", last.folded + word.folded, stem=last)
        elif joined := name_words.JOINED_FATHER.fullmatch(word.typed):
            father = _name_father(NameWord(joined[1], fold(joined[1])), word.typed, is_son=bool(joined["son"]))
            words.append(replace(father, stem=word))
        elif name_words.PATRONYMIC.fullmatch(word.folded):
            words.append(NameWord(word.typed, word.folded, "patronymic"))
        else:
            words.append(word)
    marked = [
        replace(word, role="father") if index and words[index - 1].folded == "bin" else word
        for index, word in enumerate(words)
    ]
    return [word for word in marked if word.folded != "bin"]


def _name_father(father: NameWord, typed: str, *, is_son: bool) -> NameWord:
    """Return "son of" or "daughter of" the father as one word, the same in all the Turkic languages."""
    return NameWord(typed, father.folded + ("uulu" if is_son else "kyzy"), "father", father)


def _read_as_father(word: NameWord, pairs: Sequence[NamePair]) -> list[NameWord]:
    """Return the patronymic that a word is, in whatever case; none if it is another word, or serves as the surname."""
    if word.role != "name":
        return [] if pairs and word in pairs[0] else [word]
    forms = plain_forms(word.folded) if _DECLINED_PATRONYMIC.search(word.folded) else []
    return [NameWord(word.typed, form, "patronymic") for form in forms if name_words.PATRONYMIC.fullmatch(form)]


def _list_names(text: str, runs: Sequence[list[NameWord]], pair: NamePair) -> tuple[NameWord, ...]:
    """Return a pair's words and the further names beside them, but not the car in "Ergashev Bobur, Nexia"."""
    run = next((run for run in runs if pair.surname in run and pair.given in run), [])
    if all(word.role != "name" or word in pair for word in run):
        return tuple(pair)
    clause = next((part for part in text.split(",") if all(word.typed in part for word in pair)), text)
    names = _drop_non_names([word for word in run if word.role == "name" and word.typed in clause])
    return (*pair, *(word for word in names if word not in pair and not _read_as_father(word, ())))


def _select_runs(runs: Sequence[list[NameWord]]) -> list[list[NameWord]]:
    """Return the runs that may each be the whole name. Single words are one name only if no run is longer."""
    long_runs = [run for run in runs if len(run) > 1]
    if not long_runs:
        words = [word for run in runs for word in run]
        return [words] if any(len(word.folded) > 3 for word in words) else []  # AB 1985 AH is a plate
    return [run for run in long_runs if _has_sign_of_name(run)] or long_runs


def _has_sign_of_name(run: Sequence[NameWord]) -> bool:
    """Return True if a run has a surname, or a word with a special role in a name."""
    return any(is_surname(word.folded) or word.role != "name" for word in run)


# -- from the words to surname and given name ---------------------------------------------------------


def _pair_up(run: Sequence[NameWord]) -> tuple[list[NamePair], list[NamePair]]:
    """Return the plausible pairs in a run, and the unlikely ones that are worth trying too."""
    names = _drop_non_names([word for word in run if word.role == "name"])
    if len(names) < 2:
        return _pair_with_father(run, names[0]) if names else [], []
    if len(names) == 2:
        first, second = names
        is_given_first = not is_surname(first.folded) and (
            is_surname(second.folded) or (is_given_name(first.folded) and not is_given_name(second.folded))
        )
        return [NamePair(second, first) if is_given_first else NamePair(first, second)], []
    surnames = [index for index, word in enumerate(names) if is_surname(word.folded)]
    if 0 < len(surnames) < len(names):
        return [
            NamePair(names[at], given_name) for at in surnames for given_name in _find_given_names(names, at, surnames)
        ], []
    return _pair_without_endings(names) if len(names) <= _UNMARKED_WORDS_MAX else ([], [])


def _drop_non_names(words: list[NameWord]) -> list[NameWord]:
    """Leave out a leading title, and lower-case words among capitalised ones, as long as two names remain."""
    capitalised = [word for word in words if not word.typed.islower() or is_surname(word.folded)]
    words = capitalised if len(capitalised) >= 2 and any(not word.typed.islower() for word in capitalised) else words
    return words[1:] if len(words) > 2 and words[0].folded in name_words.TITLES else words


def _pair_with_father(run: Sequence[NameWord], name: NameWord) -> list[NamePair]:
    """Return the pair for somebody whose surname is the father's name, or looks like a patronymic; or none."""
    if fathers := [word for word in run if word.role == "father"]:
        return [NamePair(fathers[0], name)]
    patronymics = [word for word in run if word.role == "patronymic"]
    position = run.index(name)
    if len(patronymics) > 1 and position + 1 < len(run):  # the real one follows the given name
        return [NamePair(word, name) for word in patronymics if word is not run[position + 1]][:1]
    for word in patronymics:
        father = name_words.PATRONYMIC.sub(r"\1\2", word.folded)
        if not is_given_name(father) and not is_surname(name.folded):
            return [NamePair(word, name)]
    return []


def _find_given_names(names: Sequence[NameWord], surname_at: int, surnames: Sequence[int]) -> list[NameWord]:
    """Return the words that may be the given name that goes with the surname at this position."""
    before = [word for index, word in enumerate(names[:surname_at]) if index not in surnames]
    after = [word for index, word in enumerate(names) if index > surname_at and index not in surnames]
    if not before or (after and surnames[0] == 0):
        return after[:1]
    if not after:  # an unknown first word may be a title
        is_doubtful = not is_given_name(before[0].folded) and before[-1].folded not in name_words.SECOND_HALVES
        return [before[0], before[-1]] if is_doubtful else before[:1]
    neighbours = [after[0], before[-1]]
    return [word for word in neighbours if is_given_name(word.folded)] or neighbours


def _pair_without_endings(names: Sequence[NameWord]) -> tuple[list[NamePair], list[NamePair]]:
    """Pair up three or four words of which none looks like a surname. It is then the first or the last."""
    surname_first, surname_last = NamePair(names[0], names[1]), NamePair(names[-1], names[0])
    is_given = [is_given_name(word.folded) for word in names]
    if all(is_given[:-1]) and not is_given[-1]:
        return [surname_last], []
    if not is_given[0] and all(is_given[1:]):
        return [surname_first], [] if names[-1].folded in name_words.SECOND_HALVES else [surname_last]
    return [surname_last if names[1].folded in name_words.SECOND_HALVES else surname_first, surname_last], []


def _respell(pair: NamePair, run: Sequence[NameWord]) -> Iterator[NamePair]:
    """Yield the other ways in which the names of a pair are written: joined to the next word, or without an ending."""
    surname, given_name = pair
    for following in run[run.index(given_name) + 1 :][:1]:
        is_half = given_name.folded in name_words.FIRST_HALVES or following.folded in name_words.SECOND_HALVES
        if is_half and following.role == "name" and following != surname:
            yield NamePair(
                surname, NameWord(given_name.typed + following.typed.lower(), given_name.folded + following.folded)
            )
    if surname.stem is not None and (run[0] == given_name or surname.stem.typed == surname.typed):
        yield NamePair(surname.stem, given_name)
    if _ARTICLE.match(given_name.folded):
        spelling = _ARTICLE.sub("abdu", given_name.folded)
        yield NamePair(surname, NameWord(spelling.title(), spelling))
