"""Replaces the key of a node, a person or an agency, and works out the commands that make the new key count."""

import shlex
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import BusyError, HamkorError, KeyFileError, LocalError, MarkError
from keys.files import delete_durably, sync_folder
from keys.keyfile import COSTS, load_key_file, read_cost, read_owner
from keys.mark import Mark, mark_path
from keys.paths import exists
from keys.signing import SEED_BYTES, PublicKey, SigningKey
from ledger.authority.evaluate import Authority
from ledger.compartments.key_repair import draft_missing_keys, list_suppliable_keys
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Ledger, load
from node.api.calls.writing import PrepareRequest
from node.api.request import send
from node.app.admin.certify import as_certified
from node.app.admin.council import is_unanimous
from node.app.core.files import card_path, check_folder_of, read_card, write_key
from node.app.core.interaction import QuestionKind, accepts, notify
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.enrolment.new_home import NO_PASSPHRASE_COST
from node.app.enrolment.new_key import roles_of
from node.client.sealed_access import fetch_keys
from node.home import Home
from node.home.addresses import dialable
from node.home.layout import is_alive, refuse_copy
from node.requests.readings.journal import ReadingJournal
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import current_prompter
from protocol.card import Card
from protocol.entry import EntryId


@dataclass(frozen=True, slots=True)
class LastSigned:
    """The last entry that a key has signed."""

    seq: int
    id: bytes


@dataclass(frozen=True, slots=True)
class RekeyResult:
    """A new key, and the one that it is to replace."""

    card: Card
    key_file: Path
    card_file: Path
    old_key: PublicKey
    last: LastSigned | None  # None if the old key has signed nothing, or if that cannot be known here
    is_retired: bool = True

    @property
    def commands(self) -> list[str]:
        """The command lines by which the new key replaces the old one. None of them voids what the old key signed."""
        card, file, end = self.card, shlex.quote(str(self.card_file)), ""
        if (last := self.last) is not None:
            end = f" --last {last.seq}:{last.id.hex()}"  # this form also works at a node that lacks the entry
        if card.rank == "agency":
            return [f"hamkor council propose rekey {card.agency} {file}{end} --key ROOT.key"]
        same_person = "" if card.rank == "node" else " --same-person"
        return [
            f"hamkor certify {file}{same_person} --key {card.agency}.key",
            f"hamkor revoke {self.old_key.hex()}{end} --reason replaced --key {card.agency}.key",
        ]


def replace_node_key(session: Session, *, no_passphrase: bool, kdf: str) -> RekeyResult:
    """Give the stopped node a new key."""
    home = session.home
    refuse_copy(home)
    if is_alive(home):
        raise BusyError("the node is running with the old key; stop it first")
    old_card = _load_card(home.card_path, home.key_path)
    if old_card.rank != "node":
        raise KeyFileError("{file} does not belong to a node", file=home.card_path)
    is_unprotected = no_passphrase or not exists(home.key_path) or read_cost(home.key_path) == NO_PASSPHRASE_COST
    passphrase = b"" if is_unprotected else session.passphrase(old_card.name, new=True, is_optional=True)
    old_signer = _unlock_for_pending_readings(session, home, old_card.name)
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    last = _find_last_signed(home, old_card.key, mark_path(home.key_path))
    cost = NO_PASSPHRASE_COST if not passphrase else COSTS[kdf]
    card = replace(_update_card(home, old_card), key=signer.public, addresses=dialable(home.settings, signer.public))
    new_key, new_card = home.path / "node.key.new", home.path / "node.card.new"
    delete_durably(new_key, mark_path(new_key), new_card)  # from an interrupted attempt; nobody knows that key
    # Whatever can fail comes before the old key is retired.
    write_key(new_key, signer, passphrase, card, new_card, cost)
    _archive_old_key(home, old_card.key)
    for source, destination in (
        (mark_path(new_key), home.mark_path),
        (new_card, home.card_path),
        (new_key, home.key_path),
    ):
        source.rename(destination)
    sync_folder(home.path)
    if old_signer is not None:
        with _open_ledger(home) as ledger:
            ReadingJournal(home.journal_path, ledger, signer.public, unseal=old_signer.unseal).follow_new_key()
    return RekeyResult(card, home.key_path, home.card_path, old_card.key, last)


def _unlock_for_pending_readings(session: Session, home: Home, name: str) -> SigningKey | None:
    """Return the old key if the journal has readings of sealed records that only it opens, so the new key can log them.

    Return None if there are none, or if the person gives them up.
    """
    try:
        with _open_ledger(home) as ledger:
            count = ReadingJournal(home.journal_path, ledger, None).sealed()
    except HamkorError:  # A missing or damaged store must not prevent a new key.
        return None
    if not count or not exists(home.key_path):
        return None
    if read_cost(home.key_path) != NO_PASSPHRASE_COST:
        if session.passphrase_fd is None and not current_prompter().can_ask_passphrase():
            text = _("{count} readings of sealed records still need the old key to be logged, and will be lost")
            notify(Notice(text.format(count=count)))
            return None
        prompt = _("the old key of {name}, to log {count} readings of sealed records (Enter discards them)")
        with session.hidden_typing():
            passphrase = session.passphrase(prompt.format(name=name, count=count))
            return load_key_file(home.key_path, passphrase)[0] if passphrase else None
    return load_key_file(home.key_path, b"")[0]


@contextmanager
def _open_ledger(home: Home) -> Iterator[Ledger]:
    storage = home.open_store()
    try:
        yield load(storage)
    finally:
        storage.close()


