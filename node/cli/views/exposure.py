"""Prints the sealed records that lost or stolen keys can open. None of their text is shown."""

from collections.abc import Sequence

from node.app.sealing.exposure import ExposedRecord
from node.cli.terminal.output import say, say_lines, say_row
from node.text.cut_list import cut_list
from node.text.formatting import when, who_of
from node.text.i18n import _
from node.text.labels import type_label
from protocol import list_limits


def print_exposed_records(rows: Sequence[ExposedRecord]) -> None:
    """Print how many records are exposed, and list the first of them."""
    if not rows:
        say(_("No sealed record on this node is exposed."))
        return
    say(_("Exposed sealed records (revoking does not protect them): {count}").format(count=len(rows)))
    print_sealed_rows(rows)


def print_sealed_rows(rows: Sequence[ExposedRecord]) -> None:
    """Print the first of these records, each with the readers for whom it was first sealed."""
    listed = cut_list(rows, list_limits.DETAIL_ROWS, "--json")
    for row in listed.rows:
        kind = f"{type_label(row['type']) if row['type'] else '?'} {row['marked']}".strip()
        readers = f"{_('first readers')}: {row['readers']}"
        say_row(f"  {row['short']}  {when(row['time_ms'])[:10]}  {kind}  {who_of(row)}  {readers}")
    say_lines(listed.lines("  "))
    if not all(row["type"] for row in rows):
        say("  " + _("?: this node cannot decrypt the entry; it is a record or a step on one"))
