"""Reads a list of wanted people or vehicles as alerts. A map gives its columns to the `WANTED_FIELDS`."""

import re
from collections.abc import Mapping, Sequence
from functools import cache
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import names
from ledger.records.wanted_rows import LIST_TAG
from node.app.tables.column_maps import FieldSource
from node.app.tables.headers.header_names import normalize
from protocol.codec import Value

WANTED_PERSON: Final = "wanted.person"
WANTED_OTHER_NAMES: Final = "wanted.aliases"
WANTED_DOCUMENT: Final = "wanted.document"
WANTED_DETAILS: Final = "wanted.details"  # no target: it is added to the instruction
WANTED_STATUS: Final = "wanted.status"  # no target: "wanted" or "ended", or a word for one of them
WANTED_FIELDS: Final = (
    WANTED_PERSON, WANTED_OTHER_NAMES, "wanted.plate", "wanted.vin", "wanted.phone", WANTED_DOCUMENT, WANTED_DETAILS,
    WANTED_STATUS,
)  # fmt: skip
_COLUMNS: Final = {
    WANTED_OTHER_NAMES: "другие имена, другое имя, другие фио, иные имена, прежняя фамилия, прежние фамилии, девичья "
    "фамилия, псевдоним, псевдонимы, boshqa ismlari, boshqa ismi, avvalgi familiyasi, other names, alias, aliases, aka",
    WANTED_STATUS: "статус, статус розыска, состояние, состояние розыска, holat, holati, qidiruv holati, status",
    "valid_until": "розыск до, срок розыска, срок действия, действует до, окончание розыска, qidiruv muddati, amal "
    "qilish muddati, valid until, wanted until, until, expires",
}
_STATUSES: Final = {  # whole cells only, since «не задержан» is no «задержан»
    "wanted": "wanted, active, open, в розыске, розыск, разыскивается, действует, действующий, активен, активный, "
    "объявлен, объявлен в розыск, не задержан, не найден, qidiruvda, qidirilmoqda, faol, amalda",
    "ended": "ended, closed, cancelled, found, detained, arrested, розыск прекращен, прекращен, прекращено, розыск "
    "отменен, отменен, снят, снята, снят с розыска, снята с розыска, задержан, задержана, найден, найдена, разыскан, "
    "разыскана, qidiruv tugatilgan, qidiruv bekor qilingan, tugatilgan, bekor qilingan, qidiruvdan olingan, "
    "ushlangan, ushlandi, topilgan, topildi",
}
_BETWEEN_NAMES: Final = re.compile(r"[;\n]|,(?! *\d)")  # a date of birth stays with its name
_BIRTH: Final = re.compile(r", [\d./-]{4,10}$")


def is_wanted_list(sources: Sequence[FieldSource]) -> bool:
    return any(source.field in WANTED_FIELDS for source in sources)


def field_of_column(name: str) -> str:
    """Return the field of a column that only a wanted list has, or ""."""
    return _by_phrase(tuple(_COLUMNS.items())).get(normalize(name), "")


def read_status(text: str) -> str:
    """Return "wanted" or "ended", or "" for a word that is not known."""
    return _by_phrase(tuple(_STATUSES.items())).get(normalize(text.lower().replace("ё", "е")), "") if text else "wanted"


@cache
def _by_phrase(lists: tuple[tuple[str, str], ...]) -> Mapping[str, str]:
    return {normalize(phrase): meaning for meaning, phrases in lists for phrase in phrases.split(", ")}


def as_alert(row: dict[str, Value]) -> tuple[dict[str, Value], bool]:
    """Return the fields of the alert that a row becomes, and whether its search has ended. Raises UsageError."""
    alert = dict(row)
    wanted = alert.pop("wanted", {})
    cells = {name: str(text) for name, text in wanted.items()} if isinstance(wanted, dict) else {}
    details, status, other_names = (cells.pop(name, "") for name in ("details", "status", "aliases"))
    targets = [*cells.values(), *_list_other_names(cells.get("person", ""), other_names)]
    if not targets:
        raise UsageError("the row names no person, plate, phone or document")
    if not read_status(status):
        raise UsageError("the status «{status}» is not known", status=status[:60])
    if details and "instruction" in alert:
        alert["instruction"] = f"{alert['instruction']}\n{details}"
    alert["targets"] = [*dict.fromkeys([*names(alert.get("targets")), *targets])]
    alert["tags"] = [*names(alert.get("tags")), LIST_TAG]
    return {"kind": "alert", "status": "actual", "precedence": "routine", **alert}, read_status(status) == "ended"


def _list_other_names(person: str, cell: str) -> list[str]:
    """Return a target for each name, with the person's date of birth. A single word stands beside the person's name."""
    name = _BIRTH.sub("", person)
    others = filter(None, map(str.strip, _BETWEEN_NAMES.split(cell)))
    return [_with_birth(other if " " in other or not name else f"{name} ({other})", person) for other in others]


def _with_birth(name: str, person: str) -> str:
    birth = _BIRTH.search(person)
    return name + birth[0] if birth and not any(map(str.isdigit, name)) else name
