"""`hamkor revoke`: revoke a key. Its entries after a chosen one become void."""

from pathlib import Path

from keys.errors import UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import moved, why_not_revoke, with_acts
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import confirmed, notify
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.app.records.returning import describe_voiding, request_for_voiding
from node.cli.commands.trust.council import (
    NoEffectError,
    describe_cutoff,
    entry_of,
    moved_view,
    returning_view,
    say_moved,
    say_returning,
)
from node.cli.parsing.arguments import Parser, add_agency_key, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.views.written import print_delivery
from node.requests.views.key_lookup import one_standing
from node.text.i18n import _
from protocol.acts import Revoke, encode_act
from protocol.entry import EntryId, entry_id


def declare(parser: Parser) -> None:
    """Declare the arguments of `revoke`."""
    runs(parser, revoke, "hamkor revoke tosheva --last 3fa9c1d --reason 'laptop stolen at Denov' --key scc.key")
    parser.add_argument("name", metavar="KEY_OR_NAME")
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument(
        "--last",
        metavar="ENTRY",
        help=_("the last entry that stays valid (default: the key's latest entry on this node)"),
    )
    one_of.add_argument("--all", action="store_true", help=_("make all of the key's entries void"))
    parser.add_argument("--reason", required=True, help=_("the reason; every agency can read it"))
    add_agency_key(parser, _("the agency's root key, or an admin's"))


def revoke(session: Session, *, name: str, last: str | None, all_: bool, reason: str, key: Path) -> int:
    """Print what would become void, ask, and sign. A revocation that would change nothing is refused."""
    actor_key = read_owner(key).public
    with open_reader(session.home) as ledger:
        subject = find_key_by_name(ledger, name)
        seq, last_id = _choose_cutoff(ledger, subject, all_=all_, last=last)
        with as_usage_error():
            act = Revoke(subject.key, seq, last_id, reason)
            body = encode_act(act)
        refusal = why_not_revoke(ledger, ledger.authority.of(actor_key), act)
        if refusal is not None:
            raise NoEffectError(refusal)
        new_authority = with_acts(ledger, [(actor_key, act)])
        losses, reinstated = (
            [moved_view(ledger, row) for row in moved(ledger, new_authority)],
            returning_view(ledger, new_authority),
        )
        voiding = request_for_voiding(ledger, new_authority)
        log = ledger.log(subject.key)
        endorses = log is not None and log.forked_at is not None and last_id is not None and seq >= log.forked_at
    if not session.json:
        extent = describe_cutoff(last_id)
        say(
            _("{name} ({rank}, {agency}), key {key}: {where}").format(
                name=subject.name, rank=_(subject.rank), agency=subject.agency, key=subject.key.hex()[:12], where=extent
            )
        )
        if endorses:
            say(_("the key's log is forked: the branch with that entry stays valid, and the other becomes void"))
        say_moved(losses)
        say_returning(reinstated)
    for notice in describe_voiding(session, voiding):
        notify(notice)
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    signer, _owner = session.unlock(key, "agency", "admin", signs="act")
    with session.node() as node:
        act_id = session.sign(node, signer, key, "act", [("act", body, ())])[0]
    if session.json:
        print_json(
            {
                "id": act_id,
                "subject": subject.key,
                "seq": seq,
                "last": last_id,
                "endorses": endorses,
                "changes": losses,
                "would_return": reinstated,
            }
        )
        return 0
    say(f"{act_id.hex()[:12]}  " + _("{name} can no longer write with that key").format(name=subject.name))
    say(
        _("That key can still decrypt records sealed for it; see: hamkor stolen {key}").format(
            key=subject.key.hex()[:12]
        )
    )
    if reason != "replaced":  # the reason that `rekey` and `restore` suggest, once the new key exists
        say(_advise_new_key(subject).format(key=key, rekey="hamkor rekey"))
    print_delivery(session, WriteResult((act_id,)))
    return 0


def _advise_new_key(subject: Standing) -> str:
    """Return how to replace a revoked key, with placeholders for the owner's command and the certifier's key file."""
    if subject.rank == "node":
        return _(
            "if that node is still in use, create a new key on it ({rekey}); then: hamkor certify NEW.card --key {key}"
        )
    return _("create a new key: {rekey} --key OLD.key -o NEW.key; then: hamkor certify NEW.card --key {key}")


def find_key_by_name(ledger: Ledger, name: str) -> Standing:
    """Return the key that has this name or these digits.

    Of several with one name, return the one that is not revoked.
    """
    return one_standing(ledger.authority, name, prefer_open=True)


def _choose_cutoff(ledger: Ledger, subject: Standing, *, last: str | None, all_: bool) -> tuple[int, EntryId | None]:
    """Return (seq, id) of the last entry that is to count.

    Raises UsageError if the log is forked and none was named.
    """
    if all_:
        return 0, None
    log = ledger.log(subject.key)
    forked_at = log.forked_at if log is not None else None
    if last:
        if forked_at is not None and (fork_entry_id := _find_in_fork_proof(ledger, subject.key, last)) is not None:
            return forked_at, fork_entry_id
        entry = entry_of(ledger, subject.key, last)
        return entry.seq, entry.id
    if forked_at is not None:
        before_fork = ledger.ids_at(subject.key, [forked_at - 1])
        raise UsageError(
            "the log of {name} forks at entry {seq}. Choose the last valid entry with --last: either {below} (before "
            "the fork), or an entry on the correct branch: {branches}",
            name=subject.name,
            seq=forked_at,
            below=before_fork[0][1].hex()[:12] if before_fork else "-",
            branches=", ".join(branch_id.hex()[:12] for branch_id in _list_branch_entries(ledger, subject.key)),
        )
    return (log.size - 1, log.id) if log is not None and log.size else (0, None)


def _list_branch_entries(ledger: Ledger, key: PublicKey) -> list[EntryId]:
    """Return the ids of the two entries at the fork, and of the last one on the branch that the log follows."""
    proof = ledger.fork(key)
    fork_ids = [entry_id(*side) for side in (proof.first, proof.second)] if proof is not None else []
    log = ledger.log(key)
    tip = ledger.ids_at(key, [log.held - 1]) if log is not None else []
    return list(dict.fromkeys([*fork_ids, *(tip_id for _seq, tip_id in tip)]))


def _find_in_fork_proof(ledger: Ledger, key: PublicKey, prefix: str) -> EntryId | None:
    """Return the id of one of the two entries in the fork's proof if it begins with `prefix`.

    It may not be stored here.
    """
    proof = ledger.fork(key)
    sides = [entry_id(*side) for side in (proof.first, proof.second)] if proof is not None else []
    return next((side_id for side_id in sides if side_id.hex().startswith(prefix.lower())), None)
