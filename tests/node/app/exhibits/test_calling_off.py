"""A handover can be withdrawn or declined, and no later correction changes how it compares."""

from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import pytest

from node.api.row_duties import holding_units
from protocol.body import encode_step
from tests.histories.officers import PASSPHRASE
from tests.support.page_world import serving_officer
from tests.support.purposes import set_agreed_purpose
from tests.support.raw_writing import sign
from tests.support.sealed_town import Town, first_screen

CONDITION = "--seal A1 --mass 100"
SLOW = [pytest.mark.medium]
PROTECTIONS = ["", *(pytest.param(text, marks=SLOW) for text in ("--to mia,scc --yes", "handling.tlp=AMBER"))]


@pytest.fixture(scope="module")
def town(town_folder) -> Iterator[Town]:
    with chdir(town_folder):
        yield Town()


@pytest.fixture(autouse=True)
def _purpose(monkeypatch: pytest.MonkeyPatch) -> None:
    set_agreed_purpose(monkeypatch, "case 7")


def write(town: Town, line: str, by: str = "Karimov", at: str = "mia-hq") -> str:
    return str(town.json(line, by, at)["ids"][0])


def register(town: Town, options: str = "") -> str:
    return write(town, f"add evidence exhibit_no=E1 object=bag seal_no=A1 net_mass_g=100 {options}")


def read_row(town: Town, exhibit: str) -> dict:
    return next(row for row in town.json("evidence list")["rows"] if row["id"] == exhibit)


def read_lines(town: Town, exhibit: str) -> str:
    """Return what `evidence list` prints of an exhibit."""
    lines = town.ok("evidence list --all").partition(exhibit[:7])[2].splitlines()[1:]
    end = next((number for number, line in enumerate(lines) if not line.startswith(" ")), len(lines))
    return " ".join(" ".join(lines[:end]).split())


@pytest.mark.medium
@pytest.mark.parametrize("options", PROTECTIONS)
def test_an_offer_that_was_called_off_stays_in_the_chain_and_is_not_counted(town: Town, options: str) -> None:
    exhibit = register(town, options)
    assert "no handover is pending" in town.refused(f"evidence withdraw {exhibit} --reason x", "Karimov")
    give = write(town, f"evidence give {exhibit} --to scc-hq {CONDITION}")
    for line, officer in (("withdraw", "Tosheva"), ("decline", "Saidov")):
        assert "Only the giver can withdraw" in town.refused(f"evidence {line} {exhibit} --reason x", officer)
    assert "Only the giver" in town.refused(f"step {exhibit} recall give={give} reason=x", "Yusupov")
    write(town, f"evidence withdraw {exhibit} --reason 'the wrong unit'", "Saidov")
    assert town.json(f"evidence withdraw {exhibit} --reason again", "Karimov")["ids"] == []
    assert "withdrawn or declined" in town.refused(f"evidence take {exhibit} {CONDITION}", "Tosheva")
    write(town, f"evidence give {exhibit} --to scc-hq {CONDITION}")
    write(town, f"evidence decline {exhibit} --reason 'a torn bag'", "Tosheva")
    assert exhibit not in town.run("find is:pending --json", "Karimov")[1]
    write(town, f"evidence give {exhibit} --to scc-hq {CONDITION}")
    write(town, f"evidence take {exhibit} {CONDITION}", "Tosheva")
    assert "already signed" in town.refused(f"evidence withdraw {exhibit} --reason late", "Karimov")
    row, lines = read_row(town, exhibit), read_lines(town, exhibit)
    assert (holding_units(row), [move["doubt"] for move in row["moves"]]) == (["scc-hq"], ["", "", ""])
    assert all(text in lines for text in ("WITHDRAWN by", "Saidov", "the wrong unit", "DECLINED by", "a torn bag"))
    assert "pending" not in lines


