"""Normalises plates, phones and names to forms, so that agencies compare the same bytes however they were typed.

    01 а 777 вс           1 number 01A777BC           a plate, a paper or a device
    8 (90) 123-45-67      1 phone +998901234567       and a form for each other country in which it is valid
    Каримов Олим 1985     1 person alim karimau 1985  how surname and given name sound, and the year of birth

The readers in `ledger/search/language` say what a text means. The 1 is the version of the forms. Kept targets retain
their original forms, so a text may gain forms, but one that was read correctly must not lose them.
`tests/ledger/hits/test_forms.py` fails if it does.
"""

import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Final, Literal, NamedTuple
from unicodedata import normalize

from keys.errors import UsageError
from ledger.records.lookalikes import compact_number
from ledger.search.language import targets
from ledger.search.language.document_numbers import drop_line_number, isolate_document
from ledger.search.language.fragments import find_initials
from ledger.search.language.labels import split_label
from ledger.search.language.person_names import NamePair, PersonName, pair_keys, passport_keys
from ledger.search.language.person_text import read_person
from ledger.search.language.phone_numbers import ascii_digits, dialled_digits, has_exit_code, read_phone, usual_phone
from ledger.search.language.plate_numbers import plate_readings
from ledger.search.language.selectors import phones, plain_gaps, plates
from ledger.search.language.unknown_plates import may_be_model
from protocol.hit import Selector
from protocol.limits import NAME_BYTES_MAX, SELECTOR_FORMS_MAX

_NUMBER: Final = re.compile(r"(?=.*\d)[0-9A-Z]{4,24}")
_MANGLED: Final = re.compile(r"\d[.,]\d+[Ee]\+?\d+$|^\d+[.,]0+$")  # a number that a spreadsheet has reformatted
_YEAR: Final = r"(?:19|20)\d\d"
_DATE: Final = re.compile(rf"(?:\d\d?[./-]\d\d?[./-])?{_YEAR}|{_YEAR}-\d\d-\d\d|\d\d\.\d\d\.\d\d")
_HALF_A_NAME: Final = re.compile(rf"(?=.*\b{_YEAR}\b).*(?:[^\W\d]{{4}}|[A-ZА-Я][a-zа-я]{{2}})")
_LONG_WORD: Final = re.compile(r"[^\W\d_]{5}")
_PASSPORT: Final = re.compile(r"(?<!\w)[A-ZА-Я]{2} ?\d{7}(?!\w)")
_PARTS_CHARS_MAX: Final = 2000


class TargetMeaning(NamedTuple):
    """One meaning of a typed text: a phone, a plate, a number, or a person's two names and year of birth."""

    kind: Literal["phone", "plate", "number", "person"]
    value: str
    year: str = ""


class TextSelectors(NamedTuple):
    """The selectors of some texts, and what these name that is no target, such as a name without a year of birth."""

    selectors: list[Selector]
    unread: list[str]


class TargetReading(NamedTuple):
    """All that a text is compared as.

    A question or kept target that lacks one of the `main` forms misses what is meant. All `needed` forms must fit into
    its selector, and `spare` ones take the room that is left. `respelt` ones, for a name's spellings in passports, come
    last, and get further selectors if they do not fit.
    """

    text: str
    compared: Sequence[TargetMeaning]
    main: Sequence[str]
    needed: Sequence[str]
    spare: Sequence[str] = ()
    person: PersonName = PersonName()
    respelt: Sequence[str] = ()

    def selector(self) -> Selector:
        """Return the text with as many of its forms as fit."""
        forms = dict.fromkeys((*self.needed, *self.spare, *self.respelt))
        return Selector(self.text, tuple(forms)[:SELECTOR_FORMS_MAX])

    def selectors(self) -> list[Selector]:
        """Return its selector, and further ones with the same text for the `respelt` forms that this lacks.

        Each of those ends with the first form. That costs nothing, as a target counts a form once, and it tells
        released programs that the selector still belongs to its record.
        """
        first, size = self.selector(), SELECTOR_FORMS_MAX - 1
        rest = [form for form in self.respelt if form not in first.forms]
        batches = (rest[start : start + size] for start in range(0, len(rest), size))
        return [first, *(Selector(self.text, (*batch, first.forms[0])) for batch in batches)]


