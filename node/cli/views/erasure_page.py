"""Prints the orders to erase a text, and what is left of it."""

from collections.abc import Iterable

from node.api.calls.records import ErasureOrderRow, ShowAnswer
from node.cli.terminal.output import say, say_row
from node.cli.views.entry_page import entry_head
from node.text.formatting import when, who_of
from node.text.i18n import _, translate
from protocol.sentences import GROUND_DESCRIPTIONS


def gone_page(found: ShowAnswer) -> None:
    """Print what `show` says of an erased or closed text: its header, and who ordered the erasure."""
    state = found["gone"]["state"]
    header: ShowAnswer = {**found, "status": state, "sealed": None}
    if state == "closed":
        header["told"], header["note"] = None, ""
    entry_head(header)
    print_orders(found["gone"]["words"])
    if state == "erased":
        say("  " + _("to prove that it existed: hamkor prove {id} -o FILE").format(id=found["short"]))


def print_orders(orders: Iterable[ErasureOrderRow]) -> None:
    """Print the time, signer, ground and reason of each order to erase."""
    for order in orders:
        ground = translate(GROUND_DESCRIPTIONS[order["ground"]]) if order["ground"] else _("taken back")
        say_row(f"  {when(order['time_ms'])}  {who_of(order)}  {ground}: {order['reason']}")
