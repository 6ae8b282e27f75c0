"""Decisions about existing targets: approving those that wait at the desk, and dropping or renewing kept ones.

Each takes two calls, so that the person sees what is affected before confirming it.
"""

from collections.abc import Sequence
from typing import NamedTuple

from keys.errors import LocalError, UsageError
from keys.translatable import translatable
from ledger.hits.forms import forms_of, list_texts
from ledger.hits.keeping import TargetChanges, count_room, list_standing, withdraw
from ledger.hits.papers import OwnTarget
from ledger.hits.renewal import list_undecided, renew
from node.api.calls.hits import ID_DIGITS_MIN, HitApprovalRow, HitTargetRow
from node.api.incomplete import Claim
from node.app.core.interaction import can_ask, confirmed, notify
from node.app.core.results import DECLINED, WriteResult
from node.app.core.session import Session
from node.app.hits.keeping import describe_changes
from node.app.hits.queries import open_targets, read_hits, write_approvals, write_changes_of_targets
from node.client import Node
from node.text.formatting import abbreviate_list, when
from node.text.i18n import _
from node.text.notices import Notice
from protocol.hit import KEEP, Selector
from protocol.limits import KEPT_MS


class KeptTargets(NamedTuple):
    """The kept targets that some words name, at one time."""

    words: str
    rows: list[HitTargetRow]
    now_ms: int


def find_approvable(session: Session, node: Node, words: Sequence[str]) -> list[HitApprovalRow]:
    """Return what waits at the desk for this officer's approval: all of it, or the ids and agencies in `words`.

    The officer's own targets are left out, because they need a second person.
    """
    owner, answer = session.key[1], read_hits(session, node, limit=0, with_marked=True)
    if not answer.get("at_desk"):
        raise LocalError(
            "{name} is not a member of the desk", name=owner.name, hint=translatable("to see its members: hamkor desk")
        )
    if not words and not (can_ask() or session.yes):
        raise UsageError(
            "name the ids or agencies to approve", hint=translatable("or give --yes to approve everything pending")
        )
    groups = answer["waiting"]
    if words:
        groups = [group for group in groups if any(_is_named(group, word) for word in words)]
    for word in words:
        if not any(_is_named(group, word) for group in groups):
            raise UsageError(
                "nothing pending approval matches {word}", word=word, hint=translatable("see: hamkor hits")
            )
    if any(group.get("own") for group in groups):
        notify(Notice(_("you cannot approve your own targets: a second person must do that")))
    return [group for group in groups if not group.get("own")]


def approve(session: Session, node: Node, groups: Sequence[HitApprovalRow]) -> WriteResult:
    """Let these targets and questions pass the desk, if the person confirms it."""
    if agencies := ", ".join(group["agency"] for group in groups if not group["name"]):
        text = _(
            "Each target that {agencies} watches also lets that desk find out whether your agency has asked about it "
            "since your desk's key was created, and you are not told. Approve only requests that you expect."
        )
        notify(Notice(text.format(agencies=agencies)))
    if not confirmed(yes=session.yes):
        return DECLINED.with_notices(Notice(_("nothing was signed")))
    return WriteResult(tuple(write_approvals(session, node, [entry for group in groups for entry in group["ids"]])))


def find_kept_targets(session: Session, node: Node, words: Sequence[str]) -> KeptTargets:
    """Return the targets that match `words` and are still kept, or have ended without anybody's decision."""
    if not words:
        raise UsageError("name the target: give its id, its record's id, or a value such as its plate")
    return _find_targets(session, node, " ".join(" ".join(words).split()))


def find_targets_to_renew(session: Session, node: Node, words: Sequence[str]) -> KeptTargets:
    """Do as `find_kept_targets` does. Without words, return all targets that end within a month or have ended."""
    return find_kept_targets(session, node, words) if words else _find_targets(session, node, "")


def _find_targets(session: Session, node: Node, text: str) -> KeptTargets:
    answer = read_hits(session, node, words=text, review=True, with_marked=True)
    node.coverage.claims(Claim.MATCHES)
    now_ms, ending_ids = answer.get("now_ms", 0), {row["id"] for row in answer.get("ending", ())}
    rows = [row for row in answer.get("rows", ()) if row["id"] in ending_ids or (text and _is_kept(row, now_ms))]
    return KeptTargets(text, rows, now_ms)


