"""After a command has written: one sentence on whether it was sent (`node/client/delivery.py`)."""

import sys

from keys.errors import HamkorError
from node.client.delivery import WAIT_S, DeliveryNotice, delivery
from node.i18n import _, spoken
from node.render import alarm, note
from node.session import Session


def sending_notice(session: Session, wait_s: float = WAIT_S) -> DeliveryNotice | None:
    """Who has what this session wrote last; None if it wrote nothing since this was asked."""
    entry, units = session.memory.written, session.memory.addressees
    session.memory.written, session.memory.addressees = None, set()
    if entry is None:
        return None
    try:
        with session.node() as node:
            return delivery(node, entry, units, wait_s)
    except HamkorError as error:  # it is written all the same: the command must not fail, or it is typed again
        sentence = _("Saved, but NOT KNOWN to be sent: {why}").format(why=spoken(error.told))
        return DeliveryNotice(sentence, is_alarm=True)


def tell_sent(session: Session) -> None:
    """Print the notice. A program is not kept waiting, and hears only of what it addressed to units."""
    if sys.stderr.isatty():
        notice = sending_notice(session)
    else:
        notice = sending_notice(session, 0) if session.memory.addressees and not session.json else None
    if notice is not None:
        (alarm if notice.is_alarm else note)(notice.sentence)
