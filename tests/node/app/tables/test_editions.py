"""A table that comes again is the next edition of its register: what a person decides, and what undo takes back."""

import json
import re
from pathlib import Path

import pytest

import hamkor
from node.app.tables.importing import undo
from node.app.tables.importing.row_changes import read_steps_in_parts
from tests.support.clerk import Clerk, saying
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import PASSPHRASE, prompted
from tests.support.sealed_town import town as town

pytestmark = pytest.mark.usefixtures("store_stays_open")
HEADER = "Дата;Область;Вид;Вес, г;ФИО"
NAMES = ["Алиев", "Бобоев", "Валиев", "Ганиев", "Давронов", "Ёдгоров"]
WEEK = {day: f"0{day}.02.2026;Бухара;опий;{day}0;{name}" for day, name in enumerate(NAMES, 1)}
CHANGED = WEEK | {2: WEEK[2].replace(";20;", ";25;")}
ADDRESS = '[fields]\nto = { value = "scc-hq" }\ninstruction = { value = "Detain" }\n'


def save(name, rows, header=HEADER, end="\n"):
    Path(name).write_text("\n".join([header, *(rows.values() if isinstance(rows, dict) else rows)]) + end)
    return f"import {name}"


def without(rows, *days):
    return {day: row for day, row in rows.items() if day not in days}


def take(town, line, status=0):
    actual, out, err = town.run(f"{line} --yes --json", "Karimov")
    assert actual == status, (out, err)
    return json.loads(out)


def list_hits(town, words="type:seizure"):
    return [hit for hit in town.json(f"find {words} --why audit", "Karimov")["hits"] if not hit.get("retracted")]


def list_masses(town):
    return sorted(int(hit["fields"]["items"][0]["mass_g"]) for hit in list_hits(town))


def list_wanted(town):
    return sorted(target for hit in list_hits(town, "type:alert") for target in hit["fields"]["targets"])


def save_list(name, header, *rows, options=""):
    Path("map.toml").write_text(ADDRESS + options)
    return f"{save(name, rows, header)} --type alert --map map.toml"


@pytest.fixture
def journal(town):
    take(town, save("first.csv", WEEK))
    return town


def test_script_names_changed_and_gone_rows_and_decides_nothing(journal):
    answer = take(journal, save("second.csv", without(CHANGED, 5)), status=1)
    assert [(row["line"], row["changes"]) for row in answer["changed"]] == [(3, ["opium 20 → 25 g"])]
    assert [row["summary"] for row in answer["gone"]] == ["2026-02-05 opium 50 g"]
    assert (answer["register"].startswith("first.csv #"), answer["edition"]) == (True, None)
    assert list_masses(journal) == [10, 20, 30, 40, 50, 60]


@pytest.mark.parametrize(
    ("answers", "masses"),
    [
        (["correct", "keep"], [10, 25, 30, 40, 50, 60]),
        (["leave", "retract", "yes"], [10, 20, 30, 40, 60]),
        (["this table is not", "yes"], [10, 20, 25, 30, 40, 50, 60]),
    ],
)
def test_person_decides_before_anything_is_signed(journal, answers, masses):
    with saying(*answers):
        journal.run(save("second.csv", without(CHANGED, 5)), "Karimov")
    assert list_masses(journal) == masses


def test_table_with_few_of_its_rows_ends_nothing_unless_a_person_says_that_it_continues(journal):
    line = save("part.csv", [WEEK[1], "09.02.2026;Навои;героин;7;Юсупов"])
    answer = take(journal, f"{line} --dry-run")
    assert (answer["would_write"], answer["known"], answer["gone"]) == (1, 1, [])
    with saying("yes", "yes", "retract", "yes"):
        journal.ok(line, "Karimov")
    assert list_masses(journal) == [7, 10]


def test_plan_is_shown_again_if_the_ledger_changes_while_a_person_reads_it(journal):
    class InterruptedClerk(Clerk):
        def choose(self, question, options):
            if len(self.answers) == 3:
                client = hamkor.Client("mia-hq", key="Saidov.key", passphrase=PASSPHRASE)
                client.retract(client.find("Бобоев")[0]["id"], "entered twice")
            return super().choose(question, options)

    with prompted(InterruptedClerk(["correct", "keep", "no"])):
        status, _out, err = journal.run(save("second.csv", without(CHANGED, 5)), "Karimov")
    assert (status > 0, "This is the plan now" in err, list_masses(journal)) == (True, True, [10, 30, 40, 50, 60])


def test_no_row_is_gone_while_a_refused_one_is_unidentified(journal):
    answer = take(journal, f"{save('second.csv', WEEK | {3: '33.02.2026;Бухара;опий;30;Валиев'})} --whole", 1)
    assert (answer["refused"], answer["withdrawn"], len(list_masses(journal))) == (1, 0, 6)


