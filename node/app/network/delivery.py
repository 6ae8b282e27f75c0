"""After an action has written: one sentence on whether other nodes have received it."""

from collections.abc import Set
from contextlib import nullcontext

from keys.errors import HamkorError
from ledger.search.language.folding import fold
from node.api.calls.members import UnitsRequest, WhoRequest
from node.api.request import send
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.client import Node
from node.client.delivery import WAIT_S, await_delivery
from node.text.i18n import _, translate
from node.text.notices import Notice


def delivery_notice(
    session: Session, written: WriteResult, wait_s: float = WAIT_S, *, node: Node | None = None
) -> Notice:
    """Wait up to `wait_s` for other nodes to confirm the last entry of `written`, and say who has it.

    Pass `node` if it is open already, because the store of a stopped node can be opened only once.
    """
    try:
        with session.node() if node is None else nullcontext(node) as open_node:
            units = _list_units_of(open_node, written.addressees) if written.steps_on else written.addressees
            return await_delivery(open_node, written.ids[-1], units, wait_s)
    except HamkorError as error:  # The entry is written all the same. If the action failed now, it would be repeated.
        return Notice(_("Saved, but delivery is NOT CONFIRMED: {why}").format(why=translate(error.told)), is_alarm=True)


def _list_units_of(node: Node, receivers: Set[str]) -> set[str]:
    """Return the units and agencies that can confirm a step for these receivers.

    An exhibit may be given to a person, for whom their unit confirms, or to a laboratory outside the network.
    """
    rows = send(node, UnitsRequest()) if receivers else []
    places = {fold(name): name for row in rows for name in (row["unit"], *row["agencies"])}
    units = {places[fold(name)] for name in receivers if fold(name) in places}
    for name in (name for name in receivers if name.strip() and fold(name) not in places):
        people = (chain[0] for chain in send(node, WhoRequest(name=name)) if not chain[0]["ended"])
        units |= {person["unit"] or person["agency"] for person in people if fold(person["name"]) == fold(name)}
    return units
