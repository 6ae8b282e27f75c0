"""Readers' signatures on consultations, for `reading.json`."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from protocol.body import Consultation, Reading, encode_consultation, encode_search
from protocol.entry import EntryId
from protocol.merkle import inclusion_proofs
from protocol.reading_signature import encode_reading, read_leaf, statement
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.vector_cast import NETWORK, Case, filler

READ_MS: Final = 1_800_000_000_000


def signed_reading(read: Consultation, *beside: Sequence[EntryId]) -> tuple[bytes, Reading]:
    """SPEC.md 12: what the reader signs of a consultation in the log of mia's node, and their signature.

    beside: the other consultations of the batch, which follow this one.
    """
    together = [read.records, *beside]
    salts = [filler(f"salt {at}")[:16] for at in range(len(together))]
    root, paths = inclusion_proofs(map(read_leaf, salts, together), [0])
    said = statement(NETWORK, signer("mia node").public, READ_MS, root, read.command, read.why)
    return said, Reading(signer("mia officer").sign(said), READ_MS, salts[0], 0, len(together), tuple(paths[0]))


def readings() -> tuple[str, list[Case], list[Case]]:
    """Consultations with the entry before them, as the reader signed them and as something was changed since."""
    ids = tuple(sorted(EntryId(filler(f"record {number}")) for number in range(3)))
    read = Consultation(ids, "show", signer("mia officer").public, "aziza", "tekshiruv 14/26")
    said, signed = signed_reading(read)
    of_three, one_of_three = signed_reading(read, ids[:1], ids[1:])
    nothing = replace(read, records=(), command="find")
    sought, search = signed_reading(nothing)

    def case(name: str, read: Consultation, signed: Reading, node: str = "mia node") -> Case:
        body = (
            {"consultation": encode_consultation(read).hex()} if read.records else {"search": encode_search(read).hex()}
        )
        return {
            "name": name,
            "network_id": NETWORK.hex(),
            "node": signer(node).public.hex(),
            **body,
            "reading": encode_reading(signed).hex(),
        }

    valid = [
        case("signed", read, signed) | {"signed": said.hex()},
        case("the account is the node's word", replace(read, user="root"), signed) | {"signed": said.hex()},
        case("one of three for which one signature stands", read, one_of_three) | {"signed": of_three.hex()},
        case("a search that found nothing", nothing, search) | {"signed": sought.hex()},
    ]
    return (
        "SPEC.md 12",
        valid,
        [
            case("another record", replace(read, records=ids[:2]), signed),
            case("another purpose", replace(read, why="tekshiruv 15/26"), signed),
            case("another command", replace(read, command="find"), signed),
            case("another officer", replace(read, officer=signer("scc officer").public), signed),
            case("no officer", replace(read, officer=None), signed),
            case("another time", read, replace(signed, time_ms=READ_MS + 1)),
            case("another node", read, signed, "scc node"),
            case("another salt", read, replace(signed, salt=bytes(16))),
            case("another of the three", read, replace(one_of_three, index=1)),
            case("a path that is too short", read, replace(one_of_three, path=one_of_three.path[:1])),
            case("a search that found something", replace(nothing, records=ids), search),
        ],
    )
