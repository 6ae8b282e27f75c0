"""`hamkor rekey`: replace the node's key, or with --key an officer's or agency's; the old one stops signing."""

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
from ledger.compartments.key_repair import help_out, lacks_now
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Ledger, load
from node.app.core.files import card_path, read_card, write_key
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.cli.commands.enrol.cards import roles_of
from node.cli.commands.enrol.new_node import NO_PASSPHRASE_COST
from node.cli.parsing.arguments import Parser, add_passphrase, runs
from node.cli.terminal.output import note, print_json, say
from node.client.sealed_access import fetch
from node.client.writing import write
from node.home import Home
from node.home.layout import dialable, is_alive
from node.requests.audit_log.journal import ReadingJournal
from node.text.i18n import _
from protocol.card import Card


def declare(parser: Parser) -> None:
    """The arguments of `rekey`."""
    runs(parser, rekey, "hamkor --home /srv/hamkor rekey")
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("the old key file, where it is not a node's"))
    parser.add_argument("-o", "--output", metavar="FILE", type=Path, help=_("the key file to make"))
    parser.add_argument(
        "--hand-to",
        metavar="FILE",
        type=Path,
        help=_("an officer's new, certified key, which gets access to what only the old one opens"),
    )
    parser.add_argument("--no-passphrase", action="store_true", help=_("for a machine that must start unattended"))
    add_passphrase(parser, creates=True)


def rekey(
    session: Session, *, key: Path | None, output: Path | None, hand_to: Path | None, no_passphrase: bool, kdf: str
) -> int:
    """`rekey`: replace this node's key, or the key given with --key."""
    if hand_to is not None:
        if key is None or output is not None:
            raise UsageError("give both key files: hamkor rekey --key OLD.key --hand-to NEW.key")

        return take_over(session, key, hand_to)
    if (key is None) != (output is None):
        raise UsageError("for a key file give both: hamkor rekey --key OLD.key -o NEW.key")
    return (
        _of_file(session, key, output, kdf=kdf)
        if key and output
        else _of_node(session, no_passphrase=no_passphrase, kdf=kdf)
    )


def _of_node(session: Session, *, no_passphrase: bool, kdf: str) -> int:
    home = session.home
    if is_alive(home):
        raise BusyError("the node runs with the old key; stop it first")
    old = _card_of(home.card_path, home.key_path)
    if old.rank != "node":
        raise KeyFileError("{file} does not belong to a node", file=home.card_path)
    free = not home.key_path.exists() or read_cost(home.key_path) == NO_PASSPHRASE_COST
    secret = b"" if free or no_passphrase else session.passphrase(old.name, new=True, is_optional=True)
    before = _for_readings(session, home, old.name)
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    last = _last_signed(home, old.key, mark_path(home.key_path))
    cost = NO_PASSPHRASE_COST if not secret else COSTS[kdf]
    card = replace(old, key=signer.public, addresses=dialable(home.settings, signer.public))
    new_key, new_card = home.path / "node.key.new", home.path / "node.card.new"
    for left in (new_key, mark_path(new_key), new_card):  # of a try that was cut short: nothing knows that key
        left.unlink(missing_ok=True)
    write_key(new_key, signer, secret, card, new_card, cost)  # what can fail comes before the old key ends
    _put_aside(home, old.key)
    for made, name in ((mark_path(new_key), home.mark_path), (new_card, home.card_path), (new_key, home.key_path)):
        made.rename(name)
    sync_folder(home.path)
    if before is not None:
        with _open_ledger(home) as ledger:
            ReadingJournal(home.journal_path, ledger, signer.public, unseal=before.unseal).next()
    return _tell(session, card, home.key_path, home.card_path, old.key, last)


def _for_readings(session: Session, home: Home, name: str) -> SigningKey | None:
    """The old key, where readings of sealed records wait here that only it opens; None: none do, or they are given up.

    The new key takes them over.
    """
    try:
        with _open_ledger(home) as ledger:
            count = ReadingJournal(home.journal_path, ledger, None).sealed()
    except HamkorError:  # no store, or a damaged one: the key is to be had all the same
        return None
    if not count or not home.key_path.exists():
        return None
    secret = b""
    if read_cost(home.key_path) != NO_PASSPHRASE_COST:
        if session.passphrase_fd is None and not sys.stdin.isatty():
            note(_("{count} readings of sealed records wait for the old key, and are lost with it").format(count=count))
            return None
        what = _("the old key of {name}: {count} readings of sealed records wait for it; Enter gives them up")
        secret = session.passphrase(what.format(name=name, count=count))
        if not secret:
            return None
    return load_key_file(home.key_path, secret)[0]


@contextmanager
def _open_ledger(home: Home) -> Iterator[Ledger]:
    storage = home.open_store()
    try:
        yield load(storage)
    finally:
        storage.close()