def test_file_that_breaks_off_corrects_and_ends_nothing(town):
    take(town, f"{save('first.csv', WEEK)} --source journal")
    rows = without(CHANGED, 6) | {5: "05.02.2026;Бухара;опий;5"}
    answer = take(town, f"{save('second.csv', rows, end='')} --source journal --whole --allow cut-off", status=1)
    assert ([problem["line"] for problem in answer["problems"]], list_masses(town)) == ([6], [10, 20, 30, 40, 50, 60])


def test_undo_takes_back_the_latest_edition_but_not_what_an_officer_has_done_since(journal):
    rows = without(CHANGED, 5, 6) | {3: WEEK[3].replace(";30;", ";35;"), 7: "07.02.2026;Навои;опий;70;Зокиров"}
    gone = [list_hits(journal, name)[0]["id"] for name in NAMES[4:]]
    register = take(journal, f"{save('second.csv', rows)} --dry-run", status=1)["register"]
    take(journal, f"import second.csv --source '{register}' --whole")
    assert list_masses(journal) == [10, 25, 35, 40, 70]
    editions = journal.json("import --list", "Karimov")["editions"]
    assert [(one["file"], one["new"], one["corrected"], one["retracted"]) for one in editions] == [
        ("second.csv", 1, 2, 2),
        ("first.csv", 6, 0, 0),
    ]
    journal.ok(f"fix {list_hits(journal, 'Валиев')[0]['id']} 'items=опий 36 г'", "Saidov")
    journal.ok(f"retract {gone[1]} innocent", "Saidov")
    assert "second.csv is a later edition" in journal.refused("import --undo first.csv --yes", "Karimov")
    assert "not taken back: 2" in journal.ok("import --undo second.csv --dry-run", "Karimov")
    journal.ok("import --undo second.csv --yes", "Karimov")
    assert list_masses(journal) == [10, 20, 36, 40, 50]
    assert "taken back" in journal.ok("import --list", "Karimov")
    journal.ok(f"import --undo {editions[1]['id']} --yes", "Karimov")
    assert list_masses(journal) == [36], "an officer has corrected that one"


def test_interrupted_undo_is_finished_before_the_edition_before_is_undone(town, monkeypatch):
    for name, rows in (("a.csv", WEEK), ("b.csv", without(WEEK, 1, 2))):
        take(town, f"{save(name, rows)} --source journal --whole")
    assert [edition["has_later"] for edition in town.json("import --list", "Karimov")["editions"]] == [False, True]
    with monkeypatch.context() as patched:
        patched.setattr(undo, "read_steps_in_parts", lambda *call: read_steps_in_parts(*call[:2], call[2][:1], call[3]))
        take(town, "import --undo b.csv")
    assert "b.csv is a later edition" in town.refused("import --undo a.csv --yes", "Karimov")
    assert take(town, "import --undo b.csv")["restored"] == 1
    assert [edition["has_later"] for edition in town.json("import --list", "Karimov")["editions"]] == [False, False]
    take(town, "import --undo a.csv")
    assert list_masses(town) == []


def test_refusal_names_the_file_of_a_marked_later_edition_only_for_a_purpose(town):
    take(town, f"{save('a.csv', WEEK)} --source journal --whole")
    take(town, "fix --where type:seizure handling.tlp=AMBER --expect 6")
    take(town, f"{save('b.csv', without(WEEK, 1))} --source journal --whole --why audit")
    later = town.json("import --list", "Karimov")["editions"][0]["id"]
    assert f"{later} is a later edition" in town.refused("import --undo a.csv --yes", "Karimov")
    assert "b.csv is a later edition" in town.refused("import --undo a.csv --yes --why audit", "Karimov")


def test_later_edition_of_another_register_does_not_hinder_an_undo(town):
    take(town, f"{save('a.csv', without(WEEK, 1, 2, 3))} --source north")
    take(town, f"{save('b.csv', without(WEEK, 4, 5, 6))} --source south")
    assert [edition["has_later"] for edition in town.json("import --list", "Karimov")["editions"]] == [False, False]
    take(town, "import --undo a.csv")
    assert list_masses(town) == [10, 20, 30]


def test_edition_that_only_names_a_register_is_not_called_taken_back(journal):
    take(journal, "import first.csv --source journal")
    assert len(journal.json("import --list", "Karimov")["editions"]) == 2
    assert "taken back" not in journal.ok("import --list", "Karimov")


