"""Which key a writer takes, whom it gives it, and when nodes help (SPEC.md 13.5), for `handing.json`.

No code decides the outcomes. The boxes are real, unlike those of `readers.json`.
"""

from collections.abc import Iterator, Sequence
from hashlib import sha256
from typing import NamedTuple

from keys.sealing import SealingPublic, Secret, carry, seal_secret, sealing_public
from protocol.compartment import Grantee, Space, circle_space, definition, encode_readers
from protocol.entry import EntryId
from protocol.grant import Grant, encode_grant
from protocol.sealed_body import contents, context_of, seal_content
from protocol.sealed_keys import Keys, Known, circle_pair, encode_keys, epoch_name, proof_of
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import NETWORK, ROOTS, Case, filler

_TEAM = Grantee(ROOTS["mia"].public, "imt-4")
_DEFINED = definition((_TEAM, Grantee(ROOTS["scc"].public, name="dilya")), None)
_CIRCLE, _COMPARTMENT = circle_space(NETWORK, _TEAM.agency, _TEAM.unit), _DEFINED.space(NETWORK)
_NODES = ("post", "depot", "gate")
_MEMBERS = "ali bek post depot gate"


class _Key(NamedTuple):
    space: Space
    secret: Secret
    name: bytes


def _key(label: str, space: Space = _COMPARTMENT) -> _Key:
    secret = Secret(filler(f"handing {label}"))
    return _Key(space, secret, circle_pair(secret, space).public if space == _CIRCLE else epoch_name(secret, space))


_OURS = _key("circle", _CIRCLE)
_SMALL, _GREAT = sorted((_key("one"), _key("two")), key=lambda key: key.name)


def _box(secret: Secret, who: str, reader: SealingPublic | None) -> bytes:
    box = reader and seal_secret(secret, signer(who).public, reader)
    assert box
    return box


class _Team(Story):
    """A compartment for mia's circle imt-4, which has a good key, and for scc's dilya."""

    def __init__(self, *, has_key: bool = True) -> None:
        super().__init__()
        for who in _MEMBERS.split():
            self.hire("mia", who, "node" if who in _NODES else "officer", "mia", unit="imt-4")
        self.hire("scc", "dilya", "officer", "scc")
        self.write("ali", "readers", encode_readers(_DEFINED))
        if has_key:
            self.gives("ali", _OURS, _MEMBERS, made=())

    def gives(
        self,
        who: str,
        key: _Key,
        to: str,
        *,
        made: tuple[Known, ...] | None = None,
        carries: Sequence[_Key] = (),
        wrong: str = "",
    ) -> None:
        """Seal a key to people, and to the circle if `to` has that word. wrong: "box" or "proof"."""
        author, other = signer(who).public, Secret(filler("another secret"))
        boxed = other if wrong == "box" else key.secret
        people = [signer(one).public for one in to.split() if one != "circle"]
        circles = [SealingPublic(_OURS.name)] * ("circle" in to)
        keys = Keys(
            key.name,
            {one: _box(boxed, who, sealing_public(one)) for one in people},
            {one: _box(boxed, who, one) for one in circles},
            {one.name: carry(one.secret, key.secret, author, one.name) for one in carries},
            made,
            proof_of(other if wrong == "proof" else key.secret, author),
        )
        self.write(who, "keys", encode_keys(keys), space=key.space)

    def makes(self, who: str, key: _Key, to: str = "circle dilya", *carries: _Key) -> "_Team":
        """Make a key of the compartment, and seal a text under it."""
        self.gives(who, key, to, made=(), carries=carries)
        return self.uses(who, key)

    def uses(self, who: str, key: _Key, *, in_grant: bool = False) -> "_Team":
        """Seal a text under a key, or the keys of a grant."""
        context = context_of(NETWORK, signer(who).public, key.space)
        body = seal_content(contents("note", (), b"\x80"), key.secret, key.space, context, bytes)
        record = EntryId(filler("a record"))
        kind, body = ("grant", encode_grant(Grant(record, (record,), body, None))) if in_grant else ("sealed", body)
        self.write(who, kind, body, space=key.space)
        return self

    def then(
        self,
        name: str,
        who: str,
        key: _Key | None,
        to: str = "",
        *carries: _Key,
        space: Space = _COMPARTMENT,
        turn: tuple[bytes, int] | None = None,
    ) -> Case:
        """The case: what `who` does. turn: a subject, and the minutes that this node waits."""
        names = [_OURS.name if one == "circle" else signer(one).public for one in to.split()]
        return self.bundle(name) | {
            "seed": signer(who).seed.hex(),
            "author": signer(who).public.hex(),
            "space": space.hex(),
            "key": key and key.name.hex(),
            "to": sorted(map(bytes.hex, names)),
            "carries": sorted(one.name.hex() for one in carries),
            "turns": [[turn[0].hex(), 60_000 * turn[1]]] if turn else [],
        }


