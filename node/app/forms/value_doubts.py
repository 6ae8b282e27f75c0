"""Finds values that can be signed, but are probably mistakes."""

from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Final

from ledger.records.field_values import decimal, position
from ledger.search.language.gazetteer import region_codes, region_name
from ledger.search.language.phone_numbers import find_foreign_double, phone_exists
from node.app.core.interaction import QuestionKind
from node.app.core.session import Session
from node.app.forms.amounts import COUNTED, LIKE_THOUSANDS
from node.app.forms.countries import is_country_code
from node.app.forms.ledger_names import LedgerNames
from node.app.forms.plates import names_a_make
from node.app.forms.regions import find_regions, is_abroad
from node.app.forms.split_answers import NOBODY
from node.app.forms.wrong_counts import describe_wrong_count, has_wrong_count
from node.text.i18n import _, language, translate
from node.text.labels import describe_item
from protocol.codec import Value
from protocol.field_meanings import FieldKind, fields_holding, list_field_texts
lazy from node.reports.atlas import distance_to_region_km

_DOUBTED_KINDS: Final[tuple[FieldKind, ...]] = ("phone", "plate", "agency", "country", "person")
_CODES_LIKE_NOTHING: Final = ("NA", "NO")
_OUTSIDE_KM_MAX: Final = 50  # the borders are not authoritative, and a pursuit may end in the next region


class ValueDoubts:
    """Judges the values of any number of records."""

    def __init__(self, session: Session) -> None:
        self._session, self._names = session, LedgerNames(session)
        self._text_fields = [(name, kind) for kind in _DOUBTED_KINDS for name in fields_holding(kind)]
        self._point_paths = [field.path.partition(".")[::2] for field in fields_holding("position").values()]

    def describe(
        self, fields: Mapping[str, Value], before: Mapping[str, Value] | None = None
    ) -> Iterator[tuple[QuestionKind, str]]:
        """Yield a kind of question and a sentence for each doubtful value that a record did not have `before`."""
        for name, kind in self._text_fields:
            for text in list_field_texts(fields[name]) if name in fields else ():
                sentence = self._doubt_text(kind, text)
                if sentence and text not in list_field_texts((before or {}).get(name)):
                    yield (
                        QuestionKind.READING if kind in ("phone", "plate") else QuestionKind.VALUE,
                        sentence.format(text=text),
                    )
        if "citizenship" in fields:
            known_doubts = [*_doubt_phones_of_foreigner(before or {})]
            new_doubts = (doubt for doubt in _doubt_phones_of_foreigner(fields) if doubt not in known_doubts)
            yield from ((QuestionKind.READING, doubt) for doubt in new_doubts)
        for drug in list_drugs(fields):
            if drug not in list_drugs(before or {}):
                yield from ((QuestionKind.AMOUNT, doubt) for doubt in _doubt_drug(drug))
        yield from ((QuestionKind.VALUE, doubt) for doubt in self._doubt_places(fields, before))

    def _doubt_places(self, fields: Mapping[str, Value], before: Mapping[str, Value] | None) -> Iterator[str]:
        if before and fields.get("place") != before.get("place") and fields.get("region") == before.get("region"):
            yield from _doubt_kept_region(str(fields.get("place", "")), str(fields.get("region")))
        for head, part in self._point_paths:
            if (value := fields.get(head)) is None:
                continue
            if not before or (value, fields.get("region")) != (before.get(head), before.get("region")):
                point = value.get(part) if part and isinstance(value, dict) else value
                yield from _doubt_point(point, fields.get("region"))

    @cached_property
    def _own_agency(self) -> str:
        return self._session.officer.agency

    def _doubt_text(self, kind: FieldKind, text: str) -> str:
        if kind == "phone" and not phone_exists(text):
            return _("{text}: this operator code is not known; check the digits")
        if kind == "person" and NOBODY.fullmatch(text):
            return _("{text} is not a name; leave it empty if nobody is known")
        if kind == "plate" and names_a_make(text):
            return _("{text} looks like a make or a model, and not like a plate")
        if kind == "country" and not is_country_code(text):
            return _("{text} is not a known country; type the country's name")
        if kind == "country" and text in _CODES_LIKE_NOTHING:
            return _("«na» is read as Namibia, and «no» as Norway; leave it empty if no country is meant")
        if kind == "agency" and text != self._own_agency and text not in (self._names.agencies or [text]):
            return _("{text} is not an agency of this network")
        return ""


def describe_fraction(amount: str) -> str:
    message = _("{text} is read as a decimal fraction; if {whole} is meant, write only its digits")
    return message.format(text=amount, whole=amount.replace(".", ""))


def list_drugs(fields: Mapping[str, Value]) -> list[dict[str, Value]]:
    items = fields.get("items")
    return [drug for drug in items if isinstance(drug, dict)] if isinstance(items, list) else []


def _doubt_drug(drug: dict[str, Value]) -> Iterator[str]:
    if has_wrong_count(drug):
        yield translate(describe_wrong_count(describe_item(drug), drug))
    if drug.get("unit") in COUNTED and LIKE_THOUSANDS.fullmatch(amount := str(drug.get("amount"))):
        yield describe_fraction(amount)
    if decimal(drug.get("amount")) == 0:
        yield _("{text}: the amount is zero").format(text=describe_item(drug))


def _doubt_phones_of_foreigner(fields: Mapping[str, Value]) -> Iterator[str]:
    """Nine digits without a code are read as Uzbek, but three neighbours write their numbers so too."""
    for phone in list_field_texts(fields.get("phones")):
        if double := find_foreign_double(phone, str(fields.get("citizenship"))):
            text = _("{text} is an Uzbek number, but the person is a foreigner; if {other} is meant, write that")
            yield text.format(text=phone, other=double)


def _doubt_kept_region(place: str, region: str) -> Iterator[str]:
    codes = find_regions(place)
    if region in region_codes() and region not in codes and (codes or is_abroad(place)):
        text = _("{place} does not seem to lie in the stated region, {region}")
        yield text.format(place=place, region=region_name(region, language()))


def _doubt_point(point: Value, region: Value) -> Iterator[str]:
    place = position(point)
    km = distance_to_region_km(str(region), place) if place else None
    if place and km is not None and km > _OUTSIDE_KM_MAX:
        text = _("the position {point} is about {km} km outside the stated region, {region}")
        yield text.format(point=f"{place[0]}, {place[1]}", km=round(km), region=region_name(str(region), language()))
