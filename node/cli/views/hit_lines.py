"""Lays out targets and their answers for the commands `hit`, `hits` and `news`."""

from collections.abc import Sequence

from node.api.calls.hits import HitApprovalRow, HitTargetRow
from node.api.calls.search import SearchMatch
from node.app.hits.summaries import AgencyAnswer, agency_answers, target_text
from node.cli.terminal.output import bold, hanging_lines, red
from node.text.cut_list import CutList
from node.text.i18n import _
from node.text.labels import summary_text, type_label
from node.text.notices import Notice
from node.text.record_state import event_and_writing_days, is_alert_in_force, message_text, state_word
from node.text.summaries import alert_title, describe_comparison
from protocol import list_limits


def target_lines(row: HitTargetRow, now_ms: int) -> list[str]:
    """Return the lines for a target, the answers to it, and who has asked about it."""
    head, askers, all_clear = target_text(row, now_ms)
    lines = hanging_lines(f"  {row['id'][:7]}  ", head, 11)
    lines += answer_lines(row, agency_answers([row], now_ms, briefly=True), indent=6)
    for asker in askers:
        lines += hanging_lines(" " * 6, asker, 8, red)
    return lines + hanging_lines(" " * 6, all_clear, 6) if all_clear else lines


def answer_lines(row: HitTargetRow, answers: Sequence[AgencyAnswer], *, indent: int = 2) -> list[str]:
    """Return the answers to a target in two columns, with the calls in bold."""
    width, lines = max(len(answer["agency"]) for answer in row["answers"]), list[str]()
    for answer in answers:
        start = " " * indent + f"{answer.agency:<{width}}  "
        text = Notice(answer.text, command=answer.command).with_advice()
        lines += hanging_lines(start, text, len(start), bold if answer.is_call else str)
    return lines


def on_record_lines(matches: Sequence[SearchMatch], heading: str = "") -> list[str]:
    """Return the lines for the records that name a target: every alert in force, and the first few others."""
    first_matches = matches[: max(list_limits.ON_RECORD_ROWS, sum(map(is_alert_in_force, matches)))]
    lines = [f"  {heading or _('On record')}:"] if matches else []
    for match in first_matches:
        verdict, text = state_word(match), summary_text(match)
        if "wanted" in match:  # its whole text says if it is an exercise
            verdict, text = alert_title(match).upper(), message_text(match) or text
        reason = f"[{describe_comparison(match)}]" if match.get("comparison") else ""
        parts = (verdict, type_label(match["type"]), event_and_writing_days(match)[0], text, reason)
        style = red if is_alert_in_force(match) and match.get("wanted") != "known" else str
        lines += hanging_lines(f"    {match['short']}  ", " ".join(filter(None, parts)), 6, style)
    return [*lines, *CutList(first_matches, len(matches), "hamkor find").lines("    ")]


def waiting_lines(group: HitApprovalRow) -> list[str]:
    """Return the lines for targets or questions that wait for a second person at the desk."""
    if not group["name"]:
        text = _("asks about {count} more than the daily limit allows").format(count=group["count"])
        return hanging_lines(f"  {group['agency']}  ", text, 6)
    if group["silent"]:
        text = _("{name} wants to watch silently: {what}")
    else:
        text = _("{name} asks about {count} more than the daily limit allows, such as {what}")
    text = text.format(name=group["name"], count=group["count"], what=", ".join(group["selectors"]))
    return hanging_lines(f"  {group['ids'][0].hex()[:7]}  ", text + (f"; «{group['why']}»" if group["why"] else ""), 11)
