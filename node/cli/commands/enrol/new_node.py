"""Creates a new node's home and imports its invitation: for `init`, `join`, `setup` and `found`."""

import argparse
import os
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from shutil import rmtree
from typing import Final

from keys.entropy import system_entropy
from keys.errors import HomeError, LocalError, NetworkMismatchError, UsageError
from keys.keyfile import COSTS, KdfCost, read_owner
from keys.signing import SEED_BYTES, PublicKey, SigningKey
from keys.translatable import translatable
from ledger.authority.evaluate import Authority
from node.api.calls.imports import ImportAnswer, ImportRequest
from node.api.request import send
from node.app.core.files import write_key
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import agreed, can_ask
from node.app.core.session import Session
from node.cli.parsing.arguments import add_passphrase
from node.cli.terminal.output import note, say
from node.client import open_node
from node.home import Home, open_home
from node.home.addresses import EVERY_INTERFACE, PORT, address_of, host_and_port
from node.home.bundle_import import commit_bundle
from node.home.layout import SETTINGS, Settings, create_home, dialable, peer_id, write_settings
from node.home.lost_store import renew
from node.system.interfaces import machine_hosts
from node.text.i18n import _
from protocol.card import Card, encode_card_file
from protocol.charter import decode_charter_file, verify_charter
from protocol.invitation import Invitation
from protocol.limits import FILE_BYTES_MAX

NO_PASSPHRASE_COST: Final[KdfCost] = COSTS["none"]


@dataclass
class NodePlan:
    """The node to create. The command asks for each field that is None."""

    name: str | None = None
    agency: str | None = None
    unit: str | None = None
    listen: list[str] | None = None
    announce: Sequence[str] = ()
    no_passphrase: bool = False
    kdf: str = "moderate"
    metered: bool = False


