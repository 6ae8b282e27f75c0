"""Answers "is this wanted?". Nothing else compares a plate, phone, number or person with an alert.

| an alert in force has it                            | answer                               |
|-----------------------------------------------------|--------------------------------------|
| among its targets                                   | wanted                               |
| in its own text, and has no target at all           | wanted                               |
| only in its own text: the duty officer's phone, say | possibly wanted, with the doubt text |
| only in its text, and it updates another agency's   | possibly wanted, with the doubt text |
| as a similar number, or as possibly the same person | possibly wanted, with that doubt     |
| as characters that no reader has understood        | possibly wanted, with those characters |
| only in a comment or a sighting                     | nothing                              |

The list is given the alerts that a reader may read. It has an index, so that a comparison costs about the same
however long the list is.
"""

import re
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property
from itertools import takewhile
from string import ascii_lowercase
from typing import Final, Literal, NamedTuple, cast, get_args

from keys.patterns import LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.document_numbers import DECLARATION, isolate_document, latinize_series, separate_numbers
from ledger.search.language.folding import Remembered, fold, words_of
from ledger.search.language.fragments import find_initials, fragment_tokens, list_fragment_keys, list_inner_parts
from ledger.search.language.name_words import POLITE_ENDING
from ledger.search.language.number_net import net_token, to_net_key
from ledger.search.language.people_lists import split_people
from ledger.search.language.person_comparison import (
    Doubt,
    PersonDescription,
    PersonVerdict,
    Sameness,
    describe_person,
    describe_suspect,
    fits_initial,
    list_other_words,
    list_own_names,
)
from ledger.search.language.phone_numbers import HOME_CODE, NATIONAL_DIGITS
from ledger.search.language.plate_bounds import find_foreigners_plates, set_plates_apart
from ledger.search.language.plate_numbers import (
    PLATE_CHARS_MAX,
    has_uzbek_shape,
    list_sound_doubles,
    move_region,
    plate_readings,
    read_wanted_plates,
)
from ledger.search.language.same_name import compare_words, sought_keys, word_keys
from ledger.search.language.selectors import phone_written
from ledger.search.language.targets import (
    IMEI_DIGITS,
    NumberKind,
    NumberReading,
    complete_imei,
    drop_common_figures,
    drop_software_version,
    find_declarations,
    find_numbers,
    find_plates,
    has_plate,
    read_target,
    read_target_numbers,
)
from ledger.search.language.unknown_plates import may_be_model
from ledger.search.query import Query, any_of, make_sound_term
from ledger.search.record_persons import find_person, read_stated_birth
from ledger.search.wanted_net import list_runs
from protocol.field_meanings import FieldText, texts_holding

# Why something is only possibly wanted. Programs get these words (docs/api.md).
type WantedDoubt = Literal[Doubt, "text", "similar", "country", "characters", "marked"]

_MAY_HAVE_NUMBER: Final = LazyPattern(r"(?<![\d.])(?!(?:19|20)\d\d(?!\d))\d{3}|CMD")  # three digits that begin no year
_MAY_HAVE_LONG_NUMBER: Final = LazyPattern(r"\d(?:\W{0,2}\d){6}|[A-Za-z]\d{5}")  # a phone, a passport or a VIN
_SOLID_NUMBER: Final = LazyPattern(
    r"(?<![\w+])(?:[A-Za-z]{0,3}\d{7,20}|(?=[A-Za-z]*\d)[A-Za-z\d]{10,24})(?!\w)", re.ASCII
)
_NEIGHBOURS_CODES: Final = ("+992", "+996", "+93")  # their national numbers are as long as ours
_IMEI_LABEL: Final = LazyPattern("imei|име[йи]", re.IGNORECASE)
_CONTAINER_WITHOUT_CHECK_DIGIT: Final = LazyPattern(r"^[A-Z]{3}U\d{6}(?=\d$)")
_BARE_DIGITS: Final = LazyPattern(r"\d\d ?\d{7,12}")
PART_CHARS_MIN: Final = 5  # of a number that is compared as a part of others
_STRONG, _WEAK = "+", "~"  # before a run in the value of a `Sought`
_RUNS_PER_SOUGHT: Final = 18  # they fit into _PACKED_CHARS_MAX
_NO_WORD: Final = '"zq"'
_HOME_COUNTRY: Final = "UZ"
_PACKED_CHARS_MAX: Final = 500
_CACHED_WORDS_MAX: Final = 4096
_NAME_WORDS_MAX: Final = 24  # with their spellings


