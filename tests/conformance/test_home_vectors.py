"""`unit.json` and `erasing.json`: the vectors that need a node with a home."""

import re
from contextlib import redirect_stderr
from hashlib import sha256
from io import BytesIO, StringIO
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.errors import UsageError
from keys.signing import PublicKey, SigningKey
from ledger.compartments.shared_node import find_hidden_spaces
from node.app.core.store import open_reader
from node.app.sealing.parse_readers import build_directory
from node.app.sealing.seal import confirm_sealing
from node.client import open_node
from node.client.sealed_access import fetch
from node.home import Home
from node.home.bundle_export import write_bundle
from tests.conformance.bundles import Case, entries_in, first_by_default, name_of, valid
from tests.support.vector_homes import files_of, new_home, officer_at, take_in


def shown_before_signing(home: Home, case: Case) -> list[str]:
    """The names that an officer is shown who writes to a unit, and then does not agree."""
    key, said = SigningKey(bytes.fromhex(case["seed"])), StringIO()
    session = officer_at(home, key)
    with redirect_stderr(said), patch("sys.stdin", StringIO()), pytest.raises(UsageError, match="nothing was written"):
        confirm_sealing(session, "case", [{}], readers=[case["unit"]])
    with open_reader(home) as ledger:
        assert ledger.heads.get(key.public).size == 0
        names = {one.name for one in ledger.authority.standings.values()}
    return sorted(names.intersection(re.findall(r"\w+", said.getvalue())))


@pytest.mark.parametrize("case", valid("unit"), ids=name_of)
def test_whom_a_unit_means_and_what_its_node_opens(case: Case, tmp_path: Path) -> None:
    home = new_home(tmp_path)
    take_in(home, case["hex"])
    if "shown" in case:
        assert shown_before_signing(home, case) == case["shown"]
    with open_node(home) as node:
        sealed = fetch(home, node)
        if "readers" in case:
            directory = build_directory(sealed, node, PublicKey(bytes.fromhex(case["author"])))
            readers, lists = directory.resolve([case["unit"]])
            assert (sorted([one.agency.hex(), one.unit] for one in readers), lists) == (case["readers"], [])
        else:
            opened = sealed.held.epochs.keys() - find_hidden_spaces(sealed.held, PublicKey(bytes.fromhex(case["node"])))
            assert [space.hex() for space in opened] == [case["space"]] * case["opens"]


def check_what_people_are_shown(home: Home, case: Case) -> None:
    with open_node(home) as node:
        assert node.ask("erasure", prefix=case["record"], key=None)["steps_by_others"] == case["others"]
        for writer, told in case["told"].items():
            rows = node.ask("news", after=-1, by=bytes.fromhex(writer))["lost_steps"]
            assert {row["id"]: [row["state"], row["steps"]] for row in rows} == ({case["record"]: told} if told else {})


@pytest.mark.parametrize("case", first_by_default("erasing", 8), ids=name_of)
def test_what_is_left_after_an_erasure(case: Case, tmp_path: Path) -> None:
    home, exported = new_home(tmp_path, SigningKey(bytes.fromhex(case["seed"]))), BytesIO()
    store = files_of(home, case)
    for bundle in case["bundles"]:
        take_in(home, bundle)
    if "record" in case:
        check_what_people_are_shown(home, case)
    with open_reader(home) as ledger:
        write_bundle(ledger, exported.write, {head.key: 0 for head in ledger.heads})
    assert case == case | {
        "bare": sorted(entry.id.hex() for entry, _ in entries_in(exported.getvalue()) if entry.body is None),
        "kept": [chunk for chunk in case["chunks"] if store.has(sha256(bytes.fromhex(chunk)).digest())],
        "on_disk": any(case["word"].encode() in path.read_bytes() for path in home.path.rglob("*") if path.is_file()),
    }
