"""Prints the summary of an audit. `node/reports/audit.py` has its sentences, and the forms for files."""

from collections.abc import Mapping, Sequence
from typing import Any, Final

from node.cli.terminal.output import say
from node.reports.audit import (
    KINDS,
    audit_facts,
    audit_parts,
    compartment_lines,
    faults_and_notes,
    group_by_kind,
    verdict_text,
)
from node.reports.audit_desks import hit_sections
from node.text.formatting import safe
from node.text.i18n import _, translate

_LISTED: Final = 5  # findings of each kind


def print_audit(found: Mapping[str, Any], network: str, explanation: Sequence[str] = ()) -> None:
    """Print an audit's verdict, what was checked, and the findings by kind, the most serious first.

    The lines of `explanation` follow the verdict on several sources.
    """
    for part in audit_parts(found):
        if part.name is not None:
            say(f"{part.name}: {verdict_text(part.report)}")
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
        elif part.report["faults"] or part.report["notes"]:
            say(_("Comparison of the sources:"))
        for title, findings, count in faults_and_notes(part.report):
            say(f"\n{title}: {count}")
            for kind, group in group_by_kind(findings):
                say(f"  {_(KINDS.get(kind, kind))} ({kind}): {len(group)}")
                listed = group if kind == "answers" else group[:_LISTED]  # each names another record
                for finding in listed:
                    say(f"    {_location_prefix(finding)}{translate(finding['detail'])}")
                if len(group) > len(listed):
                    message = _("and {count} more: --json, --csv and --html list them")
                    say("    " + message.format(count=len(group) - _LISTED))
        say()
    if "sources" in found:
        say(f"{_('all together')}: {verdict_text(found)}")
        for line in explanation:
            say(line)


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
    return f"{text}: " if text else ""