def read_selector(typed: str) -> Selector:
    """Parse what an officer typed into one selector. Raises UsageError if it is none, or has too many readings."""
    reading = read_target(typed)
    if len(reading.needed) > SELECTOR_FORMS_MAX:
        raise UsageError(
            "it is unclear which words of {text} are the surname and the given name; type only those two and the year "
            "of birth, such as {example}",
            text=repr(reading.text[:60]),
            example=repr(_write_pair(reading.person.pairs[0], reading.person.year)),
        )
    return reading.selector()


def read_selectors(typed: str, choose: Callable[[str, Sequence[str]], Iterable[str]] | None = None) -> list[Selector]:
    """Return the selectors for all that a typed text names. Raises UsageError if it is no target.

    Usually that is one. A name has more if its spellings do not fit into one, and each thing beside it has its own.
    If its plausible readings do not fit, `choose(text, readings)` says which are meant; by default all are.
    """
    try:
        selectors = _read_whole(typed, choose)
    except UsageError:
        parts = read_parts(typed, ())
        if parts.unread or not parts.selectors:
            raise
        return parts.selectors
    return [*selectors, *read_parts(typed, selectors).selectors]


def read_parts(text: str, known: Sequence[Selector]) -> TextSelectors:
    """Return what the wanted list reads in a text and the `known` selectors lack, as in "DAF 34 ABC 123"."""
    if len(text) > _PARTS_CHARS_MAX or _MANGLED.search(text):
        return TextSelectors([], [text])
    understood, known_forms = targets.read_target(text), {form for selector in known for form in selector.forms}
    if understood.is_ambiguous and known:
        return TextSelectors([], [])
    selectors, unread = list[Selector](), list[str]()
    if targets.has_plate(understood.numbers):  # another car of the same model must not cause a call
        unread += (value for kind, value in understood.numbers if kind == "number" and may_be_model(value))
    values = [value for _kind, value in understood.numbers if value not in unread]
    unread += [text] if find_initials(text) and not understood.persons else []
    has_its_person = len(understood.persons) == 1 and any(form.startswith("1 person ") for form in known_forms)
    values += (f"{person.name} {person.year}".strip() for person in understood.persons if not has_its_person)
    for value in values:
        try:
            own_selectors = _read_whole(value, None)
        except UsageError:
            unread.append(value)
            continue
        selectors += own_selectors if known_forms.isdisjoint(own_selectors[0].forms) else ()
    return TextSelectors(unique_selectors(selectors), unread)


def _read_whole(typed: str, choose: Callable[[str, Sequence[str]], Iterable[str]] | None) -> list[Selector]:
    reading = read_target(typed)
    person = reading.person
    if len(reading.needed) > SELECTOR_FORMS_MAX:
        texts = [_write_pair(pair, person.year) for pair in person.pairs]
        readings = [*map(read_target, choose(reading.text, texts) if choose else texts)]
    else:
        readings = [reading]
    used_forms = {form for chosen in readings for form in chosen.selector().forms}
    given_up = [pair for pair in person.pairs if _make_person_forms(pair, person.year)[0] not in used_forms]
    for variant in () if given_up else person.variants:
        if not used_forms.issuperset(_make_person_forms(variant, person.year)):
            with suppress(UsageError):  # the joined words may be no name by themselves
                readings.append(read_target(_write_pair(variant, person.year)))
    selectors = [selector for chosen in readings for selector in chosen.selectors()]
    return unique_selectors([*selectors, *(find_numbers(reading.text) if person.pairs else ())])


def find_numbers(text: str) -> list[Selector]:
    """Return a selector for each plate, phone and passport that stands among other words."""
    selectors = []
    for number in (*plates(text), *phones(text), *_PASSPORT.findall(text)):
        with suppress(UsageError):  # a series in letters that have no Latin lookalikes
            selectors.append(read_selector(number))
    return selectors


