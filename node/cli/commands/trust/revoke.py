"""`hamkor revoke`: revoke a key: its entries after a chosen one become void."""

from pathlib import Path

from keys.errors import UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import moved, why_not_revoke, with_acts
from node.app.core.input_errors import misuse
from node.app.core.interaction import confirmed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.cli.commands.trust.council import (
    NoEffectError,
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
    """The arguments of `revoke`."""
    runs(parser, revoke, "hamkor revoke tosheva --last 3fa9c1d --reason 'laptop stolen at Denov' --key scc.key")
    parser.add_argument("name", metavar="KEY_OR_NAME")
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument(
        "--last", metavar="ENTRY", help=_("the last entry that counts (default: the last of its log held here)")
    )
    one_of.add_argument("--all", action="store_true", help=_("no entry of it counts"))
    parser.add_argument("--reason", required=True, help=_("why, for everybody to read"))
    add_agency_key(parser, _("the agency's root key, or an admin's"))


def revoke(session: Session, *, name: str, last: str | None, all_: bool, reason: str, key: Path) -> int:
    """`revoke`: says what becomes void, asks, signs. Refuses what would change nothing."""
    actor_key = read_owner(key).public
    with open_reader(session.home) as ledger:
        subject = key_named(ledger, name)
        seq, last_id = _cutoff(ledger, subject, all_=all_, last=last)
        with misuse():
            act = Revoke(subject.key, seq, last_id, reason)
            body = encode_act(act)
        why = why_not_revoke(ledger, ledger.authority.of(actor_key), act)
        if why is not None:
            raise NoEffectError(why)
        after = with_acts(ledger, [(actor_key, act)])
        losses, back = [moved_view(ledger, row) for row in moved(ledger, after)], returning_view(ledger, after)
        log = ledger.log(subject.key)
        endorses = log is not None and log.forked_at is not None and last_id is not None and seq >= log.forked_at
    if not session.json:
        where = _("nothing counts") if last_id is None else _("counts up to entry {seq}").format(seq=seq)
        say(
            _("{name} ({rank}, {agency}), key {key}: {where}").format(
                name=subject.name, rank=subject.rank, agency=subject.agency, key=subject.key.hex()[:12], where=where
            )
        )
        if endorses:
            say(_("its log is forked: this endorses the branch of that entry, and the other becomes void"))
        say_moved(losses)
        say_returning(back)
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return 1
    signer, _owner = session.unlock(key, "agency", "admin")
    with session.node() as node:
        known = session.sign(node, signer, key, "act", [("act", body, ())])[0]
    if session.json:
        print_json(
            {
                "id": known,
                "subject": subject.key,
                "seq": seq,
                "last": last_id,
                "endorses": endorses,
                "changes": losses,
                "would_return": back,
            }
        )
        return 0
    say(f"{known.hex()[:12]}  " + _("{name} can no longer write with that key").format(name=subject.name))
    say(_("That key still opens what was sealed for it: hamkor stolen {key}").format(key=subject.key.hex()[:12]))
    if subject.rank == "node":
        say(_("the node makes a new key (hamkor rekey); then: hamkor certify NEW.card --key {key}").format(key=key))
    else:
        say(
            _("a new key: hamkor rekey --key OLD.key -o NEW.key; then: hamkor certify NEW.card --key {key}").format(
                key=key
            )
        )
    print_delivery(session, WriteResult((known,)))
    return 0


def key_named(ledger: Ledger, name: str) -> Standing:
    """The key that is meant; of several with one name, the one that still writes."""
    return one_standing(ledger.authority, name, prefer_open=True)


def _cutoff(ledger: Ledger, subject: Standing, *, last: str | None, all_: bool) -> tuple[int, EntryId | None]:
    """(seq, id) of the last entry that is to count. Raises UsageError where a fork leaves that open."""
    if all_:
        return 0, None
    log = ledger.log(subject.key)
    forked_at = log.forked_at if log is not None else None
    if last:
        if forked_at is not None and (proved := _entry_in_proof(ledger, subject.key, last)) is not None:
            return forked_at, proved
        entry = entry_of(ledger, subject.key, last)
        return entry.seq, entry.id
    if forked_at is not None:
        below = ledger.ids_at(subject.key, [forked_at - 1])
        raise UsageError(
            "the log of {name} forks at entry {seq}: say with --last which entry is the last to count: "
            "{below} (below"
            " the fork), or one on the branch that is right, of {branches}",
            name=subject.name,
            seq=forked_at,
            below=below[0][1].hex()[:12] if below else "-",
            branches=", ".join(known.hex()[:12] for known in _branches(ledger, subject.key)),
        )
    return (log.size - 1, log.id) if log is not None and log.size else (0, None)


def _branches(ledger: Ledger, key: PublicKey) -> list[EntryId]:
    """The two entries at the fork, and the last that is held on the branch that the log follows."""
    proof = ledger.fork(key)
    found = [entry_id(*side) for side in (proof.first, proof.second)] if proof is not None else []
    log = ledger.log(key)
    tip = ledger.ids_at(key, [log.held - 1]) if log is not None else []
    return list(dict.fromkeys([*found, *(known for _seq, known in tip)]))


def _entry_in_proof(ledger: Ledger, key: PublicKey, prefix: str) -> EntryId | None:
    """An entry at the fork that only its proof names."""
    proof = ledger.fork(key)
    sides = [entry_id(*side) for side in (proof.first, proof.second)] if proof is not None else []
    return next((known for known in sides if known.hex().startswith(prefix.lower())), None)