def test_undo_retracts_a_row_that_had_come_back(town):
    for name, rows in (("a.csv", WEEK), ("b.csv", without(WEEK, 1)), ("c.csv", WEEK)):
        take(town, f"{save(name, rows)} --source journal --whole")
    assert take(town, "import --undo c.csv")["retracted"] == 1
    assert take(town, "import c.csv --source journal")["restored"] == 1


def test_undo_lowers_no_mark_and_a_marked_edition_hides_its_file(town):
    for name, mark in (("a.csv", ""), ("b.csv", "AMBER")):
        take(town, f"{save(name, [f'{WEEK[1]};{mark}'], f'{HEADER};TLP')} --source journal")
    assert "b.csv" not in town.ok("import --list", "Karimov")
    town.ok("import --undo b.csv --yes", "Karimov")
    assert [hit["marked"] for hit in list_hits(town)] == ["AMBER"]


def test_edited_tags_are_applied_and_taken_back(town):
    Path("m.toml").write_text('[fields]\nplate = "plate"\nmake = "make"\ntags = "tags"\n')
    for name, tags in (("a.csv", "north"), ("b.csv", "south")):
        take(
            town, f"{save(name, [f'01A777BC;MAN;{tags}'], 'plate;make;tags')} --source cars --type vehicle --map m.toml"
        )
        assert [hit["tags"] for hit in list_hits(town, "MAN")] == [[tags]]
    town.ok("import --undo b.csv --yes", "Karimov")
    assert [hit["tags"] for hit in list_hits(town, "MAN")] == [["north"]]


def test_row_that_was_refused_and_fixed_is_missed_when_it_leaves_the_list(town):
    header, rows = "Ф.И.О.;Розыск до", [f"{name} Олим;" for name in NAMES]
    take(town, f"{save_list('a.csv', header, *rows, 'Ким Артур;33.01.2031')} --refused r.csv", status=1)
    Path("r.csv").write_text(Path("r.csv").read_text().replace('"=""33.01.2031"""', ""))
    take(town, "import r.csv --type alert --map map.toml")
    assert "Ким Артур" in take(town, save_list("b.csv", header, *rows), status=1)["gone"][0]["summary"]


def test_wanted_list_has_other_names_a_status_and_an_end(town):
    header = "Ф.И.О.;Год рождения;Другие имена;Статус;Розыск до"
    rows = [
        "Каримова (Юсупова) Зухра;1990;;в розыске;",
        "Ким Артур;1985;Пак Артур;;01.06.2030",
        "Алиев Олим;;;задержан;",
    ]
    assert take(town, save_list("a.csv", header, *rows))["ended"] == 1
    wanted = town.json("wanted")["targets"]
    assert {row["value"] for row in wanted} == {"karimova zuxra", "yusupova zuxra", "kim artur", "pak artur"}
    assert "until: 2030-06-01" in town.ok("wanted")
    line = save_list("b.csv", header, rows[0].replace("в розыске", "розыск прекращён"), *rows[1:])
    take(town, f"{line} --whole")
    assert list_wanted(town) == ["Ким Артур, 1985", "Пак Артур, 1985"]


def test_unknown_status_stops_a_script_until_the_map_says_what_it_means(town):
    line = save_list("a.csv", "Ф.И.О.;Статус", "Ким Артур;в розыске", "Алиев Олим;приостановлен")
    assert "приостановлен" in town.refused(f"{line} --yes", "Karimov")
    with saying("the search has ended", "yes"):
        town.ok(line, "Karimov")
    assert list_wanted(town) == ["Ким Артур"]


def test_new_man_under_an_old_key_is_a_new_alert(town):
    for name, man in (("a.csv", "Ким Артур"), ("b.csv", "Алиев Олим")):
        line = save_list(name, "Дело;Ф.И.О.", f"7;{man}", options='[options]\nkey = "Дело"\n')
        answer = take(town, f"{line} --source list --whole")
    assert (answer["written"], answer["corrected"], answer["withdrawn"], list_wanted(town)) == (1, 0, 1, ["Алиев Олим"])


def test_former_surname_is_wanted_in_an_alert_too(town):
    town.ok("alert send --to scc-hq --target 'Каримова (Юсупова) Зухра' Detain --yes", "Karimov")
    assert [row["value"] for row in town.json("wanted")["targets"]] == ["karimova zuxra", "yusupova zuxra"]


def test_program_sees_the_plan_before_it_signs(town):
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    rows = {at: {"plate": f"85B31{at}KA", "make": "MAN"} for at in range(3)}
    client.feed("vehicle", rows, source="cars")
    rows = {0: rows[0] | {"make": "DAF"}, 1: rows[1]}
    plan = client.feed("vehicle", rows, source="cars", whole=True, dry_run=True)
    assert (plan.changes, plan.gone) == ({"0": ("make: MAN → DAF",)}, [client.find("85B312KA")[0]["id"]])
    assert (plan.edition, len(list_hits(town, "MAN"))) == ("", 3)


