"""The table "Ordinary days" of the officer's page: one test for each row, in its order."""

from pathlib import Path

import pytest

from tests.support.sealed_town import NODE, REPORT, Town, answering, town

__all__ = ["town"]


def test_an_officer_moves_to_another_agency(town: Town) -> None:
    old, theirs = town.report("eski --to scc", "Tosheva"), town.report("ularniki --to sss", "Umarov")
    town.ok("revoke 'scc Aliyev' --reason moved --yes --allow void", "scc")
    town.hire("Aliyev", "sss", "sss-hq", "moved")
    new = town.report("yangi --to scc", "Tosheva")
    town.page(theirs, "Umarov")
    assert "ularniki" in town.page(theirs, "moved")
    assert "eski" in town.page(old, "Aliyev")
    assert "eski" not in town.page(old, "moved")
    assert "yangi" not in town.page(new, "Aliyev") + town.page(new, "moved")


def test_an_officer_leaves(town: Town, monkeypatch) -> None:
    record = town.report("eski --to Tosheva", "Umarov")
    assert "hamkor --home mia-hq stolen" in town.ok("revoke tosheva --reason left --yes --allow void", "scc")
    assert "scc Tosheva: key" in town.page(record).partition("keep what they already received")[2]
    monkeypatch.setattr("node.cli.commands.enrol.namesakes.needed", lambda _: "Tosheva N.")
    card = town.card("Tosheva", "scc", "scc-hq", "namesake")
    with answering("no"):
        assert "certifies Tosheva N." in town.ok(f"certify {card}", "scc")
    town.ok(f"comment {record} keyin", "Umarov")
    assert "eski" not in town.page(record, "namesake")
    page = town.page(record, "Tosheva")
    assert ("eski" in page, "keyin" in page) == (True, False)


def test_a_laptop_is_lost_and_replaced(town: Town) -> None:
    record, other = town.report("uniki --to Aliyev", "Umarov"), town.report("boshqa --to Tosheva", "Umarov")
    assert [row["id"] for row in town.json("stolen imt-4")["sealed"]] == [record]
    assert "--yes" in town.refused("stolen imt-4", "scc")
    with answering("yes") as questions:
        text = town.ok("stolen imt-4", "scc")
    assert questions == ["Revoke permanently: imt-4 (node, scc), Aliyev (officer, scc)?"]
    assert (record[:7] in text, other[:7] in text) == (True, False)
    assert "NOT REVOKED: the key of Yusupov" in text
    assert {row["name"] for row in town.json("authority")["keys"] if row["ended"]} == {"imt-4", "Aliyev"}
    town.hire("Aliyev", "scc", "imt-4", "anew", options="--same-person")
    town.page(record, "Umarov")
    assert "uniki" in town.page(record, "anew")


def test_a_closed_laptop_turns_out_to_have_been_stolen_earlier(town: Town) -> None:
    forged = town.json(f"{REPORT} narrative=soxta --yes", "Aliyev")["ids"][0]
    town.ok("stolen imt-4 --yes", "scc")
    again = town.refused("stolen imt-4 --yes", "scc")
    assert "imt-4 is already revoked" in again
    assert "NOT REVOKED: the key of Yusupov" in again
    assert town.json(f"show {forged}")["status"] == "ok"
    assert "Revoked: Aliyev" in town.ok("stolen imt-4 --since 1h --yes", "scc")
    assert town.json(f"show {forged}")["status"] == "void"


def test_a_revocation_that_is_repeated_hits_nobody_else(town: Town) -> None:
    town.hire("Karimova", "mia", "mia-hq")
    town.ok("revoke Karimov --reason left --yes", "mia")
    assert "already" in town.refused("revoke Karimov --reason left --yes", "mia")
    assert {row["name"] for row in town.json("authority")["keys"] if row["ended"]} == {"Karimov"}


def test_a_joint_team_changes(town: Town) -> None:
    town.ok("team imt-4 scc", "scc")
    record = town.report("bizniki --to imt-4", "Tosheva")
    town.carry("mia-hq", "imt-4")
    assert ["bizniki" in town.page(record, by, "imt-4") for by in ("", "Yusupov", "Aliyev")] == [False, False, True]
    town.ok("team imt-4 scc mia", "scc", "imt-4")
    town.ok(f"tell {record} --to imt-4 --yes", "Aliyev", "imt-4")
    assert "bizniki" in town.page(record, at="imt-4")


def test_a_unit_is_dissolved(town: Town) -> None:
    record = town.report("meros --to sss-hq", "Umarov")
    town.ok("certify Umarov.card --unit sss-2", "sss")
    town.ok(f"tell {record} --to Tosheva,Aliyev --yes", "Umarov")
    town.ok(f"comment {record} davomi", "Tosheva")
    page = town.page(record, "Aliyev")
    assert ("meros" in page, "davomi" in page) == (True, True)


def test_an_agency_is_removed(town: Town) -> None:
    record = town.report("eski --to sss", "Tosheva")
    town.decide("remove sss")
    town.ok(f"comment {record} keyin", "Tosheva")
    page = town.page(record, "Umarov")
    assert ("eski" in page, "keyin" in page, "sss: -" in page, "sss Umarov: key" in page) == (True, False, True, True)
    assert "has removed sss" in town.refused(f"{REPORT} narrative=x --to sss-hq --yes", "Tosheva")


