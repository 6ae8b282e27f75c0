"""Generate `handing.json`: which key a writer chooses, who receives it, and when nodes help (SPEC.md 13.5).

The expected results are written out here, not computed. The boxes are real, unlike those of `readers.json`.
"""

from collections.abc import Iterator, Sequence
from hashlib import sha256
from typing import NamedTuple

from keys.sealing import SealingPublic, Secret, mask_secret, seal_secret, sealing_public
from protocol.compartment import Grantee, Space, circle_space, definition, encode_readers
from protocol.entry import EntryId
from protocol.grant import Grant, encode_grant
from protocol.sealed_body import contents, context_of, seal_content
from protocol.sealed_keys import Keys, KnownPosition, circle_pair, encode_keys, epoch_name, proof_of
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.story import Story
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, Case, filler

_TEAM = Grantee(ROOTS["mia"].public, "imt-4")
_DEFINITION = definition((_TEAM, Grantee(ROOTS["scc"].public, name="dilya")), None)
_CIRCLE, _COMPARTMENT = circle_space(NETWORK, _TEAM.agency, _TEAM.unit), _DEFINITION.space(NETWORK)
_NODES = ("post", "depot", "gate")
_MEMBERS = "ali bek post depot gate"


class _Key(NamedTuple):
    space: Space
    secret: Secret
    name: bytes


def _derive_key(label: str, space: Space = _COMPARTMENT) -> _Key:
    """Return a key for the compartment or circle `space`, derived from `label`."""
    secret = Secret(filler(f"handing {label}"))
    return _Key(space, secret, circle_pair(secret, space).public if space == _CIRCLE else epoch_name(secret, space))


_CIRCLE_KEY = _derive_key("circle", _CIRCLE)
_SMALLER_KEY, _GREATER_KEY = sorted((_derive_key("one"), _derive_key("two")), key=lambda key: key.name)


def _seal_box(secret: Secret, who: str, reader: SealingPublic | None) -> bytes:
    """Return the box in which `who` seals `secret` to `reader`."""
    box = reader and seal_secret(secret, signer(who).public, reader)
    assert box
    return box


class _TeamStory(Story):
    """A compartment for mia's circle imt-4 and scc's officer dilya. With `has_key`, the circle has a good key."""

    def __init__(self, *, has_key: bool = True) -> None:
        super().__init__()
        for who in _MEMBERS.split():
            self.hire("mia", who, "node" if who in _NODES else "officer", "mia", unit="imt-4")
        self.hire("scc", "dilya", "officer", "scc")
        self.write("ali", "readers", encode_readers(_DEFINITION))
        if has_key:
            self.share_key("ali", _CIRCLE_KEY, _MEMBERS, made=())

    def share_key(
        self,
        who: str,
        key: _Key,
        to: str,
        *,
        made: tuple[KnownPosition, ...] | None = None,
        carries: Sequence[_Key] = (),
        wrong: str = "",
    ) -> None:
        """Let `who` seal `key` to the space-separated names in `to`, where "circle" stands for the circle.

        `made` is given if `who` made the key. `wrong` ("box" or "proof") builds that part from another secret.
        """
        author = signer(who).public
        wrong_secret = Secret(filler("another secret"))
        boxed_secret = wrong_secret if wrong == "box" else key.secret
        people = [signer(name).public for name in to.split() if name != "circle"]
        circles = [SealingPublic(_CIRCLE_KEY.name)] if "circle" in to else []
        proven_secret = wrong_secret if wrong == "proof" else key.secret
        keys = Keys(
            key.name,
            {reader: _seal_box(boxed_secret, who, sealing_public(reader)) for reader in people},
            {reader: _seal_box(boxed_secret, who, reader) for reader in circles},
            {older.name: mask_secret(older.secret, key.secret, author, older.name) for older in carries},
            made,
            proof_of(proven_secret, author),
        )
        self.write(who, "keys", encode_keys(keys), space=key.space)

    def make_key(self, who: str, key: _Key, to: str = "circle dilya", *carries: _Key) -> "_TeamStory":
        """Let `who` make a key of the compartment, share it with `to`, and seal a text under it."""
        self.share_key(who, key, to, made=(), carries=carries)
        return self.use_key(who, key)

    def use_key(self, who: str, key: _Key, *, in_grant: bool = False) -> "_TeamStory":
        """Let `who` seal a text under `key`, or with `in_grant` the keys of a grant."""
        context = context_of(NETWORK, signer(who).public, key.space)
        body = seal_content(contents("note", (), b"\x80"), key.secret, key.space, context, bytes)
        record = EntryId(filler("a record"))
        kind, body = ("grant", encode_grant(Grant(record, (record,), body, None))) if in_grant else ("sealed", body)
        self.write(who, kind, body, space=key.space)
        return self

    def to_case(
        self,
        name: str,
        who: str,
        key: _Key | None,
        to: str = "",
        *carries: _Key,
        space: Space = _COMPARTMENT,
        turn: tuple[bytes, int] | None = None,
    ) -> Case:
        """Return a case in which `who` chooses `key` (None: makes one), seals it to `to`, and lets it carry `carries`.

        `turn` is the subject for which this node helps, and the number of minutes that it waits first.
        """
        names = [_CIRCLE_KEY.name if reader == "circle" else signer(reader).public for reader in to.split()]
        return self.bundle(name) | {
            "seed": signer(who).seed.hex(),
            "author": signer(who).public.hex(),
            "space": space.hex(),
            "key": key and key.name.hex(),
            "to": sorted(map(bytes.hex, names)),
            "carries": sorted(older.name.hex() for older in carries),
            "turns": [[turn[0].hex(), 60_000 * turn[1]]] if turn else [],
        }