MEN = [f"{name} Олим;0{day}.01.1980;в розыске" for day, name in enumerate(NAMES, 1)]
LIST_HEADER = "Ф.И.О.;Дата рождения;Статус"


@pytest.mark.parametrize("last_rows", [[], [MEN[3].replace("в розыске", "задержан")]])
def test_man_of_a_supplement_belongs_to_the_list_once_he_has_come_in_it(town, last_rows):
    whole = "--source list --whole"
    take(town, f"{save_list('1.csv', LIST_HEADER, *MEN[:3])} {whole}")
    take(town, save_list("supplement.csv", LIST_HEADER, *MEN[3:5]))
    assert take(town, f"{save_list('2.csv', LIST_HEADER, *MEN[:4])} {whole}")["written"] == 0
    take(town, f"{save_list('3.csv', LIST_HEADER, *MEN[:3], *last_rows)} {whole}")
    assert [target.split()[0] for target in list_wanted(town)] == [*NAMES[:3], NAMES[4]]


def test_supplement_that_comes_again_takes_no_row_from_the_list(town):
    take(town, save_list("1.csv", LIST_HEADER, *MEN[:4]))
    for rows in ([MEN[0], *MEN[4:]], [MEN[0], *MEN[4:]], MEN[4:]):
        take(town, f"{save_list('supplement.csv', LIST_HEADER, *rows)} --source more --whole")
    assert len(list_wanted(town)) == 6


def test_table_that_is_saved_in_another_format_has_not_changed(journal):
    assert take(journal, save("again.csv", WEEK | {2: WEEK[2].replace(";20;", ";20,0;")}))["changed"] == []
    take(journal, save_list("1.csv", LIST_HEADER, *MEN[:3]))
    with_iso_days = [re.sub(r"(\d\d)\.01\.1980", r"1980-01-\1", row) for row in MEN[:3]]
    answer = take(journal, save_list("2.csv", LIST_HEADER, *with_iso_days))
    assert (answer["written"], answer["changed"], answer["gone"]) == (0, [], [])


def test_rows_whose_new_unit_is_in_doubt_are_not_called_known(town):
    rows = [row.replace("0;", "0000;") for row in WEEK.values()]
    take(town, f"{save('1.csv', rows)} --allow amount")
    assert take(town, save("2.csv", rows, HEADER.replace(", г", ", кг")), status=1)["known"] == 0


def test_added_column_leaves_the_own_fields_as_they_were(town):
    rows = [f"{row};{day}" for day, row in WEEK.items()]
    with prompted(Clerk(["keep it as an own", "yes"])):
        town.ok(save("1.csv", rows[:5], f"{HEADER};КУСП"), "Karimov")
    take(town, f"{save('2.csv', [f'{row};A' for row in rows], f'{HEADER};КУСП;Смена')} --allow column")
    assert sorted(hit["fields"]["own"]["КУСП"] for hit in list_hits(town)) == [*"123456"]


def test_plan_names_who_is_wanted_again(town):
    for rows in (MEN[:3], MEN[:2]):
        take(town, f"{save_list('1.csv', LIST_HEADER, *rows)} --source list --whole")
    said = town.ok(f"{save_list('1.csv', LIST_HEADER, *MEN[:3])} --source list --dry-run", "Karimov")
    assert NAMES[2] in said.partition("rows are back: 1")[2]


@pytest.mark.parametrize(("answer", "masses"), [("sign it", [10, 20, 30, 40, 55]), ("leave it", [10, 20, 30, 40, 50])])
def test_person_decides_on_a_last_row_that_may_be_cut_off(town, answer, masses):
    take(town, save("week.csv", without(WEEK, 6)))
    line = save("week.csv", without(WEEK, 6) | {5: WEEK[5].replace(";50;", ";55;")}, end="")
    clerk = Clerk([answer, *["correct"] * (answer == "sign it")])
    clerk.agree = lambda *_, **__: True
    with prompted(clerk):
        town.run(line, "Karimov")
    assert list_masses(town) == masses


@pytest.mark.parametrize(("answer", "count"), [("keep their", 6), ("retract their", 5)])
def test_person_decides_on_the_gone_rows_of_a_journal(town, answer, count):
    take(town, save("week.csv", WEEK))
    clerk = Clerk([answer])
    clerk.agree = lambda *_, **__: True
    with prompted(clerk):
        town.run(save("next.csv", without(WEEK, 6)), "Karimov")
    assert len(list_masses(town)) == count
