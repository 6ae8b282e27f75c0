"""Every kind of question is put to a script. None may publish, void or sign a guess, unless the script names it."""

import re
from contextlib import ExitStack
from pathlib import Path

import pytest
import xlsxwriter

import hamkor
from node.app.core.interaction import RISKS, QuestionKind
from tests.age.towns import days_from_now
from tests.support.paths import ROOT
from tests.support.photos import write_photo
from tests.support.sealed_town import PASSPHRASE, REPORT, answering, town  # noqa: F401

# ruff: noqa: F811

SEIZURE = "add seizure seized_at=now region=UZ-SU"
HEADER = "Дата;Область;Вид;Вес, г"


def write(town, line, by="Karimov"):
    return town.json(f"{line} --yes", by)["ids"][0]


def count_entries(town):
    return town.json("status")["entries"]


def add_exhibit(town):
    return write(town, "add evidence exhibit_no=1 object=bag seal_no=A1 net_mass_g=1000")


def add_table(*lines):
    Path("t.csv").write_text("\n".join([*lines, ""]))
    return "import t.csv"


def strike_out(_town):
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        for line, row in enumerate([HEADER, "04.02.2026;Бухара;героин;127"]):
            sheet.write_row(line, 0, row.split(";"))
        struck = book.add_format({"font_strikeout": True})
        sheet.conditional_format("A2:D9", {"type": "formula", "criteria": '=$E2="x"', "format": struck})
    return "import t.xlsx"


def cut_off_last_line(town):
    line = f"{add_table(HEADER, '04.02.2026;Бухара;героин;127')} --source journal"
    town.ok(f"{line} --yes", "Karimov")
    Path("t.csv").write_text(f"{HEADER}\n04.02.2026;Бухара;героин;12")
    return line


def follow_sealed_table(town):
    town.ok(f"{add_table(HEADER, '04.02.2026;Бухара;героин;127')} --to mia-hq --yes", "Karimov")
    return add_table(HEADER, "04.03.2026;Навои;опий;5")


def import_sealed_lead(town):
    write(town, "alert send --to mia-hq --sealed --target 01A777BC Quiet")
    return add_table(f"{HEADER};Госномер", "04.02.2026;Бухара;героин;127;01A777BC")


def seal_red_for_list(town):
    town.ok("readers shamol --add Saidov --yes", "Karimov")
    return f"{REPORT} narrative=Qizil handling.tlp=RED --to shamol"


def lower_mark(town):
    return f"fix {write(town, 'add case title=T handling.tlp=AMBER')} handling.tlp=GREEN --why audit"


def link_to_marked_case(town):
    return f"link {write(town, 'add vehicle plate=75K483MA')} {write(town, 'add case title=T handling.tlp=AMBER')}"


def cancel_replaced_alert(town):
    first = write(town, "alert send --to scc-hq --target 01A777BC Stop")
    write(town, f"alert send --update {first} --target 01A777BC --target 01A778BC")
    return f"alert cancel {first} Found"


def remove_from_foreign_case(town):
    case, car = write(town, "add case title=Burgut", "Tosheva"), write(town, "add vehicle plate=75K483MA")
    write(town, f"link {car} {case} --relation part_of")
    return f"link {car} {case} --relation part_of --remove"


def close_case_with_alert(town):
    case = write(town, "add case title=Burgut")
    write(town, f"link {write(town, 'alert send --to scc-hq --target 01A777BC Stop')} {case} --relation part_of")
    return f"fix {case} status=closed"


def retract_sample(town):
    exhibit = add_exhibit(town)
    sample = write(town, f"evidence record {exhibit} --what sampled --seal A1 --mass 700 --used 300")
    write(town, f"evidence give {exhibit} --to scc-hq --seal A1 --mass 700")
    return f"retract {sample} mistake"


def shorten_review_term(town):
    write(town, "alert send --to scc-hq --target 01A777BC Stop")
    town.clock.enter_context(days_from_now(280))
    return "review terms alert --months 6 --clock-is-right"


# These have no protecting answer. Each function prepares the town, and returns the command and perhaps its signer.
STOPPING = {
    "amount": lambda _town: f"{SEIZURE} items='опий 0 г'",
    "value": lambda _town: f"{SEIZURE} items='опий 5 г' departure_country=RT",
    "column": lambda _town: add_table(f"{HEADER};Телефон информатора", "04.02.2026;Бухара;героин;127;+998901112233"),
    "struck-out": strike_out,
    "cut-off": cut_off_last_line,
    "addressee": lambda town: f"evidence give {add_exhibit(town)} --to depot --seal A1 --mass 1000",
    "task-done": lambda town: f"reply {write(town, 'rfi task --to mia-hq Search', 'Tosheva')} 'Which house?'",
    "publish": follow_sealed_table,
    "sealed-lead": import_sealed_lead,
    "wider-readers": seal_red_for_list,
    "weaker-mark": lambda town: (
        f"fix {write(town, 'add case title=T handling.tlp=AMBER')} handling.tlp=GREEN --why audit"
    ),
    "shown-link": link_to_marked_case,
    "position": lambda town: f"attach {write(town, 'add vehicle plate=90G222GG')} {write_photo('p.jpg')}",
    "namesake": lambda town: (f"certify {town.card('Karimov', 'mia', 'mia-buxoro', 'other')}", "mia"),
    "void": lambda _town: ("revoke Aliyev --reason left", "scc"),
    "not-wanted": cancel_replaced_alert,
    "ended-tie": remove_from_foreign_case,
    "open-items": close_case_with_alert,
    "custody": retract_sample,
    "review-term": shorten_review_term,
}
PROTECTED = {"watch", "purpose", "without-marked", "incomplete"}  # each has its own test, most of them below
NO_RISKS = {"confirmation", "fact", "reading", "offer"}


