"""Draws random acts of every form that SPEC.md 4.3 allows, with random header fields.

    pen = RandomActs(rng, keys, nodes, spares)
    pen.look(signed, others)           what has been signed, and by whom, can be named from now on
    pen.body("rogue-1")                an act as somebody of that agency might write it
    pen.refs(), pen.space()            what it builds on; whether it is in a compartment

Most fields are valid, so that the acts have an effect. The others are empty, nil, or somebody else's.
"""

from collections.abc import Callable, Mapping, Sequence
from itertools import islice
from random import Random
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey, Signature, SigningKey
from protocol.acts import (
    CERTIFIED_RANKS,
    Act,
    Admit,
    Approve,
    Certify,
    Change,
    Cutoff,
    Propose,
    Rekey,
    Remove,
    Revoke,
    Threshold,
    Unit,
    encode_act,
    parse_act,
)
from protocol.card import ROLES, consent_bytes
from protocol.charter import Agency
from protocol.codec import decode, encode
from protocol.entry import EntryId
from protocol.limits import BODY_BYTES_MAX, REFS_MAX, SEQ_MAX
from sim.actors.writers import Written
from sim.machines.founding import AGENCIES, GUESTS, ROGUES

NAMES: Final = AGENCIES + GUESTS + ROGUES
KINDS: Final = ("record", "step", "address", "alarm", "checkpoint", "consultation", "note")  # beside acts
RECENT: Final = 12  # the latest so many proposals and entries are named most often