def _of_file(session: Session, old_path: Path, path: Path, *, kdf: str) -> int:
    old = _card_of(card_path(old_path), old_path)
    for taken in (path, card_path(path)):
        if taken.exists():
            raise KeyFileError("{file} exists already; nothing was changed: choose another name", file=taken)
    secret = session.passphrase(old.name, new=True)
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    home = None
    with suppress(HamkorError):  # without a home there is nothing to look the log up in
        home = session.home
    last = _last_signed(home, old.key, mark_path(old_path))
    card = replace(old, key=signer.public)
    write_key(path, signer, secret, card, card_path(path), COSTS[kdf])
    _retire(old_path, old.key)
    return _tell(session, card, path, card_path(path), old.key, last)


def _card_of(card: Path, key_path: Path) -> Card:
    """A key's card, or one made from its key file if the card is missing."""
    if card.exists():
        return read_card(card)
    owner = read_owner(key_path)
    return Card(owner.rank, owner.public, owner.name, owner.agency, owner.unit, roles_of(owner.rank, ()))


def _put_aside(home: Home, old: PublicKey) -> None:
    """Keep the old key, mark and card under other names, the mark so that it lets nothing be signed."""
    aside = home.path / f"node.key.{old.hex()[:12]}"
    names = (
        (home.key_path, aside),
        (home.mark_path, mark_path(aside)),
        (home.card_path, home.path / f"node.card.{old.hex()[:12]}"),
    )
    for _path, kept in names:
        if kept.exists():
            raise LocalError("{file} exists already; nothing was changed: choose another name", file=kept)
    if home.key_path.exists():
        _retire(home.key_path, old)
    for path, kept in names:
        if path.exists():
            path.rename(kept)


def _retire(key_path: Path, public: PublicKey) -> None:
    with suppress(HamkorError):  # a damaged mark lets nothing be signed either
        Mark.open(mark_path(key_path), public).retire()


def _last_signed(home: Home | None, old: PublicKey, mark: Path) -> bytes | None:
    """The id of the last entry that the old key has signed, as the mark or the log here knows it: the later one."""
    found: list[tuple[int, bytes]] = []
    with suppress(HamkorError):
        known = Mark.open(mark, old)
        if known.seq is not None and known.id is not None:
            found.append((known.seq, known.id))
    if home is not None:
        with suppress(HamkorError), open_reader(home) as ledger:
            head = ledger.heads.get(old)
            found += [(head.size - 1, head.id)] if head.id is not None else []
    return max(found)[1] if found else None


def _tell(session: Session, card: Card, path: Path, card_file: Path, old: PublicKey, last: bytes | None) -> int:
    if card.rank == "agency":
        end = last.hex() if last is not None else "none"
        file = shlex.quote(str(card_file))
        steps = [f"hamkor council propose rekey {card.agency} {file} --last {end} --key ROOT.key"]
    else:
        end = f"--last {last.hex()}" if last is not None else "--all"
        signer = f"--key {card.agency}.key"
        steps = [
            f"hamkor certify {shlex.quote(str(card_file))} {signer}",
            f"hamkor revoke {old.hex()} {end} --reason replaced {signer}",
        ]
    if session.json:
        print_json(
            {
                "key": card.key,
                "key_file": str(path),
                "card": str(card_file),
                "old": old,
                "last": last,
                "commands": steps,
            }
        )
        return 0
    say(_("new key of {name}: {file}; the old one signs nothing more").format(name=card.name, file=path))
    who = _("another agency's council") if card.rank == "agency" else card.agency
    say(_("for {agency} to run, with its own key file:").format(agency=who))
    for step in steps:
        say("  " + step)
    if card.rank == "officer":
        say(_("then, as only the old key opens what was sealed for you alone, such as TLP RED:"))
        say(f"  hamkor rekey --key {shlex.quote(str(session.key_option))} --hand-to {shlex.quote(str(path))}")
    return 0


def take_over(session: Session, old_path: Path, path: Path) -> int:
    """Let the new, certified key seal to itself every secret that the old key opens."""
    old, (signer, owner) = session.signer(old_path)[0], session.signer(path)
    with session.node() as node:
        node.ask("prepare", key=signer.public, kind="keys")  # fails early if the key is not certified
        held, ring = fetch(session.home, node).held, Ring(signer)
        ring.take(held, Ring(old))
        drafts = help_out(held, ring, lacks_now(held, ring), system_entropy)
        ids = write(
            node,
            signer,
            path,
            "keys",
            [(one.kind, one.body, ()) for one in drafts],
            spaces=[one.space for one in drafts],
        )
    if session.json:
        print_json({"ids": [known.hex() for known in ids]})
    elif ids:
        say(_("the new key of {name} now opens everything that the old one does").format(name=owner.name))
    else:
        say(_("nothing is here that only the old key of {name} opens").format(name=owner.name))
    return 0
