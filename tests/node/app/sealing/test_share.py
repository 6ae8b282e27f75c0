"""`tell`, `readers` and `--to`: those who are meant read, and nobody else."""

from pathlib import Path

import pytest

from keys.entropy import system_entropy
from keys.keyfile import load_key_file
from node.client.offline import open_direct
from node.home import open_home
from node.requests.sealed.reader import SealedReader
from tests.support.sealed_town import REPORT, Town, answering, town

__all__ = ["town"]


@pytest.mark.medium
@pytest.mark.live
def test_who_is_told_reads_one_record_with_all_on_it_and_joins_in(town: Town) -> None:
    record, other = town.report("birinchi --to scc-hq", "Tosheva"), town.report("boshqa --to scc-hq", "Tosheva")
    Path("rasm.txt").write_text("surat")
    town.ok(f"attach {record} rasm.txt", "Tosheva")
    assert "only its readers" in town.refused(f"tell {record} --to Umarov --yes", "Umarov")
    with answering("no"):
        assert "cannot be undone" in town.refused(f"tell {record} --to Umarov", "Tosheva")
    assert "birinchi" not in town.page(record, "Umarov")
    with answering("yes"):
        town.ok(f"tell {record} --to Umarov", "Tosheva")
    town.ok(f"tell {record} --to Yusupov --yes", "Umarov")
    town.ok(f"comment {record} mehmon", "Yusupov")
    town.ok(f"fix {record} report_no=22", "Tosheva")
    pages = [town.json(f"show {record}", by) for by in ("Tosheva", "Umarov", "Yusupov")]
    assert pages[0] == pages[1] == pages[2]
    assert [step["type"] for step in pages[0]["steps"]] == ["attach", "tell", "tell", "comment", "amend"]
    assert (pages[0]["author"]["name"], pages[0]["fields"]["report_no"]) == ("Tosheva", "22")
    assert "mia Yusupov: Yusupov (shared by sss Umarov)" in town.page(record)
    assert "boshqa" not in town.page(other, "Umarov")
    assert "mia Yusupov" in town.ok("news", "Tosheva")
    Path("out").mkdir()
    town.ok(f"fetch {record} -o out", "Yusupov")
    assert Path("out/rasm.txt").read_text() == "surat"
    assert record in [row["id"] for row in town.json("stolen Yusupov")["sealed"]]
    audit = town.json("audit mia-hq --charter charter", "Yusupov")
    assert (audit["faults"], audit["notes"], len(audit["sealed"]["tells"])) == ([], [], 2)


@pytest.mark.slow
def test_a_node_hands_on_a_step_whose_writer_had_not_heard(town: Town) -> None:
    record = town.report("matn --to scc-hq")
    town.carry("mia-hq", "scc-hq")
    town.ok(f"tell {record} --to Umarov --yes", "Karimov")
    town.ok(f"comment {record} kechikkan", "Tosheva", "scc-hq")
    town.carry("scc-hq", "mia-hq")
    town.page(record)
    direct = open_direct(home := open_home(Path("mia-hq")))
    reader = SealedReader(load_key_file(home.key_path, b"")[0], direct.desk.index)
    while reader.follow(direct.ledger):
        continue
    early, wait_ms = reader.help(0, system_entropy)
    assert (early, wait_ms in (10_000, 70_000)) == ([], True)
    assert [draft.kind for draft in reader.help(wait_ms, system_entropy)[0]] == ["keys", "grant"]
    direct.close()
    town.carry("mia-hq", "imt-4")
    assert "kechikkan" not in town.page(record, "Umarov", "imt-4")
    town.page(record, "Saidov", "imt-4")
    assert "kechikkan" in town.page(record, "Umarov", "imt-4"), "an officer who reads does the same"


def test_only_its_own_agency_hands_on_what_is_marked_h2(town: Town) -> None:
    record = town.report("belgili handling.tlp=AMBER handling.codes[0]=H2 --to Umarov", "Tosheva")
    assert "only scc may share it. Ask scc/scc-hq Tosheva" in town.refused(
        f"tell {record} --to Yusupov --yes", "Umarov"
    )
    assert "belgili" not in town.ok(f"tell {record} --to Yusupov --yes", "Tosheva")
    assert "belgili" in town.ok(f"show {record} --why 'case 7, on duty'", "Yusupov")
    town.carry("mia-hq", "scc-hq")
    assert "Yusupov" in town.ok("consultations", at="scc-hq")


