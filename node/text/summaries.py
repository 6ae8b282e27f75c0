"""A record in one line, as every list shows it at a terminal and on the page."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, cast

from node.api.case_rows import continued_case_id
from node.api.row_state import workplace_in
from node.text.cut_list import CutList
from node.text.entities import people_in
from node.text.formatting import masked_text, when
from node.text.i18n import _
from node.text.labels import code_label, summary_text, time_text, value_text
from node.text.prompter import shows_codes
from node.text.record_state import has_only_addressees, match_mark, message_text, sender_name
from protocol import list_limits
lazy from node.text.matches import matched_text
lazy from protocol.sealed_file import without_file_key

if TYPE_CHECKING:
    from node.api.calls.any_row import AnyRecordRow
    from node.api.calls.operations import OperationRow
    from node.api.calls.records import ShowAnswer
    from node.api.calls.rows import Author, EntryView, Fields, FieldValue, OverlappingOperation, Validity


def row_text(row: "AnyRecordRow") -> str:
    """Return the whole text of an alert or a question, and the summary of any other record.

    The row of a board begins with the units for which the text has changed since they responded.
    """
    text = masked_text(row) or message_text(row) or _name_by_sender(row) or summary_text(row)
    if owed := cast("Mapping[str, Any]", row).get("wanted_list"):
        text = _("Wanted list «{name}», rows: {size}. The first: {text}").format(**owed, text=text)
    progress = cast("Mapping[str, Any]", row).get("units") or ()
    units = [unit["unit"] for unit in progress if isinstance(unit, dict) and unit.get("changed_since")]
    if units:
        warning = (
            _("CHANGED SINCE {units} acknowledged it")
            if row["type"] == "alert"
            else _("CHANGED SINCE {units} responded")
        )
        return f"[{warning.format(units=', '.join(units))}] {text}"
    return text


def _name_by_sender(row: "AnyRecordRow") -> str:
    if not has_only_addressees(row) or shows_codes():
        return ""
    author = cast("EntryView", row)
    return _("from {unit}, {time}; its text is withdrawn").format(
        unit=sender_name(author), time=when(author["time_ms"])
    )


def list_protections(row: Mapping[str, object]) -> list[str]:
    """Return the words that must stand beside a row's text: that it is sealed, and its mark unless it is masked."""
    words = [_("sealed")] if row.get("sealed") else []
    if row.get("marked") and not row.get("masked"):
        words.append(str(row["marked"]))
    return words


def label_sealed(name: str, *, is_sealed: bool) -> str:
    """Return the name of a row of figures, with its label if only sealed records support it."""
    return f"{name} [{_('sealed')}]" if is_sealed else name


def with_protections(row: Mapping[str, object], text: str) -> str:
    """Return a text that is taken from a row, preceded by `list_protections`."""
    return "".join(f"[{word}] " for word in list_protections(row)) + text


def row_marks(row: "AnyRecordRow", *, with_ended: bool = False) -> list[str]:
    """Return a word for each thing that is unsettled in a row, or that limits it.

    `with_ended` adds "retracted" and "expired", by which scripts filter.
    """
    earlier_id = continued_case_id(cast("Validity", row))
    flags = [
        (row.get("conflicts"), _("conflict")),
        (row.get("proposals"), _("proposed")),
        *((True, word) for word in list_protections(row)),
        (earlier_id, _("continues {id}").format(id=earlier_id[:7])),
        (row.get("alike") or row.get("comparison"), describe_comparison(row)),
        (row.get("only_in"), match_mark(row)),
        (row.get("counted_as"), _("counted as {id}").format(id=str(row.get("counted_as"))[:7])),
        (with_ended and row.get("retracted"), _("retracted")),
        (with_ended and row.get("ended_ms"), _("expired")),
    ]
    status = row.get("status", "ok")
    is_ok = status == "ok" or "units" in row  # on the board of alerts, "status" is the alert's own field
    return ([] if is_ok else [_(str(status))]) + [word for is_set, word in flags if is_set]


