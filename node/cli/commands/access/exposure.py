"""The sealed records that some keys can open: the first question after a loss. No text of them is shown."""

from collections.abc import Mapping, Sequence, Set
from typing import Any, Final

from keys.signing import PublicKey
from ledger.compartments.holders import Holders, envelope_of
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows
from node.cli.terminal.output import say, say_row
from node.client.sealed_access import fetch
from node.requests.views.reader_names import compartment_text
from node.requests.views.sealed_rows import stretches
from node.text.formatting import when, who_of
from node.text.i18n import _
from node.text.labels import type_label

_SHOWN: Final = 20


def exposed_records(session: Session, keys: Set[PublicKey]) -> list[dict[str, Any]]:
    """A row for each, the newest first. Where this node cannot open an entry, "type" is empty: it may be a step."""
    with session.node() as node:
        sealed = fetch(session.home, node)
        held, holders = sealed.held, Holders(sealed.held)
        exposed = {
            item.arrival: envelope_of(item.entry)
            for item in sealed.entries
            if held.people.is_officer(item.entry.key) and not keys.isdisjoint(holders.of_entry(envelope_of(item.entry)))
        }
        pages = [node.ask("log", cursor=first, limit=count) for first, count in stretches(sorted(exposed))]
    views = [view for page in pages for view in answer_rows(answer_map(page)["entries"]) if view["arrival"] in exposed]
    records = {view["id"] for view in views if view["kind"] == "record"}
    return [
        {name: view[name] for name in ("id", "short", "type", "time_ms", "author", "marked")}
        | {
            "readers": compartment_text(held, home)
            if (home := held.definitions.get(exposed[view["arrival"]].space))
            else ""
        }
        for view in reversed(views)
        if view["kind"] in ("record", "sealed", "step") and view.get("record") not in records
    ]


def say_exposed(rows: Sequence[Mapping[str, Any]]) -> None:
    """Print them."""
    if not rows:
        say(_("Nothing that is sealed here opens with it."))
        return
    say(_("Sealed records that open with it, also after it is revoked: {count}").format(count=len(rows)))
    for row in rows[:_SHOWN]:
        kind = f"{type_label(row['type']) if row['type'] else '?'} {row['marked']}".strip()
        say_row(f"  {row['short']}  {when(row['time_ms'])[:10]}  {kind}  {who_of(row)} → {row['readers']}")
    if len(rows) > _SHOWN:
        say("  " + _("and more; --json lists them"))
    if not all(row["type"] for row in rows):
        say("  " + _("?: this node cannot open it; it is a record, or something said on one"))
