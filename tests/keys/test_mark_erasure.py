"""The mark beside a key keeps no text that was erased, and loses nothing else."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from keys.mark import Mark, birth_ns_of, mark_path
from node.api.submit import pending_runs, sign_batch
from node.client.marks import forget_erased
from protocol.body import encode_record
from protocol.codec import Value
from protocol.entry import EntryId, NetworkId, Place, read_rows
from protocol.frame import Run
from sim.machines.founding import key_of

KEY = key_of("marks", "officer")


class Erased:
    """A node where some texts were erased."""

    running = True

    def __init__(self, *gone: EntryId) -> None:
        self.gone = gone

    def ask(self, op: str, **fields: Value) -> Value:
        ids = fields["ids"]
        assert (op, isinstance(ids, list)) == ("gone", True)
        return [known for known in self.gone if isinstance(ids, list) and known in ids]

    def submit(self, run: Run) -> Value:
        raise NotImplementedError

    def follow(self, op: str, **fields: Value) -> Iterator[Value]:
        raise NotImplementedError


def test_text_that_was_erased_leaves_the_mark_and_the_rest_can_be_submitted_again(tmp_path: Path) -> None:
    path = tmp_path / "my.key"
    path.write_bytes(b"")
    mark = Mark.create(mark_path(path), KEY.public)
    drafts = [("record", encode_record("case", {"title": f"{word}-word"}), ()) for word in ("secret", "open")]
    run, ids = sign_batch(KEY, NetworkId(bytes(32)), mark, Place(KEY.public, 0, None), drafts, 1)
    before = mark_path(path).read_bytes()
    assert not forget_erased(Erased(), KEY.public, path)
    assert mark_path(path).read_bytes() == before
    assert forget_erased(Erased(ids[0]), KEY.public, path)
    raw = mark_path(path).read_bytes()
    assert (b"secret-word" in raw, b"open-word" in raw) == (False, True)
    assert not forget_erased(Erased(ids[0]), KEY.public, path), "once is enough"
    after = Mark.open(mark_path(path), KEY.public)
    [left] = pending_runs(after)
    assert read_rows(left.rows, left.key, left.seq, left.prev, None).ids == ids
    assert left.rows[1] == run.rows[1]
    assert (after.check(0, None), after.check(2, ids[1])) == ("resubmit", "ok")


def test_copy_of_a_mark_stays_a_copy(tmp_path: Path) -> None:
    path = tmp_path / "my.key"
    path.write_bytes(b"")
    mark = Mark.create(mark_path(path), KEY.public)
    drafts = [("record", encode_record("case", {"title": "secret-word"}), ())]
    _, ids = sign_batch(KEY, NetworkId(bytes(32)), mark, Place(KEY.public, 0, None), drafts, 1)
    raw = mark_path(path).read_bytes()
    mark_path(path).unlink()
    mark_path(path).write_bytes(raw)
    if birth_ns_of(path) == 0:
        pytest.skip("this file system does not tell when a file was made")
    forget_erased(Erased(*ids), KEY.public, path)
    assert mark_path(path).read_bytes() == raw
