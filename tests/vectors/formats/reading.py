"""Generate `reading.json`: readers' signatures on consultations."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from protocol.body import Consultation, Reading, encode_consultation, encode_search
from protocol.entry import EntryId
from protocol.merkle import inclusion_proofs
from protocol.reading_signature import encode_reading, read_leaf, statement
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.vector_cast import NETWORK, Case, filler

READ_MS: Final = 1_800_000_000_000


def signed_reading(read: Consultation, *other_batches: Sequence[EntryId]) -> tuple[bytes, Reading]:
    """Return the statement that the reader signs for a consultation at mia's node, and the reading (SPEC.md 12).

    `other_batches` holds the record ids of each later consultation that the same signature covers.
    """
    record_lists = [read.records, *other_batches]
    salts = [filler(f"salt {index}")[:16] for index in range(len(record_lists))]
    root, paths = inclusion_proofs(map(read_leaf, salts, record_lists, strict=False), [0])
    signed_text = statement(NETWORK, signer("mia node").public, READ_MS, root, read.command, read.why)
    return signed_text, Reading(
        signer("mia officer").sign(signed_text), READ_MS, salts[0], 0, len(record_lists), tuple(paths[0])
    )


def readings() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `reading.json` (SPEC.md 12).

    Valid cases are as the reader signed them. In refused cases something was changed afterwards.
    """
    ids = tuple(sorted(EntryId(filler(f"record {number}")) for number in range(3)))
    read = Consultation(ids, "show", signer("mia officer").public, "aziza", "tekshiruv 14/26")
    signed_text, signed = signed_reading(read)
    batch_text, one_of_three = signed_reading(read, ids[:1], ids[1:])
    empty_search = replace(read, records=(), command="find")
    search_text, search = signed_reading(empty_search)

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
        case("signed", read, signed) | {"signed": signed_text.hex()},
        case("the account is the node's word", replace(read, user="root"), signed) | {"signed": signed_text.hex()},
        case("one of three for which one signature stands", read, one_of_three) | {"signed": batch_text.hex()},
        case("a search that found nothing", empty_search, search) | {"signed": search_text.hex()},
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
            case("a search that found something", replace(empty_search, records=ids), search),
        ],
    )
