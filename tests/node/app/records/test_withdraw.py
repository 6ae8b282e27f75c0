"""A command acts on the id that it is given, and a correction stays corrected."""

from pathlib import Path

import pytest

from node.home import open_home
from tests.support.sealed_town import town

__all__ = ["town"]

SEIZURE = "add seizure seized_at=2026-03-14 region=UZ-SU 'items=geroin 2 kg kukun' place=Denov --yes"
ERASE = "--reason order --ground court --yes"


def written(town, line, by="Karimov", at="mia-hq"):
    return town.json(line, by, at)["ids"][0]


@pytest.mark.medium
@pytest.mark.parametrize(("record_seal", "comment_seal"), [("", ""), ("--to mia-hq", ""), ("", "--to mia-hq --yes")])
def test_comment_is_withdrawn_alone_and_restored(town, record_seal, comment_seal):
    record = written(town, f"{SEIZURE} {record_seal}")
    comment = written(town, f"comment {record} Zulfiya {comment_seal}")
    town.ok(f"retract {comment} 'wrong record'", "Saidov")
    assert town.json(f"show {record}")["retracted"] is None
    label = "[sealed] " if comment_seal else ""
    assert f"[WITHDRAWN] {label}comment: Zulfiya" in town.ok(f"history {record}")
    assert "WITHDRAWN" in town.page(record)
    assert [hit.get("only_in") for hit in town.json("find Zulfiya")["hits"]] == ["earlier"]
    assert "withdrawn already" in town.ok(f"retract {comment} again", "Karimov")
    town.ok(f"retract {comment} --undo", "Karimov")
    assert "WITHDRAWN" not in town.page(record)
    assert [hit.get("only_in") for hit in town.json("find Zulfiya")["hits"]] == [None]


@pytest.mark.medium
def test_file_is_withdrawn_alone_and_can_still_be_erased(town):
    record = written(town, SEIZURE)
    Path("boysun.txt").write_text("the wrong photo")
    attachment = written(town, f"attach {record} boysun.txt")
    assert "only officers of mia" in town.refused(f"retract {attachment} wrong", "Tosheva")
    for line, count in ((f"retract {attachment} wrong", 0), (f"retract {attachment} --undo", 1)):
        latest = written(town, line)
        assert len(town.json(f"show {record}")["files"]) == count
    town.ok(f"retract {latest} wrong", "Karimov")
    assert town.json(f"show {record}")["retracted"] is None
    for name in ("Karimov", "mia"):
        town.ok(f"erase {attachment} {latest} {ERASE}", name)
    assert "boysun" not in town.ok(f"history {record}")
    assert [path for path in open_home(Path("mia-hq")).files_path.rglob("*") if path.is_file()] == []


@pytest.mark.medium
def test_commands_that_change_a_record_refuse_the_id_of_a_step(town):
    record, alert = written(town, f"{SEIZURE} --to mia-hq"), written(town, "alert send --to mia-hq Stop")
    comment, correction = written(town, f"comment {record} x"), written(town, f"fix {record} place=Termiz")
    ack = written(town, f"alert ack {alert}")
    for line in (
        f"retract {correction} wrong",
        f"retract {ack} wrong",
        f"fix {comment} place=Boysun",
        f"fix {comment} place=Boysun",
        f"tell {comment} --to scc-hq --yes",
        f"review keep {comment} --reason needed",
        f"alert cancel {ack} Found",
        f"alert send --update {ack} Armed",
    ):
        assert "would act on the whole record" in town.refused(line, "Karimov"), line
    town.ok(f"fix {correction} place=Boysun", "Karimov")


@pytest.mark.medium
def test_cutoff_in_a_colleagues_log_returns_nothing_on_a_node_that_never_held_the_void_step(town):
    record = written(town, SEIZURE)
    kept, stolen = (written(town, f"fix {record} place={place}", "Saidov") for place in ("Termiz", "Nowhere"))
    town.ok(f"fix {record} place=Boysun", "Karimov")
    assert "would say again" not in town.ok(f"revoke Saidov --last {kept} --reason stolen --yes", "mia")
    town.carry("mia-hq", "scc-hq")
    assert town.run(f"show {stolen}", at="scc-hq")[0] == 1
    for node in ("mia-hq", "scc-hq"):
        shown = town.json(f"show {record}", at=node)
        assert (shown["fields"]["place"], shown["conflicts"]) == ("Boysun", {})


@pytest.mark.medium
@pytest.mark.parametrize("seal", ["", "--to mia-hq"])
def test_erase_and_revoke_show_the_value_that_returns(town, seal):
    record = written(town, f"{SEIZURE} {seal}")
    written(town, f"fix {record} place=Termiz", "Saidov")
    last = written(town, f"fix {record} place=Boysun")
    assert "would say again: place Termiz" in town.ok(f"erase {last} {ERASE}", "Karimov")
    assert "would say again: place Denov" in town.ok("revoke Saidov --all --reason stolen --yes", "mia")