def test_every_kind_has_a_case_and_a_row_in_the_manual():
    assert {*STOPPING, *PROTECTED} == {*RISKS}
    assert {*RISKS, *NO_RISKS} == {*QuestionKind}
    assert {*re.findall(r"^\| `([a-z-]+)` \|", (ROOT / "docs" / "api.md").read_text(), re.MULTILINE)} >= {*RISKS}


@pytest.mark.parametrize("kind", STOPPING)
def test_script_signs_nothing_unless_it_names_the_risk(town, request, kind):
    town.clock = ExitStack()  # a case may move it until the test ends
    request.addfinalizer(town.clock.close)
    prepared = STOPPING[kind](town)
    line, by = (prepared, "Karimov") if isinstance(prepared, str) else prepared
    before = count_entries(town)
    others = " ".join(f"--allow {other}" for other in RISKS if other != kind)

    assert f"--allow {kind}" in town.refused(f"{line} --yes {others}", by)
    assert count_entries(town) == before

    town.ok(f"{line} --yes --allow {kind}", by)
    assert count_entries(town) > before


def test_refusal_names_its_risk_to_a_program(town):
    assert town.json(f"{SEIZURE} items='опий 0 г'", "Karimov")["risk"] == "amount"
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    fields = {"seized_at": "2026-02-05 10:00", "region": "UZ-SU", "items": "опий 0 г"}
    with pytest.raises(hamkor.RefusedError, match='allow="amount"') as refusal:
        client.add("seizure", fields)
    assert refusal.value.risk == "amount"
    assert client.add("seizure", fields, allow="amount").id
    with pytest.raises(hamkor.RefusedError):  # it held for one call
        client.add("seizure", fields)


@pytest.mark.parametrize("word", ["all", "fact", "offer"])
def test_only_a_risk_can_be_allowed(town, word):
    assert "there is no risk" in town.refused(f"add case title=T --allow '{word}'", "Karimov")


def test_new_seizure_that_would_give_a_sealed_alert_away_is_sealed(town):
    write(town, "alert send --to mia-hq --sealed --target 01A777BC Quiet")
    line = f"{SEIZURE} items='опий 5 г' vehicles=01A777BC"
    sealed, plain = write(town, line), write(town, f"{line} --allow sealed-lead")
    town.carry("mia-hq", "scc-hq")
    assert [row["id"] for row in town.json("find 01A777BC", at="scc-hq")["hits"]] == [plain]
    assert "01A777BC" in town.page(sealed, "Karimov")


def test_targets_of_a_sealed_record_are_watched_only_after_a_yes(town):
    town.ok("desk --phone '+998 71 120 75 00' --yes", "mia")
    line = "add vehicle plate={} --to mia-hq"
    assert "Watched until" not in town.ok(f"{line.format('80F331FF')} --yes", "Karimov")
    assert "Watched until" in town.ok(f"{line.format('80F332FF')} --yes --hit", "Karimov")


def test_purpose_that_nobody_has_agreed_to_is_not_logged(town, monkeypatch):
    write(town, "add vehicle plate=30X555AA handling.tlp=AMBER")
    monkeypatch.setenv("HAMKOR_WHY", "source Lochin")
    assert "30X555AA" not in town.run("find 30X555AA", "Karimov")[1]
    assert "Lochin" not in town.run("consultations")[1]
    assert "30X555AA" in town.run("find 30X555AA --allow purpose", "Karimov")[1]
    assert "Lochin" in town.run("consultations")[1]


def test_total_without_the_marked_seizures_is_not_a_whole_one(town):
    write(town, f"{SEIZURE} items='героин 1 кг'")
    write(town, f"{SEIZURE} items='героин 40 кг' handling.tlp=AMBER")
    endings = [town.run(f"stats {more}", "Karimov")[:2] for more in ("", "--allow without-marked", "--why audit")]
    assert [(status, "41000" in out) for status, out in endings] == [(9, False), (0, False), (0, True)]


def test_fact_and_doubtful_reading_stop_nothing_and_an_offer_is_skipped(town):
    exhibit = add_exhibit(town)
    write(town, f"evidence give {exhibit} --to scc-hq --seal A1 --mass 1000")
    assert "LESS" in town.ok(f"evidence take {exhibit} --seal A1 --mass 900 --yes", "Tosheva")
    assert "wanted too" in town.ok("alert send --to scc-hq --target 'не 01A111BC' Stop --yes", "Karimov")
    alert = write(town, "alert send --to scc-hq --target 01A222BC 'Stop it, and also 01A333BC'")
    assert town.json(f"show {alert}")["fields"]["targets"] == ["01A222BC"]


def test_enter_takes_no_risk(town):
    line = f"attach {write(town, 'add vehicle plate=90G222GG')} {write_photo('p.jpg')}"
    with answering("enter"):
        assert "nothing was written" in town.refused(line, "Karimov")
    with answering("yes"):
        town.ok(line, "Karimov")
