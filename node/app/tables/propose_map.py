"""Proposes a record type and a column map from a table's header, and says which parts of that are guesses."""

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from functools import cache, partial
from typing import Final, Literal

from ledger.records.seized_items import GRAMS
from ledger.search.language.unused_words import changes_meaning
from node.app.forms.amount_phrases import find_total_word, may_name_total, split_amount_qualifiers
from node.app.forms.substances import own_code
from node.app.tables.column_formats import is_total_label
from node.app.tables.column_maps import AMOUNT, FORM, SUBSTANCE, UNIT, FieldSource, Map, name_in_map
from node.app.tables.headers.column_samples import Samples, fits
from node.app.tables.headers.header_names import (
    NameMatch,
    drug_named,
    has_other_meaning,
    is_birth_column,
    is_same_mass_in_other_unit,
    judge_drug_column,
    known_headers,
    list_words,
    match_name,
    may_have_surname,
    names_by_field,
    normalize,
    part_named,
    split_unit,
    unit_named,
    unused_in_group,
)
from node.app.tables.rows.row_fields import is_clock_time
from node.app.tables.wanted_columns import (
    WANTED_DETAILS,
    WANTED_DOCUMENT,
    WANTED_FIELDS,
    WANTED_PERSON,
    field_of_column,
)
from protocol.schema import type_schema

PLACE: Final = "place"
REGION: Final = "region"
_FULL_NAME_FIELDS: Final = {
    "person": "names[0].name", "seizure": "suspects", "vehicle": "owner", "phone": "owner", "roster": "officer",
}  # fmt: skip
_MARKINGS: Final = ("handling.tlp", "handling.codes")
_AS_WANTED: Final = {
    "names[0].name": WANTED_PERSON, "plate": "wanted.plate", "vehicles": "wanted.plate", "vin": "wanted.vin",
    "phones": "wanted.phone", "narrative": WANTED_DETAILS, **{field: field for field in _MARKINGS},
}  # fmt: skip
_LIST_FIELDS: Final = ("suspects", "vehicles", "phones")
# For other fields, the commoner of two exact names wins. For these, reading the wrong column falsifies the record.
_CRITICAL_FIELDS: Final = ("seized_at", SUBSTANCE, AMOUNT, "names[0].name", "date_of_birth", "plate", "msisdn")
_FOREIGN_PLACES_MIN: Final = 5  # a table with this many places, none of them known, is not about Uzbekistan
_ITEMS_MAX: Final = 100  # the schema's limit


@dataclass(frozen=True, slots=True)
class Guess:
    """A field whose column is not certain. The proposed map reads the first of `columns`.

    The reason is "partial" if only the start of the name matches, "other_meaning" if the rest of the name or the
    values point to something else, "competing" if several columns fit, and "repeating" if its amounts may be those
    of another column.
    """

    field: str
    columns: tuple[str, ...]
    reason: Literal["partial", "other_meaning", "competing", "repeating"]


@dataclass(frozen=True, slots=True)
class Proposal:
    """A proposed map for one type of record. `unknown` has the columns that it leaves out."""

    type: str
    map: Map
    unknown: tuple[str, ...]
    needed: int  # how many of the type's required fields it fills
    guesses: tuple[Guess, ...] = ()


def likeliest(
    header: Sequence[str], type_name: str = "", samples: Samples | None = None, hidden: Collection[int] = ()
) -> list[Proposal]:
    """Return the best proposals for a header: first by required fields, then by columns used; [] if none fits."""
    proposals = [proposed(name, header, samples, hidden) for name in ([type_name] if type_name else known_headers())]
    proposals = [proposal for proposal in proposals if any(source.columns for source in proposal.map.sources)]

    def score(proposal: Proposal) -> tuple[bool, int]:
        doubtful = sum(guess.reason == "other_meaning" for guess in proposal.guesses)
        return proposal.needed >= len(_required_fields(proposal.type)), -len(proposal.unknown) - doubtful

    best_score = max(map(score, proposals), default=None)
    return [proposal for proposal in proposals if score(proposal) == best_score]