class Sought(NamedTuple):
    """A plate, phone, other number or person that is compared with the list."""

    kind: NumberKind | Literal["name", "runs"]
    value: str  # a number as it is compared, the whole text that names a person, or what `_list_runs_sought` says
    born: str = ""  # from another field than the name
    doubt: WantedDoubt = ""  # why it may not be meant at all

    def pack(self) -> str:
        """Return it as a request has it."""
        return f"{self.kind} {self.born} {self.value}"

    @classmethod
    def unpack(cls, packed: str) -> "Sought":
        """Undo `pack`, apart from the doubt. Any other text gives something that matches nothing."""
        kind, _space, rest = packed[:_PACKED_CHARS_MAX].partition(" ")
        born, _space, value = rest.partition(" ")
        if kind in get_args(NumberKind.__value__):
            return cls(cast("NumberKind", kind), compact_number(value) or "0")
        if kind == "runs":
            return cls("runs", " ".join(word for word in value.split() if word.isascii() and word[1:].isalnum()))
        return cls("name", value, read_stated_birth(born))


class WantedAlert(NamedTuple):
    """An alert in force. While its officers disagree, it has the targets and texts of all sides."""

    id: str
    targets: Sequence[str]
    texts: Sequence[str] = ()  # its own, without comments
    is_addition: bool = False  # it updates another agency's alert, which keeps the targets and may be cancelled

    @property
    def wants_its_text(self) -> bool:
        """Whether what its text names is wanted for certain."""
        return not (self.targets or self.is_addition)

    def pack(self) -> str:
        """Return it as a request has it, without its id."""
        return "\x1f".join("\x1e".join(texts) for texts in (self.targets, self.texts))

    @classmethod
    def unpack(cls, packed: str) -> "WantedAlert":
        targets, _separator, texts = packed.partition("\x1f")
        return cls("", [*filter(None, targets.split("\x1e"))], texts.split("\x1e"))


class WantedMatch(NamedTuple):
    """An alert that wants something, or possibly does."""

    alert: str
    target: str  # as the alert has it; "" if only its text names what is sought
    doubt: WantedDoubt = ""
    person: PersonVerdict | None = None
    sought: Sought | None = None  # which of the compared values it is about
    characters: str = ""  # that both texts have, if only the net has found it

    @property
    def kind(self) -> Literal["wanted", "possibly_wanted"]:
        return "possibly_wanted" if self.doubt else "wanted"

    @property
    def is_whole(self) -> bool:
        """Whether a whole plate, phone, number or name agrees with what the alert wants. No part can be guessed so."""
        if self.doubt in ("text", "similar", "characters", "part_of_name") or self.sought is None:
            return False
        if self.person is None:
            return True
        return bool(read_target(self.target or self.sought.value).persons) and not (self.doubt and not self.target)

    @property
    def rank(self) -> tuple[object, ...]:
        """What orders the matches of one alert, from the weakest to the surest."""
        return not self.doubt, not self.characters, bool(self.target), self.person.rank if self.person else ()


class _Place(NamedTuple):
    """One target of an alert, or with an empty `target`, its texts."""

    position: int  # of the alert in the list
    target: str


