"""Totals, states and checks are right for cases that are larger than any limit on a list. Nothing is shrunk here."""

import re
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from keys.keyfile import load_key_file
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.app.subjects.prior_records import describe_prior_records
from node.home import open_home
from node.system.clock import wall_ms
from protocol.acts import Certify, encode_act
from protocol.body import encode_record, encode_step
from protocol.frame import sign_run
from tests.bench.work import admit
from tests.histories.officers import PASSPHRASE
from tests.support.cluster import Cluster, seeded
from tests.support.ledgers import ids_of
from tests.support.page_world import serving_officer
from tests.support.sealed_town import town

__all__ = ["town"]
pytestmark = pytest.mark.slow
PLATE = "01B204CA"
ALERT = {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop it"}


def key_of(name):
    return load_key_file(Path(f"{name}.key").resolve(), PASSPHRASE)[0]


def write_in_bulk(drafts_by_signer):
    """Write entries straight into the store of mia-hq, and return their ids."""
    ids = []
    with closing(open_lmdb(open_home(Path("mia-hq")).store_path)) as storage:
        ledger = load(storage)
        for signer, drafts in drafts_by_signer:
            for start in range(0, len(drafts), 1000):
                place = Cluster.place(ledger, signer)
                run, _place = sign_run(signer, ledger.network_id, place, drafts[start : start + 1000], wall_ms())
                admit(ledger, [run])
                ids += ids_of(run)
    return ids


def add_records(records):
    return write_in_bulk([(key_of("Saidov"), [("record", encode_record(*record), ()) for record in records])])


def step(record, name, **fields):
    return "step", encode_step(record, name, fields), (record,)


def seizure(number, grams=1000, **fields):
    item = {"substance": "heroin", "form": "powder", "amount": str(grams), "unit": "g", "mass_g": str(grams)}
    seized_at = f"2026-{number % 11 + 1:02}-{number % 28 + 1:02}T{number % 24:02}:{number % 60:02}:00+05:00"
    return "seizure", {"seized_at": seized_at, "region": "UZ-SU", "items": [item], **fields}


@contextmanager
def open_page():
    with serving_officer("mia-hq", "Karimov", PASSPHRASE) as served:
        yield served


def test_a_case_of_5000_records_adds_up_and_checks_them_all(town):
    case = town.json("add case title=Large --yes", "Karimov")["ids"][0]
    links = {"links": [{"to": case, "relation": "part_of"}]}
    ids = add_records([*(seizure(number, **links) for number in range(4960)), *[("alert", ALERT | links)] * 40])
    add_records(
        [("evidence", {"exhibit_no": id_.hex()[:6], "object": "bag", "record": id_.hex()}) for id_ in ids[:1200]]
    )

    shown = town.page(case)
    assert "heroin 4960 kg" in shown
    assert re.findall(r"shown: 300 of (\d+); more: --all", shown) == ["5000", "1200", "3800"]
    whole = town.ok(f"show {case} --all")
    assert (whole.count("has no exhibit"), whole.count("is still in force"), whole.count("shown:")) == (3760, 40, 0)
    with open_page() as served:
        screen, paper = served.window.get(f"/r/{case}"), served.window.get(f"/r/{case}/paper")
        question = served.window.post(f"/r/{case}/close", {"outcome": "done"}).json["dialog"]
    assert "heroin 4960 kg" in screen
    assert "shown: 300 of 5000" in screen
    assert "heroin 4960 kg" in paper
    assert paper.count("is still in force") == question.count("is still in force") == 40


def test_an_acknowledgement_counts_among_5000_steps(town):
    [alert] = add_records([("alert", ALERT)])
    comments = [step(alert, "comment", text=f"check {number}") for number in range(4999)]
    write_in_bulk([(key_of("Saidov"), comments), (key_of("Tosheva"), [step(alert, "ack")])])

    for _index in ("kept", "rebuilt"):
        [row] = town.json("alert list")["rows"]
        assert row["units"][0]["acknowledged_ms"] is not None
        assert town.json("handover", "Karimov")["alerts"] == []
        town.ok("reindex")
    assert len(town.json(f"show {alert.hex()}")["steps"]) == 5000
    [match] = town.json("find check")["hits"]
    assert len(match["remarks"]) + match["remarks_more"] == len(match["matched"]) == 4999
    [news] = town.json("news", "Karimov")["rows"]
    assert (news["new"], len(news["steps"])) == (True, 5000)


def test_a_procedure_counts_1500_acknowledgements(town):
    [procedure] = add_records([("sop", {"title": "Searching a lorry", "version": "1", "to": ["mia-post"]})])
    officers = [seeded("officer", str(number)) for number in range(1501)]
    acts = (
        Certify(key.public, "officer", f"Officer {key.public.hex()[:8]}", "mia", "mia-post", ("officer",))
        for key in officers
    )
    write_in_bulk([(key_of("mia"), [("act", encode_act(act), ()) for act in acts])])
    write_in_bulk([(key, [step(procedure, "ack")]) for key in officers[:1500]])

    [row] = town.json("sop list")["rows"]
    assert len(row["acknowledged"]) == 1500
    assert [person["key"] for person in row["missing"]] == [officers[-1].public.hex()]


def test_a_plate_in_3000_records_is_counted_and_sorted_whole(town):
    """The records that matter arrive first, so that they are the furthest from the latest."""
    first = [("alert", ALERT | {"targets": [PLATE]}), seizure(0, 77_000, vehicles=[PLATE])]
    _alert, heaviest, *_rest = add_records([*first, *(seizure(number, vehicles=[PLATE]) for number in range(2998))])

    assert "shown: 20 of 3000; more: --limit 3000" in town.ok(f"find {PLATE} --limit 20")
    assert "shown:" not in town.ok(f"find {PLATE} --limit 3000")
    assert town.json(f"find {PLATE} --limit 20")["cut"] == {"shown": 20, "total": 3000, "more": "--limit 3000"}
    assert town.ok(f"find {PLATE}").count(PLATE) >= 3000  # a pipe gets all
    with open_page() as served:
        assert "2999 seizure" in describe_prior_records(served.workplace.session, "plate", PLATE)
        address = served.window.send("/find", {"words": PLATE})
        subject, table = served.window.get(address), served.window.get(f"{address}?list=1&order=amount")
    assert "Alert in force" in subject
    assert "On record: 3000" in subject
    assert "shown: 25 of 3000" in subject
    assert re.search(r'class="day"><a href="/r/(\w+)', table)[1] == heaviest.hex()[:20]
    assert "<small>2999</small>" in table