def proposed(
    type_name: str, header: Sequence[str], samples: Samples | None = None, hidden: Collection[int] = ()
) -> Proposal:
    """Propose a map for one type. The `hidden` columns are left out."""
    names = ["" if index in hidden else name.strip() for index, name in enumerate(header)]
    if type_name == "alert" and not {"targets", "kind"} & {*map(normalize, names)}:
        return _propose_wanted_list(header, samples, hidden)
    proposer = _Proposer(type_name, header, names, samples or {})
    sources = proposer.sources()
    heads = {re.split(r"[.\[]", source.field)[0] for source in sources if source.columns}
    unknown = tuple(name for index, name in enumerate(names) if name and index not in proposer.used)
    needed = len(heads & _required_fields(type_name))
    return Proposal(type_name, Map(tuple(sources), proposer.options), unknown, needed, tuple(proposer.guesses))


def _propose_wanted_list(header: Sequence[str], samples: Samples | None, hidden: Collection[int]) -> Proposal:
    """Propose as targets the columns that a table of persons or of vehicles would have."""
    column = partial(name_in_map, header)
    own = {field_of_column(name): index for index, name in reversed([*enumerate(header)]) if index not in hidden}
    own.pop("", None)
    columns: dict[str, tuple[str, ...]] = {field: (column(index),) for field, index in own.items()}
    guesses: dict[str, Guess] = {}
    for proposal in (proposed(name, header, samples, {*hidden, *own.values()}) for name in ("vehicle", "person")):
        columns |= {_AS_WANTED[s.field]: s.columns for s in proposal.map.sources if s.field in _AS_WANTED}
        guesses |= {_AS_WANTED[guess.field]: guess for guess in proposal.guesses if guess.field in _AS_WANTED}
    visible = [index for index, name in enumerate(header) if name.strip() and index not in hidden]
    births = [column(index) for index in visible if is_birth_column(header[index])]
    if WANTED_PERSON in columns and len(births) == 1:
        columns[WANTED_PERSON] += (births[0],)
    parts = {part_named(header[index]): column(index) for index in reversed(visible)}
    if "document" in parts:
        columns[WANTED_DOCUMENT] = tuple(parts[part] for part in ("series", "document") if part in parts)
    sources = tuple(
        FieldSource(field, columns[field]) for field in (*WANTED_FIELDS, "valid_until", *_MARKINGS) if field in columns
    )
    used = {name for source in sources for name in source.columns}
    unknown = tuple(header[index].strip() for index in visible if column(index) not in used)
    # «Телефон инициатора» must make nobody wanted, so a person decides even on a name that matches in part.
    doubts = (
        Guess(field, guess.columns, "competing" if len(guess.columns) > 1 else "other_meaning")
        for field, guess in guesses.items()
    )
    return Proposal("alert", Map(sources), unknown, 0, tuple(doubts))


def _required_fields(type_name: str) -> set[str]:
    """Return the fields that a table must have. A seizure's agency and region have defaults."""
    return set(type_schema(type_name)["required"]) - ({"counting_agency", REGION} if type_name == "seizure" else set())