def unique_selectors(selectors: Iterable[Selector]) -> list[Selector]:
    """Return the selectors without those that add no form to an earlier one with the same first form."""
    by_first_form: dict[str, list[Selector]] = {}
    unique = []
    for selector in selectors:
        earlier = by_first_form.setdefault(selector.forms[0], [])
        if not any(set(selector.forms) <= set(other.forms) for other in earlier):
            earlier.append(selector)
            unique.append(selector)
    return unique


def group_by_text(selectors: Iterable[Selector]) -> list[list[Selector]]:
    """Return each selector together with its further ones. They are kept, shown and dropped as one."""
    groups: dict[str, list[Selector]] = {}
    for selector in selectors:
        groups.setdefault(selector.text, []).append(selector)
    return [*groups.values()]


def list_texts(selectors: Iterable[Selector]) -> list[str]:
    """Return the texts of selectors to show, each once."""
    return [*dict.fromkeys(selector.text for selector in selectors)]


def forms_of(typed: str) -> frozenset[str]:
    """Return all forms of all that a text names; none if it is no target."""
    try:
        return frozenset(form for selector in read_selectors(typed) for form in selector.forms)
    except UsageError:
        return frozenset()


def list_compared(selector: Selector) -> Sequence[TargetMeaning] | None:
    """Return what a selector is compared as, or None if its forms are not those of its text.

    Then it was misread by an earlier version, which would miss its target, or it was written by a dishonest program.
    """
    try:
        reading = read_target(selector.text)
    except UsageError:
        return None
    is_right = set(reading.main) <= set(selector.forms) <= {*reading.needed, *reading.spare, *reading.respelt}
    return reading.compared if is_right or selector in reading.selectors()[1:] else None


def read_target(typed: str) -> TargetReading:
    """Work out what a text is. Raises UsageError, with the cause, if it is no target."""
    text = " ".join(plain_gaps(normalize("NFC", typed)).split())
    if text.isprintable() and len(text.encode()) <= NAME_BYTES_MAX:
        plain = ascii_digits(normalize("NFKC", text.replace("№", " ").replace("´", "'"))).strip()
        if reading := _read_plate(text, plain):
            return reading
        person = read_person(plain)
        if reading := _read_name(text, person) or _read_listed_value(text, plain):
            return reading
        if person.year and person.has_initials:
            raise UsageError(
                "{text} has only an initial, which many people share; type the surname and the given name in full",
                text=repr(text[:40]),
            )
    raise UsageError(
        "{text} is not a plate, a phone, a document or device number, or a name with a year of birth such as 'Karimov "
        "Olim 1985'",
        text=repr(text[:40]),
    )


def _read_name(text: str, person: PersonName) -> TargetReading | None:
    if not person.pairs or not person.year:
        return None
    forms = [_make_person_forms(pair, person.year) for pair in person.pairs]
    spare = [form for pair in person.variants for form in _make_person_forms(pair, person.year)]
    spare += [f"1 person {key} {person.year}" for pair in person.pairs for key in pair_keys(pair, all_sounds=True)]
    names = (f"{surname.typed} + {given_name.typed}".upper() for surname, given_name in person.pairs)
    compared = [TargetMeaning("person", name, person.year) for name in names]
    needed = list(dict.fromkeys(form for pair_forms in forms for form in pair_forms))
    keys = dict.fromkeys(key for pair in person.pairs for key in passport_keys(pair))
    respelt = [f"1 person {key} {person.year}" for key in keys]
    return TargetReading(text, compared, [pair_forms[0] for pair_forms in forms], needed, spare, person, respelt)


def _make_person_forms(pair: NamePair, year: str) -> list[str]:
    return [f"1 person {key} {year}" for key in pair_keys(pair)]


def _write_pair(pair: NamePair, year: str) -> str:
    return f"{pair.surname.typed} {pair.given.typed} {year}"


