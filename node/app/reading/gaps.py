"""Notices about what an answer leaves out, so that nobody takes a short or empty list as the whole truth."""

from collections.abc import Iterable, Sequence

from node.api.calls.rows import Maskable, SealedCoverage, SilentNode
from node.api.request import send
from node.client import Node
from node.text.access import describe_awaited_keys
from node.text.formatting import last_heard
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import current_prompter
from protocol import list_limits


def unread_notices(answer: SealedCoverage, *, is_list: bool = False) -> list[Notice]:
    """Say how many sealed entries could not be searched, and why. With `is_list`, the person searched for nothing."""
    notices = []
    unread = answer.get("sealed_unread") or 0
    if awaited := answer.get("keys_awaited"):
        notices.append(Notice(describe_awaited_keys(awaited)))
        unread -= awaited["count"]
    if unread > 0 and answer.get("must_run"):
        text = _("sealed entries: {count}; start the node to decrypt those addressed to it")
        notices.append(Notice(text.format(count=unread), command="hamkor run"))
    elif unread > 0 and is_list:
        text = _("this list leaves out what cannot be decrypted here (sealed entries of all types: {count})")
        notices.append(Notice(text.format(count=unread)))
    elif unread > 0:
        notices.append(Notice(_("sealed for others, and not searched: {count}").format(count=unread)))
    return notices


def left_out_notices(count: int) -> list[Notice]:
    """Say how many marked records took no part in an answer, because no purpose was given."""
    text = _("marked records left out of this answer: {count}").format(count=count)
    return [Notice(text, _("add --why TEXT to include them"))] if count else []


def masked_notices(rows: Iterable[Maskable]) -> list[Notice]:
    """Say how many rows are marked, and therefore listed without their content."""
    count = sum(1 for row in rows if row.get("masked"))
    text = _("marked, and shown without their content: {count}").format(count=count)
    return [Notice(text, _("add --why TEXT to see the content"))] if count else []


def nothing_notice(node: Node, *, awaits_keys: bool = False) -> Notice:
    """Say that nothing was found, and whether that is in doubt because of the index, missing keys or a stopped node."""
    if awaits_keys or node.coverage.is_partial:
        return Notice(_("nothing found in the records that could be searched"))
    return Notice(_("nothing on record here") if node.running else _("nothing on record here; the node is stopped"))


def not_found_notices(node: Node) -> list[Notice]:
    """Say that nothing was found, and which nodes are not heard from. It costs a request for the status."""
    unheard = unheard_nodes(node)
    return [nothing_notice(node), *unheard_notices(unheard, is_brief=current_prompter().is_person())]


def unheard_nodes(node: Node) -> Sequence[SilentNode]:
    """Return the nodes from which a running node has no current news."""
    from node.api.calls.status import StatusRequest  # imported late: a search gets these nodes with its answer

    return send(node, StatusRequest()).get("not_heard") or () if node.running else ()


def unheard_notices(nodes: Sequence[SilentNode], *, is_brief: bool = False) -> list[Notice]:
    """Say which nodes are not heard from, and since when. With `is_brief`, many nodes share one line."""
    if is_brief and len(nodes) > list_limits.UNHEARD_NODES:
        names = ", ".join(sorted(node["name"] for node in nodes))
        return [Notice("  " + _("no connection to {names}").format(names=names), command="hamkor peers")]
    return [Notice("  " + last_heard(node)) for node in nodes]
