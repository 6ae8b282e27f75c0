"""`outlook.json`: what a node reads of the others in its ledger, and what it lets a writer sign."""

from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from keys.errors import AdmissionError
from keys.mark import Mark, mark_path
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from ledger.search.sqlite.projection import Projection
from node.api.calls.checkpoints import ReceiptsRequest
from node.app.admin.council import deciding_acts, why_not_propose
from node.client import writing
from node.requests.core.checkpoints import CheckpointRequests
from node.requests.router import RequestRouter
from protocol import version
from protocol.acts import Propose, parse_act, required_capability
from protocol.body import encode_record, encode_step
from protocol.codec import decode
from protocol.entry import open_row
from protocol.frame import Run
from tests.conformance.bundles import Case, imported, name_of, valid
from tests.vectors.fixtures.ledger import signer

NODE = signer("N").public


def held(case: Case) -> Ledger:
    return imported(bytes.fromhex(case["hex"]))


def cases(kind: str) -> Any:
    return pytest.mark.parametrize("case", [case for case in valid("outlook") if case["is"] == kind], ids=name_of)


def prepared(case: Case, folder: Path, **request: Any) -> Any:
    return RequestRouter(held(case), Projection(folder / "index"), NODE).answer({"op": "prepare", **request})


@cases("node")
def test_what_a_node_runs(case: Case) -> None:
    ledger, key = held(case), PublicKey(bytes.fromhex(case["key"]))
    found = versions(ledger)[key]
    assert case == case | {
        "known": found is not version.UNKNOWN,
        "program": None if found in (version.FIRST_RELEASE, version.UNKNOWN) else found.program,
        "checkpoint_s": found.checkpoint_s,
        "addresses": [*ledger.addresses().get(key, ())],
    }  # fmt: skip


@cases("word")
def test_who_must_know_an_act(case: Case, tmp_path: Path) -> None:
    word, signs = required_capability(bytes.fromhex(case["act"])), True
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("ledger.entries.versions.THIS", version.Version("a newer program", ("resume", "suspend")))
        try:
            prepared(case, tmp_path, key=signer("mia").public, kind="act", can=[word] if word else [])
        except AdmissionError as error:
            signs = error.reason != "behind"
    assert signs == case["signs"]


@cases("refs")
def test_which_acts_a_writer_names(case: Case, tmp_path: Path) -> None:
    named = [act.hex() for act in prepared(case, tmp_path, key=bytes.fromhex(case["key"]))["acts"]]
    assert len(named) == case["count"]
    assert set(case["refs"]) <= set(named)


@cases("body")
def test_what_a_writer_adds_to_a_body(case: Case, tmp_path: Path) -> None:
    ledger, key, kind, runs = held(case), signer("ali"), case["kind"], list[Run]()
    desk, head = RequestRouter(ledger, Projection(tmp_path / "index"), NODE), ledger.heads.get(key.public)
    node: Any = SimpleNamespace(ask=lambda op, **request: desk.answer({"op": op, **request}), submit=runs.append)
    (tmp_path / "key").touch()
    Mark.create(mark_path(tmp_path / "key"), key.public).adopt(head.size, head.id)
    assert head.id is not None
    given = {"record": (encode_record("sitrep", {}), ()), "step": (encode_step(head.id, "comment", {}), (head.id,))}
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(writing, "wall_ms", lambda: case["clock_ms"])
        writing.write(node, key, tmp_path / "key", kind, [(kind, *given[kind])], clock_is_right=True)
    entry = open_row(runs[0].rows[0], runs[0].place)
    body: Any = decode(entry.body or b"", size_max=1000)
    added = {"_salt": body.get("_salt", b""), "acts": sorted({*entry.refs} - {head.id}), "time_ms": case["clock_ms"]}
    assert (entry.time_ms, len(added["_salt"])) == (case["header_ms"], 16)
    assert {name: body[name] for name in added if name in body} == {name: added[name] for name in case["names"]}


@cases("heads")
def test_which_heads_are_announced(case: Case) -> None:
    heads = [[head.key.hex(), head.size, head.id and head.id.hex(), head.forked] for head in held(case).heads]
    assert heads == case["heads"]


@cases("vote")
def test_what_a_root_key_proposes(case: Case) -> None:
    ledger, act = held(case), parse_act(bytes.fromhex(case["act"]))
    assert isinstance(act, Propose)
    assert (why_not_propose(ledger, act.change) is None) == case["signs"]
    assert sorted(map(bytes.hex, deciding_acts(ledger.authority))) == case["refs"]


def row_of(case: Case, folder: Path) -> Any:
    """What `status` says of the node, or `receipts` of the node and the entry."""
    ledger = held(case)
    with closing(Projection(folder / "index")) as index:
        while index.catch_up(ledger) or index.compare(ledger, 0):
            continue
        requests: Any = CheckpointRequests(ledger, index, NODE)
        answer = (
            requests.list_receipts(ReceiptsRequest.parse({"prefix": case["entry"]}))[0]
            if "entry" in case
            else requests.status()
        )
    return next(row for row in answer["nodes"] if row["key"] == case["key"])


@cases("finding")
def test_what_a_checkpoint_tells(case: Case, tmp_path: Path) -> None:
    row = row_of(case, tmp_path)
    found = {
        row["checkpoint"]["verdict"]: row["checkpoint"]["verdict"], "behind": row["behind"]["entries"],
        "held back": row["held_back"]["entries"], "counts otherwise": row["otherwise"],
    }  # fmt: skip
    assert sorted(finding for finding, holds in found.items() if holds) == case["findings"]


@cases("receipt")
def test_which_checkpoint_is_a_receipt(case: Case, tmp_path: Path) -> None:
    checkpoint = row_of(case, tmp_path)["checkpoint"]
    assert (checkpoint and checkpoint["id"]) == case["receipt"]