class WantedList:
    """Each part of its index is built when it is first needed. Meanwhile, `give_way` is called before each alert."""

    def __init__(self, alerts: Iterable[WantedAlert], give_way: Callable[[], None] = lambda: None) -> None:
        self._alerts = [*alerts]
        self._give_way = give_way
        self._places_by_word = Remembered(self._find_places_with, _CACHED_WORDS_MAX)
        self._read_target = cache(read_target)  # its own cache is shorter than a long list

    def build_index(self) -> None:
        """Do now what the first comparison would."""
        _parts = self._handsets, self._sorted_parts, self._runs, self._names, self._places_with_part_of_name
        self._read_target.cache_clear()

    def _enumerate_alerts(self) -> Iterator[tuple[int, WantedAlert]]:
        for position, alert in enumerate(self._alerts):
            self._give_way()
            yield position, alert

    def compare(self, sought: Iterable[Sought], *, only_whole: bool = False) -> list[WantedMatch]:
        """Return the surest match of each alert with any of these, the certain ones first."""
        surest: dict[str, WantedMatch] = {}
        for match in sorted(
            (match for _value, match in self.list_matches(sought)), key=lambda match: match.rank, reverse=True
        ):
            if not only_whole or match.is_whole:
                surest.setdefault(match.alert, match)
        return [*surest.values()]

    def list_matches(self, sought: Iterable[Sought]) -> Iterator[tuple[Sought, WantedMatch]]:
        """Yield every match, with the value that has led to it."""
        for value in sought if self._alerts else ():
            yield from ((value, match._replace(sought=value)) for match in self._compare_one(value))
            yield from ((value, match) for match in self._catch_in_net(value))

    def _compare_one(self, sought: Sought) -> Iterator[WantedMatch]:
        if sought.kind == "runs":
            return
        if sought.kind == "name":
            yield from self._compare_name(sought)
            return
        exact, parts, is_beginning = list_number_keys(sought)
        for token in exact:
            yield from (self._match(place, sought.doubt) for place in self._numbers.get(token, ()))
            for place in self._handsets.get(token, ()):
                yield self._match(place, sought.doubt if _IMEI_LABEL.search(place.target) else "similar")
        for part in parts:
            for token in self._list_beginning_with(part) if is_beginning else [part]:
                yield from (self._match(place, "similar") for place in self._similar_numbers.get(token, ()))
        for token in () if sought.doubt else _list_doubles(sought):
            yield from (self._match(place, "country") for place in self._numbers.get(token, ()))
        for token in _list_similar_tokens(sought):
            yield from (self._match(place, "similar") for place in self._numbers.get(token, ()))

    def _match(self, place: _Place, doubt: WantedDoubt, person: PersonVerdict | None = None) -> WantedMatch:
        alert = self._alerts[place.position]
        is_only_named = not (place.target or alert.wants_its_text)
        return WantedMatch(alert.id, place.target, doubt or ("text" if is_only_named else ""), person)

    # -- numbers ----------------------------------------------------------------------------------

    @cached_property
    def _numbers(self) -> Mapping[str, list[_Place]]:
        places = defaultdict(list)
        for position, alert in self._enumerate_alerts():
            for target in alert.targets:
                for number in self._read_target(target).numbers:
                    places[number.token].append(_Place(position, target))
            for number in (number for text in alert.texts for number in find_numbers(text)):
                places[number.token].append(_Place(position, ""))
        return places

    @cached_property
    def _handsets(self) -> Mapping[str, list[_Place]]:
        """The places of the numbers of 16 digits, under the printed IMEI that each may stand for."""
        handsets: dict[str, list[_Place]] = defaultdict(list)
        for token, places in self._numbers.items():
            if imei := drop_software_version(token.lstrip(ascii_lowercase)):
                handsets[NumberReading("number", imei).token] += places
        return handsets

    @cached_property
    def _similar_numbers(self) -> Mapping[str, list[_Place]]:
        similar: dict[str, list[_Place]] = defaultdict(list)
        for token, places in self._numbers.items():
            for part in (token, *fragment_tokens(token)):
                similar[part] += places
        return similar

    @cached_property
    def _sorted_parts(self) -> list[str]:
        return sorted(self._similar_numbers)

    def _list_beginning_with(self, part: str) -> Iterator[str]:
        positions = range(bisect_left(self._sorted_parts, part), len(self._sorted_parts))
        return takewhile(lambda token: token.startswith(part), map(self._sorted_parts.__getitem__, positions))

    # -- the net ----------------------------------------------------------------------------------

    def _catch_in_net(self, sought: Sought) -> Iterator[WantedMatch]:
        """Yield the longest runs first, so that one of those is shown."""
        for strength, key in sorted(_list_net_keys(sought), key=lambda run: (-len(run[1]), run)):
            for place in self._runs.get((strength, key), ()):
                number = Sought("number", key, doubt="characters") if sought.kind == "runs" else sought
                yield self._match(place, "characters")._replace(sought=number, characters=key)

    @cached_property
    def _runs(self) -> Mapping[tuple[str, str], list[_Place]]:
        """The places that a run of a compared text matches, by that run's strength and key."""
        places = defaultdict(list)
        for position, alert in self._enumerate_alerts():
            texts = [(target, list_runs(target, self._read_target(target).numbers)) for target in alert.targets]
            texts += (("", list_runs(text, find_numbers(text), is_prose=True)) for text in alert.texts)
            for target, runs in texts:
                for strength, keys in ((_STRONG, runs.strong | runs.weak), (_WEAK, runs.strong)):
                    for key in keys:
                        places[strength, key].append(_Place(position, target))
        return places

    # -- persons ----------------------------------------------------------------------------------

    @cached_property
    def _names(self) -> Mapping[str, set[_Place]]:
        """The places that have a word, under each of its `word_keys`."""
        by_word: dict[str, set[_Place]] = defaultdict(set)
        for position, alert in self._enumerate_alerts():
            for target in alert.targets:
                spellings = (word for person in self._read_target(target).persons for word in list_name_words(person))
                for word in (*words_of(fold(target)), *spellings):
                    by_word[word].add(_Place(position, target))
            for word in words_of(fold(" ".join(alert.texts))):
                by_word[word].add(_Place(position, ""))
        places: dict[str, set[_Place]] = defaultdict(set)
        for word in filter(str.isalpha, by_word):
            for key in (word, *word_keys(word)):
                places[key] |= by_word[word]
        return places

    def _compare_name(self, sought: Sought) -> Iterator[WantedMatch]:
        """A year that may be one of birth hides no alert, but it is a doubt if the target has another."""
        candidates = self._list_candidates(sought.value)
        if not candidates:
            return
        person = describe_suspect(sought.value, sought.born)
        with_any_year = replace(person, born=describe_person(sought.value, sought.born).born)
        matches = [*self._compare_person(person, candidates)]
        if not matches or with_any_year.born == person.born:
            yield from matches
            return
        agreeing_ids = {match.alert for match in self._compare_person(with_any_year, candidates)}
        for match in matches:
            yield match if match.alert in agreeing_ids else match._replace(doubt=match.doubt or "date_of_birth")

    def _compare_person(self, person: PersonDescription, candidates: Iterable[_Place]) -> Iterator[WantedMatch]:
        for place in candidates:
            alert = self._alerts[place.position]
            if place.target:
                verdict = find_person(person, [{"targets": [place.target]}])
                if verdict.sameness == Sameness.SAME and person.readings and _has_only_numbers(place.target):
                    verdict = verdict._replace(sameness=Sameness.POSSIBLY, doubt="part_of_name")
            else:  # a text that repeats a target's name means that person, with that year of birth
                verdict = find_person(person, [{"targets": [*alert.targets], "instruction": [*alert.texts]}])
            has_initial = any(fits_initial(person, *short) for short in self._initials_in_texts.get(place, ()))
            if has_initial and verdict.sameness == Sameness.DIFFERENT and not verdict.is_namesake:
                verdict = PersonVerdict(Sameness.POSSIBLY, "part_of_name", is_in_text=True)
            if verdict.sameness == Sameness.DIFFERENT and not verdict.is_namesake:
                verdict = _find_passed_over(place.target, person)
            if verdict.sameness != Sameness.DIFFERENT:
                yield self._match(place, verdict.doubt, verdict)

    def _list_candidates(self, text: str) -> list[_Place]:
        """Return the places that have two of a person's names, or one if either side has no whole name.

        Too many people share a given name and a patronymic, so that is not one of the two.
        """
        own_names = list_own_names(text)
        with_one, with_two = set[_Place](), set[_Place]()
        for word in _with_other_words(own_names or list_name_words(describe_person(text)), text):
            places = self._places_by_word[word]
            with_two |= with_one & places
            with_one |= places
        return sorted(with_two | (with_one & self._places_with_part_of_name) if own_names else with_one)

    def _find_places_with(self, word: str) -> set[_Place]:
        forms = filter(None, (word, POLITE_ENDING.sub("", word)))
        return {place for form in forms for key in (form, *sought_keys(form)) for place in self._names.get(key, ())}

    @cached_property
    def _initials_in_texts(self) -> Mapping[_Place, list[tuple[str, str]]]:
        return {
            _Place(position, ""): initials
            for position, alert in self._enumerate_alerts()
            if (initials := [short for text in alert.texts for short in find_initials(text)])
        }

    @cached_property
    def _places_with_part_of_name(self) -> set[_Place]:
        places = (_Place(position, target) for position, alert in self._enumerate_alerts() for target in alert.targets)
        return {*self._initials_in_texts, *(place for place in places if self._may_have_part_of_name(place.target))}

    def _may_have_part_of_name(self, target: str) -> bool:
        """Return whether a target may be a surname with initials, or a given name with a patronymic."""
        persons = self._read_target(target).persons
        return not persons or bool(find_initials(target)) or any(person.father_as_surname for person in persons)


