"""Prints the records that a look-up finds under a person's other names, and the alerts on what is linked to it."""

import sys
from collections.abc import Sequence
from typing import cast

from node.api.calls.rows import EntryView
from node.api.calls.search import SearchMatch
from node.app.subjects.linked_records import LinkedRecord
from node.app.subjects.other_names import FollowedNames
from node.cli.terminal.output import bold, hanging_lines, note, red, say_lines
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.row_lines import hit_line
from node.text.i18n import _


def print_linked(followed: FollowedNames, further_alerts: Sequence[LinkedRecord[SearchMatch]], limit: int) -> None:
    """Print each record under what leads to it. The alerts come last, where a terminal keeps them in sight.

    In a pipe a record is one line, which ends with its label.
    """
    for tie in followed.group.further_ties:
        note(tie.sentence)
    listed = followed.cut(limit)
    records: list[LinkedRecord[EntryView]] = [*listed.rows, *further_alerts]
    if sys.stdout.isatty():
        _print_for_person(records)
    else:
        for record in records:
            hit_line(cast("SearchMatch", record.row), label=record.label)
    print_notices([*listed.notices(), *followed.list_notices()])


def _print_for_person(records: Sequence[LinkedRecord[EntryView]]) -> None:
    rows_by_heading: dict[tuple[str, bool], list[EntryView]] = {}
    for record in sorted(records, key=lambda record: (record.row["type"] == "alert", not record.lead.is_disputed)):
        is_alert = record.row["type"] == "alert"
        heading = f"{record.title if is_alert else _('Under another name')}: {record.label}"
        rows_by_heading.setdefault((heading, is_alert), []).append(record.row)
    for (heading, is_alert), rows in rows_by_heading.items():
        say_lines(hanging_lines("", heading, 2, red if is_alert else bold))
        for row in rows:
            hit_line(cast("SearchMatch", row))
