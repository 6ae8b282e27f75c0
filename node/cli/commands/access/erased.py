"""`hamkor erased`: who erased a text and why, and which nodes have erased it."""

from collections.abc import Iterable
from typing import Any

from node.app.core.session import Session
from node.app.records.erase import STATES, erasure_rows, lost_node_lines, others_steps, tell_old_nodes
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say, say_row
from node.cli.views.entry_page import entry_head
from node.text.formatting import when, who_of
from node.text.i18n import _, spoken
from protocol.sentences import GROUNDS_TOLD


def declare(parser: Parser) -> None:
    """The arguments of `erased`."""
    runs(parser, erased, "hamkor erased 3fa9c1d")
    parser.add_argument("id", metavar="ID")


def gone_page(found: dict[str, Any]) -> None:
    """`show` for an erased or closed text: its remaining header, and who ordered the erasure."""
    state = found["gone"]["state"]
    entry_head({**found, "status": state, "sealed": None} | ({"told": None, "note": ""} if state == "closed" else {}))
    _say_words(found["gone"]["words"])
    if state == "erased":
        say("  " + _("to prove that it existed: hamkor prove {id} -o FILE").format(id=found["short"]))


def _say_words(words: Iterable[dict[str, Any]]) -> None:
    """Print each erasure: its time, signer, ground and reason."""
    for word in words:
        ground = spoken(GROUNDS_TOLD[word["ground"]]) if word["ground"] else _("taken back")
        say_row(f"  {when(word['time_ms'])}  {who_of(word)}  {ground}: {word['reason']}")


def erased(session: Session, *, id_: str) -> int:
    """`erased`: who erased a text and why, and which nodes have erased it. Exit 1 where it is here."""
    (row,) = erasure_rows(session, [id_])
    if session.json:
        print_json(row)
        return 0 if row["state"] == "erased" else 1
    say_row(f"{row['short']}  {STATES[row['state']]()}")
    _say_words(row["words"])
    if row["state"] != "kept" and (others := others_steps(row)):
        say("  " + _("with it, steps by other agencies: {agencies}").format(agencies=others))
    nodes, lost = row["nodes"], lost_node_lines(row)
    if row["state"] == "erased":
        gone = sum(one["state"] == "gone" for one in nodes)
        say(_("gone on {gone} of {count} nodes").format(gone=gone, count=len(nodes) + len(lost)))
        for line in lost:
            say("  " + line)
        for one in nodes:
            if one["state"] == "unheard" and one["last_ms"] is None:
                say("  " + _("{node} has said nothing yet").format(node=one["node"]["name"]))
            elif one["state"] == "unheard":
                message = _("{node} has not confirmed the erasure yet; it last wrote {time}")
                say("  " + message.format(node=one["node"]["name"], time=when(one["last_ms"])))
    tell_old_nodes(row)
    return 0 if row["state"] == "erased" else 1
