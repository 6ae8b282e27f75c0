"""News for an officer that is not in their inbox: changes to their rights, and what their own unit wrote."""

from collections.abc import Collection

from node.api.calls.members import WhoRequest
from node.api.calls.news import NewsGroup, NewsRequest, NewsRow, NewsStep
from node.api.calls.sealed import UnreadForRequest
from node.api.calls.status import StatusAnswer
from node.api.request import send
from node.app.core.officer_files import last_look, officer_of, public_key_of
from node.app.core.session import Session
from node.app.news.inbox import OfficerInbox, cursor_name, is_worth_reading
from node.app.questions.waiting import own_unit
from node.client import Node
from node.text.access import describe_crossed_change, describe_list_change
from node.text.i18n import _
from node.text.notices import Notice


def certificate_notices(session: Session, node: Node) -> list[Notice]:
    """Warn if the officer's key is uncertified or revoked, before they fill in a form that they cannot sign."""
    officer = officer_of(session)
    if officer is None:
        return []
    chains = send(node, WhoRequest(name=officer[1].public.hex()))
    if any(chain[0]["ended"] for chain in chains):
        return [Notice(_("YOUR KEY WAS REVOKED, so you cannot write."), _("Ask your agency's admin."), is_alarm=True)]
    if any(chain[0]["rank"] != "uncertified" for chain in chains):
        return []
    text = _("YOUR KEY IS NOT CERTIFIED YET, so you cannot write.")
    return [Notice(text, _("To continue: hamkor officer new"), is_alarm=True)]


def reader_list_notices(session: Session, node: Node, status: StatusAnswer, inbox: OfficerInbox) -> list[Notice]:
    """Name the lists of readers that the officer was put on or taken off since they last looked.

    Also name each list in which a change of theirs crossed somebody else's, until that is settled.
    """
    officer = officer_of(session)
    if officer is None:
        return []
    facts = inbox.sealed_facts or send(node, UnreadForRequest(key=officer[1].public, brief=True))
    cursor = last_look(session, cursor_name(status))[0]
    changes = [change for change in facts.get("lists", ()) if change["arrival"] > cursor]
    crossings = [
        crossing
        for crossing in facts.get("crossed_lists", ())
        if officer[1].public.hex() in (crossing["added_by"]["key"], crossing["removed_by"]["key"])
    ]
    return [
        *(Notice(describe_list_change(change), is_alarm=True) for change in changes),
        *(
            Notice("", describe_crossed_change(crossing), is_alarm=True) for crossing in crossings
        ),  # only a command settles it
    ]


def own_unit_news(
    session: Session, node: Node, status: StatusAnswer, since: str, limit: int, shown_ids: Collection[str]
) -> tuple[list[NewsRow], list[NewsGroup]]:
    """Return what the officer wrote from the time `since` on, and the unit's older records that were changed.

    Left out are `shown_ids`, and the records on which others have written, which are in the inbox. New records beyond
    the first `limit` are only counted, in groups.
    """
    unit, officer = own_unit(session, status), officer_of(session)
    author, also = public_key_of(officer) or b"", [*map(bytes.fromhex, shown_ids)]
    answer = send(
        node, NewsRequest(since=since, brief=True, limit=limit, author=author, also=also, **session.purpose())
    )

    def is_in_inbox(row: NewsRow) -> bool:
        entries: list[NewsRow | NewsStep] = [
            *filter(is_worth_reading, row["steps"] or ()),
            *([row] if row["new"] else []),
        ]
        return row["id"] in shown_ids or any(entry["author"]["key"] != author.hex() for entry in entries)

    unit_rows = [row for row in answer["rows"] if unit and row["author"]["unit"] == unit]
    rows = [row for row in unit_rows if not is_in_inbox(row)]
    return rows, answer.get("groups", [])
