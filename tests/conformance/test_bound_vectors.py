"""`bound.json`: the large inputs are built from their recipes, and come to what the cases say."""

import json
import re
from collections.abc import Callable
from contextlib import nullcontext
from functools import lru_cache, partial
from hashlib import sha256
from io import BytesIO
from itertools import islice
from pathlib import Path
from random import Random
from typing import Any

import pytest

from keys.errors import BusyError, FormatError
from keys.sealing import derived, encrypt
from keys.signing import PublicKey
from ledger.audit import audit_bundle
from ledger.entries.capped_logs import find_capped_logs
from ledger.entries.ledger import create
from ledger.proof.verdict import verify_file
from ledger.records.document import fold
from node.cli.commands.import_export.export import export
from node.cli.terminal.session import TerminalSession
from node.client.enrolment import hosting, visit
from node.engine import events
from node.engine.engine import Engine
from node.engine.peer import Peer
from node.home.bundle_export import write_bundle
from protocol.bundle import BundleWriter, read_bundle
from protocol.checkpoint import Attested, CheckpointChain, draft
from protocol.codec import encode
from protocol.entry import EntryId, Place
from protocol.frame import Run, decode_frame, encode_frame, sign_run
from protocol.limits import FRAME_BYTES_TARGET
from protocol.message import Frame, Hello, encode_message
from protocol.reconcile import Head, HeadIndex
from protocol.stick import box_pad, largest_file_size, open_stick
from protocol.stick_word import unpack_words
from protocol.verify_proof import check
from protocol.visit import open_answer
from sim.machines.disk import MemoryStorage
from tests.conformance.bundles import CHARTER, CHARTER_FILE, Case, entries_in, imported
from tests.support.vector_cases import FOLDER
from tests.support.vector_homes import new_home, take_in
from tests.support.vector_operations import operation
from tests.vectors.fixtures.vector_cast import NETWORK, T0, seeded

VECTORS = json.loads((FOLDER / "bound.json").read_text())


def joined(pieces: list[Any]) -> bytes:
    return b"".join(bytes.fromhex(digits) * count for digits, count in pieces)


@lru_cache(maxsize=2)
def signed(writes: str) -> list[list[Run]]:
    """The runs of each of the writes, which are given as JSON."""
    places: dict[str, Place] = {}
    found: list[list[Run]] = []
    for name, count, kind, body, refs in json.loads(writes):
        key, entry = seeded(name), (kind, joined(body), [EntryId(bytes.fromhex(ref)) for ref in refs])
        found.append([])
        most = FRAME_BYTES_TARGET // (len(entry[1]) + 256)  # rows in a run
        for done in range(0, count, most):
            place = places.get(name, Place(key.public, 0, None))
            run, ids = sign_run(key, NETWORK, place, [entry] * min(count - done, most), T0)
            places[name] = Place(key.public, run.end, ids[-1])
            found[-1].append(run)
    return found


def runs_of(case: Case, first: int = 0, end: int | None = None) -> list[Run]:
    return [run for runs in signed(json.dumps(case["writes"]))[first:end] for run in runs]


def bundle_of(case: Case) -> bytes:
    parts: list[bytes] = []
    writer = BundleWriter(parts.append, NETWORK)
    for number, run in enumerate(runs_of(case)):
        writer.add(Frame(number, encode_frame([run], compress=False)))
    writer.close()
    return b"".join(parts)


def numbered(count: int) -> list[Attested]:
    keys = (number.to_bytes(8, "big") + bytes(24) for number in range(count))
    return [Attested(PublicKey(key), 1, EntryId(sha256(key).digest())) for key in keys]


def check_council(case: Case, _folder: Path) -> None:
    ledger, held = create(MemoryStorage(), CHARTER_FILE), 0
    for stage in case["stages"]:
        for run in runs_of(case, held, held := stage["holds"]):
            ledger.apply(ledger.commit([(run,)]))
        for name, (rank, size, announced) in stage["logs"].items():
            key = seeded(name).public
            standing, log = ledger.authority.of(key), ledger.log(key)
            assert (standing and standing.rank) == rank
            assert (log.size if log else 0, ledger.heads.get(key).size) == (size, announced)
            assert name in stage["capped"] or (log.held if log else 0) == announced
        assert [one.standing.name for one in find_capped_logs(ledger)] == stage["capped"]
    assert audit_bundle(BytesIO(bundle_of(case)), CHARTER).root == ledger.root()


def check_frame(case: Case, _folder: Path) -> None:
    ledger, wanted = imported(bundle_of(case)), [seeded(name).public for name in case["wanted"]]
    peer, parts = Peer(seeded("B").public, inbound=True, heard_ns=0, since_ms=0), list[bytes]()
    peer.to_send |= {key: (0, ledger.heads.get(key).size) for key in wanted}
    write_bundle(ledger, parts.append, dict.fromkeys(wanted, 0))
    on_a_link = iter(lambda: peer.next_frame(ledger, 0, window_bytes=4 << 20), None)
    for messages in (on_a_link, read_bundle(BytesIO(b"".join(parts)))):
        frames = [decode_frame(one.frame) for one in messages if isinstance(one, Frame)]
        sizes = [[len(row) for run in runs for row in run.rows] for runs in frames]
        assert (sum(map(sum, sizes)), [*map(len, sizes)]) == (case["row_bytes"], case["frames"])


