"""Check an operation's time window, and describe its overlaps."""

from collections.abc import Mapping
from typing import Any

from keys.errors import UsageError
from ledger.records.field_values import time_ms
from ledger.records.view import plain_map
from node.app.core.session import Session
from node.app.forms.normalize import local_time
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.labels import code_label, time_text


def check_window(from_time: str, to_time: str) -> None:
    """Raise UsageError where an operation would end before it begins."""
    now_ms = wall_ms()
    begin, end = time_ms(local_time(from_time, now_ms)), time_ms(local_time(to_time, now_ms, tense="future"))
    if begin is not None and end is not None and end < begin:
        raise UsageError("the operation ends before it begins: {begin} – {end}", begin=from_time, end=to_time)


def verdict_sentence(session: Session, answer: Mapping[str, Any]) -> str:
    """Whether any of the operations in an answer meet, and how sure that is."""
    verdict = {
        "conflict": _("operations overlap: talk to the other unit before you move"),
        "unknown": _("UNKNOWN whether others overlap these: not heard from"),
        "none": _("no operation known here overlaps another; every node is heard"),
    }
    is_whole = not session.coverage.is_partial and (answer["answer"] != "unknown" or answer["not_heard"])
    partly = _("UNKNOWN whether others meet these: not all could be compared")
    return verdict[str(answer["answer"])] if is_whole or answer["answer"] == "conflict" else partly


def operation_text(row: Mapping[str, Any]) -> str:
    """An operation's kind, time and place."""
    window, area = plain_map(row["window"]), plain_map(row["area"])
    point = plain_map(area.get("point"))
    return (
        f"{code_label('kind', row['kind'])}  {time_text(window.get('from'))} – {time_text(window.get('to'))}  "
        f"{point.get('latitude')},{point.get('longitude')} ± " + _("{metres} m").format(metres=area.get("radius_m"))
    )
