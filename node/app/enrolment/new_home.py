"""Creates a new node's home and imports its invitation."""

import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from keys.entropy import system_entropy
from keys.errors import HomeError, LocalError, NetworkMismatchError, UsageError
from keys.keyfile import COSTS, KdfCost, read_owner
from keys.paths import exists
from keys.signing import SEED_BYTES, PublicKey, SigningKey
from keys.translatable import translatable
from ledger.authority.evaluate import Authority, Standing
from node.api.calls.tables import ImportAnswer, ImportRequest
from node.api.request import send
from node.app.core.files import write_key
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.client import open_node
from node.home import Home, open_home
from node.home.addresses import EVERY_INTERFACE, PORT, address_of, check_announce, dialable, peer_id
from node.home.bundle_import import commit_bundle
from node.home.layout import SETTINGS, create_home, write_settings
from node.home.lost_store import renew
from node.home.settings import FETCH_ALL_KIB, Settings
from node.home.sureness import mark_unsure
from node.home.unfinished import filling, is_unfinished, remove_new_parts
from node.system.interfaces import machine_hosts
from node.system.proxy import parse_proxy
from protocol.card import Card, encode_card_file
from protocol.charter import decode_charter_file, verify_charter
from protocol.invitation import Invitation
lazy from ledger.entries.ledger import create
lazy from ledger.search.sqlite.connections import check_sqlite_version
lazy from ledger.storage.lmdb_store import open_lmdb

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
    proxy: str | None = field(default=None, repr=False)  # never asked for; the URL may hold a password


@dataclass(frozen=True, slots=True, repr=False)
class NewNodeKey:
    """A node's key that is not on the disk yet."""

    signer: SigningKey
    card: Card
    passphrase: bytes
    cost: KdfCost

    def save(self, home: Home) -> None:
        """Write the key, its mark and its card into a home. Raises LocalError."""
        write_key(home.key_path, self.signer, self.passphrase, self.card, home.card_path, self.cost)


def refuse_home(session: Session, *, plan: NodePlan) -> None:
    """Raise HomeError if the new home already exists, and otherwise do what `check_new_node` does."""
    path = session.new_home_path
    if exists(path / SETTINGS) and not is_unfinished(Home(path)):
        raise HomeError("{path} is already a hamkor node folder; nothing was changed", path=path)
    check_new_node(plan)


def check_new_node(plan: NodePlan) -> None:
    """Raise LocalError if this Python could not run a node, and UsageError if an address in the plan is invalid."""
    check_sqlite_version()
    parse_proxy(plan.proxy or "")
    check_announce(plan.announce)
    for address in [*(plan.listen or ()), *plan.announce]:
        if not address.startswith("/"):
            raise UsageError(
                "{address} is not a valid address; an example is /ip4/192.0.2.7/tcp/4090", address=repr(address)
            )


def listen_addresses(plan: NodePlan) -> tuple[str, ...]:
    """Return where the node will listen: as planned, or else on every interface, with IPv6 if the machine has it."""
    if plan.listen:
        return tuple(plan.listen)
    has_ipv6 = any(":" in host for host in machine_hosts())
    return tuple(address_of(host, PORT) for host in EVERY_INTERFACE if has_ipv6 or ":" not in host)


def make_node(session: Session, charter_file: bytes, *, plan: NodePlan) -> Home:
    """Create a home with a key, a card and an empty ledger, as the plan describes."""
    with new_home(session, charter_file, plan) as home:
        return home


@contextmanager
def new_home(
    session: Session,
    charter_file: bytes,
    plan: NodePlan,
    *,
    members: Sequence[str] = (),
    key: NewNodeKey | None = None,
) -> Iterator[Home]:
    """Create a home as `make_node` does, and remove it again if the block fails.

    `members` is the current council, if known; otherwise the founders are assumed. `key` is the node's key, if it was
    made beforehand.
    """
    path = session.new_home_path
    charter = verify_charter(decode_charter_file(charter_file))
    check_agency(plan, members or [agency.name for agency in charter.agencies])
    settings = planned_settings(plan)
    key = key or create_node_key(session, plan, settings)
    refuse_home(session, plan=plan)  # another command may have made it while this one asked
    home = Home(path, settings)
    try:
        with filling(home) as new_parts:
            mark_unsure(home, key.signer.public)
            key.save(home)
            _create_store(home, charter_file)
            home = create_home(path, charter_file, settings)  # last, since the settings make it a node's folder
    except OSError as error:
        raise HomeError("the node folder {path} cannot be created: {strerror}", path=path, strerror=error) from None
    try:
        yield home
    except BaseException:
        remove_new_parts(home, new_parts)
        raise


def check_agency(plan: NodePlan, agencies: Sequence[str]) -> None:
    """Raise LocalError unless the plan's agency is one of `agencies`."""
    if plan.agency is None or plan.agency not in agencies:
        raise LocalError(
            "{agency} is not an agency of this charter; its agencies are {names}. An agency admitted later needs a "
            "new invitation: hamkor setup FILE",
            agency=plan.agency,
            names=", ".join(agencies),
        )


def planned_settings(plan: NodePlan) -> Settings:
    """Return the settings of a new node. It fetches every attached file, unless it is metered."""
    settings = Settings(listen_addresses(plan), tuple(plan.announce), proxy=plan.proxy or "")
    return replace(settings, links=1) if plan.metered else replace(settings, fetch_kib_max=FETCH_ALL_KIB)


def create_node_key(session: Session, plan: NodePlan, settings: Settings) -> NewNodeKey:
    """Make a node's key and card in memory, and ask for its passphrase if the plan wants one. Raises UsageError."""
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    addresses = dialable(settings, signer.public)
    card = Card("node", signer.public, plan.name or "", plan.agency or "", plan.unit or "", (), addresses)
    with as_usage_error():
        encode_card_file(card, signer)  # refuses bad names before a passphrase is asked for
    if plan.no_passphrase:
        return NewNodeKey(signer, card, b"", NO_PASSPHRASE_COST)
    passphrase = session.passphrase(translatable("node {name}", name=plan.name), new=True, is_optional=True)
    return NewNodeKey(signer, card, passphrase, COSTS[plan.kdf])


def _create_store(home: Home, charter_file: bytes) -> None:
    storage = home.open_store()
    try:
        create(storage, charter_file)
    finally:
        storage.close()


def authority_in(invitation: Invitation) -> Authority:
    """Return the council and certificates that the signed acts in an invitation establish."""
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
    if set(peers) != set(settings.peers):  # otherwise the admin's own comments can stay
        write_settings(Home(home.path, replace(settings, peers=peers)))
    return answer, peers


def import_invitation(home: Home, invitation: Invitation) -> ImportAnswer:
    """Import the entries in an invitation, and return the counts. Raises NetworkMismatchError."""
    invited_network_id = verify_charter(decode_charter_file(invitation.charter_file)).network_id
    if invited_network_id != home.charter().network_id:
        raise NetworkMismatchError(
            "the invitation is for network {theirs}, but this node folder belongs to {network_id}",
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


def node_named(authority: Authority, agency: str, name: str) -> Standing | None:
    """Return the agency's certified node that has this name in any letter case, or None."""
    nodes = (standing for key, standing in sorted(authority.standings.items()) if authority.is_node(key))
    return next((node for node in nodes if node.agency == agency and node.name.casefold() == name.casefold()), None)