def replace_key_file(session: Session, old_path: Path, path: Path, *, kdf: str) -> RekeyResult | None:
    """Create a new key at `path` for the owner of `old_path`, and retire the old one. None if the person declines."""
    old_card = _load_card(card_path(old_path), old_path)
    for new_file in (path, card_path(path)):
        if exists(new_file):
            raise KeyFileError("{file} already exists; nothing was changed: choose another name", file=new_file)
    check_folder_of(path)
    home = None
    with suppress(HamkorError):  # without a home, only the mark says where the old log ends
        home = session.home
    retires = old_card.rank != "agency" or _check_council(home, old_card)
    if retires and old_card.rank == "agency" and not _confirm_root_key(session, old_path):
        return None
    passphrase = session.passphrase(old_card.name, new=True)
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    last = _find_last_signed(home, old_card.key, mark_path(old_path))
    card = replace(_update_card(home, old_card), key=signer.public)
    write_key(path, signer, passphrase, card, card_path(path), COSTS[kdf])
    if retires:
        _retire(old_path, old_card.key)
    else:
        text = _(
            "There is no node on this machine to check whether the council can replace this root key, so {path} can "
            "still sign. Keep it, and sign nothing with it, until the council has voted."
        )
        notify(Notice(text.format(path=old_path)))
    return RekeyResult(card, path, card_path(path), old_card.key, last, is_retired=retires)


def _check_council(home: Home | None, root_card: Card) -> bool:
    """Return True if the other agencies can replace a root key, and False if no ledger here knows that key.

    Raises LocalError if they cannot: retiring the key would then block the council for good.
    """
    authority = _read_authority(home)
    if authority is None or root_card.key not in authority.council.roots:
        return False
    council = authority.council
    if is_unanimous(council.threshold, len(council.members)):
        raise LocalError(
            "the council needs {count} of {count} agencies, and {agency} has no vote on its own key, so a new root key "
            "could never be approved. Nothing was changed. First admit another agency or lower the threshold: "
            "hamkor council propose",
            count=len(council.members),
            agency=root_card.agency,
        )
    return True


def _confirm_root_key(session: Session, path: Path) -> bool:
    """Ask a person whether a root key should stop signing."""
    text = _(
        "{path} will stop signing at once, and the new key cannot sign until the other agencies have voted for it."
    )
    notify(Notice(text.format(path=path)))
    return accepts(session, QuestionKind.CONFIRMATION, _("Replace the root key?"))


def _load_card(card: Path, key_path: Path) -> Card:
    """Return a key's card, or one made from its key file if the card is missing."""
    if exists(card):
        return read_card(card)
    owner = read_owner(key_path)
    return Card(owner.rank, owner.public, owner.name, owner.agency, owner.unit, roles_of(owner.rank, ()))


def _archive_old_key(home: Home, old_key: PublicKey) -> None:
    """Rename the old key, mark and card. The mark is retired first, so that the key can sign nothing more."""
    archived_key = home.path / f"node.key.{old_key.hex()[:12]}"
    renames = (
        (home.key_path, archived_key),
        (home.mark_path, mark_path(archived_key)),
        (home.card_path, home.path / f"node.card.{old_key.hex()[:12]}"),
    )
    for _path, archived in renames:
        if exists(archived):
            raise LocalError("{file} already exists; nothing was changed: choose another name", file=archived)
    if exists(home.key_path):
        _retire(home.key_path, old_key)
    for path, archived in renames:
        if exists(path):
            path.rename(archived)


def _retire(key_path: Path, public: PublicKey) -> None:
    """Change a key's mark so that nothing more can be signed with it."""
    with suppress(HamkorError):  # a damaged mark also prevents signing
        Mark.open(mark_path(key_path), public).retire()


def _read_authority(home: Home | None) -> Authority | None:
    """Return the authority at a home, or None if there is no home or its store cannot be read."""
    if home is not None:
        with suppress(HamkorError), open_reader(home) as ledger:
            return ledger.authority
    return None


def _update_card(home: Home | None, card: Card) -> Card:
    """Return a card with the rank, name, unit and roles that its key has now, so that a new key undoes no change."""
    authority = _read_authority(home)
    return card if authority is None else as_certified(authority, card)


def _find_last_signed(home: Home | None, old_key: PublicKey, mark_file: Path) -> LastSigned | None:
    """Return the old key's last entry according to its mark, or None unless the mark can be trusted for that.

    A mark that is missing, was copied or is behind the log says nothing: other nodes may hold more.
    """
    try:
        mark = Mark.open(mark_file, old_key)
        if mark.seq is None or mark.id is None:
            return None
        mark.check(mark.seq + 1, mark.id)
    except MarkError:
        return None
    held_entries: list[tuple[int, EntryId]] = []
    if home is not None:
        with suppress(HamkorError), open_reader(home) as ledger:
            held_entries = ledger.ids_at(old_key, [mark.seq, mark.seq + 1])
    return LastSigned(mark.seq, mark.id) if held_entries in ([], [(mark.seq, mark.id)]) else None


def hand_over_keys(session: Session, old_path: Path, path: Path) -> list[EntryId]:
    """Give the new, certified key every secret that the old key opens, by sealing them to it."""
    session.key_owner(old_path, "officer")
    owner = session.key_owner(path, "officer")
    send(session, PrepareRequest(key=owner.public, kind="keys"))  # fails early if the key is not certified
    old_signer, signer = session.signer(old_path)[0], session.signer(path)[0]
    with session.node() as node:
        catalogue, ring = fetch_keys(session.home, node).held, Ring(signer)
        ring.take(catalogue, Ring(old_signer))
        drafts = draft_missing_keys(catalogue, ring, list_suppliable_keys(catalogue, ring), system_entropy)
        bodies = [(draft.kind, draft.body, ()) for draft in drafts]
        return session.sign(node, signer, path, "keys", bodies, spaces=[draft.space for draft in drafts])
