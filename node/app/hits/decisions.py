"""Decisions about existing targets: approving those that wait at the desk, and dropping those that are kept.

Each takes two calls, so that the person sees what is affected before confirming it.
"""

from collections.abc import Sequence
from typing import Final

from keys.errors import LocalError, UsageError
from keys.translatable import translatable
from node.api.calls.hits import HitApprovalRow, HitTargetRow
from node.app.core.interaction import can_ask, confirmed, notify
from node.app.core.results import DECLINED, WriteResult
from node.app.core.session import Session
from node.app.hits.queries import read_hits, write_approvals, write_drops
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice

_ID_DIGITS_MIN: Final = 6


def find_approvable(session: Session, node: Node, words: Sequence[str]) -> list[HitApprovalRow]:
    """Return what waits at the desk for this officer's approval: all of it, or the ids and agencies in `words`.

    The officer's own targets are left out, because they need a second person.
    """
    owner, answer = session.key[1], read_hits(session, node, limit=0)
    if not answer.get("at_desk"):
        raise LocalError(
            "{name} does not serve at the desk", name=owner.name, hint=translatable("who does: hamkor desk")
        )
    if not words and not (can_ask() or session.yes):
        raise UsageError(
            "name the ids or agencies that may pass", hint=translatable("or give --yes for all that waits")
        )
    groups = [group for group in answer["waiting"] if not words or any(_is_named(group, word) for word in words)]
    for word in words:
        if not any(_is_named(group, word) for group in groups):
            raise UsageError("nothing that waits is called {word}", word=word, hint=translatable("see: hamkor hits"))
    if any(group.get("own") for group in groups):
        notify(Notice(_("you cannot agree to your own targets: that takes a second person")))
    return [group for group in groups if not group.get("own")]


def approve(session: Session, node: Node, groups: Sequence[HitApprovalRow]) -> WriteResult:
    """Let these targets and questions pass the desk, if the person confirms it."""
    if not confirmed(yes=session.yes):
        return DECLINED.with_notices(Notice(_("nothing was signed")))
    return WriteResult(tuple(write_approvals(session, node, [entry for group in groups for entry in group["ids"]])))


def find_kept_targets(session: Session, node: Node, words: Sequence[str]) -> tuple[list[HitTargetRow], int]:
    """Return the targets that match `words` and are still kept, and the time at which that was so."""
    if not words:
        raise UsageError("say which target: its id, its record's id, or its plate or the like")
    answer = read_hits(session, node, words=" ".join(words))
    now_ms = answer.get("now_ms", 0)
    return [row for row in answer.get("rows", ()) if row["mode"] != "once" and row["until_ms"] > now_ms], now_ms


def drop_targets(session: Session, node: Node, rows: Sequence[HitTargetRow]) -> WriteResult:
    """Stop keeping these targets, if the person confirms it."""
    if not confirmed(yes=session.yes):
        return DECLINED.with_notices(Notice(_("nothing was signed")))
    return WriteResult(tuple(write_drops(session, node, rows)))


def _is_named(group: HitApprovalRow, word: str) -> bool:
    """Return whether `word` begins an id in a group of targets, or is the agency of a group of questions."""
    if not group["name"]:
        return group["agency"] == word
    return len(word) >= _ID_DIGITS_MIN and any(entry_id.hex().startswith(word.lower()) for entry_id in group["ids"])
