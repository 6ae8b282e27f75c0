"""Founds a whole network at once, on one machine: for an exercise, or for the tests of a program.

Its keys have no passphrases and identify nobody, and none of its entries is valid in another network.
"""

from collections.abc import Callable, Mapping
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from keys.entropy import system_entropy
from keys.keyfile import COSTS, KeyOwner, create_key_file
from keys.mark import Mark, mark_path
from keys.signing import SEED_BYTES, SigningKey
from ledger.entries.ledger import create
from node.api.submit import sign_batch
from node.app.network.local_nodes import free_ports
from node.home import Home
from node.home.addresses import whole_address
from node.home.layout import create_home
from node.home.settings import Settings
from protocol.acts import Act, Certify, encode_act
from protocol.card import Card, consent_bytes, encode_card_file
from protocol.charter import draft_charter, encode_charter_file, sign_charter, verify_charter
from protocol.entry import Place
from protocol.frame import Run


class ScratchNetwork:
    """A network that is being founded. Add its members, sign the acts, and then make each node's home."""

    def __init__(self, name: str, titles: Mapping[str, str], founded_ms: int) -> None:
        """`titles` has the title of each agency by its code. A majority of them is the threshold."""
        self._titles = titles
        self._founded_ms = founded_ms
        self._roots = {agency: _new_key() for agency in titles}
        cards = [Card("agency", key.public, titles[agency], agency) for agency, key in self._roots.items()]
        signed = draft_charter(
            cards, network=name, threshold=len(cards) // 2 + 1, founded_ms=founded_ms, nonce=system_entropy(16)
        )
        for key in self._roots.values():
            signed = sign_charter(signed, key)
        self._network_id = verify_charter(signed).network_id
        self.charter_file = encode_charter_file(signed)
        self._nodes: dict[str, tuple[str, SigningKey]] = {}  # the agency and the key of each unit's node
        self._acts: dict[str, list[Act]] = {agency: [] for agency in titles}
        self._runs: list[Run] = []

    def add_node(self, unit: str, agency: str) -> None:
        key = _new_key()
        self._nodes[unit] = agency, key
        self._certify("node", key, unit, agency, unit)

    def add_person(self, key_path: Path, rank: str, name: str, agency: str, unit: str, *roles: str) -> None:
        self._certify(rank, new_key_file(key_path, rank, name, agency, unit), name, agency, unit, *roles)

    def add_act(self, agency: str, act: Act) -> None:
        self._acts[agency].append(act)

    def _certify(self, rank: str, key: SigningKey, name: str, agency: str, unit: str, *roles: str) -> None:
        self.add_act(agency, Certify(key.public, rank, name, agency, unit, roles, key.sign(consent_bytes(agency))))

    def sign_acts(self, root_key_path: Callable[[str], Path]) -> None:
        """Save each agency's root key at the path for its code, and sign the agency's acts with it."""
        for agency, key in self._roots.items():
            path = root_key_path(agency)
            owner = KeyOwner(key.public, "agency", self._titles[agency], agency, "")
            create_key_file(path, key, b"", owner, cost=COSTS["none"])
            mark, place = Mark.open(mark_path(path), key.public), Place(key.public, 0, None)
            if drafts := [("act", encode_act(act), ()) for act in self._acts[agency]]:
                self._runs.append(sign_batch(key, self._network_id, mark, place, drafts, self._founded_ms)[0])

    def choose_addresses(self) -> dict[str, str]:
        """Return a free address on loopback for each unit's node."""
        ports = free_ports(len(self._nodes))
        return {unit: f"/ip4/127.0.0.1/tcp/{port}" for unit, port in zip(self._nodes, ports, strict=True)}

    def make_home(self, path: Path, unit: str, addresses: Mapping[str, str], settings: Settings) -> Home:
        """Create a unit's home, with all acts in its ledger, and all other nodes as its peers."""
        agency, key = self._nodes[unit]
        dialled = {other: whole_address(addresses[other], node[1].public) for other, node in self._nodes.items()}
        own_address = dialled.pop(unit)
        home = create_home(path, self.charter_file, replace(settings, peers=tuple(dialled.values())))
        create_key_file(home.key_path, key, b"", KeyOwner(key.public, "node", unit, agency, unit), cost=COSTS["none"])
        card = Card("node", key.public, unit, agency, unit, (), (own_address,))
        home.card_path.write_bytes(encode_card_file(card, key))
        with closing(home.open_store()) as storage:
            create(storage, self.charter_file).commit([tuple(self._runs)])
        return home


def new_key_file(path: Path, rank: str, name: str, agency: str, unit: str) -> SigningKey:
    """Create a key, save it in a file without a passphrase, and return it."""
    key = _new_key()
    create_key_file(path, key, b"", KeyOwner(key.public, rank, name, agency, unit), cost=COSTS["none"])
    return key


def _new_key() -> SigningKey:
    return SigningKey.from_seed(system_entropy(SEED_BYTES))
