"""Reads the values that only the ledger can explain: an agency or a unit by its title, and a point by its name."""

import re
from collections.abc import Callable, Mapping, Sequence
from functools import cache, cached_property
from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.core.interaction import Choose, Unranked, choose, notify
from node.app.core.session import Session
from node.app.forms.unit_match import means_every_unit, split_phrases
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
from protocol.field_meanings import FieldKind, FieldMeaning, field_meanings
lazy from ledger.search.language.unit_names import is_agency_word, match_agencies
lazy from node.app.forms.points import parse_point
lazy from node.app.forms.unit_lookup import UnitNames, label_with_title
lazy from node.app.reading.reader import agency_titles

_KINDS: Final = ("agency", "unit", "acting_unit", "position")
_CODE: Final = LazyPattern(r"[a-z0-9-]{1,24}")
_CHARS_MAX: Final = 2000  # a longer text is no name, and is left to the schema check
_CACHED_MAX: Final = 1000


class LedgerNames:
    """Reads the fields of any number of records. It asks the node only if a value needs that, and then once."""

    def __init__(self, session: Session, choose: Choose = choose) -> None:
        self._session, self._choose = session, choose
        self._codes: dict[tuple[FieldKind | None, str], Sequence[str]] = {}

    def read(
        self, type_name: str, fields: Mapping[str, Value], *, step: str = "", earlier: Mapping[str, Value] | None = None
    ) -> Mapping[str, Value]:
        """Return the fields of a record or step with codes in place of titles. Raises UsageError for an unknown agency.

        `earlier` holds the fields that these correct. What they have already stays as it is.
        """
        for field in _list_named_fields(type_name, step):
            head, _dot, part = field.path.partition(".")
            if (value := fields.get(head)) is None:
                continue
            if not part:
                fields = {**fields, head: self._read_value(field, value, (earlier or {}).get(head))}
            elif isinstance(value, dict) and part in value:
                fields = {**fields, head: {**value, part: self._read_value(field, value[part], None)}}
        return fields

    def read_answer(self, kind: FieldKind | None, text: str) -> str:
        """Return the code for an answer in a form that names one agency or unit, and any other answer unchanged."""
        codes = self._read_names(kind, text) if kind in _KINDS and kind != "position" else ()
        return codes[0] if len(codes) == 1 else text

    def _read_value(self, field: FieldMeaning, value: Value, old_value: Value) -> Value:
        if field.kind == "position":
            return self._read_point(value) if isinstance(value, str) else value
        old_names = old_value if isinstance(old_value, list) else [old_value]
        codes: list[Value] = []
        for name in value if isinstance(value, list) else [value]:
            is_read = isinstance(name, str) and name not in old_names
            codes += self._read_names(field.kind, str(name)) if is_read else [name]
        if field.is_list:
            return [code for index, code in enumerate(codes) if code not in codes[:index]] if codes[1:] else codes
        return codes[0] if len(codes) == 1 and not isinstance(value, list) else value

    def _read_point(self, text: str) -> Value:
        return parse_point(self._session, text)

    def _read_names(self, kind: FieldKind | None, text: str) -> Sequence[str]:
        """Return the codes of the agencies or units that a text lists."""
        if len(text) > _CHARS_MAX:
            return [text]
        if (kind, text) not in self._codes:
            if len(self._codes) == _CACHED_MAX:
                self._codes.clear()
            read: Callable[[str], list[str]] = self._read_agencies if kind == "agency" else self._read_units
            is_stored = kind == "unit" and _CODE.fullmatch(text)  # a unit that is only mentioned may be long gone
            self._codes[kind, text] = [text] if is_stored else read(text.strip())
        return self._codes[kind, text]

    def _read_agencies(self, text: str) -> list[str]:
        if text == self._session.officer.agency or not self.agencies:
            return split_phrases(text)
        codes = find_agencies(text, self.agencies)  # a title may have "and" in it
        return codes if len(codes) == 1 else [self._read_agency(phrase) for phrase in split_phrases(text)]

    def _read_agency(self, phrase: str) -> str:
        codes = find_agencies(phrase, self.agencies)
        if len(codes) == 1:
            return codes[0]
        if not codes and _CODE.fullmatch(phrase) and not is_agency_word(phrase):
            return phrase  # a program's code for a body outside the network; `value_doubts.py` warns of it
        candidates = codes or sorted(self.agencies)
        labels = [label_with_title(code, self.agencies) for code in candidates]
        error = UsageError("{name} is not one of the agencies: {names}", name=repr(phrase), names=", ".join(labels))
        try:
            index = self._choose(
                _("{name}: which agency?").format(name=phrase), Unranked([*labels, _("none of these")])
            )
        except UsageError:  # nobody can be asked
            raise error from None
        if index == len(candidates):
            raise error
        return candidates[index]

    def _read_units(self, text: str) -> list[str]:
        """Return the units in a list. A name that is not certain stays, for the rules or the schema to refuse."""
        return [unit for name in re.split("[,;\n]", text) if name.strip() for unit in self._read_unit(name.strip())]

    def _read_unit(self, name: str) -> list[str]:
        if name == self._session.officer.unit or means_every_unit(name) or name.casefold() in self._unit_codes:
            return [name]
        if not (units := self._unit_names.match_exactly(name)):
            return [name]
        notify(Notice(_("«{text}» is read as {names}").format(text=name, names=", ".join(units))))
        return units

    @cached_property
    def agencies(self) -> dict[str, str]:
        """The title of each agency by its code; {} if the running node is too old to say."""
        with self._session.node() as node:
            return agency_titles(node)

    @cached_property
    def _unit_codes(self) -> set[str]:
        return {row["unit"] for row in send(self._session, UnitsRequest())}

    @cached_property
    def _unit_names(self) -> "UnitNames":
        with self._session.node() as node:
            return UnitNames(node, self._session.officer.unit)


def find_agencies(name: str, titles: Mapping[str, str]) -> list[str]:
    """Return the codes of the agencies that a code, a title or some of its words may mean, in any language."""
    return [name.casefold()] if name.casefold() in titles else match_agencies(name, titles)


@cache
def _list_named_fields(type_name: str, step: str) -> list[FieldMeaning]:
    return [field for field in field_meanings(type_name, step).values() if field.kind in _KINDS]