def _writing() -> Iterator[Case]:
    yield _Team().then("a first key goes to persons and to the circle's good key", "ali", None, "circle dilya")
    one = _Team(has_key=False)
    yield one.then("a circle without a good key: all its members get a box", "dilya", None, f"{_MEMBERS} dilya")
    yield _Team().makes("ali", _SMALL).then("a good key that all have needs no entry", "bek", _SMALL)
    one = _Team().makes("ali", _SMALL).makes("bek", _GREAT)
    yield one.then("of two good keys the smallest name, which then carries the other", "bek", _SMALL, "", _GREAT)
    one = _Team().makes("ali", _SMALL).makes("bek", _GREAT, "circle dilya", _SMALL)
    yield one.then("a key that another carries is not chosen, nor carried again", "ali", _GREAT)
    one = _Team().makes("ali", _SMALL)
    one.gives("bek", _GREAT, "circle dilya", made=())
    yield one.then("a key that is not in use is not carried", "bek", _SMALL)
    yield one.uses("bek", _GREAT, in_grant=True).then("a key under a grant is in use", "bek", _SMALL, "", _GREAT)
    one = _Team().makes("dilya", _SMALL, "dilya").makes("ali", _GREAT)
    yield one.then("a good key that does not open is not chosen", "bek", _GREAT)
    one = _Team().makes("ali", _GREAT)
    one.gives("bek", _SMALL, "circle dilya", made=(Known(signer("mia").public, 99),))
    yield one.uses("bek", _SMALL).then("a key whose maker names an unknown place is not carried", "ali", _GREAT)
    for wrong in ("box", "proof"):
        one = _Team().makes("ali", _SMALL, "circle")
        one.gives("bek", _SMALL, "dilya", wrong=wrong)
        yield one.then(f"who was given a wrong {wrong} gets a right box", "ali", _SMALL, "dilya")
    one = _Team().makes("ali", _SMALL)
    one.hire("mia", "new", "officer", "mia", unit="imt-4")
    yield one.then("a newcomer without the circle's key seals to itself too", "new", None, "circle dilya new")


def _in_turn(subject: bytes, *nodes: str) -> list[str]:
    return sorted(nodes, key=lambda node: sha256(subject + signer(node).public).digest())


def _helping() -> Iterator[Case]:
    one, new = _Team().makes("ali", _SMALL), signer("relay").public
    one.hire("mia", "relay", "node", "mia", unit="imt-4")
    for turn, node in enumerate(_in_turn(new, *_NODES)):
        yield one.then(f"a newcomer's box: node {turn} in turn", node, _OURS, "relay", space=_CIRCLE, turn=(new, turn))
    late = _CIRCLE, 4 + _in_turn(_CIRCLE, "relay", *_NODES).index("relay")
    name = "a node that lacks the circle's key makes one after all had their turn"
    yield one.then(name, "relay", None, f"{_MEMBERS} relay", space=_CIRCLE, turn=late)
    one = _Team().makes("ali", _SMALL, "circle")
    for turn, node in enumerate(_in_turn(_COMPARTMENT, *_NODES)):
        yield one.then(f"a key in use: node {turn} in turn", node, _SMALL, "dilya", turn=(_COMPARTMENT, turn))
    one = _Team()
    one.gives("ali", _SMALL, "circle", made=())
    yield one.then("no node hands on a key that is not in use", "post", _SMALL, "dilya")


def handings() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 13.5."""
    about = (
        "SPEC.md 13.5. Bundles of the network in charter.json, each with one compartment. The `author`, whose key has"
        " this `seed`, takes steps 2 to 4 of writing for the circle or compartment `space` alone: it chooses the `key`"
        " of this name (null: it makes one), seals it `to` these people and circles' keys, and lets it carry those in"
        " `carries`. `turns`: [subject, ms] for each need in `space` that it meets unasked, and after how long."
    )
    return about, [*_writing(), *_helping()], []
