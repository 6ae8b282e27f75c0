"""Signs what a network or an agency's first node begins with: the charter, and that node's certificate."""

from contextlib import suppress
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import HamkorError, LocalError, MarkError
from keys.keyfile import COSTS, KeyOwner, read_owner
from keys.mark import Mark, mark_path
from keys.signing import SEED_BYTES, SigningKey
from keys.translatable import translatable
from node.api.submit import other_network_error, refuse_other_network
from node.app.admin.certify import certify_own_node
from node.app.core.files import card_path, check_folder_of, write_key
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.enrolment.new_home import own_key, take_in
from node.client.writing import lock_key_file
from node.home import Home
from node.home.bundle_export import write_bundle
from node.system.clock import wall_ms
from node.text.clock_warnings import check_founding_date
from protocol.card import Card, encode_card_file
from protocol.charter import SignedCharter, founder_name, sign_charter
from protocol.invitation import Invitation, encode_invitation


def certify_new_node(session: Session, home: Home, key_path: Path, *, by_code: bool) -> bytes:
    """Certify the new node, and return an invitation with only that certificate, which fits into a visit."""
    signer, owner = session.unlock(key_path, "agency", "admin")
    with open_reader(home) as ledger:
        head = ledger.heads.get(signer.public)
    with lock_key_file(key_path):
        mark = Mark.open(mark_path(key_path), signer.public)
        if mark.lost and by_code:  # the host has just sent all that it holds of this log, whereas a file may be old
            mark.adopt(head.size, head.id)
        if not by_code and mark.is_ahead_of(head.size):
            refuse_other_network(mark, home.charter().network_id, head.size)
            raise MarkError(
                "the invitation lacks the latest entries of {path}, so that key cannot sign here. Nothing was signed",
                path=key_path,
                hint=translatable(
                    "ask for a code instead of a file (hamkor invite); or leave out --key, and certify the new node's "
                    "card at a node that has those entries"
                ),
            )
    certify_own_node(session, home, signer, owner, key_path)
    bundle = BytesIO()
    with open_reader(home) as ledger:
        write_bundle(ledger, bundle.write, {signer.public: head.size}, withholds=True)
    return encode_invitation(Invitation(home.charter_file(), bundle.getvalue(), ()))


def finish_setup(session: Session, home: Home, invitation: Invitation) -> None:
    """Do what an interrupted `setup` may have left undone: import the invitation and, with --key, certify the node."""
    take_in(home, invitation)
    with open_reader(home) as ledger:
        is_certified = ledger.authority.of(own_key(home)) is not None
    if session.key_option is not None and not is_certified:
        certify_new_node(session, home, session.key_option, by_code=False)


def check_root_key(path: Path, agency: str | None) -> None:
    """Raise an error if the existing root key at `path` could not certify the first node."""
    owner = read_owner(path)
    if owner.rank != "agency":
        return  # `unlock` reports that
    if owner.agency != agency:
        raise LocalError("{path} is the key of {own}, not of {agency}", path=path, own=owner.agency, agency=agency)
    mark = Mark.open(mark_path(path), owner.public)
    if mark.seq is not None:
        why = translatable(
            "{path} was already used in another network, and a key can be used in only one. Nothing was changed. To "
            "found a new network, name a file for a new root key: --key {new}",
            path=path,
            new=path.with_stem(f"{path.stem}-2"),
        )
        raise other_network_error(mark, 0, why)
    mark.check(0, None)


def draw_root_key(path: Path, title: str, agency: str) -> tuple[SigningKey, Card]:
    """Return a new root key and its card, after checking that they can be saved at `path`. Raises UsageError."""
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    card = Card("agency", signer.public, title, agency)
    with as_usage_error():
        encode_card_file(card, signer)
    check_folder_of(path)
    return signer, card


def save_root_key(session: Session, path: Path, signer: SigningKey, card: Card, kdf: str) -> KeyOwner:
    """Ask for a passphrase, write a new root key and its card, and return its owner."""
    write_key(path, signer, session.passphrase(card.name, new=True), card, card_path(path), COSTS[kdf])
    return KeyOwner(signer.public, "agency", card.name, card.agency, "")


@dataclass(frozen=True, slots=True)
class FoundingKey:
    """A founder's root key, unlocked."""

    signer: SigningKey
    owner: KeyOwner
    path: Path

    def add_signature(self, signed: SignedCharter) -> SignedCharter:
        return sign_charter(signed, self.signer)

    def certify_first_node(self, session: Session, home: Home) -> None:
        """Certify a new home's node. If that fails, the caller removes the home, and the key can found again."""
        try:
            certify_own_node(session, home, self.signer, self.owner, self.path)
        except BaseException:
            self._forget_certificate(home)
            raise

    def _forget_certificate(self, home: Home) -> None:
        """Reset the key's mark. The certificate has reached only the home, which is about to be removed."""
        with suppress(HamkorError), lock_key_file(self.path):  # the error that led here is the one to report
            mark = Mark.open(mark_path(self.path), self.signer.public)
            if mark.seq == 0:
                refuse_other_network(mark, home.charter().network_id)
                mark.pending = ()
                mark.adopt(0, None)


def unlock_founder(session: Session, signed: SignedCharter, key: Path) -> FoundingKey:
    """Unlock the root key of one of a charter's founders. Any other is refused before its passphrase is asked for."""
    check_founding_date(signed.charter.founded_ms, wall_ms(), insisted=session.clock_is_right)
    founder_name(signed.charter, session.key_owner(key, "agency").public)
    return FoundingKey(*session.unlock(key, "agency"), key)
