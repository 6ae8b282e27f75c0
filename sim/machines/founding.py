"""Founds a simulated network: its agencies, and keys derived from their names."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import lru_cache
from hashlib import sha256
from typing import Final

from keys.signing import SigningKey
from ledger.entries.ledger import create
from protocol.acts import Certify, encode_act
from protocol.card import Card, consent_bytes
from protocol.charter import (
    Charter,
    decode_charter_file,
    draft_charter,
    encode_charter_file,
    sign_charter,
    verify_charter,
)
from protocol.entry import Place
from protocol.frame import Run
from protocol.frame import sign_run as sign_drafts
from sim.machines.disk import MemoryStorage, Snapshot

START_WALL_MS: Final = 1_767_225_600_000  # 2026-01-01
AGENCIES: Final = ("mia", "ncdc", "scc", "sss")  # each has machines
GUESTS: Final = ("mfa", "mod")  # these have a say in the council and officers at others' machines, so they may leave
ROGUES: Final = ("rogue-1", "rogue-2", "rogue-3")  # hostile agencies (`sim/actors/hostile.py`); most worlds have none
THRESHOLD: Final = 3


@dataclass(frozen=True, slots=True)
class Founding:
    """The state that every machine of a network starts with."""

    name: str
    charter_file: bytes
    charter: Charter
    runs: tuple[Run, ...]  # the first acts
    snapshot: Snapshot  # of a ledger that holds them


@lru_cache(1 << 10)
def key_of(*words: object) -> SigningKey:
    """Return a signing key that is derived from `words` alone, so that it is the same in every run."""
    return SigningKey.from_seed(sha256(repr(words).encode()).digest())


def found(name: str, others: tuple[str, ...] = ()) -> bytes:
    """Return the signed charter file of six agencies and `others`, whose root keys are key_of(name, agency)."""
    names = sorted(AGENCIES + GUESTS + others)
    cards = [Card("agency", key_of(name, agency).public, agency.upper(), agency) for agency in names]
    signed = draft_charter(cards, network=name, threshold=THRESHOLD, founded_ms=START_WALL_MS, nonce=bytes(16))
    for agency in names:
        signed = sign_charter(signed, key_of(name, agency))
    return encode_charter_file(signed)


@lru_cache(2)
def founding(name: str, nodes: tuple[SigningKey, ...], rogues: tuple[str, ...] = ()) -> Founding:
    """Return a network in which each agency has certified its admin and its share of `nodes`.

    `rogues` are hostile agencies, which have certified nobody yet. If there are any, the others' certificates carry
    consents, so that no rogue can claim their nodes.
    """
    charter_file = found(name, rogues)
    charter = verify_charter(decode_charter_file(charter_file))
    runs = []
    for agency_index, agency in enumerate(AGENCIES + GUESTS):
        root = key_of(name, agency)
        admin = key_of(name, agency, "admin")
        acts = [Certify(admin.public, "admin", "admin", agency, "", ("admin",))]
        if agency in AGENCIES:
            acts += [
                Certify(nodes[n].public, "node", f"node {n}", agency, f"unit-{n}", ())
                for n in range(agency_index, len(nodes), len(AGENCIES))
            ]
        if rogues:
            secrets = {key.public: key for key in (*nodes, admin)}
            acts = [replace(act, consent=secrets[act.subject].sign(consent_bytes(agency))) for act in acts]
        drafts = [("act", encode_act(act)) for act in acts]
        runs.append(sign_run(charter, root, Place(root.public, 0, None), drafts, START_WALL_MS))
    storage = MemoryStorage()
    create(storage, charter_file).commit([tuple(runs)])
    return Founding(name, charter_file, charter, tuple(runs), storage.snapshot())


def sign_run(
    charter: Charter, signer: SigningKey, place: Place, drafts: Iterable[tuple[str, bytes]], at_ms: int
) -> Run:
    """Sign (kind, body) drafts without refs as consecutive entries at `place`, and return them as a run."""
    return sign_drafts(signer, charter.network_id, place, [(kind, body, ()) for kind, body in drafts], at_ms)[0]
