"""The admin at the other end of the telephone, for a newcomer's first start, and the newcomer's empty machine."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from keys.keyfile import KeyOwner, load_key_file
from node.api.calls.members import VisitRequest
from node.api.request import send
from node.app.admin.certify import certificate
from node.app.core.store import open_reader
from node.app.enrolment.invitation import invitation_of, own_hosts
from node.client import open_node
from node.home import Home
from node.system.clock import wall_ms
from protocol.acts import encode_act
from protocol.card import Card, decode_card_file, encode_card_file
from protocol.invitation import encode_invitation
from protocol.spoken_words import to_words
from tests.support.cluster import Cluster, seeded, sign_run, until
from tests.support.page_world import Served, account_page, serving_home, stop_node


class InvitingAdmin:
    """Sends the requests of `hamkor invite` to a running node of a test cluster, with a pause between them."""

    def __init__(self, home: Home) -> None:
        self._home = home
        self._secret = b""
        signer, owner = load_key_file(home.key_path, b"")  # the nodes of a cluster are made without their cards
        home.card_path.write_bytes(
            encode_card_file(Card("node", owner.public, owner.name, owner.agency, owner.unit), signer)
        )

    def give_code(self) -> str:
        with open_node(self._home) as node:
            self._secret = send(node, VisitRequest(state="open", file=self._invitation()))["secret"]
        return f"{next(own_hosts(self._home))} {to_words(self._secret)}"

    def certify(self) -> Card:
        """Wait for the card that comes with the last code, and certify it."""
        with open_node(self._home) as node:
            until(lambda: bool(send(node, VisitRequest(secret=self._secret))["brought"]), "a card has come")
            card = decode_card_file(send(node, VisitRequest(secret=self._secret))["brought"][0]["file"])
            root = seeded("test", card.agency)
            body = encode_act(certificate(card, KeyOwner(root.public, "agency", card.agency, card.agency, "")))
            with open_reader(self._home) as ledger:
                run = sign_run(ledger.network_id, root, Cluster.place(ledger, root), [("act", body)], wall_ms())
            node.submit(run)
            send(node, VisitRequest(secret=self._secret, state="done", file=self._invitation()))
        return card

    def refuse(self) -> None:
        with open_node(self._home) as node:
            send(node, VisitRequest(secret=self._secret, state="refused"))

    def _invitation(self) -> bytes:
        return encode_invitation(invitation_of(self._home)[0])


@contextmanager
def empty_machine(folder: Path) -> Iterator[Served]:
    """The page of an account without a node or a key. The node that it creates listens on the loopback only."""
    home = Home(folder / "node")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(folder))
        patch.delenv("HAMKOR_KEY", raising=False)
        patch.setattr("node.app.enrolment.new_home.listen_addresses", lambda _plan: ("/ip4/127.0.0.1/tcp/0",))
        patch.setattr("node.app.enrolment.first_start._KDF", "interactive")
        try:
            with serving_home(home, None, folder) as served:
                yield served
        finally:
            if home.path.exists():
                stop_node(home)


@contextmanager
def newcomers_page(folder: Path) -> Iterator[str]:
    """`hamkor page` as a process of an account without a node or a key. Yields its first address."""
    home = Home(folder / "node")
    try:
        words = ("--home", str(home.path), "page", "--no-window")
        with account_page(folder, "tests.support.loopback_hamkor", *words) as (_pid, address):
            yield address
    finally:
        if home.path.exists():
            stop_node(home)
