"""Who holds an asset or an exhibit is the same in every output, whatever happens to its record."""

import re
from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import pytest

from node.api.row_duties import holding_units
from tests.histories.officers import PASSPHRASE
from tests.support.page_world import serving_officer
from tests.support.purposes import set_agreed_purpose
from tests.support.sealed_town import Town


@pytest.fixture(scope="module")
def town(town_folder) -> Iterator[Town]:
    with chdir(town_folder):
        yield Town()


def write(town: Town, line: str, by: str = "Karimov") -> str:
    return str(town.json(line, by)["ids"][0])


@pytest.mark.parametrize("readers", ["", pytest.param("--to mia,scc --yes", marks=pytest.mark.medium)])
def test_an_asset_has_one_holder_and_condition_in_every_output(town: Town, readers: str) -> None:
    asset = write(town, f"add asset serial=SC-1 kind=scanner holder_unit=mia-hq condition=good {readers}")

    def read_everywhere() -> set[tuple[str, str]]:
        rows = [town.json(f"show {asset}", "Karimov"), *town.json("find type:asset", "Karimov")["hits"]]
        rows += [*town.json("asset list")["rows"], *town.json("changes --type asset")["rows"]]
        assert sum(row["id"] == asset for row in rows) == 4
        return {(row["fields"]["holder_unit"], row["fields"]["condition"]) for row in rows if row["id"] == asset}

    write(town, f"asset move {asset} --unit scc-hq", "Tosheva")
    write(town, f"asset service {asset} --condition lost", "Tosheva")
    assert read_everywhere() == {("scc-hq", "lost")}
    write(town, f"fix {asset} holder_unit=mia-hq")
    assert read_everywhere() == {("mia-hq", "lost")}
    Path("mia-hq/search.db").unlink()
    assert read_everywhere() == {("mia-hq", "lost")}


def test_a_desk_that_is_set_up_again_signs_nothing(town: Town) -> None:
    town.ok("desk --phone +998712000000 --yes", "mia")
    assert "already set up" in town.ok("desk --phone +998712000000 --yes", "mia")
    assert "already set up" not in town.ok("desk --round 2 --yes", "mia")


def give_to_customs(town: Town, number: str, options: str = "", *, is_taken: bool = True) -> str:
    exhibit = write(town, f"add evidence exhibit_no={number} object=bag seal_no=A1 net_mass_g=3200 {options}")
    write(town, f"evidence give {exhibit} --to scc-hq --seal A1 --mass 3200")
    if is_taken:
        write(town, f"evidence take {exhibit} --seal A1 --mass 3200", "Tosheva")
    return exhibit


def find_row(rows: list[dict], exhibit: str) -> dict:
    return next((row for row in rows if row["id"] == exhibit), {})


