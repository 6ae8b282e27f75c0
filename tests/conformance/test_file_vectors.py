"""The vectors of files: key file, mark, heads."""

from pathlib import Path

import pytest

from keys.errors import FormatError, KeyFileError, MarkError, NetworkMismatchError
from keys.keyfile import load_key_file
from keys.mark import Mark
from keys.signing import PublicKey
from node.app.admin.bundle_files import read_heads
from protocol.sealed_file import open_piece
from tests.support.vector_cases import reason_for
from tests.support.vector_files import Case, cases
from tests.vectors.fixtures.vector_cast import NETWORK, OFFICER


def written(case: Case, folder: Path) -> Path:
    path = folder / "file"
    path.write_bytes(bytes.fromhex(case["hex"]))
    path.chmod(0o600)
    return path


@pytest.mark.parametrize("case", cases("sealed_file", "valid"))
def test_chunk_of_a_sealed_file_opens(case: Case) -> None:
    assert open_piece(bytes.fromhex(case["key"]), case["number"], bytes.fromhex(case["chunk"])).hex() == case["piece"]


@pytest.mark.parametrize("case", cases("sealed_file", "refused"))
def test_another_chunk_does_not(case: Case) -> None:
    with pytest.raises(FormatError, match=reason_for("sealed_file", case)):
        open_piece(bytes.fromhex(case["key"]), case["number"], bytes.fromhex(case["chunk"]))


@pytest.mark.parametrize("case", cases("keyfile", "valid"))
def test_key_file_holds_the_key(case: Case, tmp_path: Path) -> None:
    key, owner = load_key_file(written(case, tmp_path), case["passphrase"].encode())
    assert (key.seed.hex(), key.public.hex()) == (case["seed"], case["public"])
    assert {"agency": owner.agency, "name": owner.name, "rank": owner.rank, "unit": owner.unit} == case["owner"]


@pytest.mark.parametrize("case", cases("keyfile", "refused"))
def test_key_file_that_is_refused(case: Case, tmp_path: Path) -> None:
    with pytest.raises(KeyFileError, match=reason_for("keyfile", case)):
        load_key_file(written(case, tmp_path), case["passphrase"].encode())


@pytest.mark.parametrize("case", cases("mark", "valid"))
def test_mark_says_what_was_signed(case: Case, tmp_path: Path) -> None:
    mark = Mark.open(written(case, tmp_path), PublicKey(bytes.fromhex(case["key"])))
    assert ((mark.seq or 0) + 1 if mark.seq is not None else 0) == case["size"]
    assert (mark.id or bytes(32)).hex() == case["id"]
    assert [row.hex() for row in mark.pending] == case["rows"]
    assert mark.check(case["size"], mark.id) == "ok"


@pytest.mark.parametrize("case", cases("mark", "refused"))
def test_mark_that_lets_nothing_be_signed(case: Case, tmp_path: Path) -> None:
    def sign() -> None:
        mark = Mark.open(written(case, tmp_path), OFFICER.public)
        mark.check(0 if mark.seq is None else mark.seq + 1, mark.id)

    with pytest.raises(MarkError, match=reason_for("mark", case)):
        sign()


@pytest.mark.parametrize("case", cases("heads", "valid"))
def test_heads_file_says_what_is_held(case: Case, tmp_path: Path) -> None:
    assert [[key.hex(), size] for key, size in read_heads(written(case, tmp_path), NETWORK).items()] == case["heads"]


@pytest.mark.parametrize("case", cases("heads", "refused"))
def test_heads_file_that_is_refused(case: Case, tmp_path: Path) -> None:
    with pytest.raises(
        NetworkMismatchError if case["error"] == "network" else FormatError, match=reason_for("heads", case)
    ):
        read_heads(written(case, tmp_path), NETWORK)