class _Proposer:
    """Gives the columns of one header to the fields of one type."""

    def __init__(self, type_name: str, header: Sequence[str], names: Sequence[str], samples: Samples) -> None:
        self._type, self._names, self._samples = type_name, names, samples
        self._column = cache(partial(name_in_map, header))
        self._sources: dict[str, FieldSource] = {}
        self._candidates: dict[str, dict[int, NameMatch]] = {}
        self._parts: dict[str, int] = {}
        self.used: set[int] = set()
        self.guesses: list[Guess] = []
        self.options: dict[str, object] = {}
        for index, name in enumerate(names):
            if name and (part := part_named(name)):
                self._add_part(part, index)
            if name and (match := match_name(type_name, name)) and not self._is_birth_of_suspect(match, name):
                is_no_plate = match.field == "vehicles" and self._fits("vehicles", index) is False  # but "rail"
                self._candidates.setdefault("transport" if is_no_plate else match.field, {})[index] = match

    def sources(self) -> list[FieldSource]:
        """Return the source of each field that the header has."""
        self._join_name()
        if self._type == "seizure":
            self._join_date()
            self._take_drug_columns()
            self._add_amount_candidates()
            self._take_position()
        elif self._type == "person":
            self._join_date_of_birth()
        for field in names_by_field(self._type):
            if field not in self._sources:
                self._choose_column(field)
        self._doubt_name_without_surname()
        if self._type == "seizure":
            self._imply_seizure_fields()
            self._join_birth()
        self._doubt_upper_rows()
        order = {field: rank for rank, field in enumerate(names_by_field(self._type))}
        return sorted(self._sources.values(), key=lambda source: order.get(source.field, len(order)))

    def _doubt_upper_rows(self) -> None:
        """Note a guess for each field that has a column under a title with unknown words, however it was matched."""
        guessed = {guess.field for guess in self.guesses}
        titles = {self._column(index): self._names[index].rpartition(" / ")[0] for index in sorted(self.used)}
        for field, source in self._sources.items():
            for column in source.columns if field not in guessed else ():
                if words := unused_in_group(self._type, titles[column], field):
                    is_other = has_other_meaning(field, words) or any(map(changes_meaning, words))
                    self.guesses.append(Guess(field, (column,), "other_meaning" if is_other else "partial"))

    def _is_birth_of_suspect(self, match: NameMatch, name: str) -> bool:
        """Return whether a column that begins like the seizure's date is «Дата рождения» beside a suspect."""
        if match.field != "seized_at" or not is_birth_column(name):
            return False
        others = (match_name(self._type, other) for other in self._names if other and other != name)
        return any(other is not None and other.field == "suspects" for other in others)

    def _add_part(self, part: str, index: int) -> None:
        """Note the column of a part. Beside a forename, "name" is the surname, unless it has the whole name."""
        other = self._parts.setdefault(part, index)
        bare = [i for i in (other, index) if normalize(self._names[i]) == "name"]
        if part != "given name" or other == index or len(bare) != 1:
            return
        self._parts[part] = forename = index if bare == [other] else other
        words = {word for name in self._samples.get(bare[0], ()) for word in normalize(name).split()}
        forenames = [normalize(name).split()[:1] for name in self._samples.get(forename, ())]
        is_whole = 2 * sum(words.issuperset(name) for name in forenames) > len(forenames)
        if not is_whole and not any(part_named(name) == "surname" for name in self._names):
            self._parts["surname"] = bare[0]

    def _take(self, field: str, *indexes: int, joined: str = " ") -> None:
        self._sources[field] = FieldSource(field, tuple(map(self._column, indexes)), joined=joined)
        self.used.update(indexes)

    def _fits(self, field: str, index: int) -> bool | None:
        return fits(field, self._samples.get(index, ()))

    def _exact(self, field: str) -> list[int]:
        """Return the free columns whose whole name stands for a field."""
        candidates = self._candidates.get(field, {})
        return [index for index, match in candidates.items() if not match.rest and index not in self.used]

    # -- one column for a field -------------------------------------------------------------------

    def _choose_column(self, field: str) -> None:
        """Give a field its best column, and note a guess unless that is the only one which fits exactly."""
        matches = {index: match for index, match in self._candidates.get(field, {}).items() if index not in self.used}
        if not matches:
            return
        numbered = [index for index, match in matches.items() if match.rest.isdigit()]
        if field in _LIST_FIELDS and numbered:  # «Телефон 1», «Телефон 2»
            self._take(field, *sorted({*numbered, *self._exact(field)}), joined="; ")
            return
        fit = {index: self._fits(field, index) for index in matches}
        ranked = sorted(matches, key=lambda i: (matches[i].names_something_else(), matches[i].rank, i))
        ranked = [index for index in ranked if fit[index] is not False] or ranked
        exact = [index for index in ranked if not matches[index].rest]
        rivals = self._rivals(field, exact, matches) if exact else ranked
        if field == AMOUNT and exact and not self._is_mass(rivals[0]):  # «Кол-во упаковок» beside «Вес нетто, г»
            partial_matches = (index for index in ranked if index not in exact and matches[index].verdict == "ignore")
            rivals += filter(self._is_mass, partial_matches)
        self._take(field, rivals[0])
        match, columns = matches[rivals[0]], tuple(map(self._column, rivals))
        if len(rivals) > 1:
            self.guesses.append(Guess(field, columns, "competing"))
        elif match.unknown_words or (match.rest and fit[rivals[0]] is False):
            is_other = match.verdict == "ask" or fit[rivals[0]] is False
            self.guesses.append(Guess(field, columns, "other_meaning" if is_other else "partial"))

    def _is_mass(self, index: int) -> bool:
        return (unit_named(self._names[index]) or split_unit(self._names[index])[1]) in GRAMS

    def _rivals(self, field: str, exact: list[int], matches: dict[int, NameMatch]) -> list[int]:
        """Return the best of the columns whose names fit a field exactly, followed by those that are as good."""
        exact = [index for index in exact if index in self._samples] or exact
        if field in ("seized_at", SUBSTANCE):  # «Дата изъятия» beats «Дата»
            exact = [index for index in exact if matches[index].is_specific] or exact
        best = self._names[exact[0]]

        def is_as_good(name: str) -> bool:
            if normalize(name) == normalize(best):
                return True
            return field in _CRITICAL_FIELDS and not is_same_mass_in_other_unit(best, name)

        return [index for index in exact if is_as_good(self._names[index])]

    def _take_position(self) -> None:
        """Read a column that has whole positions, unless other columns may have their two halves."""
        exact, matches = self._exact("position"), self._candidates.pop("position", {})
        has_halves = len(matches) > 1 or any(field.startswith("position.") for field in self._candidates)
        if exact and not has_halves and self._fits("position", exact[0]):
            self._take("position", exact[0])

    # -- several columns for a field --------------------------------------------------------------

    def _join_name(self) -> None:
        """Join surname, given name and patronymic, unless a column has the whole name."""
        field = _FULL_NAME_FIELDS.get(self._type, "")
        indexes = [self._parts[part] for part in ("surname", "given name", "patronymic") if part in self._parts]
        if not field or not {"surname", "patronymic"} & self._parts.keys():
            return
        whole_names = set(self._exact(field)) - set(indexes)
        if not whole_names or (self._type == "seizure" and not whole_names & self._samples.keys()):
            self._take(field, *indexes)
        else:
            self._candidates[field] = {i: match for i, match in self._candidates[field].items() if i not in indexes}

    def _doubt_name_without_surname(self) -> None:
        """Note a guess if a name would be only a patronymic, or if its surname may be in an unread column."""
        source = self._sources.get(_FULL_NAME_FIELDS.get(self._type, ""))
        if source is None or "surname" in self._parts:
            return
        parts = {*map(part_named, source.columns)}
        unread = (name for index, name in enumerate(self._names) if index not in self.used)
        if parts == {"patronymic"} or ("given name" in parts and any(map(may_have_surname, unread))):
            self.guesses.append(Guess(source.field, source.columns[:1], "other_meaning"))

    def _join_birth(self) -> None:
        """Join the suspects with the one column that says when they were born."""
        births = [index for index, name in enumerate(self._names) if index not in self.used and is_birth_column(name)]
        if len(births) == 1 and (source := self._sources.get("suspects")):
            self._sources["suspects"] = replace(source, columns=(*source.columns, self._column(births[0])))
            self.used.update(births)

    def _join_date_of_birth(self) -> None:
        """Join a day, a month and a year that stand under a title such as «Дата рождения»."""
        indexes = [self._parts[part] for part in ("day", "month", "year") if part in self._parts]
        if len(indexes) == 3 and all(is_birth_column(self._names[index].partition(" / ")[0]) for index in indexes):
            self._take("date_of_birth", *indexes, joined=".")

    def _join_date(self) -> None:
        """Join a day with its time, or a day, a month and a year."""
        field, time_index = "seized_at", self._parts.get("time")
        is_clock = time_index is not None and any(map(is_clock_time, self._samples.get(time_index, ["0:00"])))
        clock = [time_index] if time_index is not None and is_clock else []
        others = {i: match for i, match in self._candidates.get(field, {}).items() if i not in clock}
        if {"day", "month", "year"} <= self._parts.keys() and all(match.rest for match in others.values()):
            self._take(field, self._parts["day"], self._parts["month"], self._parts["year"], *clock, joined=".")
        elif others and clock:
            self._candidates[field] = others
            self._choose_column(field)
            day_column = self._sources[field].columns[0]
            self._sources[field] = FieldSource(field, (day_column, self._column(clock[0])))
            self.used.update(clock)

    def _take_drug_columns(self) -> None:
        """Make an item of each column that is named after a drug, if no column names the drugs."""
        drugs: dict[int, tuple[str, str]] = {}  # column -> its drug and its unit
        for index, name in enumerate(self._names):
            if name and (drug_and_unit := drug_named(name)):
                drugs[index] = drug_and_unit
        has_date = "seized_at" in self._sources or "seized_at" in self._candidates
        if self._exact(SUBSTANCE) or not has_date or all(drug == "other" for drug, _unit in drugs.values()):
            return
        unlisted = self._find_unlisted_drugs(drugs)
        weighed_twice = {group[0]: group for group in self._find_second_weighings(drugs)}
        for first, *others in weighed_twice.values():
            for index in others:
                if not is_same_mass_in_other_unit(self._names[first], self._names[index]):
                    del drugs[index]
        columns = {drug: index for index, drug in reversed(drugs.items())}
        number = 0
        for index, (drug, unit) in sorted((drugs | unlisted).items())[:_ITEMS_MAX]:
            if unit == "g" and (drug, "kg") in columns and index == columns.get((drug, "g")):
                continue  # it is read with the kilograms
            item, grams = f"items[{number}]", columns.get((drug, "g")) if index == columns.get((drug, "kg")) else None
            self._take_item(item, drug, unit, index, grams)
            if rivals := weighed_twice.get(index):
                self.guesses.append(Guess(f"{item}.amount", tuple(map(self._column, rivals)), "competing"))
            elif index in unlisted or judge_drug_column(self._names[index]) == "ask":
                self.guesses.append(Guess(f"{item}.amount", (self._column(index),), "other_meaning"))
            elif self._may_repeat(index, drugs):
                self.guesses.append(Guess(f"{item}.amount", (self._column(index),), "repeating"))
            number += 1
        for field in (AMOUNT, UNIT, FORM, SUBSTANCE):
            self._candidates.pop(field, None)

    def _find_second_weighings(self, drugs: dict[int, tuple[str, str]]) -> list[list[int]]:
        """Return the columns of each drug that may state one mass twice: as gross and net, or with a total.

        The likeliest comes first.
        """
        groups: dict[tuple[str, str], list[int]] = {}
        for index, (drug, unit) in drugs.items():
            groups.setdefault((drug, "g" if unit in GRAMS else unit), []).append(index)
        return [
            sorted(group, key=lambda index: (self._is_qualified(index), drugs[index][1] != "kg"))
            for group in groups.values()
            if len({split_unit(self._names[index])[0] for index in group}) > 1
            and any(self._is_qualified(index) or may_name_total(self._names[index]) for index in group)
        ]

    def _is_qualified(self, index: int) -> bool:
        return bool(find_total_word(self._names[index]) or split_amount_qualifiers(self._names[index]).qualifiers)

    def _may_repeat(self, index: int, drugs: dict[int, tuple[str, str]]) -> bool:
        """Return whether a drug's column may sum up others, or count what another one has weighed."""
        drug, unit = drugs[index]
        totals = [other for other in drugs if find_total_word(self._names[other])]
        if index in totals and len(totals) < len(drugs):
            return True
        is_weighed_too = unit not in GRAMS and any((drug, mass_unit) in drugs.values() for mass_unit in GRAMS)
        return is_weighed_too or any(drugs[other] == (drug, unit) for other in drugs if other < index)

    def _find_unlisted_drugs(self, drug_columns: Collection[int]) -> dict[int, tuple[str, str]]:
        """Return the name and unit of each other column that may be a drug's: it has a unit, and fits no field."""
        unlisted = {}
        for index, header in enumerate(self._names):
            name, unit = split_unit(header.rpartition(" / ")[2])
            if not unit or index in drug_columns:
                continue
            if own_code(name) and not is_total_label(name) and not match_name("seizure", header):
                unlisted[index] = name, unit
        return unlisted

    def _take_item(self, item: str, drug: str, unit: str, index: int, grams_index: int | None) -> None:
        """Read an item such as "items[2]" from the column of one drug, and from its column of grams if it has two."""
        grams = "" if grams_index is None else self._column(grams_index)
        self._sources[f"{item}.substance"] = FieldSource(f"{item}.substance", value=drug)
        self._sources[f"{item}.amount"] = FieldSource(f"{item}.amount", (self._column(index),), grams=grams)
        if unit:
            self._sources[f"{item}.unit"] = FieldSource(f"{item}.unit", value=unit)
        self._sources[f"{item}.form"] = FieldSource(f"{item}.form", value="unspecified")
        self.used.update((index,) if grams_index is None else (index, grams_index))

    def _add_amount_candidates(self) -> None:
        """Let a column that is just called "kg" be the amount, and one that ends in a unit of mass perhaps."""
        if AMOUNT in self._sources or self._exact(AMOUNT):
            return
        used_columns = {index for matches in self._candidates.values() for index in matches} | self.used
        for index, name in enumerate(self._names):
            if not name or index in used_columns:
                continue
            bare_name, unit = split_unit(name)
            if unit in GRAMS or unit_named(name) or (unit and not bare_name):
                rest = "" if unit_named(name) else " ".join(list_words(bare_name))
                self._candidates.setdefault(AMOUNT, {})[index] = NameMatch(AMOUNT, len(self._names), rest)

    # -- what a seizure table implies -------------------------------------------------------------

    def _imply_seizure_fields(self) -> None:
        """Add the region of the places, the unit in the amount's name, a form, and the country of the seizure."""
        sources = self._sources
        if REGION not in sources and PLACE in sources:
            sources[REGION] = FieldSource(REGION, sources[PLACE].columns)
        if AMOUNT in sources and UNIT not in sources:
            index = next(i for i in sorted(self.used) if self._column(i) == sources[AMOUNT].columns[0])
            if unit := unit_named(self._names[index]) or split_unit(self._names[index])[1]:
                sources[UNIT] = FieldSource(UNIT, value=unit)
                self._add_grams(index, unit)
        sources.setdefault(FORM, FieldSource(FORM, value="unspecified"))
        place_columns = [i for field in (REGION, PLACE) for i in self._candidates.get(field, {}) if i in self.used]
        places = [place for index in place_columns for place in self._samples.get(index, ())]
        if len(places) < _FOREIGN_PLACES_MIN or fits(REGION, places):
            self.options["unknown_regions"] = True
        self._take_country()

    def _take_country(self) -> None:
        """Note the column that says in which country the drugs were seized, if there is one."""
        country = self._parts.get("country")
        if country is None:
            country = next(filter(self._is_country_of_seizure, range(len(self._names))), None)
        if country is not None:
            self.options["country"] = self._column(country)
            self.used.add(country)

    def _is_country_of_seizure(self, index: int) -> bool:
        """A bare «Страна» says where it was seized if it precedes the place, or another column has the departure."""
        match = match_name("vehicle", self._names[index])
        if match is None or match.field != "country" or match.rest or match.is_specific:
            return False
        precedes_place = any(index + 1 in self._candidates.get(field, {}) for field in (REGION, PLACE))
        return precedes_place or "departure_country" in self._sources

    def _add_grams(self, amount_index: int, unit: str) -> None:
        """Read the amount from two columns, if one has kilograms and the other grams."""
        for index, name in enumerate(self._names):
            pair = {unit: amount_index, split_unit(name)[1]: index}
            is_same_mass = is_same_mass_in_other_unit(self._names[amount_index], name)
            if index == amount_index - 1:  # a bare «гр» belongs to the «Вес брутто, кг» before it
                is_same_mass |= is_same_mass_in_other_unit(name, self._names[amount_index])
            if index not in self.used and pair.keys() == {"kg", "g"} and is_same_mass:
                self.used.add(index)
                self._sources[AMOUNT] = FieldSource(AMOUNT, (self._column(pair["kg"]),), grams=self._column(pair["g"]))
                self._sources[UNIT] = FieldSource(UNIT, value="kg")
                self._guess_as_one(pair["kg"], pair["g"])
                return

    def _guess_as_one(self, kilograms: int, grams: int) -> None:
        """Let the column of kilograms stand for both in a question, so that no answer drops a half of the weight."""
        columns = (column for guess in self.guesses if guess.field == AMOUNT for column in guess.columns)
        rivals = [column for column in columns if column not in map(self._column, (kilograms, grams))]
        self.guesses[:] = [guess for guess in self.guesses if guess.field != AMOUNT]
        match = self._candidates.get(AMOUNT, {}).get(kilograms)
        if rivals:
            self.guesses.append(Guess(AMOUNT, (self._column(kilograms), *rivals), "competing"))
        elif match is not None and match.unknown_words:
            is_other = match.verdict == "ask"
            self.guesses.append(Guess(AMOUNT, (self._column(kilograms),), "other_meaning" if is_other else "partial"))
