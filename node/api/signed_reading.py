"""How an officer signs a reading of marked records before seeing the results (SPEC.md 12).

    ask {..., "why", "command", "officer": key, "sign": true}
        -> {"to_sign": {"network_id", "node", "read", "time_ms"}}, or the answer, if there is nothing to sign
    ask {"op": "signed", "time_ms", "signature"}
        -> {"answer", "read": [[salt, ids], ...]}

A request may add "public_why" and "signs_public_why": true. If it turns out to be a search that shows no marked record,
the statement has "is_public_why": true, and the officer signs that text in place of "why".

The node holds the answer back until the signature has arrived and is logged. `read` is a root over the answer's
records, and reveals nothing about them. Their ids come with the answer, so the signer can check that they match what
is shown.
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
        raise UsageError("{why} is not a purpose; say in words why you need to read the record", why=repr(why[:40]))


def to_be_signed(
    reads: Sequence[Consultation], officer: PublicKey, time_ms: int, salts: Sequence[bytes]
) -> tuple[bytes, list[Consultation]]:
    """Return the root that an officer signs for a batch of consultations, and those consultations, still unsigned."""
    leaves = [read_leaf(salt, read.records) for salt, read in zip(salts, reads, strict=True)]
    root, paths = inclusion_proofs(leaves, range(len(leaves)))
    unsigned_reads = []
    for position, read in enumerate(reads):
        placeholder = Reading(Signature(b""), time_ms, salts[position], position, len(leaves), tuple(paths[position]))
        unsigned_reads.append(replace(read, officer=officer, signed=placeholder))
    return root, unsigned_reads


def sign_reading(signer: SigningKey, given: Value, command: str, why: str) -> dict[str, Value]:
    """Sign the node's "to_sign", which is `given`, and return the arguments of the request "signed".

    Raises FormatError if `given` is malformed.
    """
    match given:
        case {
            "network_id": bytes() as network,
            "node": bytes() as node,
            "read": bytes() as root,
            "time_ms": int() as time_ms,
        }:
            message = statement(NetworkId(network), PublicKey(node), time_ms, root, command, why)
            return {"time_ms": time_ms, "signature": signer.sign(message)}
        case _:
            raise not_understood()


def check_read(given: Value, read: Value, shown: Container[bytes] | None) -> list[EntryId]:
    """Check that the reading that the officer signed is about the records that the node showed, and return them.

    `given` is the node's "to_sign", `read` is its list of [salt, ids], and `shown` has the marked records in its
    answer, or is None if the answer has only figures. Raises FormatError.
    """
    leaves: list[bytes] = []
    read_ids: list[EntryId] = []
    for part in read if isinstance(read, list) else ():
        match part:
            case [bytes() as salt, list() as ids] if len(salt) == SALT_BYTES:
                records = [EntryId(record) for record in ids if isinstance(record, bytes)]
                leaves.append(read_leaf(salt, records))
                read_ids += records
            case _:
                leaves.append(b"")
    signed_root = given.get("read") if isinstance(given, dict) else None
    if tree_root(leaves) != signed_root or (shown is not None and any(record not in shown for record in read_ids)):
        raise FormatError(
            "the node asked you to sign for different records than it shows; report this to the node's agency"
        )
    return read_ids