def _find_passed_over(target: str, suspect: PersonDescription) -> PersonVerdict:
    """Look for a target in all of a suspect's text, whose reader may have taken other words for the name.

    «Ростов, Ким Виктор» is read as a Mr Ростов. Which words are the name is a guess, so the match is never certain.
    """
    has_further_words = len(list_other_words(suspect.text)) > 2
    for person in read_target(target).persons if has_further_words else ():
        verdict = find_person(person, [{"narrative": suspect.text}])
        shares_name = any(compare_words(name, other) for name in person.names for other in suspect.names)
        has_other_year = shares_name and person.born and suspect.born and person.year != suspect.year
        if verdict.sameness != Sameness.DIFFERENT and not has_other_year:  # "Ahmad Shah Noorzai 1990"
            return verdict._replace(sameness=Sameness.POSSIBLY, doubt=verdict.doubt or "part_of_name")
    return PersonVerdict(Sameness.DIFFERENT)


def _has_only_numbers(target: str) -> bool:
    reading = read_target(target)
    return bool(reading.numbers) and not reading.persons


def list_number_keys(sought: Sought) -> tuple[list[str], list[str], bool]:
    """Return the tokens of a number, those of the similar ones, and whether these may only be beginnings.

    A plate of an unknown shape is read as just a number, so plates and numbers are compared with each other.
    """
    kinds: tuple[NumberKind, ...] = ("phone",) if sought.kind == "phone" else ("plate", "number")
    exact = [NumberReading(kind, sought.value).token for kind in kinds]
    exact += (NumberReading("number", imei).token for imei in _list_other_imeis(sought.value))
    is_short = len(sought.value) < PART_CHARS_MIN
    if sought.kind == "phone" or (sought.kind == "number" and is_short):
        return exact, [], False
    if sought.kind == "plate":
        return exact, *list_fragment_keys(sought.value, "p" if is_short else "pn")
    return exact, *list_fragment_keys(sought.value, "ptn")