def add_node_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that describe a new node."""
    parser.add_argument("--name", help=_("the node's name"))
    parser.add_argument("--unit", help=_("where it serves"))
    parser.add_argument(
        "--listen", action="append", metavar="ADDRESS", help=_("such as /ip4/0.0.0.0/tcp/4090 (the default)")
    )
    parser.add_argument("--announce", action="append", default=[], metavar="ADDRESS", help=_("what others should dial"))
    parser.add_argument("--no-passphrase", action="store_true", help=_("for a machine that must start unattended"))
    add_passphrase(parser, creates=True)


def refuse_home(session: Session, *, plan: NodePlan) -> None:
    """Raise HomeError if the new home already exists, and UsageError if an address in the plan is invalid."""
    path = session.new_home_path
    if (path / SETTINGS).exists():
        raise HomeError("{path} is a hamkor home already; nothing was changed", path=path)
    for address in [*(plan.listen or ()), *plan.announce]:
        if not address.startswith("/"):
            raise UsageError("{address} is no address; one looks like /ip4/192.0.2.7/tcp/4090", address=repr(address))


def confirm_own_node(session: Session) -> None:
    """Warn an account that creates its own node beside the machine's, since it has probably forgotten sudo.

    Raises UsageError if the person does not want that.
    """
    if session.new_home_path == session.home_path:
        return
    text = _("Without sudo this makes a node for your account alone, in {path}, which does not start with the machine.")
    note(text.format(path=session.new_home_path))
    if can_ask() and not session.yes and not agreed(_("Do you want that?"), default=False):
        raise UsageError("nothing was made; type the command again with sudo")


def listen_addresses(plan: NodePlan) -> tuple[str, ...]:
    """Return where the node will listen: as planned, or else on every interface, with IPv6 if the machine has it."""
    if plan.listen:
        return tuple(plan.listen)
    has_ipv6 = any(":" in host for host in machine_hosts())
    return tuple(address_of(host, PORT) for host in EVERY_INTERFACE if has_ipv6 or ":" not in host)


def say_where_it_listens(home: Home, plan: NodePlan) -> None:
    """Warn a user who chose no address that the port will be open on every network of the machine."""
    if not plan.listen:
        places = ", ".join("IPv6" if ":" in host_and_port(address)[0] else "IPv4" for address in home.settings.listen)
        text = _(
            "The node will listen at port {port} on every network of this machine ({kinds}). To change that, edit "
            "listen in {path}"
        )
        say(text.format(port=PORT, kinds=places, path=home.settings_path))


def make_node(session: Session, charter_file: bytes, *, plan: NodePlan) -> Home:
    """Create a home with a key, a card and an empty ledger, as the plan describes."""
    with new_home(session, charter_file, plan) as home:
        return home


@contextmanager
def new_home(
    session: Session, charter_file: bytes, plan: NodePlan, *, keeps_files: bool = False, members: Sequence[str] = ()
) -> Iterator[Home]:
    """Create a home as `make_node` does, and remove it again if the block fails.

    With `keeps_files` the node fetches every attached file. `members` is the current council, if known; otherwise the
    founders are assumed.
    """
    path = session.new_home_path
    charter = verify_charter(decode_charter_file(charter_file))
    agencies = members or [agency.name for agency in charter.agencies]
    if plan.agency is None or plan.agency not in agencies:
        raise LocalError(
            "{agency} is not an agency of this charter; its agencies are {names}. One admitted later needs a new"
            " invitation: hamkor setup FILE",
            agency=plan.agency,
            names=", ".join(agencies),
        )
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    settings = Settings(listen_addresses(plan), tuple(plan.announce))
    if plan.metered:
        settings = replace(settings, links=1)
    elif keeps_files:
        settings = replace(settings, fetch_kib_max=FILE_BYTES_MAX // 1024)
    card = Card(
        "node", signer.public, plan.name or "", plan.agency, plan.unit or "", (), dialable(settings, signer.public)
    )
    with as_usage_error():
        encode_card_file(card, signer)  # refuses bad names before a passphrase is asked for
    secret = (
        b""
        if plan.no_passphrase
        else session.passphrase(translatable("node {name}", name=plan.name), new=True, is_optional=True)
    )
    cost = NO_PASSPHRASE_COST if plan.no_passphrase else COSTS[plan.kdf]
    refuse_home(session, plan=plan)  # another command may have made it while this one asked
    new_parts = [part for part in _home_parts(Home(path)) if not os.path.lexists(part)]
    try:
        home = create_home(path, charter_file, settings)
        write_key(home.key_path, signer, secret, card, home.card_path, cost)
        _create_store(home, charter_file)
        yield home
    except BaseException:
        for part in new_parts:
            with suppress(OSError):  # it was never created, or holds other files
                if part == path:
                    part.rmdir()
                elif part.is_dir():
                    rmtree(part)
                else:
                    part.unlink()
        raise


def _home_parts(home: Home) -> list[Path]:
    """Return the paths of a new home in the order of removal. The settings go first, since they make it a home."""
    index = [Path(f"{home.search_path}{end}") for end in ("", "-wal", "-shm")]
    key = [home.key_path, home.mark_path, home.card_path]
    return [home.settings_path, *key, *index, home.store_path, home.charter_path, home.path]


def _create_store(home: Home, charter_file: bytes) -> None:
    from ledger.entries.ledger import create

    storage = home.open_store()
    try:
        create(storage, charter_file)
    finally:
        storage.close()


def authority_in(invitation: Invitation) -> Authority:
    """Return the council and certificates that the signed acts in an invitation establish."""
    from ledger.entries.ledger import create
    from ledger.storage.lmdb_store import open_lmdb

    with tempfile.TemporaryDirectory() as folder, closing(open_lmdb(Path(folder, "store"))) as storage:
        (bundle := Path(folder, "bundle")).write_bytes(invitation.bundle)
        ledger = create(storage, invitation.charter_file)
        ledger.apply(commit_bundle(ledger, str(bundle)))
        return ledger.authority


def take_in(home: Home, invitation: Invitation, also: Iterable[str] = ()) -> tuple[ImportAnswer, tuple[str, ...]]:
    """Import an invitation, and add its addresses and `also` to the settings. Return the counts and all peers."""
    answer = import_invitation(home, invitation)
    settings, me = open_home(home.path).settings, peer_id(own_key(home))
    peers = tuple(
        sorted(address for address in {*settings.peers, *invitation.addresses, *also} if not address.endswith(me))
    )
    write_settings(Home(home.path, replace(settings, peers=peers)))
    return answer, peers


def import_invitation(home: Home, invitation: Invitation) -> ImportAnswer:
    """Import the entries in an invitation, and return the counts. Raises NetworkMismatchError."""
    invited_network_id = verify_charter(decode_charter_file(invitation.charter_file)).network_id
    if invited_network_id != home.charter().network_id:
        raise NetworkMismatchError(
            "the invitation is to network {theirs}, this home is of {network_id}",
            theirs=invited_network_id.hex()[:12],
            network_id=home.charter().network_id.hex()[:12],
        )
    renew(home)
    with tempfile.NamedTemporaryFile(dir=home.path, suffix=".bundle") as file, open_node(home) as node:
        file.write(invitation.bundle)
        file.flush()
        return send(node, ImportRequest(path=file.name))


def own_key(home: Home) -> PublicKey:
    """Return the public key of the home's node."""
    return read_owner(home.key_path).public
