"""`hamkor rekey`: replace the node's key, or with --key an officer's or agency's. The old key can no longer sign."""

import shlex
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import BusyError, HamkorError, KeyFileError, LocalError, UsageError
from keys.files import sync_folder
from keys.keyfile import COSTS, load_key_file, read_cost, read_owner
from keys.mark import Mark, mark_path
from keys.signing import SEED_BYTES, PublicKey, SigningKey
from ledger.compartments.key_repair import draft_missing_keys, list_suppliable_keys
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Ledger, load
from node.api.calls.writing import PrepareRequest
from node.api.request import send
from node.app.core.files import card_path, check_folder_of, read_card, write_key
from node.app.core.interaction import agreed, can_ask
from node.app.core.session import Session
from node.app.enrolment.new_home import NO_PASSPHRASE_COST
from node.app.enrolment.new_key import roles_of
from node.app.reading.store import open_reader
from node.cli.commands.enrol.threshold import is_unanimous
from node.cli.parsing.arguments import Parser, add_passphrase, runs
from node.cli.terminal.output import note, print_json, say
from node.client.sealed_access import fetch
from node.client.writing import write
from node.home import Home
from node.home.layout import dialable, is_alive, refuse_copy
from node.requests.audit_log.journal import ReadingJournal
from node.system.suggested_commands import for_this_node
from node.text.i18n import _
from protocol.card import Card