def check_answer(case: Case, _folder: Path) -> None:
    ledger = create(MemoryStorage(), CHARTER_FILE)
    ledger.heads = HeadIndex(Head(*head, forked=False) for head in numbered(case["heads"]))
    engine, peer, now = Engine(seeded("N").public, ledger, Random(0)), seeded("B").public, events.Now(0, T0)
    engine.handle(events.PeerUp(peer, inbound=True), now)
    engine.handle(events.Received(peer, encode_message(Hello(NETWORK, ledger.heads.fingerprint(), 0))), now)
    outputs = engine.handle(events.Received(peer, joined(case["message"])), now)
    assert [sha256(one.message).hexdigest() for one in outputs if isinstance(one, events.Send)] == [case["sha256"]]


def check_record(case: Case, _folder: Path) -> None:
    ledger = imported(bundle_of(case))
    created, *steps = (operation(ledger, one.entry) for one in ledger.arrived(0)[0] if one.entry.kind != "act")
    for found in (fold(created, steps), fold(created, steps[::-1])):
        assert (sum(map(len, found.slots.values())), found.left_out) == (case["values"], case["left_out"])


def check_bundle(case: Case, folder: Path) -> None:
    raw, home = bundle_of(case), new_home(folder)
    take_in(home, raw.hex())
    session = TerminalSession(command="export", home_option=home.path)
    export(session, file=folder / "all.bundle", words=[], format_="bundle", peer=None)
    answer: Any = session.ask("consultations")
    [read] = answer["pending"]
    written = [entry for entry, _ in entries_in(raw) if entry.key == seeded("ali").public]
    (named,) = (entry for entry in written if entry.seq == case["named"])
    assert ([record["id"] for record in read["records"]], read["held_up_to_ms"]) == ([named.id.hex()], named.time_ms)
    assert re.findall(r"\d+", read["why"]) == [str(case["marked"])]


def check_checkpoint(case: Case, _folder: Path) -> None:
    parts, root, chain = case["parts"], bytes.fromhex(case["root"]), CheckpointChain()
    heads, bodies = numbered(sum(parts)), list[bytes]()
    packed = (key + size.to_bytes(8, "big") + (last or b"") for key, size, last in heads)
    for at, count in enumerate(parts):
        listed = b"".join(islice(packed, count))
        bodies.append(encode({
            "entries": len(heads), "full": True, "heads": listed, "logs": len(heads),
            "note": bytes.fromhex(case["note"]), "rest": len(parts) - 1 - at, "root": root,
        }))  # fmt: skip
        chain.take(at, bodies[-1])
    is_valid = "reason" not in case
    assert len(chain.state) == (len(heads) if is_valid else 0)
    assert (draft(seeded("N"), NETWORK, root, heads, None) == bodies) is is_valid


def check_proof(case: Case, _folder: Path) -> None:
    file = joined(case["file"])
    assert len(file) == case["file_bytes"]
    expected = ("refused", case["reason"]) if "reason" in case else ("proven", None)
    for found in (verify_file(file, CHARTER).to_json(), check(file, CHARTER_FILE)):
        assert (found["verdict"], found["reason"]) == expected


def refusing(case: Case, error: type[Exception]) -> Any:
    return pytest.raises(error) if "reason" in case else nullcontext()


def check_visit(case: Case, _folder: Path) -> None:
    secret, nonce, question = bytes(10), bytes(24), b"a question"
    key = derived(secret, b"hamkor/visit/answers/1\x00")
    answer = nonce + encrypt(key, nonce, sha256(question).digest(), joined(case["text"]))
    assert len(answer) == case["answer_bytes"]
    with hosting(0, lambda *_: answer, ["127.0.0.1"]) as port, refusing(case, BusyError):
        heard = open_answer(secret, visit("127.0.0.1", port, question).answer, question)
        assert heard.file == bytes(case["file_bytes"])


def check_stick(case: Case, _folder: Path) -> None:
    start, text, key = joined(case["start"]), joined(case["text"]), bytes.fromhex(case["key"])
    pieces = enumerate(text[at : at + 65_520] for at in range(0, len(text), 65_520))
    file = start + b"".join(encrypt(key, number.to_bytes(24, "big"), start[:32], piece) for number, piece in pieces)
    with refusing(case, FormatError):
        if (stick := open_stick(BytesIO(file), partial(box_pad, seeded("N"), NETWORK))) is None:
            raise FormatError("no box")
        assert [1 + len(content) for _, content in stick.parts()] == [case["part_bytes"]]


def check_words(case: Case, _folder: Path) -> None:
    content = joined(case["content"])
    assert len(content) == 1 + case["words_bytes"]
    with refusing(case, FormatError):
        assert [word.holds(NETWORK) for word in unpack_words(content)] == [True]


def check_room(case: Case, _folder: Path) -> None:
    assert largest_file_size(case["room_bytes"]) == case["file_bytes"]


CHECKS: dict[str, Callable[[Case, Path], None]] = {
    "answer": check_answer, "bundle": check_bundle, "checkpoint": check_checkpoint, "council": check_council,
    "frame": check_frame, "proof": check_proof, "record": check_record, "room": check_room, "stick": check_stick,
    "visit": check_visit, "words": check_words,
}  # fmt: skip
CASES = [
    pytest.param(case, id=case["name"], marks=pytest.mark.slow if case.get("slow") else pytest.mark.medium)
    for case in (*VECTORS["valid"], *VECTORS["refused"])
]


@pytest.mark.parametrize("case", CASES)
def test_what_happens_at_a_bound(case: Case, tmp_path: Path) -> None:
    CHECKS[case["is"]](case, tmp_path)
