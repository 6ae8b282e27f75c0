"""Prints the summary of an audit. `node/reports/audit.py` has its sentences, and the forms for files."""

from collections.abc import Mapping, Sequence
from typing import Any, Final

from node.cli.terminal.output import say, say_row
from node.reports.audit import (
    alteration_lines,
    audit_facts,
    audit_parts,
    compartment_lines,
    finding_sections,
    group_by_kind,
    headline,
    is_about_copy,
    kind_title,
    verdict_text,
)
from node.reports.audit_desks import hit_sections
from node.reports.audit_reach import REACH_LIMIT, REACH_TITLE, describe_agency_reach
from node.text.formatting import safe
from node.text.i18n import _, translate

_LISTED: Final = 5  # findings of each kind


def print_audit(found: Mapping[str, Any], network: str, explanation: Sequence[str] = ()) -> None:
    """Print an audit's verdict, what was checked, and the findings by kind, the most serious first.

    The lines of `explanation` follow the verdict on several sources.
    """
    for part in audit_parts(found):
        if part.name is not None:
            say(f"{part.name}: {headline(part.report)}")
            for line in alteration_lines(part.report, is_compared="sources" in found):
                say(f"  {line}")
            for label, value in audit_facts(part.report, network):
                say(f"  {label + ':':<12} {value}")
            if "damaged" in part.report:
                say("  " + translate(part.report["damaged"]))
                say()
                continue
            _print_first(compartment_lines(part.report))
            for title, rows in hit_sections(part.report):
                say(f"  {title}:")
                _print_first(rows)
            _print_reach(part.report)
        elif part.report["faults"] or part.report["notes"]:
            say(_("Comparison of the sources:"))
        for title, findings, count in finding_sections(part.report):
            say(f"\n{_('missing from this copy') if 'behind_ms' in part.report else title}: {count}")
            _print_findings(findings)
        say()
    if "sources" in found:
        say(f"{_('all together')}: {verdict_text(found)}")
        for line in explanation:
            say(line)


def _print_reach(report: Mapping[str, Any]) -> None:
    """Print until when each agency's nodes attest a source."""
    if report.get("reach") is None:
        return
    say(f"  {_(REACH_TITLE)}:")
    for agency in report["reach"]:
        say_row(f"    {describe_agency_reach(agency)}")
    say(f"  {_(REACH_LIMIT)}")


def _print_findings(findings: Sequence[Mapping[str, Any]]) -> None:
    """Print the first few findings of each kind. Those that may only follow from an alteration name nobody."""
    groups = group_by_kind(findings)
    if findings[0].get("cause") == "follows":
        counts = ", ".join(f"{kind}: {len(group)}" for kind, group in groups)
        say("  " + _("{counts}; --json, --csv and --html list them").format(counts=counts))
        return
    for kind, group in groups:
        say(f"  {kind_title(group[0])} ({kind}): {len(group)}")
        listed = group if kind == "answers" else group[:_LISTED]  # each names another record
        for finding in listed:
            say(f"    {_location_prefix(finding)}{translate(finding['detail'])}")
        if len(group) > len(listed):
            message = _("and {count} more: --json, --csv and --html list them")
            say("    " + message.format(count=len(group) - _LISTED))


def _print_first(rows: Sequence[str]) -> None:
    """Print the first few lines, and say how many more there are."""
    for line in rows[:_LISTED]:
        say(f"    {safe(line)}")
    if len(rows) > _LISTED:
        say("    " + _("and {count} more: --json and --html list them").format(count=len(rows) - _LISTED))


def _location_prefix(finding: Mapping[str, Any]) -> str:
    """Return the log and entry of a finding, as a prefix for its text; "" if it has neither."""
    owner = finding["owner"] or (str(finding["key"])[:12] if finding["key"] else "")
    who = f"{owner} ({finding['agency']})" if finding["agency"] else owner
    place = "" if finding["seq"] is None else _("seq {seq}").format(seq=finding["seq"])
    short_id = str(finding["id"])[:12] if finding["id"] else ""
    text = ", ".join(part for part in (" ".join(safe(who).split()), place, short_id) if part)
    if who and is_about_copy(finding):
        text = _("this copy of the log of {who}").format(who=text)
    return f"{text}: " if text else ""
