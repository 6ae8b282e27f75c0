"""What a reader must know before a record's content: that it was cancelled, replaced, retracted, or has expired.

The functions take a row of any answer of a node (`node/requests/views/alert_chain.py`) and return text; none prints.
"""

import sys
from collections.abc import Mapping
from typing import Any, Final

from ledger.records.field_values import message_of, names, time_ms
from node.text.i18n import _
from protocol.schema import happened
from protocol.zone import written

_Row = Mapping[str, Any]
_REPORT_CHARS_MAX: Final = 600  # a third of a screen


def has_ended(row: _Row) -> bool:
    """Whether nobody is to act on the record any longer."""
    return bool(row.get("retracted") or row.get("ended_ms") or _last_word(row))


def is_alert_in_force(hit: _Row) -> bool:
    """Whether a hit of a search is an alert on which somebody is still to act."""
    return hit["type"] == "alert" and not has_ended(hit) and hit["fields"].get("kind") != "cancel"


def state_word(row: _Row) -> str:
    """CANCELLED, REPLACED, RETRACTED or EXPIRED; empty while the record holds."""
    later = _last_word(row)
    if later is not None:
        return _("CANCELLED") if later["relation"] == "cancels" else _("REPLACED")
    return _("RETRACTED") if row.get("retracted") else _("EXPIRED") if row.get("ended_ms") else ""


def state_sentences(row: _Row, now_ms: int) -> list[str]:
    """The same with when, by whom and why; and what other agencies say, which does not end it."""
    sentences = []
    if (later := _last_word(row)) is not None:
        sentences.append(f"{state_word(row)} {_quoted(later, now_ms)}")
    if row.get("retracted"):
        sentences.append(f"{_('RETRACTED')}: {row['retracted']}")
    if row.get("ended_ms") and not sentences:
        sentences.append(f"{_('EXPIRED')} {clock_time(row['ended_ms'], now_ms)}")
    for other in () if sentences else row.get("followed_by") or ():
        sentence = (
            _("CANCELLED BY ANOTHER AGENCY, not confirmed by {unit}")
            if other["relation"] == "cancels"
            else _("CHANGED BY ANOTHER AGENCY, not confirmed by {unit}")
        )
        sentences.append(f"{sentence.format(unit=sender(row))}; {_quoted(other, now_ms)}")
    return sentences


def message(row: _Row) -> str:
    """The whole text of an alert or a question, after what kind of alert it is; empty for other records."""
    fields = row.get("fields") or row
    text = str(row.get("message") or message_of(str(row.get("type")), fields))
    if row.get("type") != "alert" or not text:
        return text
    earlier = ", ".join(one["short"] for one in row.get("follows") or ())
    kinds = {"cancel": _("CANCELLATION"), "update": _("UPDATE")}
    kind = kinds.get(str(row.get("alert_kind") or fields.get("kind")), "")
    drill = {"exercise": _("EXERCISE"), "test": _("TEST")}.get(str(row.get("alert_status") or fields.get("status")), "")
    prefix = " ".join(filter(None, (drill, kind, earlier and f"({earlier})")))
    return f"{prefix}: {text}" if prefix else text


def report_text(row: _Row) -> str:
    """An intelligence report's plates, number and text, for a terminal; empty for other records, and in a pipe."""
    fields = row.get("fields") or row
    narrative = str(fields.get("narrative") or "")
    if row.get("type") != "intel" or not narrative or not sys.stdout.isatty():
        return ""
    plates = [plate for plate in names(fields.get("vehicles")) if plate not in narrative[:_REPORT_CHARS_MAX]]
    text = ", ".join([*plates, *names(fields.get("report_no")), narrative])
    return text if len(text) <= _REPORT_CHARS_MAX else f"{text[:_REPORT_CHARS_MAX]}… hamkor show {row['short']}"


def days_of(row: _Row) -> tuple[str, str]:
    """(the day when it happened, the day of writing); the second is empty where both are the same."""
    day_written = written(row["time_ms"])[:10]
    stated = row.get("happened") or happened(row.get("fields") or {})
    at_ms = time_ms(stated)
    day = written(at_ms)[:10] if at_ms is not None else stated[:10] if isinstance(stated, str) else day_written
    return day, "" if day == day_written else day_written


def sender(row: _Row) -> str:
    """The unit of a row's author, else the agency."""
    return str(row["author"]["unit"] or row["author"]["agency"] or "?")


def clock_time(at_ms: int, now_ms: int) -> str:
    """The hour, with the day unless that is today."""
    return written(at_ms).removeprefix(written(now_ms)[:11])


def _last_word(row: _Row) -> _Row | None:
    return next((later for later in row.get("followed_by") or () if later["binding"]), None)


def _quoted(later: _Row, now_ms: int) -> str:
    hint = _("its text is marked; to read it: hamkor show {id} --why TEXT")
    text = hint.format(id=later["short"]) if later.get("masked") else later["text"]
    return f"{clock_time(later['time_ms'], now_ms)}, {sender(later)} ({later['short']}): {text}"
