"""Prints the records that a look-up finds under a person's other names, and the alerts on what is linked to it."""

import sys
from collections import Counter
from collections.abc import Container, Sequence
from typing import cast

from node.api.calls.rows import EntryView
from node.api.calls.search import SearchMatch
from node.app.analysis.connections import Connections
from node.app.subjects.linked_records import LinkedRecord
from node.cli.terminal.output import bold, hanging_lines, note, red, say_lines
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.row_lines import hit_line
from node.text.i18n import _
from node.text.notices import Notice


def print_connections(connections: Connections, limit: int, partial_ids: Container[str]) -> None:
    """Print each record under what leads to it. The alerts come last, where a terminal keeps them in sight.

    In a pipe a record is one line, which ends with its label. A script would take a linked alert there for a match.
    """
    followed = connections.followed
    for tie in followed.group.further_ties:
        note(tie.sentence)
    listed = followed.cut(limit)
    if sys.stdout.isatty():
        for tie in followed.group.denials:
            note(tie.sentence)
        # An alert on the name itself may have been printed as a partial match already.
        alerts = [
            connection
            for connection in connections.alerts
            if not (connection.lead.is_own and connection.row["id"] in partial_ids)
        ]
        _print_for_person([*(record for record in listed.rows if record.row["type"] != "alert"), *alerts])
    else:
        for record in listed.rows:
            hit_line(cast("SearchMatch", record.row), label=record.label)
        _print_counts(connections.linked_alerts)
    print_notices([*listed.notices(), *followed.list_notices()])


def note_connections(connections: Connections) -> None:
    """Say how many records a list of ids leaves out."""
    others = [record for record in connections.followed.cut(None).rows if record.row["type"] != "alert"]
    _print_counts([*others, *connections.alerts])
    print_notices(connections.followed.list_notices())


def _print_counts(records: Sequence[LinkedRecord[EntryView]]) -> None:
    """Print only the kinds of the records and their counts, because standard error may end in a log."""
    counts = Counter((record.title, record.is_uncertain, record.row["type"] == "alert") for record in records)
    for (title, is_uncertain, is_alert), count in counts.items():
        kind = _("UNCERTAIN: {reason}").format(reason=title) if is_uncertain else title
        print_notices([Notice(f"{kind}: {count}", _("--json lists them"), is_alarm=is_alert)])


def _print_for_person(records: Sequence[LinkedRecord[EntryView]]) -> None:
    rows_by_heading: dict[tuple[str, bool], list[EntryView]] = {}
    for record in sorted(records, key=lambda record: (record.row["type"] == "alert", not record.is_disputed)):
        heading = f"{record.title}: {record.label}"
        rows_by_heading.setdefault((heading, record.row["type"] == "alert"), []).append(record.row)
    for (heading, is_alert), rows in rows_by_heading.items():
        say_lines(hanging_lines("", heading, 2, red if is_alert else bold))
        for row in rows:
            hit_line(cast("SearchMatch", row))
