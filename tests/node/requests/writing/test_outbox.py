"""What waits to be sent is counted exactly, and a large import does not slow down the next write."""

from types import SimpleNamespace

import pytest

from ledger.entries.ledger import Ledger
from node.requests.writing import outbox
from protocol import list_limits
from protocol.body import encode_record
from protocol.frame import sign_run
from tests.support.feed_node import FeedNode

BATCH = 16


@pytest.fixture
def waiting(tmp_path, monkeypatch):
    """A node at which an officer has written 100 entries, of which each fifth only accompanies the next."""
    monkeypatch.setattr(outbox, "_BATCH_ENTRIES", BATCH)
    node = FeedNode()
    node.officer = node.certify(node.key("scc"), "officer", "scc", "importer")
    node.unsent = outbox.UnsentEntries(SimpleNamespace(path=tmp_path), node.ledger)
    drafts = [("record" if seq % 5 else "keys", encode_record("case", {"title": str(seq)}), ()) for seq in range(100)]
    run, node.ids = sign_run(node.officer, node.ledger.network_id, node.place(node.officer.public), drafts, node.now_ms)
    node.unsent.add(run)
    node.admit(run)
    return node


@pytest.mark.parametrize("confirmed", [0, 1, BATCH - 1, BATCH, 37, 99, 100])
def test_unconfirmed_entries_are_counted_and_the_oldest_named(waiting, confirmed):
    assert waiting.unsent.view(waiting.desk)["unsent"] == 80
    waiting.unsent.confirm(waiting.officer.public, confirmed)
    written = [waiting.ids[seq].hex() for seq in range(confirmed, 100) if seq % 5]
    answer = waiting.unsent.view(waiting.desk, named=True)
    assert answer["unsent"] == len(written)
    shown = written[: list_limits.UNSENT_ENTRIES]
    assert all(whole.startswith(row["short"]) for whole, row in zip(shown, answer["first"], strict=True))


def test_counting_again_reads_only_the_last_batch(waiting, monkeypatch):
    waiting.unsent.view(waiting.desk)
    spans, count_kinds = [], outbox.count_kinds
    monkeypatch.setattr(
        outbox, "count_kinds", lambda *arguments: spans.append(arguments[-2:]) or count_kinds(*arguments)
    )
    monkeypatch.delattr(Ledger, "log_entries")
    assert waiting.unsent.view(waiting.desk)["unsent"] == 80
    assert spans == [(96, 100)]
