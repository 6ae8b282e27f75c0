"""A node that receives many sealed questions at once writes their receipts at a cost that grows with their number."""

import json
from collections import Counter
from contextlib import closing
from pathlib import Path

import pytest

from keys.keyfile import load_key_file
from ledger.entries.ledger import load
from node.home import open_home
from node.requests.readings.journal import ReadingJournal
from node.requests.readings.journal_lines import JournalLine
from protocol.body import Consultation
from protocol.limits import CLOCK_CARRIED_MS
from tests.histories.shifts import running
from tests.support.cluster import until
from tests.support.sealed_town import town

__all__ = ["town"]
COUNT = 20
BACKLOG = 12  # lines of 500 records: several windows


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
@pytest.mark.medium
def test_receipts_in_quick_succession_share_the_keys_that_the_first_one_made(town):
    ask_many(town)
    town.carry("mia-hq", "scc-hq")
    home = open_home(Path("mia-hq").resolve())
    key, _owner = load_key_file(home.key_path, b"")
    with running("scc-hq") as addresses, running("mia-hq", peers=addresses):
        until(lambda: count_own_kinds(home, key)["sealed"] == COUNT, "the receipts", poll_s=0.2)
    assert count_own_kinds(home, key)["keys"] <= 4


@pytest.mark.live
@pytest.mark.medium
def test_receipts_go_before_a_backlog_whose_readings_keep_their_times(town):
    sealed_ids = ask_many(town)
    plain = town.json("add rfi to=mia-hq question=Who urgency=routine", "Tosheva")["ids"][0]
    town.carry("mia-hq", "scc-hq")
    home = open_home(Path("mia-hq").resolve())
    key, _owner = load_key_file(home.key_path, b"")
    records = tuple(sorted([bytes.fromhex(plain), *(number.to_bytes(32, "little") for number in range(1, 500))]))
    with closing(home.open_store()) as storage:
        ledger = load(storage)
        read_ms = ledger.charter.founded_ms
        journal = ReadingJournal(home.journal_path, ledger, key.public)
        journal.add([JournalLine(read_ms, Consultation(records, "stats", None, "post", "patrol"))] * BACKLOG)
        journal.add([JournalLine(read_ms, Consultation((sealed_ids[0],), "show", None, "post", "sealed"))] * 2)
        as_up_to_0_5 = JournalLine(read_ms, Consultation((sealed_ids[0],), "", None, "", ""), step="read")
        journal.add([as_up_to_0_5])
    with running("scc-hq") as addresses, running("mia-hq", peers=addresses):
        until(lambda: not home.journal_path.exists() and count_own_kinds(home, key)["sealed"], "all", poll_s=0.5)
        rows = town.json("consultations")["rows"]
    with closing(home.open_store(readonly=True)) as storage:
        kinds = [arrived.entry.kind for arrived in load(storage).log_entries(key.public)]
    before = Counter(kinds[: kinds.index("consultation")])
    assert (before["sealed"], before["step"]) == (COUNT, 1)
    assert (kinds.count("consultation"), kinds.count("sealed")) == (BACKLOG, COUNT + 3)
    assert Counter(row["why"] for row in rows if row["user"] == "post") == {"patrol": BACKLOG, "sealed": 2}
    assert all(0 <= row["time_ms"] - read_ms < CLOCK_CARRIED_MS for row in rows if row["user"] == "post")