class RandomActs:
    """Draws what hostile agencies write."""

    def __init__(
        self,
        rng: Random,
        mine: Sequence[tuple[SigningKey, str]],
        nodes: Sequence[PublicKey],
        spares: Callable[[Change], bool],
    ) -> None:
        """Prepare to draw acts for the keys in `mine`, given as (key, agency) with each agency's root key first.

        `nodes` are the machines' keys. `spares` says whether honest agencies may agree to a change too.
        """
        self._rng = rng
        self._hostile_keys = [key for key, _ in mine]
        self._staff = {agency: [key.public for key, key_agency in mine if key_agency == agency] for _, agency in mine}
        self._nodes = nodes
        self._spares = spares
        self._others: Sequence[SigningKey] = ()
        self._seen = 0
        self._logs: dict[PublicKey, list[Written]] = {}
        self._ids: list[EntryId] = []
        self._proposals: list[EntryId] = []
        self._harmful_proposals: set[EntryId] = set()  # proposals that nobody must approve
        self._consents: dict[PublicKey, list[Signature]] = {}  # as certificates have them, for anybody to copy

    def look(self, signed: Mapping[EntryId, Written], others: Sequence[SigningKey]) -> None:
        """Learn the newly signed entries, and the other keys that acts may name."""
        self._others = others
        for entry in islice(signed.values(), self._seen, None):
            self._logs.setdefault(entry.key, []).append(entry)
            self._ids.append(entry.id)
            act = act_in(entry.body) if entry.kind == "act" else None
            if isinstance(act, Propose):
                if self._spares(act.change):
                    self._proposals.append(entry.id)
                else:
                    self._harmful_proposals.add(entry.id)
            elif isinstance(act, Certify) and act.consent is not None:
                self._consents.setdefault(act.subject, []).append(act.consent)
        self._seen = len(signed)

    # -- an entry ---------------------------------------------------------------------------------

    def body(self, agency: str) -> bytes:
        """Return the body of a random act by somebody of that agency. One in eight has an invalid field."""
        body = encode_act(self._draw_act(agency))
        if self._rng.randrange(8):
            return body
        corrupted = self._corrupt_field(body)
        act = act_in(corrupted)
        return body if isinstance(act, Approve) and act.proposal in self._harmful_proposals else corrupted

    def first_bodies(self, agency: str) -> list[bytes]:
        """Return the bodies of the acts with which an agency's root key first certifies its other keys."""
        rng = self._rng
        return [
            encode_act(
                Certify(key, rng.choice(CERTIFIED_RANKS[::2]), "x", agency, "", (), self._draw_consent(key, agency))
            )
            for key in self._staff[agency][1:]
        ]

    def refs(self) -> list[EntryId]:
        """Return random refs: none, a few or the maximum, some of them to entries that nobody has."""
        rng = self._rng
        count = rng.choice((0, 0, 0, 1, 2, 3, REFS_MAX))
        return [EntryId(rng.randbytes(32)) if rng.randrange(16) == 0 else self._draw_id() for _ in range(count)]

    def space(self) -> bytes | None:
        """Return a random compartment id one time in six, and otherwise None."""
        return self._rng.randbytes(32) if self._rng.randrange(6) == 0 else None

    def _draw_id(self) -> EntryId:
        return self._rng.choice(self._ids[-RECENT:] if self._rng.randrange(2) else self._ids)

    def _corrupt_field(self, body: bytes) -> bytes:
        """Return the same body with one field made empty, nil, out of range, or equal to another field."""
        rng = self._rng
        value = decode(body, size_max=BODY_BYTES_MAX)
        assert isinstance(value, dict)
        others: tuple[object, ...] = (None, "", b"", [], 0, SEQ_MAX, self._draw_id(), bytes(64), *value.values())
        return encode(value | {rng.choice(sorted(value)): rng.choice(others)})

    # -- acts -------------------------------------------------------------------------------------

    def _draw_act(self, agency: str) -> Act:
        rng = self._rng
        named_agency = agency if rng.randrange(4) else rng.choice(NAMES)
        match rng.choice("ccccccccrrrraaaaappppu"):
            case "c":
                subject, rank = self._draw_subject(agency), rng.choice(CERTIFIED_RANKS)
                roles = tuple(sorted(rng.sample(ROLES, rng.randrange(3))))
                consent = self._draw_consent(subject, named_agency)
                return Certify(
                    subject, rank, rng.choice(("x", "ў" * 100)), named_agency, self._draw_unit(), roles, consent
                )
            case "r":
                cutoff = self._draw_cutoff(self._draw_subject(agency))
                return Revoke(cutoff.key, cutoff.seq, cutoff.id, rng.choice(("", "left")))
            case "a" if self._proposals:
                strange = self._draw_id() if rng.randrange(8) == 0 else None
                if strange is not None and strange not in self._harmful_proposals:
                    return Approve(strange)
                return Approve(rng.choice(self._proposals[-RECENT:]))
            case "u":
                return Unit(self._draw_unit() or "unit-0", "a unit", ("UZ-SU", "UZ-TK")[: rng.randrange(3)])
            case _:
                return Propose(self._draw_change(agency))

    def _draw_unit(self) -> str:
        return self._rng.choice(("", "unit-1", "unit-2"))

    def _draw_subject(self, agency: str | None = None) -> PublicKey:
        """Return a random key: mostly a hostile one, half the time of `agency` so that acts collide; rarely a node."""
        rng = self._rng
        if agency is not None and rng.randrange(2):
            return rng.choice(self._staff[agency])
        drawn = rng.randrange(16)
        if drawn == 0:
            return PublicKey(rng.randbytes(32))
        if drawn == 1:
            return rng.choice(self._nodes)
        return rng.choice(self._others if drawn < 5 and self._others else self._hostile_keys).public

    def _draw_consent(self, subject: PublicKey, agency: str) -> Signature | None:
        """Return the subject's consent to this agency or another, a copied consent, or None. Nodes give rogues none."""
        rng = self._rng
        secret = next((key for key in (*self._hostile_keys, *self._others) if key.public == subject), None)
        drawn = rng.randrange(8)
        if drawn < 4 and secret is not None:
            return secret.sign(consent_bytes(agency if drawn else rng.choice(NAMES)))
        copied = self._consents.get(subject if drawn < 6 else self._draw_subject())
        return rng.choice(copied) if copied and drawn != 7 else None

    def _draw_cutoff(self, key: PublicKey) -> Cutoff:
        """Return a cutoff at an entry of any branch of that key, at no entry, or at a foreign or unknown one."""
        rng, log = self._rng, self._logs.get(key, ())
        drawn = rng.randrange(12)
        if drawn == 0:
            return Cutoff(key, rng.randrange(20), self._draw_id())
        if drawn == 1:
            return Cutoff(key, rng.choice((0, 5, SEQ_MAX)), EntryId(rng.randbytes(32)))
        if drawn < 4 or not log:
            return Cutoff(key, 0, None)
        entry = rng.choice(log[-RECENT // 2 :] if drawn < 10 else log)
        return Cutoff(key, entry.seq, entry.id)

    def _draw_change(self, agency: str) -> Change:
        rng = self._rng
        name = rng.choice((agency, agency, *ROGUES, *NAMES))
        match rng.choice("aakkkrrt"):
            case "a":
                return Admit(Agency(rng.choice((name, "new")), "another", self._draw_subject()))
            case "k":
                old = self._draw_cutoff(self._draw_subject())
                return Rekey(name, self._draw_subject(), old.seq, old.id)
            case "r":
                keys = {self._draw_subject() for _ in range(rng.randrange(6))}
                return Remove(name, tuple(self._draw_cutoff(key) for key in sorted(keys)))
            case _:
                return Threshold(rng.choice((1, 2, 3, 4, 64)))


def act_in(body: bytes) -> Act | None:
    """Return the act that a body encodes, or None if it is malformed."""
    try:
        return parse_act(body)
    except FormatError:
        return None