def test_an_agency_joins(town: Town) -> None:
    plain, _sealed = town.report("ochiq"), town.report("yopiq --to scc")
    town.ok("agency new pgo --title Prosecutors", "pgo")
    assert "every unencrypted entry, including all earlier ones" in town.decide("admit pgo.card")
    town.ok("invite -o invitation")
    assert "mia, pgo, scc, sss" in town.refused(f"setup invitation --yes --name x --agency x --unit x {NODE}", at="x")
    town.ok(f"setup invitation --yes --name pgo-hq --agency pgo --unit pgo-hq {NODE}", at="pgo-hq")
    town.ok("certify pgo-hq/node.card", "pgo")
    theirs = town.report("sizga --to pgo")
    town.carry("mia-hq", "pgo-hq")
    assert {hit["id"] for hit in town.json("find type:intel", at="pgo-hq")["hits"]} == {plain, theirs}


def test_headquarters_is_off(town: Town) -> None:
    record = town.report("sizga --to scc-hq", "Umarov")
    town.hire("Nazarova", "scc", "scc-hq")
    assert "for you: 1; you get their key when scc-hq is running" in town.refused("find sizga", "Nazarova")
    town.page(record, "Tosheva")
    assert "you get their key" not in town.ok("find sizga", "Nazarova")


@pytest.mark.medium
def test_two_change_a_list_while_apart(town: Town) -> None:
    town.ok("readers shamol --add Saidov,Umarov --yes", "Karimov")
    town.carry("mia-hq", "imt-4")
    town.ok("readers shamol --remove Umarov", "Karimov")
    assert town.json("readers shamol")["lists"][0]["crossed"] == []
    town.ok("readers shamol --add Umarov --yes", "Saidov", "imt-4")
    town.carry("imt-4", "mia-hq")
    record = town.report("keyin --to shamol")
    assert "keyin" not in town.page(record, "Umarov")
    for by in ("Karimov", "Saidov"):
        assert "Saidov added sss Umarov while Karimov removed them" in "".join(town.run("news", by)[1:])
    assert "removal applies" not in town.ok("readers mia:shamol --add 'sss Umarov' --yes", "Saidov")
    assert "keyin" in town.page(record, "Umarov")


@pytest.mark.medium
def test_it_was_sealed_for_the_wrong_people(town: Town) -> None:
    record = town.report("xatosoz --to scc-hq", "Saidov")
    town.ok(f"comment {record} izohsoz", "Saidov")
    town.ok(f"tell {record} --to Umarov --yes", "Tosheva")
    town.carry("mia-hq", "scc-hq")
    assert "your own agency" in town.refused(f"retract {record} begona --hide", "Tosheva", "scc-hq")
    assert "scc Tosheva, scc scc-hq, sss Umarov" in town.ok(f"retract {record} adashdim", "Saidov")
    town.carry("mia-hq", "scc-hq")
    for line in (f"show {record}", f"history {record}", "find type:intel", "log --limit 99", "news"):
        assert "soz" not in town.run(f"{line} --json", at="scc-hq")[1], line
    assert "adashdim" in town.page(record, at="scc-hq")
    assert "was retracted" in town.refused(f"prove {record} -o proof --partial", "Umarov")
    assert "was retracted" in town.refused(f"tell {record} --to Aliyev --yes", "Tosheva")
    assert "xatosoz" in town.page(record)
    town.ok(f"retract {record} --undo", "Saidov")
    town.ok(f"retract {record} takror --keep-text", "Saidov")
    town.carry("mia-hq", "scc-hq")
    assert "xatosoz" in town.page(record, at="scc-hq")
    town.ok(f"retract {record} baribir --hide", "Saidov")
    town.carry("mia-hq", "scc-hq")
    assert "xatosoz" not in town.page(record, at="scc-hq")


def test_a_court_must_see_one(town: Town) -> None:
    record = town.report("dalil --to mia")
    Path("manzil.txt").write_text("guvoh")
    town.ok(f"attach {record} manzil.txt", "Karimov")
    town.ok(f"tell {record} --to Umarov --yes", "Karimov")
    assert "manzil.txt" in town.ok(f"prove {record} -o proof --partial", "Umarov")
    checked = town.run("verify proof --charter charter")[1]
    assert ("dalil" in checked, "attached files" in checked) == (True, True)
    assert town.json(f"show {record}")["files"][0]["key"] not in checked + town.ok("log")
    assert "manzil.txt" not in town.ok(f"prove {record} -o bare --partial --steps none", "Umarov")


@pytest.mark.medium
def test_a_sealed_record_must_go(town: Town) -> None:
    record = town.report("'manba Qorayev' --to imt-4")
    town.ok(f"tell {record} --to Umarov --yes", "Karimov")
    town.ok("revoke imt-4 --reason lost --yes", "scc")
    for by in ("Karimov", "mia"):
        town.ok(f"erase {record} --reason 'Qorayev ishi' --yes", by)
    text = town.ok(f"erased {record}")
    assert ("erased on 1 of 3 nodes" in text, "imt-4 was removed from the network" in text, "Qorayev" in text) == (
        True,
        True,
        False,
    )
    assert "Qorayev" not in town.page(record, "Umarov")


def test_a_person_asks_for_their_data(town: Town) -> None:
    record = town.json("add vehicle plate=01Q999QB owner='Bobur Qorayev'", "Karimov")["ids"][0]
    town.report("Qorayev --to sss-hq", "Umarov")
    assert "sss/sss-hq" in town.ok("readers --unread")
    for line in ("find qorayev --save car", "find type:vehicle --save cars", "01Q999QB"):
        town.ok(line)
    for by in ("Karimov", "mia"):
        town.ok(f"erase {record} --ground person --reason 'заявление Кораева, 01 Q 999 QB, № 17' --yes", by)
    assert {word["reason"] for word in town.json(f"erased {record}")["words"]} == {"заявление […], […], № 17"}
    assert town.json("searches") == {"cars": "type:vehicle"}
    assert not [path for path in Path("mia-hq").rglob("*") if path.is_file() and b"01Q999QB" in path.read_bytes()]