@pytest.mark.slow
def test_who_was_told_an_alert_gets_its_cancellation(town: Town) -> None:
    alert = town.json("alert send --sealed --to imt-4 --yes stop the truck", "Tosheva")["ids"][0]
    town.ok(f"tell {alert} --to Umarov --yes", "Tosheva")
    cancel = town.json(f"alert send --cancel {alert} topildi", "Tosheva")["ids"][0]
    assert "topildi" in town.page(cancel, "Umarov")
    town.ok(f"comment {cancel} rahmat", "Umarov")


def test_who_is_added_reads_from_the_start_and_who_is_removed_nothing_new(town: Town) -> None:
    town.ok("readers Шамол --add Tosheva --yes", "Karimov")
    first = town.report("birinchi --to шамол", "Tosheva")
    assert "only the agency that owns" in town.refused("readers шамол --add Aliyev --yes", "Tosheva")
    text = town.ok("readers шамол --add Umarov --remove Tosheva --yes", "Karimov")
    assert ("including earlier records: sss Umarov" in text, "know of the removal: scc Tosheva" in text) == (True, True)
    assert "birinchi" in town.page(first, "Umarov")
    assert "added you to the list mia:шамол" in town.ok("news", "Umarov")
    assert "added you to the list" not in town.run("news", "Umarov")[2]
    town.ok(f"comment {first} ikkinchi", "Umarov")
    page = town.page(first, "Tosheva")
    assert ("birinchi" in page, "ikkinchi" in page, "scc Tosheva: no longer" in page) == (True, False, True)
    assert "not among its readers" in town.refused(f"comment {first} x", "Tosheva")
    assert "no longer a reader" in town.refused(f"tell {first} --to Aliyev --yes", "Tosheva")
    assert "not on the list" in town.refused(f"{REPORT} narrative=x --to mia:шамол --yes", "Tosheva")
    town.ok("readers шамол --remove Umarov", "Umarov")
    assert [row["reader"] for row in town.json("readers")["lists"][0]["readers"]] == ["mia Karimov"]
    for line, reason in (
        ("scc-hq --add Saidov", "is the name of a unit"),
        ("'a b' --add Saidov", "must be one word"),
        ("x --add шамол", "cannot contain another list"),
        ("шамол --remove Aliyev", "is not on the list"),
        ("y --add ,", "no unit, agency or person"),
    ):
        assert reason in town.refused(f"readers {line} --yes", "Karimov")


def test_no_name_that_another_agency_chooses_stands_for_a_unit(town: Town) -> None:
    town.ok("unit scc-sharq --title East --region UZ-FA", "scc")
    town.hire("scc-sharq", "sss", "scc-sharq", "one")
    town.hire("Aliyev,Tosheva", "sss", "scc-hq", "two")
    town.run("team scc-hq sss", "mia")
    for name in ("scc-sharq", "scc-hq", "Aliyev,Tosheva"):
        readers = town.json(f"show {town.report(f'x --to {name}')}")["sealed"]["readers"]
        assert {row["reader"][:3] for row in readers} == {"mia", "scc"}, name


@pytest.mark.slow
def test_status_names_what_one_person_alone_opens_until_it_is_handed_on(town: Town) -> None:
    record = town.report("yolgiz handling.tlp=RED")
    assert f"only Karimov can still read: 1 ({record[:7]})" in town.run("status")[1]
    town.ok(f"tell {record} --to Saidov --yes", "Karimov")
    assert town.json("status")["sole_readers"] == []


@pytest.mark.slow
def test_a_comment_and_an_answer_on_a_plain_record_can_be_sealed(town: Town) -> None:
    question = town.json("ask sss-hq kimniki", "Tosheva")["ids"][0]
    town.ok(f"comment {question} izohsoz --to Tosheva --yes", "Umarov")
    town.ok(f"reply {question} javobsoz --sealed --yes", "Umarov")
    page = town.page(question, "Tosheva")
    assert ("izohsoz" in page, "javobsoz" in page) == (True, True)
    assert "soz" not in town.page(question, "Karimov")
    assert [step["type"] for step in town.json(f"show {question}")["steps"]] == ["reply"]


def test_what_comes_from_a_strict_record_does_not_reach_a_third_agency_beside_ones_own(town: Town) -> None:
    words = "seized_at=now region=UZ-SU items='heroin 1 kg' handling.tlp=AMBER+STRICT --to mia-hq,scc-hq --yes"
    seizure = town.json(f"add seizure {words}", "Karimov")["ids"][0]
    exhibit = town.json(f"add evidence exhibit_no=E1 object=powder record={seizure} --yes", "Tosheva")["ids"][0]
    assert "must share that with them first" in town.refused(f"tell {exhibit} --to scc,sss-hq --yes", "Tosheva")
    town.ok(f"tell {exhibit} --to scc --yes", "Tosheva")
