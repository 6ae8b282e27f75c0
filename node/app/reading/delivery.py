"""After an action has written: one sentence on whether other nodes have received it."""

from contextlib import nullcontext

from keys.errors import HamkorError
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
            return await_delivery(open_node, written.ids[-1], written.addressees, wait_s)
    except HamkorError as error:  # The entry is written all the same. If the action failed now, it would be repeated.
        return Notice(_("Saved, but delivery is NOT CONFIRMED: {why}").format(why=translate(error.told)), is_alarm=True)
