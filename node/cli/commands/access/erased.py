"""`hamkor erased`: show who erased a text and why, and which nodes have erased it."""

from collections.abc import Iterable

from node.api.calls.erasures import ErasureAnswer
from node.api.calls.records import ErasureOrderRow, ShowAnswer
from node.app.core.session import Session
from node.app.records.erase import erasure_rows, foreign_steps_text, lost_node_lines, old_node_notices, state_line
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say, say_row
from node.cli.terminal.prompter import print_notices
from node.cli.views.entry_page import entry_head
from node.text.formatting import when, who_of
from node.text.i18n import _, translate
from protocol.sentences import GROUND_DESCRIPTIONS


def declare(parser: Parser) -> None:
    """Declare the arguments of `erased`."""
    runs(parser, erased, "hamkor erased 3fa9c1d")
    parser.add_argument("id", metavar="ID")


def erased(session: Session, *, id_: str) -> int:
    """Print the state of a text and the orders to erase it. Exits with 1 unless it is erased."""
    (row,) = erasure_rows(session, [id_])
    status = 0 if row["state"] == "erased" else 1
    if session.json:
        print_json(row)
        return status
    say_row(state_line(row))
    _print_orders(row["words"])
    if row["state"] != "kept" and (foreign_steps := foreign_steps_text(row)):
        say("  " + _("this includes steps by other agencies: {agencies}").format(agencies=foreign_steps))
    if row["state"] == "erased":
        _print_progress(row)
    print_notices(old_node_notices(row))
    return status


def gone_page(found: ShowAnswer) -> None:
    """Print what `show` says of an erased or closed text: its header, and who ordered the erasure."""
    state = found["gone"]["state"]
    header: ShowAnswer = {**found, "status": state, "sealed": None}
    if state == "closed":
        header["told"], header["note"] = None, ""
    entry_head(header)
    _print_orders(found["gone"]["words"])
    if state == "erased":
        say("  " + _("to prove that it existed: hamkor prove {id} -o FILE").format(id=found["short"]))


def _print_orders(orders: Iterable[ErasureOrderRow]) -> None:
    """Print the time, signer, ground and reason of each order to erase."""
    for order in orders:
        ground = translate(GROUND_DESCRIPTIONS[order["ground"]]) if order["ground"] else _("taken back")
        say_row(f"  {when(order['time_ms'])}  {who_of(order)}  {ground}: {order['reason']}")


def _print_progress(row: ErasureAnswer) -> None:
    """Print how many nodes have erased the text, and name those that have not confirmed it."""
    peers, lost_nodes = row["nodes"], lost_node_lines(row)
    erased_count = sum(peer["state"] == "gone" for peer in peers)
    say(_("erased on {gone} of {count} nodes").format(gone=erased_count, count=len(peers) + len(lost_nodes)))
    for line in lost_nodes:
        say("  " + line)
    for peer in peers:
        if peer["state"] == "unheard" and peer["last_ms"] is None:
            say("  " + _("{node} has not been heard from yet").format(node=peer["node"]["name"]))
        elif peer["state"] == "unheard":
            message = _("{node} has not confirmed the erasure yet; its last entry is from {time}")
            say("  " + message.format(node=peer["node"]["name"], time=when(peer["last_ms"])))