def _list_other_imeis(number: str) -> list[str]:
    """Return the other forms of one handset's number. Operators end it with 0, or with two digits for its software."""
    handset, ending = number[:IMEI_DIGITS], number[IMEI_DIGITS:]
    checked = complete_imei(handset)
    if checked is None or not (ending in ("", "0", checked[-1]) or (len(ending) == 2 and ending.isdigit())):
        return []
    return [imei for imei in (handset, checked, f"{handset}0") if imei != number]


def _list_doubles(sought: Sought) -> list[str]:
    """Return the tokens of what a number is if one side has left out its country, as the small KG on a plate."""
    if sought.kind == "plate" and sought.value.startswith("0"):
        return [NumberReading("plate", plate).token for plate in plate_readings(sought.value) if plate != sought.value]
    if sought.kind == "number" and sought.value.isdigit() and len(sought.value) == NATIONAL_DIGITS:
        return [NumberReading("phone", f"+{HOME_CODE}{sought.value}").token]  # a Tajik passport, sent without a label
    return []


def _list_similar_tokens(sought: Sought) -> list[str]:
    """Return the tokens of the targets that would be this number without its region, series or operator's code.

    A plate also gives the one for which it may have been typed in Cyrillic, or with its region at the other end.
    """
    if sought.kind == "phone":
        parts = [sought.value[-length:] for length in range(PART_CHARS_MIN, NATIONAL_DIGITS)]
    else:
        parts = list_inner_parts(sought.value) if len(sought.value) <= PLATE_CHARS_MAX else []
    parts += _CONTAINER_WITHOUT_CHECK_DIGIT.findall(sought.value)
    tokens = [NumberReading("number", part).token for part in parts if len(part) >= PART_CHARS_MIN]
    if moved_plate := move_region(sought.value):
        tokens += (NumberReading("plate", moved_plate).token, NumberReading("number", moved_plate).token)
    return [*tokens, *(NumberReading("plate", plate).token for plate in list_sound_doubles(sought.value))]


