"""Shows each notice about the next write only once, although a form checks that write several times."""

from collections.abc import Iterable

from node.app.core.interaction import notify
from node.app.core.session import Session
from node.text.notices import Notice


def notify_once(session: Session, notices: Iterable[Notice]) -> None:
    """Show what has not been shown yet of the next write. An action can so give a rule's warning before it asks."""
    new_notices = [notice for notice in notices if notice.text not in session.writing.shown]
    for notice in new_notices:
        notify(notice)
        session.writing.shown.add(notice.text)
