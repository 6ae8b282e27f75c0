"""Words an audit's findings on hit/no-hit queries: how much each desk asked, and who asked what and why."""

from collections.abc import Iterator, Mapping
from typing import Any

from node.text.formatting import when
from node.text.i18n import _


def hit_sections(report: Mapping[str, Any]) -> Iterator[tuple[str, list[str]]]:
    """Yield each section's title with its lines. The latest target comes first."""
    sealed = report.get("sealed", {})
    if sealed.get("desks"):
        yield _("what the desks asked"), [_desk_line(desk, sealed.get("asked", {})) for desk in sealed["desks"]]
    if sealed.get("targets"):
        yield _("who asked what, and why"), [_target_line(target) for target in reversed(sealed["targets"])]
    if "replies" in sealed:
        line = _("answers checked: {count}; with a hit: {hits}").format(**sealed["replies"])
        yield _("what your agency's desk answered"), [line]


def _desk_line(desk: Mapping[str, Any], counts_by_agency: Mapping[str, Any]) -> str:
    """Return a line on how much a desk asked, in as much detail as the auditor could decrypt."""
    if desk["agency"] in counts_by_agency:
        text = _("{agency}: questions: {questions}; items asked once: {once}, watched: {kept}")
        return text.format(agency=desk["agency"], **counts_by_agency[desk["agency"]])
    if desk["questions"]:
        return _("{agency}: questions: {questions}; items in one day: at most {day_items_max}").format(**desk)
    return _("{agency}: questions or answers sent to a single other desk: {for_one}").format(**desk)


def _target_line(target: Mapping[str, Any]) -> str:
    """Return a line on one target: who asked about what and why, and what came of it."""
    why = f"«{target['why']}»" if target["why"] else _("record {id}").format(id=target["record"][:7])
    parts = [f"{when(target['time_ms'])} {target['by']}: {', '.join(target['selectors'])}", why]
    parts += {"keep": [_("on the watch list")], "silent": [_("watched silently")]}.get(target["mode"], [])
    for name, text in (
        ("agreed", _("approved by {names}")),
        ("calls", _("told to call {names}")),
        ("askers", _("also asked about by {names}")),
    ):
        parts += [text.format(names=", ".join(target[name]))] if target[name] else []
    return "; ".join(parts)