def _list_net_keys(sought: Sought) -> list[tuple[str, str]]:
    """Return the runs by which something is compared, each with its strength. A number that was read is strong."""
    if sought.kind == "runs":
        return [(word[0], word[1:]) for word in sought.value.split()]
    key = "" if sought.kind == "name" or sought.doubt else to_net_key(sought.value)
    return [(_STRONG, key)] if key else []


def _list_runs_sought(text: str, read: Sequence[Sought], *, is_prose: bool = False) -> list[Sought]:
    """Return the runs of a text, apart from the numbers that were `read` in it. Each stands after its strength."""
    numbers = [NumberReading(kind, value) for kind, value, *_rest in read if kind != "name" and kind != "runs"]
    runs = list_runs(text, numbers, is_prose=is_prose)
    strengths = dict.fromkeys(runs.weak, _WEAK) | dict.fromkeys(runs.strong, _STRONG)
    known_keys = {key for sought_value in read for _strength, key in _list_net_keys(sought_value)}
    words = sorted(strength + key for key, strength in strengths.items() if key not in known_keys)
    starts = range(0, len(words), _RUNS_PER_SOUGHT)
    return [Sought("runs", " ".join(words[start : start + _RUNS_PER_SOUGHT])) for start in starts]


def list_telling_runs(sought: Sought) -> list[str]:
    """Return those of the runs of a `Sought` that are no ordinary words or amounts."""
    return [key for strength, key in _list_net_keys(sought) if strength != _WEAK]


def list_name_words(person: PersonDescription) -> list[str]:
    """Return the folded words by which a person may agree with another."""
    words = [*(word for reading in person.readings for word in reading), *person.names] or [*person.words]
    words += (father.name for father in (*person.fathers, *person.father_as_surname))
    return [*dict.fromkeys(form for word in words for form in (word, POLITE_ENDING.sub("", word)) if form)][
        :_NAME_WORDS_MAX
    ]