def declare(parser: Parser) -> None:
    """Declare the arguments of `rekey`."""
    runs(parser, rekey, "hamkor --home /srv/hamkor rekey")
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("the old key file (not needed for a node's key)"))
    parser.add_argument("-o", "--output", metavar="FILE", type=Path, help=_("the key file to create"))
    parser.add_argument(
        "--hand-to",
        metavar="FILE",
        type=Path,
        help=_("an officer's new, certified key; give it access to records that only the old key can read"),
    )
    parser.add_argument(
        "--no-passphrase", action="store_true", help=_("use no passphrase, for a machine that must start unattended")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask for confirmation before retiring a root key"))
    add_passphrase(parser, creates=True)


def rekey(
    session: Session, *, key: Path | None, output: Path | None, hand_to: Path | None, no_passphrase: bool, kdf: str
) -> int:
    """Replace this node's key or the one given with --key, or with --hand-to pass an old key's access to a new one."""
    if hand_to is not None:
        if key is None or output is not None:
            raise UsageError("give both key files: hamkor rekey --key OLD.key --hand-to NEW.key")
        return take_over(session, key, hand_to)
    if (key is None) != (output is None):
        raise UsageError("to replace a key file, give both files: hamkor rekey --key OLD.key -o NEW.key")
    if key and output:
        return _replace_key_file(session, key, output, kdf=kdf)
    return _replace_node_key(session, no_passphrase=no_passphrase, kdf=kdf)


def _replace_node_key(session: Session, *, no_passphrase: bool, kdf: str) -> int:
    """Give the stopped node a new key, and print the commands that certify it and revoke the old one."""
    home = session.home
    refuse_copy(home)
    if is_alive(home):
        raise BusyError("the node is running with the old key; stop it first")
    old_card = _load_card(home.card_path, home.key_path)
    if old_card.rank != "node":
        raise KeyFileError("{file} does not belong to a node", file=home.card_path)
    is_unprotected = no_passphrase or not home.key_path.exists() or read_cost(home.key_path) == NO_PASSPHRASE_COST
    passphrase = b"" if is_unprotected else session.passphrase(old_card.name, new=True, is_optional=True)
    old_signer = _unlock_for_pending_readings(session, home, old_card.name)
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    last_id = _find_last_signed(home, old_card.key, mark_path(home.key_path))
    cost = NO_PASSPHRASE_COST if not passphrase else COSTS[kdf]
    card = replace(old_card, key=signer.public, addresses=dialable(home.settings, signer.public))
    new_key, new_card = home.path / "node.key.new", home.path / "node.card.new"
    for leftover in (new_key, mark_path(new_key), new_card):  # from an interrupted attempt; nobody knows that key
        leftover.unlink(missing_ok=True)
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
            ReadingJournal(home.journal_path, ledger, signer.public, unseal=old_signer.unseal).next()
    return _print_next_steps(session, card, home.key_path, home.card_path, old_card.key, last_id)


def _unlock_for_pending_readings(session: Session, home: Home, name: str) -> SigningKey | None:
    """Return the old key if the journal has readings of sealed records that only it opens, so the new key can log them.

    Return None if there are none, or if the person gives them up.
    """
    try:
        with _open_ledger(home) as ledger:
            count = ReadingJournal(home.journal_path, ledger, None).sealed()
    except HamkorError:  # A missing or damaged store must not prevent a new key.
        return None
    if not count or not home.key_path.exists():
        return None
    if read_cost(home.key_path) != NO_PASSPHRASE_COST:
        if session.passphrase_fd is None and not sys.stdin.isatty():
            note(
                _("{count} readings of sealed records still need the old key to be logged, and will be lost").format(
                    count=count
                )
            )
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


def _replace_key_file(session: Session, old_path: Path, path: Path, *, kdf: str) -> int:
    """Create a new key at `path` for the owner of `old_path`, retire the old one, and print the next steps."""
    old_card = _load_card(card_path(old_path), old_path)
    for new_file in (path, card_path(path)):
        if new_file.exists():
            raise KeyFileError("{file} already exists; nothing was changed: choose another name", file=new_file)
    check_folder_of(path)
    home = None
    with suppress(HamkorError):  # without a home, only the mark says where the old log ends
        home = session.home
    retires = old_card.rank != "agency" or _check_council(home, old_card)
    if retires and old_card.rank == "agency" and not _confirm_root_key(session, old_path):
        note(_("nothing was changed"))
        return 1
    passphrase = session.passphrase(old_card.name, new=True)
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    last_id = _find_last_signed(home, old_card.key, mark_path(old_path))
    card = replace(old_card, key=signer.public)
    write_key(path, signer, passphrase, card, card_path(path), COSTS[kdf])
    if retires:
        _retire(old_path, old_card.key)
    else:
        text = _(
            "There is no node on this machine to check whether the council can replace this root key, so {path} can "
            "still sign. Keep it, and sign nothing with it, until the council has voted."
        )
        note(text.format(path=old_path))
    return _print_next_steps(session, card, path, card_path(path), old_card.key, last_id, is_retired=retires)


def _check_council(home: Home | None, root_card: Card) -> bool:
    """Return True if the other agencies can replace a root key, and False if no ledger here knows that key.

    Raises LocalError if they cannot: retiring the key would then block the council for good.
    """
    council = None
    with suppress(HamkorError):  # a missing or damaged store knows nothing either
        if home is not None:
            with open_reader(home) as ledger:
                council = ledger.authority.council
    if council is None or root_card.key not in council.roots:
        return False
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
    """Ask a person whether a root key should stop signing. A script is not asked."""
    if session.yes or not can_ask():
        return True
    text = _(
        "{path} will stop signing at once, and the new key cannot sign until the other agencies have voted for it."
    )
    note(text.format(path=path))
    return agreed(_("Replace the root key?"), default=False)


def _load_card(card: Path, key_path: Path) -> Card:
    """Return a key's card, or one made from its key file if the card is missing."""
    if card.exists():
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
        if archived.exists():
            raise LocalError("{file} already exists; nothing was changed: choose another name", file=archived)
    if home.key_path.exists():
        _retire(home.key_path, old_key)
    for path, archived in renames:
        if path.exists():
            path.rename(archived)


def _retire(key_path: Path, public: PublicKey) -> None:
    """Change a key's mark so that nothing more can be signed with it."""
    with suppress(HamkorError):  # a damaged mark also prevents signing
        Mark.open(mark_path(key_path), public).retire()


def _find_last_signed(home: Home | None, old_key: PublicKey, mark: Path) -> bytes | None:
    """Return the id of the old key's last entry, according to its mark or its log here, whichever is later."""
    candidates: list[tuple[int, bytes]] = []
    with suppress(HamkorError):
        stored_mark = Mark.open(mark, old_key)
        if stored_mark.seq is not None and stored_mark.id is not None:
            candidates.append((stored_mark.seq, stored_mark.id))
    if home is not None:
        with suppress(HamkorError), open_reader(home) as ledger:
            head = ledger.heads.get(old_key)
            candidates += [(head.size - 1, head.id)] if head.id is not None else []
    return max(candidates)[1] if candidates else None


def _print_next_steps(
    session: Session,
    card: Card,
    path: Path,
    card_file: Path,
    old_key: PublicKey,
    last_id: bytes | None,
    *,
    is_retired: bool = True,
) -> int:
    """Print where the new key is, and the commands that make it replace the old one. Return the exit status."""
    if card.rank == "agency":
        end = last_id.hex() if last_id is not None else "none"
        file = shlex.quote(str(card_file))
        steps = [f"hamkor council propose rekey {card.agency} {file} --last {end} --key ROOT.key"]
    else:
        end = f"--last {last_id.hex()}" if last_id is not None else "--all"
        key_option = f"--key {card.agency}.key"
        steps = [
            f"hamkor certify {shlex.quote(str(card_file))} {key_option}",
            f"hamkor revoke {old_key.hex()} {end} --reason replaced {key_option}",
        ]
    if session.json:
        print_json(
            {
                "key": card.key,
                "key_file": str(path),
                "card": str(card_file),
                "old": old_key,
                "last": last_id,
                "commands": steps,
                "retired": is_retired,
            }
        )
        return 0
    text = (
        _("new key of {name}: {file}; the old key can no longer sign") if is_retired else _("new key of {name}: {file}")
    )
    say(text.format(name=card.name, file=path))
    certifier = _("another agency's council") if card.rank == "agency" else card.agency
    say(_("ask {agency} to run this with its own key file:").format(agency=certifier))
    for step in steps:
        say("  " + (step if card.rank == "agency" else for_this_node(step)))
    if card.rank == "officer":
        say(_("then give the new key access to records sealed for you alone, such as TLP RED:"))
        say(for_this_node("  hamkor rekey ") + shlex.join(["--key", str(session.key_option), "--hand-to", str(path)]))
    return 0


def take_over(session: Session, old_path: Path, path: Path) -> int:
    """Give the new, certified key every secret that the old key opens, by sealing them to it."""
    session.key_owner(old_path, "officer")
    owner = session.key_owner(path, "officer")
    send(session, PrepareRequest(key=owner.public, kind="keys"))  # fails early if the key is not certified
    old_signer, signer = session.signer(old_path)[0], session.signer(path)[0]
    with session.node() as node:
        catalogue, ring = fetch(session.home, node).held, Ring(signer)
        ring.take(catalogue, Ring(old_signer))
        drafts = draft_missing_keys(catalogue, ring, list_suppliable_keys(catalogue, ring), system_entropy)
        ids = write(
            node,
            signer,
            path,
            "keys",
            [(draft.kind, draft.body, ()) for draft in drafts],
            spaces=[draft.space for draft in drafts],
        )
    if session.json:
        print_json({"ids": [entry_id.hex() for entry_id in ids]})
    elif ids:
        say(_("the new key of {name} can now read everything that the old key can").format(name=owner.name))
    else:
        say(_("this node has no records that only the old key of {name} can read").format(name=owner.name))
    return 0