def renew_targets(session: Session, node: Node, kept: KeptTargets) -> WriteResult:
    """Keep these targets for another term from today, if the person confirms it."""
    opened_targets = open_targets(session, node)
    if opened_targets is None:
        return DECLINED
    papers, ids = opened_targets.clerk.papers, {bytes.fromhex(row["id"]) for row in kept.rows}
    targets = [target for target in papers.targets.values() if target.id in ids]
    undecided = [*opened_targets.records.list_undecided(papers, targets)]
    room = count_room(papers, session.officer.name, kept.now_ms)
    changes = renew(papers, undecided, room, kept.now_ms)
    # A node that cannot read a record would go on listing what the record no longer names.
    for target, selectors in list_undecided(papers, targets):
        unnamed = [selector for selector in selectors if selector not in changes.added]
        if unnamed and papers.until_ms(target) <= kept.now_ms:
            changes.drop.append(target)
            changes.removed += unnamed
    if not (changes.write or changes.drop):
        return DECLINED.with_notices(Notice(_("no watched target matches these words")))
    if not confirmed(yes=session.yes):
        return DECLINED.with_notices(Notice(_("nothing was signed")))
    result = WriteResult(tuple(write_changes_of_targets(session, node, changes)))
    notices = describe_changes(changes, is_marked=any(row.get("masked") for row in kept.rows))
    if any(new.body.mode == KEEP for new in changes.write):  # a silent one waits for a second person
        notices.append(Notice(_("Watched until {day}").format(day=when(kept.now_ms + KEPT_MS)[:10])))
    if sum(len(new.body.selectors) for new in changes.write if new.body.mode == KEEP) > room:
        text = _("That is more than you may ask in a day. The rest waits for later days, or for your desk.")
        notices.append(Notice(text, command="hamkor hits --agree"))
    return result.with_notices(*notices)


def drop_targets(session: Session, node: Node, kept: KeptTargets) -> WriteResult:
    """Stop keeping what the words name, if the person confirms it: a whole target by its id, or else one selector."""
    changes = _plan_drop(session, node, kept)
    is_masked = any(row.get("masked") for row in kept.rows)
    if rest := list_texts(selector for new in changes.write for selector in new.body.selectors):
        notify(
            Notice(
                _("The rest will be watched for another 180 days, from today: {what}").format(
                    what=abbreviate_list(rest)
                )
            )
        )
    if (changes.write or changes.drop) and not confirmed(yes=session.yes):
        return DECLINED.with_notices(Notice(_("nothing was signed")))
    ids = write_changes_of_targets(session, node, changes)
    result = DECLINED if changes.deferred or not ids else WriteResult(tuple(ids))
    return result.with_notices(*describe_changes(changes, is_marked=is_masked))


def _plan_drop(session: Session, node: Node, kept: KeptTargets) -> TargetChanges:
    decrypted_targets = open_targets(session, node)
    if decrypted_targets is None:
        return TargetChanges()
    papers, forms, ids = (
        decrypted_targets.clerk.papers,
        forms_of(kept.words),
        {bytes.fromhex(row["id"]) for row in kept.rows},
    )
    selectors = (selector for target in papers.targets.values() for selector in target.body.selectors)
    named_texts = {selector.text for selector in selectors if not forms.isdisjoint(selector.forms)}

    def is_named(selector: Selector) -> bool:
        return selector.text == kept.words or selector.text in named_texts

    def is_wanted(target: OwnTarget, selector: Selector) -> bool:
        return target.id not in ids or (any(map(is_named, target.body.selectors)) and not is_named(selector))

    room = count_room(papers, session.officer.name, kept.now_ms)
    ended = [
        target for target in papers.targets.values() if target.id in ids and papers.until_ms(target) <= kept.now_ms
    ]
    return withdraw(papers, [*ended, *list_standing(papers, kept.now_ms)], is_wanted, room)


def _is_kept(row: HitTargetRow, now_ms: int) -> bool:
    return row["mode"] != "once" and row["until_ms"] > now_ms


def _is_named(group: HitApprovalRow, word: str) -> bool:
    """Return whether `word` begins an id in a group of targets, or is the agency of a group of questions."""
    if not group["name"]:
        return group["agency"] == word
    return len(word) >= ID_DIGITS_MIN and any(entry_id.hex().startswith(word.lower()) for entry_id in group["ids"])