def _with_other_words(names: Sequence[str], text: str) -> list[str]:
    """Return the words by which alerts are selected for a suspect. The index and the list must use the same."""
    return [*names, *list_other_words(text, names)[:_NAME_WORDS_MAX]]


def select_candidates(query: Query, sought: Iterable[Sought]) -> Query:
    """Return a query for the alerts that may want one of these, by the keys that the list itself uses."""
    terms: list[str] = []
    for sought_value in sought:
        terms += (f'"{net_token(key)}"' for _strength, key in _list_net_keys(sought_value))
        if sought_value.kind == "name":
            names = list_name_words(describe_suspect(sought_value.value))
            terms += map(make_sound_term, _with_other_words(names, sought_value.value))
        elif sought_value.kind != "runs":
            exact, parts, is_beginning = list_number_keys(sought_value)
            terms += (
                f'"{token}"' for token in (*exact, *_list_doubles(sought_value), *_list_similar_tokens(sought_value))
            )
            terms += (f'"{part}"{" *" * is_beginning}' for part in parts)
    return replace(query, exact=_NO_WORD, coarse=any_of(terms) or _NO_WORD)  # only `coarse` is matched with all keys


def list_sought(fields: Mapping[str, object]) -> Iterator[tuple[str, list[Sought]]]:
    """Yield each text of a record's fields that names something which may be wanted, and what it is compared as."""
    for named in texts_holding(fields, "plate", "phone", "number", "own_name", "person", "target"):
        if readings := _read_field(fields, named):
            yield named.text, readings


def list_sought_in_texts(fields: Mapping[str, object]) -> Iterator[Sought]:
    """Yield the plates, phones and numbers in a record's texts, and those that stand beside a person's name."""
    for _field, text in texts_holding(fields, "prose", "label"):
        yield from (Sought("number", number) for number in (find_declarations(text) if "/" in text else ()))
    for _field, text in texts_holding(fields, "prose"):
        with_plates_apart = set_plates_apart(text) if _MAY_HAVE_NUMBER.search(text) else text
        known_plates = find_plates(text if with_plates_apart == text else f"{text}; {with_plates_apart}")
        read = [Sought("plate", plate) for plate in known_plates]
        read += (Sought("number", plate) for plate in find_foreigners_plates(with_plates_apart))
        if _MAY_HAVE_LONG_NUMBER.search(text):
            read += _list_long_numbers(text)
        yield from (*read, *_list_runs_sought(text, read, is_prose=True))
    for _field, text in texts_holding(fields, "person", "own_name"):
        if _MAY_HAVE_NUMBER.search(text):
            read = [Sought(*number) for number in find_numbers(text)]
            yield from (*read, *_list_runs_sought(text, read, is_prose=True))


def _list_long_numbers(text: str) -> Iterator[Sought]:
    """Yield the phones and numbers in a text. Where one ends is a guess, so each that stands as one word counts too."""
    numbers = (number for number in find_numbers(text) if number.kind != "plate")
    long_numbers = [Sought(*number) for number in numbers if _MAY_HAVE_LONG_NUMBER.search(number.value)]
    yield from long_numbers
    values = "; ".join(number.value for number in long_numbers if number.kind == "phone")
    solid_numbers = _SOLID_NUMBER.findall(drop_common_figures(text))
    yield from (Sought("number", number.upper()) for number in solid_numbers if number not in values)


def _with_foreign_doubles(phone: Sought) -> list[Sought]:
    """A number that was typed without its country's code is taken for an Uzbek one, which it may not be."""
    national = phone.value.removeprefix(f"+{HOME_CODE}")
    codes = _NEIGHBOURS_CODES if national != phone.value else ()
    return [phone, *(Sought("phone", code + national, doubt="country") for code in codes)]


def list_all_sought(fields: Mapping[str, object]) -> list[Sought]:
    """Return everything in a record that is compared with the list."""
    return [
        *(sought_value for _text, readings in list_sought(fields) for sought_value in readings),
        *list_sought_in_texts(fields),
    ]


