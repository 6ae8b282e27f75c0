"""Tell an entry's id from words to search for, where an officer may type either."""

from keys.errors import UsageError
from keys.patterns import ID_PREFIX
from node.api.calls.checkpoints import ReceiptsRequest
from node.api.request import send
from node.app.core.session import Session


def typed_id(session: Session, words: str) -> str | None:
    """Return the words in lower case if an entry's id begins with them, and None otherwise.

    Their form does not decide it: the plate 01a777bc and the phone number 2334455 could be ids too.
    """
    prefix = words.strip().lower()
    if not ID_PREFIX.fullmatch(prefix):
        return None
    try:
        receipts = send(session, ReceiptsRequest(prefix=prefix))  # it reads no content, so nothing is logged
    except UsageError:  # several ids begin so, and the officer is told that when the record is opened
        return prefix
    return None if receipts is None else prefix
