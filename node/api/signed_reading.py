"""How an officer signs a reading of marked records before seeing the results (SPEC.md 12).

    ask {..., "why", "command", "officer": key, "sign": true}
        -> {"to_sign": {"network_id", "node", "read", "time_ms"}}, or the answer, where there is nothing to sign
    ask {"op": "signed", "time_ms", "signature"}
        -> {"answer", "read": [[salt, ids], ...]}

The node holds the answer until the signature has arrived and is logged. `read` is a root over the answer's records, and
reveals nothing about them. Their ids come with the answer, so the signer can check that they match what is shown.
"""

import re
from collections.abc import Container, Sequence
from dataclasses import replace
from typing import Final

from keys.errors import FormatError, UsageError
from keys.signing import PublicKey, Signature, SigningKey
from node.api.errors import not_understood
from protocol.body import SALT_BYTES, Consultation, Reading
from protocol.codec import Value
from protocol.entry import EntryId, NetworkId
from protocol.merkle import inclusion_proofs, tree_root
from protocol.reading_signature import read_leaf, statement

_WORD: Final = re.compile(r"[^\W\d_]{3}")  # of any alphabet


def check_purpose(why: str) -> None:
    """Raise UsageError unless the purpose contains a word."""
    if _WORD.search(why) is None:
        raise UsageError("say in words why you read it: {why} is not a purpose", why=repr(why[:40]))


def to_be_signed(
    reads: Sequence[Consultation], officer: PublicKey, time_ms: int, salts: Sequence[bytes]
) -> tuple[bytes, list[Consultation]]:
    """The root that an officer signs for a batch of consultations, and those consultations, still unsigned."""
    leaves = [read_leaf(salt, read.records) for salt, read in zip(salts, reads, strict=True)]
    root, paths = inclusion_proofs(leaves, range(len(leaves)))
    found = []
    for at, read in enumerate(reads):
        waiting = Reading(Signature(b""), time_ms, salts[at], at, len(leaves), tuple(paths[at]))
        found.append(replace(read, officer=officer, signed=waiting))
    return root, found


def sign_reading(signer: SigningKey, given: Value, command: str, why: str) -> dict[str, Value]:
    """The arguments of the request "signed". given: the node's "to_sign". Raises FormatError if that is malformed."""
    match given:
        case {
            "network_id": bytes() as network,
            "node": bytes() as node,
            "read": bytes() as root,
            "time_ms": int() as time_ms,
        }:
            said = statement(NetworkId(network), PublicKey(node), time_ms, root, command, why)
            return {"time_ms": time_ms, "signature": signer.sign(said)}
        case _:
            raise not_understood()


def check_read(given: Value, read: Value, shown: Container[bytes] | None) -> None:
    """Raise FormatError where the node had another reading signed than it gives. shown: the records; None: figures."""
    leaves: list[bytes] = []
    known: list[EntryId] = []
    for part in read if isinstance(read, list) else ():
        match part:
            case [bytes() as salt, list() as ids] if len(salt) == SALT_BYTES:
                records = [EntryId(one) for one in ids if isinstance(one, bytes)]
                leaves.append(read_leaf(salt, records))
                known += records
            case _:
                leaves.append(b"")
    signed = given.get("read") if isinstance(given, dict) else None
    if tree_root(leaves) != signed or (shown is not None and any(one not in shown for one in known)):
        raise FormatError("the node had you sign for other records than it shows; tell its agency")
