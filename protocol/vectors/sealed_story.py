"""A builder for ledgers with sealed records, whose boxes and bodies can really be decrypted."""

from collections.abc import Sequence

from keys.sealing import SealingPublic, Secret, seal_secret, sealing_public
from protocol.body import encode_record, encode_step
from protocol.compartment import Definition, Grantee, Space, circle_space, definition, encode_readers
from protocol.entry import EntryId
from protocol.grant import Grant, encode_grant
from protocol.sealed_body import Content, body_key, contents, context_of, seal_content
from protocol.sealed_keys import Keys, circle_pair, encode_keys, epoch_name, proof_of
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import NETWORK, Case, filler

MIA_HQ, SCC_HQ = (Grantee(signer(agency).public, f"{agency}-hq") for agency in ("mia", "scc"))
HOME, AWAY, BOTH = definition([MIA_HQ]), definition([SCC_HQ]), definition([MIA_HQ, SCC_HQ])
_STAFF = {MIA_HQ: ("ali", "bobur", "post", "depot"), SCC_HQ: ("dilya", "erkin", "gate")}
_NODES = ("post", "depot", "gate")


def _derive_circle_secret(circle: Grantee) -> Secret:
    return Secret(filler(f"secret of {circle.unit}"))


def circle_key(circle: Grantee) -> SealingPublic:
    """Return the public key, which is also the name, of a circle's good key."""
    return circle_pair(_derive_circle_secret(circle), circle_space(NETWORK, circle.agency, circle.unit)).public


class SealedStory(Story):
    """A story with two circles, each of which has a good key.

    mia-hq has the officers ali and bobur and the nodes post and depot. scc-hq has the officers dilya and erkin and the
    node gate.
    """

    def __init__(self) -> None:
        super().__init__()
        self._spaces_with_epoch: set[Space] = set()
        self.body_keys: dict[EntryId, bytes] = {}
        for circle, (officer, *others) in _STAFF.items():
            agency, space = circle.unit[:3], circle_space(NETWORK, circle.agency, circle.unit)
            for who in (officer, *others):
                self.hire(agency, who, "node" if who in _NODES else "officer", agency, unit=circle.unit)
            secret, author = _derive_circle_secret(circle), signer(officer).public
            members = [signer(who).public for who in _STAFF[circle]]
            people = {key: _seal_box(secret, officer, sealing_public(key)) for key in members}
            keys = Keys(circle_key(circle), people, made=(), proof=proof_of(secret, author))
            self.write(officer, "keys", encode_keys(keys), space=space)

    def _encrypt(self, who: str, where: Definition, content: Content, *, states: bool = True) -> tuple[bytes, bytes]:
        """Seal `content` for the compartment `where`, and return the sealed body and its key.

        The first writer in a compartment makes its epoch, which all others use. With `states`, that writer also
        publishes the compartment's definition.
        """
        space, author = where.space(NETWORK), signer(who).public
        secret = Secret(filler(f"epoch of {space.hex()}"))
        if space not in self._spaces_with_epoch:
            self._spaces_with_epoch.add(space)
            if states:
                self.write(who, "readers", encode_readers(where))
            circles = {name: _seal_box(secret, who, name) for name in map(circle_key, where.readers)}
            keys = Keys(epoch_name(secret, space), {}, circles, made=(), proof=proof_of(secret, author))
            self.write(who, "keys", encode_keys(keys), space=space)
        context = context_of(NETWORK, author, space)
        body = seal_content(content, secret, space, context, bytes)
        return body, body_key(body, secret, context)

    def seal(self, who: str, where: Definition | None, kind: str, body: bytes, refs: Sequence[EntryId] = ()) -> EntryId:
        """Let `who` write an entry, sealed in `where` or unencrypted if that is None, and return its id."""
        if where is None:
            return self.write(who, kind, body, refs).id
        sealed, key = self._encrypt(who, where, contents(kind, refs, body))
        entry_id = self.write(who, "sealed", sealed, space=where.space(NETWORK)).id
        self.body_keys[entry_id] = key
        return entry_id

    def report(self, type_name: str, where: Definition | None = HOME, who: str = "ali", **fields: object) -> EntryId:
        """Let `who` write a record, sealed in `where` or unencrypted if that is None, and return its id."""
        return self.seal(who, where, "record", encode_record(type_name, fields))

    def step(
        self, record: EntryId, name: str, where: Definition | None = HOME, who: str = "ali", **fields: object
    ) -> EntryId:
        """Let `who` write a step on `record`, sealed in `where` or unencrypted if that is None, and return its id."""
        return self.seal(who, where, "step", encode_step(record, name, fields), [record])

    def grant(
        self,
        record: EntryId,
        *entries: EntryId,
        to: Definition = AWAY,
        who: str = "ali",
        tell: EntryId | None = None,
        states: bool = True,
    ) -> EntryId:
        """Let `who` give the keys of `entries` to the compartment `to`, and return the grant's id.

        `tell` is the earlier grant that this one continues. With `states`, the definition of `to` is published too if
        the compartment is new.
        """
        ids = tuple(sorted(entries))
        content = contents("grant", (), b"".join(self.body_keys[entry_id] for entry_id in ids))
        keys, _ = self._encrypt(who, to, content, states=states)
        return self.write(who, "grant", encode_grant(Grant(record, ids, keys, tell)), space=to.space(NETWORK)).id

    def at(self, name: str, who: str) -> Case:
        """Return a case's name and bundle, with the seed and public key of `who`, who decrypts it."""
        return self.bundle(name) | {"seed": signer(who).seed.hex(), "key": signer(who).public.hex()}


def _seal_box(secret: Secret, who: str, reader: SealingPublic | None) -> bytes:
    """Return the box in which `who` seals `secret` to `reader`."""
    box = reader and seal_secret(secret, signer(who).public, reader)
    assert box
    return box