def read_sought(words: str) -> list[Sought]:
    """Return what typed words name. They are read as a target is, so that each finds the other."""
    reading = read_target(words)
    sought = [Sought(kind, value) for kind, value in reading.numbers]
    if has_plate(reading.numbers):
        sought = [*map(_doubt_model, sought)]
    if reading.is_ambiguous and phone_written(words):  # the first reading is the usual one
        sought[1:] = [other._replace(doubt="country") for other in sought[1:]]
    is_only_phone = all(sought_value.kind == "phone" for sought_value in sought)
    if _BARE_DIGITS.fullmatch(words) and is_only_phone:  # a Tajik passport has nine
        sought.append(Sought("number", compact_number(words)))
    names = [Sought("name", part) for part in split_people(words) if reading.persons or find_initials(part)]
    return [*sought, *names, *_list_runs_sought(words, sought)]


def _doubt_model(sought: Sought) -> Sought:
    """Another car of a wanted one's model must not be stopped: "Lexus LX 570 30 B 222 KA"."""
    return sought._replace(doubt="similar") if sought.kind == "number" and may_be_model(sought.value) else sought


def find_target_of(sought: Iterable[Sought], targets: Sequence[str]) -> WantedMatch | None:
    """Return the surest match with these targets of one alert, whether that is in force or not."""
    return next(iter(WantedList([WantedAlert("", targets)]).compare(sought)), None)


def is_meant_target(words: str, targets: Sequence[str]) -> bool:
    """Return whether typed words are one of these targets: as it is written, or as the list compares them."""
    if fold(words) in map(fold, targets):
        return True
    match = find_target_of(read_sought(words), targets)
    return match is not None and not match.doubt


def is_still_target(sighting: Mapping[str, object], targets: Sequence[str]) -> bool:
    """Return whether a sighting is of one of an alert's present targets. A mistyped plate may have been corrected."""
    return not (targets and sighting.get("target")) or is_meant_target(str(sighting["target"]), targets)


def _read_field(fields: Mapping[str, object], named: FieldText) -> list[Sought]:
    text = named.text
    match named.field.kind:
        case "plate":
            return _with_runs(text, _read_plate_field(text, str(fields.get("country") or _HOME_COUNTRY)))
        case "phone":
            return (
                _with_foreign_doubles(Sought("phone", phone)) if (phone := phone_written(text)) else read_sought(text)
            )
        case "number" if DECLARATION.search(text):
            return read_sought(text)
        case "number":
            return _with_runs(text, _read_number_field(latinize_series(text)))
        case "own_name":
            return [Sought("name", text, read_stated_birth(fields.get("date_of_birth")))]
        case "person":
            return [Sought("name", part) for part in split_people(text)]
        case _:
            return read_sought(text)


def _with_runs(text: str, read: list[Sought]) -> list[Sought]:
    return [*read, *_list_runs_sought(text, read)]


def _read_number_field(text: str) -> list[Sought]:
    """The field may have a label or a country beside its number, or the two IMEIs of one phone."""
    spellings = [text, isolate_document(text) or separate_numbers(text)]
    if not text.isalnum():
        spellings += (number.value for number in read_target_numbers(text) if number.kind == "number")
    return [Sought("number", number) for number in dict.fromkeys(map(compact_number, spellings)) if number]


def _read_plate_field(text: str, country: str) -> list[Sought]:
    """A record that calls its plate foreign is at most possibly about the Uzbek plate of the same digits."""
    readings = read_wanted_plates(text) or [compact_number(text)]
    if country == _HOME_COUNTRY or not has_uzbek_shape(readings[0]):
        return [Sought("plate", plate) for plate in readings if plate]
    kyrgyz = read_wanted_plates(f"KG {readings[0]}") if country == "KG" else []
    foreign = [Sought("plate", plate) for plate in kyrgyz if plate not in readings]
    return [*foreign, Sought("plate", readings[0], doubt="country")]
