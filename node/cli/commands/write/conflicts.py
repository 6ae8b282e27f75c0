"""`hamkor conflicts`: fields with several values, and proposals; settle one with --take."""

import shlex

from keys.errors import UsageError
from node.api.calls.records import ConflictRow, ConflictsRequest
from node.api.calls.rows import ProposedChange
from node.api.incomplete import Claim
from node.api.request import send
from node.app.core.input_errors import parse_id_prefix
from node.app.core.results import WriteResult
from node.app.merging.conflict_choices import worded_conflicts
from node.app.news.decisions import ProposalGroup, group_proposals
from node.app.reading.reader import open_reading
from node.app.records.proposals import settle
from node.cli.parsing.arguments import Parser, add_key, add_why, runs
from node.cli.terminal.output import format_field_name, format_field_value, format_type, note, print_json, say, say_row
from node.cli.terminal.session import TerminalSession
from node.cli.views.entry_page import print_competing_value
from node.cli.views.gaps import count_masked
from node.text.changes import proposal_lines
from node.text.cut_list import cut_list
from node.text.formatting import masked_text, when, who_of
from node.text.i18n import _
from node.text.labels import in_words
from node.text.prompter import shows_codes
from node.text.record_state import rivals_sentence
from node.text.summaries import with_protections
from protocol import list_limits


def declare(parser: Parser) -> None:
    runs(parser, conflicts, "hamkor conflicts 3fa9c1d --take place=2")
    parser.add_argument("id", nargs="?", help=_("the first digits of the record's id"))
    parser.add_argument("--take", action="append", metavar="FIELD=N", help=_("the value to keep"))
    add_why(parser)
    add_key(parser)


def conflicts(session: TerminalSession, *, id_: str | None, take: list[str] | None) -> int | WriteResult:
    """List conflicts and proposals, or settle one with --take. Exits with 1 if there are none."""
    if take:
        if id_ is None:
            raise UsageError("which record? give the first digits of its id")

        return settle(session, id_=id_, take=take)
    with open_reading(session) as node:
        rows = send(node, ConflictsRequest(prefix=id_ and parse_id_prefix(id_), **session.purpose()))
    session.coverage.claims(Claim.MATCHES)
    if id_ is not None:
        rows = [row for row in rows if row["id"].startswith(parse_id_prefix(id_))]
    if session.json:
        print_json(rows)
        return 0 if rows else 1
    groups, others = group_proposals(rows)
    for group in groups:
        _print_group(group)
    for row in others:
        _print_record(row)
    count_masked(rows)
    if rows:
        note(
            _(
                "to resolve a conflict: hamkor conflicts ID --take FIELD=NUMBER; to answer a proposal: hamkor accept "
                "PROPOSAL"
            )
        )
        if example := next(filter(None, map(_element_example, rows)), ""):
            note(_("to choose single items of a list, for example: {command}").format(command=example))
    else:
        note(_("there are no conflicts on this node"))
    return 0 if rows else 1


def _print_group(group: ProposalGroup) -> None:
    heading = _("proposals for records of {agency} ({count}), by {who}, {time}")
    names = {"agency": group.members[0][0]["agency"], "who": who_of(group.first), "time": when(group.first["time_ms"])}
    say(f"{group.edition}  {heading.format(count=len(group.members), **names)}")
    lines = cut_list(group.count_lines(), list_limits.DETAIL_ROWS)
    for line in (*(f"{line} ({count})" for line, count in lines.rows), *lines.lines()):
        say_row(f"    {line}")
    say(f"    hamkor accept --edition {group.edition}")


def _print_record(row: ConflictRow) -> None:
    """Print a record's line, and below it its rival updates, its competing values and its proposals."""
    text = with_protections(row, masked_text(row) or in_words(row["summary"]))
    say_row(f"{row['short']}  {format_type(row)}  {row['agency']}  {text}")
    if rivals := row.get("rivals"):
        say_row(f"    {rivals_sentence(rivals)}: hamkor alert send --update {row['short']}")
    for conflict in worded_conflicts(row):
        for number, (text, version) in enumerate(conflict.choices, 1):
            origin = f"({who_of(version)}, {when(version['time_ms'])})"
            print_competing_value(f"    {conflict.name}={number}: ", text, origin)
    for proposal in row["proposals"]:
        heading = _("proposal {id} by {who}, {time}")
        say("    " + heading.format(id=proposal["short"], who=who_of(proposal), time=when(proposal["time_ms"])))
        for line in _proposed_fields(proposal) if shows_codes() else proposal_lines(proposal):
            say_row(f"        {line}")


def _proposed_fields(proposal: ProposedChange) -> list[str]:
    """Return a line with the whole value of each field that a proposal sets, as scripts expect it."""
    return [
        f"{format_field_name(name)}: {_('removed') if value is None else format_field_value(name, value)}"
        for name, value in proposal["set"].items()
    ]


def _element_example(row: ConflictRow) -> str:
    """Return a command that settles the elements of one field, with N for each choice; "" if there are none."""
    for merged in (row.get("element_conflicts") or {}).values():
        options = (f"--take {shlex.quote(element['name'] + '=N')}" for element in merged["elements"])
        return f"hamkor conflicts {row['short']} {' '.join(options)}"
    return ""