def describe_comparison(row: Mapping[str, object]) -> str:
    """Say why a match that is not written as it was typed may be, or may not be, the person who was looked for."""
    reasons = {
        "same": _("written differently"),
        "patronymic": _("another patronymic"),
        "date_of_birth": _("another date of birth"),
        "gender": _("may be a man or a woman"),
        "part_of_name": _("only part of the name"),
        "further_name": _("a further given name"),
        "text": _("only in the alert's text"),
        "similar": _("a similar number"),
        "characters": _("both have the characters {characters}").format(characters=row.get("characters", "")),
        "country": _("may be of another country"),
        "test": _("a test wants nothing"),
        "mention": _("not among its targets"),
        "marked": _("the alert is marked"),
    }
    return reasons.get(str(row.get("comparison")), _("similar spelling"))


def alert_title(row: Mapping[str, object]) -> str:
    """Return the heading of an alert in force that a look-up has found, by what the wanted list says."""
    titles = {"possibly_wanted": _("Possibly wanted"), "known": _("Only mentioned in an alert")}
    return titles.get(str(row.get("wanted")), _("Alert in force"))


def people_text(people: Sequence[str], line: str) -> str:
    """List those of a record's persons and phones that its `line` does not name."""
    unnamed = [name for name in people if name not in line]
    excess = len(unnamed) - list_limits.PEOPLE
    ending = [_("and {count} more").format(count=excess)] if excess > 0 else []
    return "; ".join([*unnamed[: list_limits.PEOPLE], *ending])


def detail_lines(fields: "Fields", query: str, line: str) -> list[str]:
    """Return what a record's `line` leaves out: its make, people and region, and the sentence that matches `query`."""
    region = code_label("region", fields["region"]) if fields.get("region") else ""
    make = " ".join(value_text(fields[name]) for name in ("colour", "make", "model", "operator") if fields.get(name))
    people_and_region = " · ".join(filter(None, (make, people_text(people_in(fields), line), region)))
    return [*filter(None, (people_and_region, matched_text(query, fields, f"{line} {people_and_region}")))]


def printable_fields(entry: "EntryView") -> "Fields":
    """Return an entry's fields without the key of an attached sealed file, which must not be displayed."""
    fields = entry.get("fields") or {}
    if entry.get("type") != "attach":
        return fields
    return without_file_key(fields)


def overlap_sentences(operation: "OperationRow | ShowAnswer") -> list[str]:
    """Return a warning for each other operation that overlaps this one."""
    warning = _("overlaps {id} of {unit} in place and time")
    others = CutList(operation.get("meets", ()), operation.get("meets_total") or 0, "hamkor op list")
    return [*(warning.format(id=other["short"], unit=lead_text(other)) for other in others.rows), *others.lines()]


def lead_text(operation: "OperationRow | OverlappingOperation") -> str:
    """Return the unit that leads an operation, and its author's unit if that is another."""
    lead_unit, author = str(operation["lead_unit"]), operation.get("author")
    if author is None or lead_unit in (author["unit"], author["agency"]):
        return lead_unit
    return stated_by_text(lead_unit, author)


def stated_by_text(text: str, author: "Author") -> str:
    """Return the value of a field, followed by the unit or agency that has written it."""
    return _("{value} (according to {unit})").format(value=text, unit=workplace_in(author) or "?")


def operation_text(row: "OperationRow") -> str:
    """Return an operation's kind, time and place in one line."""
    window, area = _as_map(row["window"]), _as_map(row["area"])
    point = _as_map(area.get("point"))
    period = f"{time_text(window.get('from'))} – {time_text(window.get('to'))}"
    radius = _("{metres} m").format(metres=area.get("radius_m"))
    template = "{latitude},{longitude} ± {radius}" if shows_codes() else _("within {radius} of {latitude}, {longitude}")
    place = template.format(latitude=point.get("latitude"), longitude=point.get("longitude"), radius=radius)
    return f"{code_label('kind', row['kind'])}  {period}  {place}"


def _as_map(field: "FieldValue") -> "Mapping[str, FieldValue]":
    return field if isinstance(field, dict) else {}