def _make_writer_cases() -> Iterator[Case]:
    """Yield cases about which key a writer chooses, and who must receive it."""
    yield _TeamStory().to_case("a first key goes to persons and to the circle's good key", "ali", None, "circle dilya")
    team = _TeamStory(has_key=False)
    yield team.to_case("a circle without a good key: all its members get a box", "dilya", None, f"{_MEMBERS} dilya")
    yield (
        _TeamStory()
        .make_key("ali", _SMALLER_KEY)
        .to_case("a good key that all have needs no entry", "bek", _SMALLER_KEY)
    )
    team = _TeamStory().make_key("ali", _SMALLER_KEY).make_key("bek", _GREATER_KEY)
    yield team.to_case(
        "of two good keys the smallest name, which then carries the other", "bek", _SMALLER_KEY, "", _GREATER_KEY
    )
    team = _TeamStory().make_key("ali", _SMALLER_KEY).make_key("bek", _GREATER_KEY, "circle dilya", _SMALLER_KEY)
    yield team.to_case("a key that another carries is not chosen, nor carried again", "ali", _GREATER_KEY)
    team = _TeamStory().make_key("ali", _SMALLER_KEY)
    team.share_key("bek", _GREATER_KEY, "circle dilya", made=())
    yield team.to_case("a key that is not in use is not carried", "bek", _SMALLER_KEY)
    yield team.use_key("bek", _GREATER_KEY, in_grant=True).to_case(
        "a key under a grant is in use", "bek", _SMALLER_KEY, "", _GREATER_KEY
    )
    team = _TeamStory().make_key("dilya", _SMALLER_KEY, "dilya").make_key("ali", _GREATER_KEY)
    yield team.to_case("a good key that does not open is not chosen", "bek", _GREATER_KEY)
    team = _TeamStory().make_key("ali", _GREATER_KEY)
    team.share_key("bek", _SMALLER_KEY, "circle dilya", made=(KnownPosition(signer("mia").public, 99),))
    yield team.use_key("bek", _SMALLER_KEY).to_case(
        "a key whose maker names an unknown place is not carried", "ali", _GREATER_KEY
    )
    for wrong in ("box", "proof"):
        team = _TeamStory().make_key("ali", _SMALLER_KEY, "circle")
        team.share_key("bek", _SMALLER_KEY, "dilya", wrong=wrong)
        yield team.to_case(f"who was given a wrong {wrong} gets a right box", "ali", _SMALLER_KEY, "dilya")
    team = _TeamStory().make_key("ali", _SMALLER_KEY)
    team.hire("mia", "new", "officer", "mia", unit="imt-4")
    yield team.to_case("a newcomer without the circle's key seals to itself too", "new", None, "circle dilya new")


def _sort_by_turn(subject: bytes, *nodes: str) -> list[str]:
    """Return the nodes in the order in which they take turns to help with `subject`."""
    return sorted(nodes, key=lambda node: sha256(subject + signer(node).public).digest())


def _make_helping_node_cases() -> Iterator[Case]:
    """Yield cases in which nodes take turns to give a key to a reader who lacks it."""
    team = _TeamStory().make_key("ali", _SMALLER_KEY)
    newcomer = signer("relay").public
    team.hire("mia", "relay", "node", "mia", unit="imt-4")
    for turn, node in enumerate(_sort_by_turn(newcomer, *_NODES)):
        yield team.to_case(
            f"a newcomer's box: node {turn} in turn", node, _CIRCLE_KEY, "relay", space=_CIRCLE, turn=(newcomer, turn)
        )
    late = _CIRCLE, 4 + _sort_by_turn(_CIRCLE, "relay", *_NODES).index("relay")
    name = "a node that lacks the circle's key makes one after all had their turn"
    yield team.to_case(name, "relay", None, f"{_MEMBERS} relay", space=_CIRCLE, turn=late)
    team = _TeamStory().make_key("ali", _SMALLER_KEY, "circle")
    for turn, node in enumerate(_sort_by_turn(_COMPARTMENT, *_NODES)):
        yield team.to_case(f"a key in use: node {turn} in turn", node, _SMALLER_KEY, "dilya", turn=(_COMPARTMENT, turn))
    team = _TeamStory()
    team.share_key("ali", _SMALLER_KEY, "circle", made=())
    yield team.to_case("no node shares a key that is not in use", "post", _SMALLER_KEY, "dilya")


def make_handing_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `handing.json` (SPEC.md 13.5)."""
    about = (
        "SPEC.md 13.5. Bundles of the network in charter.json, each with one compartment. The `author`, whose key has"
        " this `seed`, takes steps 2 to 4 of writing for the circle or compartment `space` alone: it chooses the `key`"
        " of this name (null: it makes one), seals it `to` these people and circles' keys, and lets it carry those in"
        " `carries`. `turns`: [subject, ms] for each need in `space` that it meets automatically, and after how long."
    )
    return about, [*_make_writer_cases(), *_make_helping_node_cases()], []
