"""A node that receives many sealed questions at once writes their receipts at a cost that grows with their number."""

import json
from collections import Counter
from contextlib import closing
from pathlib import Path

import pytest

from keys.keyfile import load_key_file
from ledger.entries.ledger import load
from node.home import open_home
from node.requests.audit_log.journal import ReadingJournal
from tests.histories.shifts import running
from tests.support.cluster import until
from tests.support.sealed_town import town

__all__ = ["town"]
COUNT = 20


def ask_many(town):
    """Have Tosheva send sealed questions to mia-hq, and return their ids."""
    rows = [
        {"to": ["mia-hq"], "question": f"Who owns truck {number}?", "urgency": "routine"} for number in range(COUNT)
    ]
    Path("questions.jsonl").write_text("\n".join(map(json.dumps, rows)))
    return [*map(bytes.fromhex, town.json("add rfi --file questions.jsonl --to mia-hq,scc-hq --yes", "Tosheva")["ids"])]


def count_own_kinds(home, key):
    with closing(home.open_store(readonly=True)) as storage:
        return Counter(arrived.entry.kind for arrived in load(storage).log_entries(key.public))


@pytest.mark.live
@pytest.mark.slow
@pytest.mark.ci
def test_receipts_in_quick_succession_share_the_keys_that_the_first_one_made(town):
    ask_many(town)
    town.carry("mia-hq", "scc-hq")
    home = open_home(Path("mia-hq").resolve())
    key, _owner = load_key_file(home.key_path, b"")
    with running("scc-hq") as addresses, running("mia-hq", peers=addresses):
        until(lambda: count_own_kinds(home, key)["sealed"] == COUNT, 60, "the receipts", poll_s=0.2)
    assert count_own_kinds(home, key)["keys"] <= 4


def test_queueing_receipts_decrypts_each_pending_line_once_and_adds_none_twice(town):
    receipts = [(record, "receipt") for record in ask_many(town)]
    home = open_home(Path("mia-hq").resolve())
    key, _owner = load_key_file(home.key_path, b"")
    boxes = []

    def unseal(box):
        boxes.append(box)
        return key.unseal(box)

    with closing(home.open_store()) as storage:
        journal = ReadingJournal(home.journal_path, load(storage), key.public, unseal=unseal)
        journal.add_receipts(receipts[:15])
        journal.add_receipts(receipts[10:])
        assert (journal.sealed(), len(boxes)) == (COUNT, 15)