@pytest.mark.medium
@pytest.mark.parametrize("options", ["", "--to mia,scc,imt-4 --yes"])
def test_a_take_beats_a_withdrawal_and_both_units_are_told(town: Town, options: str, monkeypatch) -> None:
    exhibit = register(town, options)
    write(town, f"evidence give {exhibit} --to imt-4 {CONDITION}")
    town.carry("mia-hq", "imt-4")
    write(town, f"evidence withdraw {exhibit} --reason mistake")
    assert f"withdrew the handover of exhibit {exhibit[:7]}" in first_screen(town, monkeypatch, "Yusupov")
    write(town, f"evidence take {exhibit} {CONDITION}", "Aliyev", "imt-4")
    write(town, f"evidence give {exhibit} --to scc-hq {CONDITION}")
    town.carry("imt-4", "mia-hq")
    row = read_row(town, exhibit)
    assert (holding_units(row), [move["doubt"] for move in row["moves"]]) == (["imt-4"], ["given_twice"] * 2)
    assert "TAKEN ALL THE SAME" in read_lines(town, exhibit)
    assert "TAKEN ALL THE SAME" in town.ok(f"history {exhibit}")
    told = f"signed for exhibit {exhibit[:7]}, although"
    screens = [first_screen(town, monkeypatch, officer) for officer in ("Karimov", "Yusupov", "Tosheva")]
    assert [told in screen for screen in screens] == [True, True, False]


@pytest.mark.medium
@pytest.mark.parametrize("options", PROTECTIONS)
def test_a_correction_counts_only_for_the_handovers_that_saw_it(town: Town, options: str) -> None:
    lost, weighed_again = register(town, options), register(town, options)
    write(town, f"fix {weighed_again} net_mass_g=90", "Saidov")
    for exhibit in (lost, weighed_again):
        write(town, f"evidence give {exhibit} --to scc-hq --seal A1 --mass 90")
    write(town, f"fix {lost} net_mass_g=90", "Saidov")
    write(town, f"fix {weighed_again} seal_no=B9", "Saidov")
    recorded = [read_row(town, exhibit)["moves"][0]["last_recorded"] for exhibit in (lost, weighed_again)]
    assert recorded == [{"seal_no": "A1", "net_mass_g": "100"}, {}]
    lines = read_lines(town, weighed_again)
    assert (lines.count("CORRECTED by"), lines.count("Saidov"), "100 → 90" in lines, "A1 → B9" in lines) == (
        2,
        2,
        True,
        True,
    )


def test_both_values_are_shown_if_a_give_of_an_earlier_release_does_not_say_what_it_saw(town: Town) -> None:
    exhibit = register(town)
    record = bytes.fromhex(exhibit)
    sign(
        "Karimov", "step", encode_step(record, "give", {"to": "scc-hq", "seal_no": "A1", "net_mass_g": "90"}), [record]
    )
    write(town, f"fix {exhibit} net_mass_g=90", "Saidov")
    town.ok(f"prove {exhibit} --partial --force -o proof.html")
    for text in (read_lines(town, exhibit), Path("proof.html").read_text()):
        assert "recorded as 100 / 90, and it is unknown" in " ".join(text.split())


def test_the_page_offers_each_side_its_own_way_out(town: Town) -> None:
    exhibit = register(town)
    write(town, f"fix {exhibit} net_mass_g=100.5")
    give = write(town, f"evidence give {exhibit} --to scc-hq {CONDITION}")
    for officer, offered, withheld in (("Karimov", "recall", "reject"), ("Tosheva", "reject", "recall")):
        with serving_officer("mia-hq", officer, PASSPHRASE) as served:
            board, record = served.window.get("/custody"), served.window.get(f"/r/{exhibit}")
            assert (f"{give}/step/{offered}" in board, f"{give}/step/{withheld}" in board) == (True, False)
            assert (f"/step/{offered}" in record, f"/step/{withheld}" in record) == (True, False)
            if offered == "reject":
                assert f"{give}/step/reject" in served.window.get("/")
                served.window.send(f"/r/{give}/step/reject", {"reason": "<b>torn", ":passphrase": PASSPHRASE})
                for screen in (served.window.get("/custody"), served.window.get(f"/r/{exhibit}")):
                    assert all(text in screen for text in ("DECLINED by", "&lt;b&gt;torn", "CORRECTED by"))
                    assert f"{give}/step/take" not in screen