def _read_plate(text: str, plain: str) -> TargetReading | None:
    kind, value = split_label(plain)
    readings = plate_readings(plain) if kind in ("plate", "") and not _HALF_A_NAME.match(value) else []
    if not readings:
        return None
    forms = [f"1 number {plate}" for plate in readings]
    compared = [TargetMeaning("plate", plate) for plate in readings[:2]]
    return TargetReading(text, compared, forms[:1], forms[:2], _make_literal_forms(value) + _make_literal_forms(plain))


def _read_listed_value(text: str, plain: str) -> TargetReading | None:
    """Read a plate, phone or number without what a list has beside it.

    Earlier versions took the whole text for one number. Those forms stay, for the targets that they have kept.
    """
    whole_reading, bare = _read_phone_or_number(text, plain), drop_line_number(plain)
    kind, value = split_label(bare)
    if kind in ("", "number") and (document := isolate_document(value)):
        forms, (numbers, is_certain) = _make_literal_forms(document), read_phone(document)
        as_phone = [f"1 phone {number}" for number in numbers[:is_certain]]  # as the same digits alone are read
        reading: TargetReading | None = TargetReading(text, [TargetMeaning("number", document)], forms, forms, as_phone)
    elif bare != plain:
        reading = _read_plate(text, bare) or _read_phone_or_number(text, bare)
    else:  # unknown letters beside a passport may or may not be part of the number
        passports = [form for number in _PASSPORT.findall(value) for form in _make_literal_forms(number)]
        return whole_reading and whole_reading._replace(spare=[*whole_reading.spare, *passports])
    return reading and reading._replace(
        spare=[*reading.spare, *(whole_reading.selector().forms if whole_reading else ())]
    )


def _read_phone_or_number(text: str, plain: str) -> TargetReading | None:
    """Read digits that may be a phone, the number of a document or device, or either."""
    kind, value = split_label(plain)
    if _MANGLED.search(value) or _DATE.fullmatch(value) or kind == "person":
        return None
    digits, (readings, is_certain) = dialled_digits(value), read_phone(value)
    phone_forms, literal_forms = [f"1 phone {phone}" for phone in readings], _make_literal_forms(value)
    compared = [TargetMeaning("phone", phone) for phone in readings]
    is_written_as_phone = kind == "phone" or value.lstrip("( ").startswith("+")
    if is_written_as_phone or (readings and is_certain and not kind):
        earlier_forms = _make_earlier_phone_forms(digits, literal_forms)
        main = phone_forms[:1] if is_certain else phone_forms
        return (
            TargetReading(text, compared, main, phone_forms[:SELECTOR_FORMS_MAX], earlier_forms) if readings else None
        )
    number = compact_number(value)
    has_other_text = _LONG_WORD.search(re.sub(r"\S{17}", "", value)) or {*plates(value)} - {number}  # "01A777BC DAF"
    if not literal_forms or has_other_text or _HALF_A_NAME.match(value) or {*phones(value)} - {*readings}:
        return None
    as_number = TargetMeaning("plate" if kind == "plate" else "number", number)
    if kind:  # Whoever types the same digits without the label may get only a phone's form.
        spare = [*_make_literal_forms(plain), *phone_forms[:is_certain]]
        return TargetReading(text, [as_number], literal_forms, literal_forms, spare)
    forms = [*phone_forms[: SELECTOR_FORMS_MAX - 1], *literal_forms]
    return TargetReading(text, [*compared, as_number], forms, forms, _make_literal_forms(plain))


def _make_earlier_phone_forms(digits: str, literal_forms: list[str]) -> list[str]:
    """Return the other forms that earlier versions made of a phone with these dialled digits."""
    if has_exit_code(digits):  # they left a trunk prefix after the country code in the number
        return [f"1 phone {digits}"] if digits[0] == "+" else []
    was_read_as_phone = usual_phone(digits) and digits[:2] != "87"  # they took other spellings for numbers
    return [] if was_read_as_phone else literal_forms


def _make_literal_forms(text: str) -> list[str]:
    """Return the form of a text's letters and digits as they stand, or none if they cannot be a number."""
    number = compact_number(text)
    return [f"1 number {number}"] if _NUMBER.fullmatch(number) else []