@pytest.mark.medium
@pytest.mark.parametrize(
    "options",
    [
        "",
        *(pytest.param(text, marks=pytest.mark.medium) for text in ("--to mia,scc --yes", "handling.tlp=AMBER")),
    ],
)
def test_a_retracted_exhibit_stays_with_the_unit_that_awaits_or_holds_it(
    town: Town, options: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_agreed_purpose(monkeypatch, "case 7")
    exhibit = give_to_customs(town, "E-77", options, is_taken=False)
    mistake = write(town, f"add evidence exhibit_no=E-78 object=bag seal_no=A2 net_mass_g=1 {options}")
    for record in (exhibit, mistake):
        write(town, f"retract {record} gone --keep-text --allow custody")
    board = town.json("evidence list")
    assert (find_row(board["rows"], exhibit)["retracted"], find_row(board["rows"], mistake)) == ("gone", {})
    assert board["total"] == len(board["rows"])
    assert exhibit in town.run("handover --json", "Tosheva")[1]
    write(town, f"evidence take {exhibit} --seal A1 --mass 3200", "Tosheva")
    assert find_row(town.json("handover", "Tosheva")["exhibits"], exhibit)["retracted"] == "gone"
    assert "RETRACTED: gone" in town.ok("evidence list")


@pytest.mark.medium
@pytest.mark.parametrize("readers", ["", "--to mia,scc --yes"])
@pytest.mark.live
def test_an_erased_exhibit_stays_without_its_text_with_those_who_hold_or_await_it(town: Town, readers: str) -> None:
    held, given = give_to_customs(town, "E-91", readers), give_to_customs(town, "E-92", readers, is_taken=False)
    own, team = (
        write(town, f"add evidence exhibit_no=E-93 object=bag seal_no=A2 net_mass_g=1 {readers}", officer)
        for officer in ("Karimov", "Yusupov")
    )
    for key, state in (("Karimov", "closed"), ("mia", "erased")):
        warned = town.ok(f"erase {held} {given} {own} {team} --reason expired --yes --allow custody", key)
        assert re.findall(r"Exhibit (\w{7})\w* is on its way from mia-hq to scc-hq", warned) == [given[:7]]
        on_its_way = f"its text was {state} on its way from mia-hq to scc-hq; it waits for nobody"
        town.carry("mia-hq", "scc-hq")
        rows = town.json("evidence list", at="scc-hq")["rows"]
        holders = [holding_units(find_row(rows, record)) for record in (held, given, team)]
        assert holders == [["scc-hq"], ["mia-hq"], ["imt-4"]]
        assert not find_row(rows, own)
        for command, reader in (("evidence list", ""), ("handover", "Tosheva")):
            text = town.run(command, reader, "scc-hq")[1]
            assert f"{held[:7]}  its text is {state}" in text.replace("[sealed] ", "")
            assert (given[:7] in text, on_its_way in text) == (command != "handover",) * 2
            assert "E-9" not in text
        with serving_officer("scc-hq", "Tosheva", PASSPHRASE) as served:
            screen = served.window.get("/custody")
        assert (held[:7] in screen, given[:7] in screen) == (True, True)
        assert on_its_way in screen
        assert on_its_way in town.run("handover", "Karimov")[1]
        assert "E-9" not in screen
    assert town.json("audit scc-hq --charter charter --answers")["faults"] == []


@pytest.mark.medium
def test_only_readers_learn_who_holds_an_erased_sealed_exhibit(town: Town) -> None:
    """The order is written at a node that is no reader."""
    exhibit = write(
        town, "add evidence exhibit_no=E-71 object=bag seal_no=A1 net_mass_g=3 --to Karimov --yes", "Tosheva"
    )
    write(town, f"evidence give {exhibit} --to Karimov --seal A1 --mass 3", "Tosheva")
    town.ok(f"certify {town.card('Chief', 'scc', 'scc-hq', more='--role coordinator')}", "scc")
    write(town, f"comment {exhibit} seen", "Tosheva")  # that gives the newcomer the keys
    assert "on its way from scc-hq to mia-hq" in town.ok(
        f"erase {exhibit} --reason expired --yes --allow custody", "Chief"
    )
    town.carry("mia-hq", "scc-hq", "imt-4")
    row = find_row(town.json("evidence list", at="scc-hq")["rows"], exhibit)
    assert (row["held_by"], row["awaited_by"]) == (["scc-hq"], ["mia-hq"])
    assert not find_row(town.json("evidence list")["rows"], exhibit)


@pytest.mark.medium
def test_a_cancelled_order_no_longer_says_who_holds_an_exhibit(town: Town) -> None:
    exhibit = give_to_customs(town, "E-81")
    town.ok(f"erase {exhibit} --reason expired --yes --allow custody", "Karimov")
    town.ok(f"erase {exhibit} --undo --reason mistake --yes", "Karimov")
    write(town, f"evidence give {exhibit} --to mia-hq --seal A1 --mass 3200", "Tosheva")
    write(town, f"evidence take {exhibit} --seal A1 --mass 3200")
    town.ok(f"erase {exhibit} --reason expired --yes --allow custody", "Karimov")
    assert not find_row(town.json("evidence list")["rows"], exhibit)


@pytest.mark.medium
def test_an_erased_sealed_exhibit_stays_with_its_holder_if_the_order_names_nobody(town: Town, monkeypatch) -> None:
    """An earlier release writes such an order."""
    monkeypatch.setattr("node.requests.sealed.index.make_custody_tags", lambda *_: [])
    held, returned = (give_to_customs(town, number, "--to mia,scc --yes") for number in ("E-61", "E-62"))
    write(town, f"evidence give {returned} --to mia-hq --seal A1 --mass 3200", "Tosheva")
    write(town, f"evidence take {returned} --seal A1 --mass 3200")
    for key, state in (("Karimov", "closed"), ("mia", "erased")):
        town.ok(f"erase {held} {returned} --reason expired --yes --allow custody", key)
        board = town.json("evidence list")
        assert (holding_units(find_row(board["rows"], held)), find_row(board["rows"], returned)) == (["scc-hq"], {})
        assert board["total"] == len(board["rows"])
        assert f"{held[:7]}  [sealed] its text is {state}" in town.run("handover", "Tosheva")[1]


def test_a_joint_teams_node_does_not_list_an_erased_exhibit_that_is_sealed_for_one_agency(town: Town) -> None:
    exhibit = write(town, "add evidence exhibit_no=E-51 object=bag seal_no=A1 net_mass_g=3 --to scc-hq --yes", "Aliyev")
    write(town, f"evidence give {exhibit} --to scc-hq --seal A1 --mass 3", "Aliyev")
    town.carry("mia-hq", "scc-hq")
    assert "is on its way" in town.refused(f"erase {exhibit} --reason expired --yes", "scc", "scc-hq")
    town.ok(f"erase {exhibit} --reason expired --yes --allow custody", "scc", "scc-hq")
    town.carry("scc-hq", "imt-4", "mia-hq")
    assert find_row(town.json("evidence list", at="scc-hq")["rows"], exhibit)["held_by"] == ["imt-4"]
    assert not find_row(town.json("evidence list", at="imt-4")["rows"], exhibit)


@pytest.mark.medium
@pytest.mark.parametrize("readers", ["", "--to mia,scc --yes"])
def test_a_take_that_an_order_missed_moves_the_exhibit_or_makes_its_holder_uncertain(town: Town, readers: str) -> None:
    taker = f"Taker{len(readers)}"
    town.hire(taker, "scc", "scc-hq")
    between, after = (give_to_customs(town, number, readers, is_taken=False) for number in ("E-41", "E-42"))
    write(town, f"comment {between} seen", "Tosheva")  # that gives the newcomer the keys
    town.carry("mia-hq", "scc-hq")
    town.ok(f"erase {between} {after} --reason expired --yes --allow custody", "Karimov")
    town.ok(f"erase {after} --reason expired --yes --allow custody", "mia")
    for exhibit in (between, after):
        town.ok(f"evidence take {exhibit} --seal A1 --mass 3200", taker, "scc-hq")
    town.carry("scc-hq", "mia-hq")
    town.ok(f"erase {between} --reason expired --yes --allow custody", "mia")
    town.carry("mia-hq", "scc-hq")
    for home in ("mia-hq", "scc-hq"):
        rows = town.json("evidence list", at=home)["rows"]
        assert (find_row(rows, between)["held_by"], find_row(rows, between)["awaited_by"]) == (["scc-hq"], [])
        if readers:  # another agency's sealed step keeps its text
            assert find_row(rows, after)["held_by"] == ["scc-hq"]
        else:
            assert find_row(rows, after)["maybe_held_by"] == ["mia-hq", "scc-hq"]
            assert "HOLDER IS UNCERTAIN" in town.ok("evidence list", at=home)
