"""What figures can be grouped by, under which key a seized item then stands, and what people call that key."""

from collections.abc import Collection, Mapping, Sequence
from datetime import date
from difflib import get_close_matches
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.analysed_values import ITEM_FIELDS, KEPT_FIELDS, SUBJECT_KINDS
from ledger.search.language.folding import fold
from ledger.search.language.text_groups import MEANINGS, find_meaning, to_spelling_key
from node.app.analysis.figures import name_of
from node.text.i18n import _, noted, speaking
from node.text.labels import code_label, label, type_label
from protocol.country import LANGUAGES
from protocol.field_meanings import COUNTRY_FIELDS
from protocol.own_fields import OWN_PREFIX, is_own

COLUMNS: Final = {"region": 2, "agency": 3, "unit": 4, "substance": 6}  # in a row of `StatsAnswer["items"]`
PERIODS: Final = {
    "day": noted("day"),
    "week": noted("week"),
    "month": noted("month"),
    "quarter": noted("quarter"),
    "year": noted("year"),
}
GROUPINGS: Final = (*COLUMNS, *PERIODS, *KEPT_FIELDS, *ITEM_FIELDS, "tags")
SUBJECT_FIELDS: Final = dict(zip(SUBJECT_KINDS, ("vehicles", "phones", "suspects"), strict=True))
NO_VALUE, CLOSED = "", "(closed)"  # the keys of the rows that come last
_CODED_FIELDS: Final = (*COUNTRY_FIELDS, *ITEM_FIELDS, "hs_code", "vehicles", "phones", "participating_agencies")
_OTHER_NAMES: Final = {
    "counting_agency": "agency",
    "seized_at": "day",
    "items": "substance",
    "drug": "substance",
    "tag": "tags",
}
_MEANING_NAMES: Final = {
    "in_body": noted("inside the body"), "clothing": noted("clothing and shoes"), "parcel": noted("parcel"),
    "luggage": noted("bags and luggage"), "fuel_tank": noted("fuel tank"), "wheel": noted("wheels"),
    "engine": noted("engine compartment"), "bodywork": noted("a vehicle's body"), "boot": noted("a vehicle's boot"),
    "cabin": noted("a vehicle's cabin"), "goods": noted("among goods"), "warehouse": noted("warehouse"),
    "home": noted("house or yard"), "outdoors": noted("outdoors"), "post": noted("by post"), "air": noted("by air"),
    "train": noted("by train"), "bus": noted("by bus"), "boat": noted("by boat"), "truck": noted("by lorry or van"),
    "motorcycle": noted("by motorcycle"), "car": noted("by car"), "animal": noted("by pack animal"),
    "on_foot": noted("on foot"),
}  # fmt: skip


def read_groupings(words: str | Sequence[str]) -> tuple[str, ...]:
    """Return the names of one or two groupings, which may be typed as any screen calls them. Raises UsageError.

    An unknown word is returned as it is, since it may be the label of an own field: see `find_own_field`.
    """
    typed = [word.strip() for word in (words.split(",") if isinstance(words, str) else words)]
    names = tuple(map(_read_grouping, typed))
    if len(names) not in (1, 2) or not all(names) or len({*names}) < len(names):
        raise UsageError("figures are grouped by one thing, or by two different ones, such as: route,month")
    return names if len(names) == 1 else tuple(SUBJECT_FIELDS.get(name, name) for name in names)


def _read_grouping(word: str) -> str:
    if (code := _OTHER_NAMES.get(word.lower(), word.lower())) in (*GROUPINGS, *SUBJECT_KINDS):
        return code
    for language in LANGUAGES:
        with speaking(language):
            for name in (*SUBJECT_KINDS, *GROUPINGS):
                if fold(title_of(name)) == fold(word):
                    return name
    return word


def find_own_field(name: str, own_fields: Collection[str]) -> str:
    """Return the own field that a typed label means. Raises UsageError if no counted seizure has it."""
    own_name = name if is_own(name) else OWN_PREFIX + name
    matching = [field for field in own_fields if fold(field) == fold(own_name)]
    if own_name in own_fields or (is_own(name) and not matching):
        return own_name
    if not matching:
        names = [*GROUPINGS, *SUBJECT_KINDS, *own_fields]
        hint = translatable("did you mean {names}?", names=", ".join(get_close_matches(name, names) or names))
        raise UsageError("these seizures have no field {name}", name=name, hint=hint)
    return matching[0]


def title_of(grouping: str) -> str:
    """Return what the reader calls a grouping."""
    return (
        _(PERIODS[grouping])
        if grouping in PERIODS
        else type_label("person")
        if grouping == "person"
        else label(grouping)
    )


def to_period_key(grouping: str, day: date) -> str:
    """Return the key of the period that has a day. Keys sort by time, and a week is that of ISO 8601."""
    if grouping == "week":
        return "{}-W{:02}".format(*day.isocalendar())
    if grouping == "quarter":
        return f"{day.year}-Q{(day.month + 2) // 3}"
    return day.isoformat()[: {"year": 4, "month": 7, "day": 10}[grouping]]


def to_text_key(grouping: str, text: str) -> str:
    """Return what all texts of a field share that count as one."""
    return text if grouping in _CODED_FIELDS else find_meaning(grouping, text) or to_spelling_key(text)


def is_free_text(grouping: str, key: str) -> bool:
    """Return whether a key stands for what people have typed, which is then shown in its commonest form."""
    is_coded = grouping in (*COLUMNS, *PERIODS, *_CODED_FIELDS) or key in MEANINGS.get(grouping, ())
    return not is_coded and key not in (NO_VALUE, CLOSED)


def name_key(grouping: str, key: str, agency_titles: Mapping[str, str]) -> str:
    """Return the reader's name for a key that is no free text."""
    if special := {
        NO_VALUE: _("not stated"),
        CLOSED: _("closed to searches"),
    }.get(key):
        return special
    if key in MEANINGS.get(grouping, ()):
        return _(_MEANING_NAMES[key])
    if grouping in (*COLUMNS, "participating_agencies"):
        return name_of(grouping if grouping in COLUMNS else "agency", key, agency_titles)
    return key if grouping in PERIODS else code_label(grouping, key)
