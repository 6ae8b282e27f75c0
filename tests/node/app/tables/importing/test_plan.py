"""An import follows its source, and never brings back, drops or doubles a row in silence."""

import json
import shutil
from collections.abc import Iterator
from contextlib import chdir
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from keys.errors import BusyError
from node.app.core.session import Session
from node.app.tables.importing import guards, spool
from node.client import writing
from tests.support.clerk import saying
from tests.support.copied_keys import copy_with_keys
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import Town

pytestmark = pytest.mark.usefixtures("store_stays_open")
_NUMBERS = count(1)
SEIZURES = "№;Дата;Область;Вид;Вес, г;ФИО\n"


class Feed:
    """One office's table of vehicles, with a file, keys and plates of its own."""

    def __init__(self) -> None:
        self.town, self.number = Town(), next(_NUMBERS)
        self.file, self.source = f"t{self.number}.csv", f"--source db{self.number}"

    def plate(self, at: int) -> str:
        return f"{self.number:02}A{at:03}BC"

    def vehicles(self, options: str, rows: dict[int, str], status: int = 0) -> dict[str, Any]:
        """Import a vehicle with each of these owners."""
        lines = [f"K{self.number}-{at},{self.plate(at)},MAN,{owner}\n" for at, owner in rows.items()]
        return self.take("no,plate,make,owner\n" + "".join(lines), f"--map key.toml {options}", status)

    def take(self, table: str, options: str = "", status: int = 0) -> dict[str, Any]:
        Path(self.file).write_text(table)
        actual, out, err = self.town.run(f"import {self.file} --yes --json {options}", "Karimov")
        assert actual == status, (out, err)
        return json.loads(out)

    def record(self, words: str) -> dict[str, Any]:
        (found,) = [hit for hit in self.town.json(f"find {words}", "Karimov")["hits"] if not hit.get("retracted")]
        return found

    def erase(self, record: str, keys: tuple[str, ...] = ("Karimov", "mia")) -> None:
        for key in keys:
            self.town.ok(f"erase {record} --reason order --ground court --yes", key)


@pytest.fixture
def feed(original_town: Path, tmp_path: Path) -> Iterator[Feed]:
    copy_with_keys(original_town, tmp_path)
    with chdir(tmp_path):
        Path("key.toml").write_text('[options]\nkey = "no"\n')
        yield Feed()


def withheld(answer: dict[str, Any]) -> list[tuple[int, str]]:
    return [(row["line"], row["why"]) for row in answer["withheld"]]


@pytest.mark.medium
def test_changed_row_corrects_only_what_changed_at_the_source(feed: Feed) -> None:
    assert feed.vehicles(feed.source, {1: "Olimov", 2: "Aliyev"})["written"] == 2
    record = feed.record(f"K{feed.number}-1")["id"]
    feed.town.ok(f"fix {record} make=DAF", "Karimov")
    assert feed.vehicles(feed.source, {1: "Olimov", 2: "Aliyev"})["known"] == 2
    assert feed.vehicles(f"{feed.source} --dry-run", {1: "Olimova", 2: "Aliyev"})["corrected"] == 1
    for owner, corrected in (("Olimova", 1), ("Olimova", 0), ("", 1), ("Olimov", 1)):
        answer = feed.vehicles(feed.source, {1: owner, 2: "Aliyev"})
        assert (answer["corrected"], answer["written"]) == (corrected, 0)
        shown = feed.town.json(f"show {record}")
        assert (shown["fields"].get("owner", ""), shown["fields"]["make"], shown["conflicts"]) == (owner, "DAF", {})


def test_changed_row_without_a_source_is_reported_until_a_source_takes_it_over(feed: Feed) -> None:
    feed.vehicles("", {1: "Olimov"})
    (changed,) = feed.vehicles("", {1: "Olimova"}, status=1)["changed"]
    record = feed.record(feed.plate(1))
    assert changed == {
        "line": 2,
        "key": f"K{feed.number}-1",
        "id": record["id"],
        "fields": ["owner"],
        "changes": ["owner: Olimov → Olimova"],
    }
    assert feed.vehicles(feed.source, {1: "Olimova"})["corrected"] == 1
    assert feed.vehicles("", {1: "Olimova"})["known"] == 1
    other = feed.take(f"no,plate,make\nK{feed.number}-1,{feed.plate(9)},DAF\n", "--map key.toml --source other")
    assert (other["written"], feed.record(feed.plate(1))["fields"]["owner"]) == (1, "Olimova")


@pytest.mark.medium
def test_erased_closed_and_retracted_rows_are_withheld_however_they_change(feed: Feed) -> None:
    rows = {1: "Olimov", 2: "Aliyev", 3: "Sobirov", 4: "Toshev"}
    feed.vehicles(feed.source, rows)
    records = [feed.record(feed.plate(at))["id"] for at in rows]
    feed.erase(records[0])
    feed.erase(records[1], ("Karimov",))
    feed.town.ok(f"retract {records[2]} innocent", "Karimov")
    right = [(2, "erased"), (3, "closed"), (4, "retracted")]
    for options, owners in ((feed.source, rows), ("", rows), (feed.source, dict.fromkeys(rows, "Toshev"))):
        answer = feed.vehicles(options, owners)
        assert (withheld(answer), answer["written"], answer["known"]) == (right, 0, 1)
    assert [row["id"] for row in answer["withheld"]] == records[:3]
    notes = Path("mia-hq/imports.db").read_bytes()
    assert not any(text.encode() in notes for text in ("Olimov", feed.plate(1), f"K{feed.number}-1"))
    feed.town.ok(f"retract {records[2]} --undo", "Karimov")
    assert feed.vehicles(feed.source, rows)["known"] == 2


def test_erased_row_without_a_key_is_withheld_in_a_renumbered_and_renamed_file(feed: Feed) -> None:
    row = "02.02.2026;Бухара;героин;250;Халилов Анвар\n"
    feed.take(f"{SEIZURES}1;{row}")
    feed.erase(feed.record("Халилов")["id"])
    feed.file = "renamed.csv"
    answer = feed.take(f"{SEIZURES}1;01.02.2026;Навои;опий;9;Шарипов\n2;{row}")
    assert (withheld(answer), answer["written"]) == ([(3, "erased")], 1)


@pytest.mark.medium
def test_rows_that_were_imported_before_there_were_notes_are_withheld_too(feed: Feed) -> None:
    rows = {1: "Olimov", 2: "Aliyev", 3: "Sobirov"}
    feed.vehicles("", rows)
    Path("mia-hq/imports.db").unlink()
    feed.erase(feed.record(feed.plate(1))["id"])
    feed.town.ok(f"retract {feed.record(feed.plate(2))['id']} innocent", "Karimov")
    answer = feed.vehicles("", rows)
    assert (withheld(answer), answer["known"]) == ([(2, "erased"), (3, "retracted")], 1)


@pytest.mark.medium
def test_whole_source_retracts_what_is_gone_and_that_withholds_nothing(feed: Feed) -> None:
    rows = dict.fromkeys(range(1, 31), "Olimov")
    whole = f"{feed.source} --whole"
    feed.vehicles(whole, rows)
    assert feed.vehicles(feed.source, {1: "Olimov"})["withdrawn"] == 0
    status, _out, err = feed.town.run(f"import {feed.file} --map key.toml {whole}", "Karimov")
    assert (status, "29 of the 30 rows" in err) == (2, True)
    del rows[30]
    assert feed.vehicles(whole, rows | {2: '"a"b'}, status=1)["withdrawn"] == 0, "a broken row may be the missing one"
    assert feed.vehicles(whole, rows | {2: "?limov"}, status=1)["withdrawn"] == 1, "a refused row is not gone"
    assert feed.vehicles(whole, rows)["withdrawn"] == 0
    assert feed.vehicles(whole, rows | {30: "Olimov"})["restored"] == 1
    assert feed.town.json(f"import --undo {feed.file}", "Karimov")["retracted"] == 1
    assert feed.vehicles(whole, rows)["written"] == 0


@pytest.mark.medium
def test_changed_row_without_a_key_is_not_doubled(feed: Feed) -> None:
    first, second = "04.01.2026;Бухара;гашиш;{};Рустамов Жасур\n", "05.01.2026;Навои;опий;5;Ёқубов\n"
    feed.take(f"{SEIZURES}1;{first.format(70)}2;{second}")
    table = f"{SEIZURES}1;03.01.2026;Хорезм;героин;1;Бобоев\n2;{first.format(77)}3;{second}"
    for written in (1, 0):
        answer = feed.take(table, status=1)
        assert (answer["written"], [(row["line"], row["fields"]) for row in answer["changed"]]) == (
            written,
            [(3, ["items"])],
        )
    with saying("correct"):
        assert "corrected: 1" in feed.town.ok(f"import {feed.file}", "Karimov")
    assert feed.record("Рустамов")["fields"]["items"][0]["amount"] == "77"
    assert feed.take(table)["known"] == 3
    assert feed.take(f"{SEIZURES}1;{first.format(70)}3;{second}", status=1)["changed_count"] == 1


def test_table_that_gets_a_key_and_a_source_later_is_not_doubled(feed: Feed) -> None:
    def table(*owners: str) -> str:
        rows = (f"K{feed.number}-{at},{feed.plate(at)},MAN,red,{owner}\n" for at, owner in enumerate(owners))
        return "no,plate,make,colour,owner\n" + "".join(rows)

    feed.take(table("Olimov", "Aliyev", "Toshev"))
    feed.town.ok(f"retract {feed.record(feed.plate(2))['id']} innocent", "Karimov")
    options = f"--map key.toml {feed.source} --whole"
    answer = feed.take(table("Olimov", "Aliyeva", "Toshev"), options)
    assert (answer["written"], answer["corrected"], answer["changed_count"]) == (0, 1, 0)
    assert (answer["withdrawn"], withheld(answer)) == (0, [(4, "retracted")])
    assert feed.record(f"K{feed.number}-0")["fields"]["plate"] == feed.plate(0)
    assert feed.take(table("Olimov", "Aliyev"), options)["corrected"] == 1
    assert feed.take(table("Olimova"), options)["withdrawn"] == 1


def test_next_weeks_list_that_differs_only_in_its_dates_is_new(feed: Feed) -> None:
    for day in ("03.11.2025", "10.11.2025"):
        table = SEIZURES + "".join(f"{at};{day};Хорезм;опий;{at};Мирзаев\n" for at in range(1, 6))
        assert feed.take(table)["written"] == 5


@pytest.mark.medium
def test_another_table_under_the_same_name_is_new_and_a_copy_is_known(feed: Feed) -> None:
    feed.take(SEIZURES + "".join(f"{at};0{at}.12.2025;Бухара;опий;{at};Эргашев\n" for at in (1, 2, 3)))
    table = SEIZURES + "1;01.12.2025;Бухара;опий;50;Эргашев\n2;09.12.2025;Навои;героин;8;Назаров\n"
    assert feed.take(table)["written"] == 2
    feed.file = "copy.csv"
    assert feed.take(table, "--dry-run")["known"] == 2


def test_sealed_source_is_repeated_corrected_withheld_and_undone(feed: Feed) -> None:
    sealed = f"{feed.source} --to scc"
    assert feed.vehicles(sealed, {1: "Maxfiyev", 2: "Aliyev", 3: "Toshev", 4: "Nurov"})["written"] == 4
    assert feed.vehicles("", {1: "Maxfiyev"})["known"] == 1, "so it is not published"
    feed.town.ok(f"retract {feed.record(feed.plate(2))['id']} innocent", "Karimov")
    feed.erase(feed.record(feed.plate(3))["id"])
    answer = feed.vehicles(f"{sealed} --whole", {1: "Maxfiyeva", 2: "Aliyev", 3: "Toshev"})
    assert (answer["corrected"], answer["withdrawn"], withheld(answer)) == (1, 1, [(3, "retracted"), (4, "erased")])
    record = feed.record(feed.plate(1))
    assert (record["sealed"], record["fields"]["owner"]) == (True, "Maxfiyeva")
    feed.town.carry("mia-hq", "imt-4")
    assert feed.town.json("find Maxfiyeva", at="imt-4")["hits"] == []
    undone = feed.town.json(f"import --undo {feed.file}", "Karimov")
    assert (undone["retracted"], undone["reverted"], undone["restored"]) == (0, 1, 1)


@pytest.mark.medium
def test_sealed_import_does_not_correct_an_unsealed_record(feed: Feed) -> None:
    feed.vehicles(feed.source, {1: "Olimov"})
    (problem,) = feed.vehicles(f"{feed.source} --to scc", {1: "Informer"}, status=1)["problems"]
    assert "every agency could read" in problem["reason"]


@pytest.mark.parametrize("is_submitted", [False, True])
def test_crash_around_signing_leaves_no_row_unnoted_and_none_lost(feed: Feed, is_submitted: bool) -> None:
    submit = writing._submit_run

    def crash(*arguments: Any) -> None:
        if is_submitted:
            submit(*arguments)
        raise BusyError("killed")

    def crashing_import(owner: str) -> None:
        Path(feed.file).write_text(f"no,plate,make,owner\nK{feed.number}-1,{feed.plate(1)},MAN,{owner}\n")
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(writing, "_submit_run", crash)
            assert "killed" in feed.town.refused(f"import {feed.file} --map key.toml {feed.source} --yes", "Karimov")

    crashing_import("Olimov")
    assert feed.vehicles(feed.source, {1: "Olimov"})["written"] == (not is_submitted)
    crashing_import("Olimova")
    assert feed.vehicles(feed.source, {1: "Olimov"})["corrected"] == is_submitted
    assert feed.record(feed.plate(1))["fields"]["owner"] == "Olimov"


@pytest.mark.medium
def test_plan_that_is_kept_in_a_file_is_the_same(feed: Feed, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(spool, "_IN_MEMORY_MAX", 2)
    rows = dict.fromkeys(range(1, 6), "Olimov")
    answer = feed.vehicles(f"{feed.source} --refused bad.csv", rows | dict.fromkeys(range(6, 9), "?limov"), status=1)
    assert (answer["written"], len(Path("bad.csv").read_text().splitlines())) == (5, 4)
    assert feed.vehicles(feed.source, dict.fromkeys(rows, "Aliyev"))["corrected"] == 5


@pytest.mark.medium
def test_damaged_notes_stop_the_import_and_are_named(feed: Feed) -> None:
    feed.vehicles("", {1: "Olimov"})
    shutil.copy("mia-hq/imports.db", "good.db")
    Path("mia-hq/imports.db").write_bytes(b"garbage" * 1000)
    message = feed.town.refused(f"import {feed.file} --map key.toml --yes", "Karimov")
    shutil.copy("good.db", "mia-hq/imports.db")
    assert "imports.db, cannot be used" in message
    assert "restore the file from a copy" in message


@pytest.mark.medium
def test_copy_carries_the_notes(feed: Feed) -> None:
    feed.vehicles(feed.source, {1: "Olimov"})
    feed.erase(feed.record(feed.plate(1))["id"])
    feed.town.ok("copy backup")
    shutil.copy("backup/imports.db", "mia-hq/imports.db")
    assert withheld(feed.vehicles(feed.source, {1: "Olimov"})) == [(2, "erased")]


@pytest.mark.medium
def test_bad_night_stops_whatever_yes_says_until_its_size_is_expected(feed: Feed) -> None:
    rows, whole = {at: f"Owner{at}" for at in range(1, 21)}, f"{feed.source} --whole"
    feed.vehicles(whole, rows)
    line = f"import {feed.file} --map key.toml {whole} --yes"
    Path(feed.file).write_text("no,plate,make,owner\nTotal: 0,,,\n")
    assert "has no rows" in feed.town.refused(f"{line} --expect 20", "Karimov")
    bad_night = {at: "Other" if at > 9 else rows[at] for at in range(1, 16)}
    assert "the import stops: 11 of the 20" in feed.vehicles(f"{whole} --dry-run", bad_night)["warnings"][0]
    for options in ("", "--expect 10"):
        assert "add --expect 11" in feed.town.refused(f"{line} {options}", "Karimov")
    assert feed.vehicles(whole, rows)["known"] == 20
    answer = feed.vehicles(f"{whole} --expect 11", bad_night)
    assert (answer["corrected"], answer["withdrawn"]) == (6, 5)


@pytest.mark.medium
@pytest.mark.parametrize("readers", ["", "--to scc"])
def test_row_that_returns_gets_its_record_back_each_time(feed: Feed, readers: str) -> None:
    whole = f"{feed.source} --whole {readers}"
    feed.vehicles(whole, {1: "Olimov", 2: "Aliyev"})
    record = feed.record(feed.plate(2))["id"]
    feed.town.ok(f"fix {record} make=DAF", "Karimov")
    for owner, corrected in (("Aliyev", 0), ("Aliyeva", 1)):
        assert feed.vehicles(whole, {1: "Olimov"})["withdrawn"] == 1
        assert feed.town.json(f"show {record}", "Karimov")["retracted"]
        answer = feed.vehicles(whole, {1: "Olimov", 2: owner})
        assert (answer["written"], answer["restored"], answer["corrected"]) == (0, 1, corrected)
        shown = feed.town.json(f"show {record}", "Karimov")
        assert (bool(shown["retracted"]), shown["conflicts"]) == (False, {})
        assert (shown["fields"]["make"], shown["fields"]["owner"]) == ("DAF", owner)
    feed.vehicles(whole, {1: "Olimov"})
    feed.town.ok(f"retract {record} innocent", "Karimov")
    assert withheld(feed.vehicles(whole, {1: "Olimov", 2: "Aliyeva"})) == [(3, "retracted")]


@pytest.mark.medium
def test_vanished_column_leaves_its_values(feed: Feed) -> None:
    options, key = f"--map key.toml {feed.source}", f"K{feed.number}-1"
    feed.take(f"no;Дата;Область;Вид;Форма;Вес, г;ФИО\n{key};02.02.2026;Бухара;героин;порошок;5;Тошев\n", options)
    before = feed.record(key)["fields"]
    assert feed.take(f"no;Дата;Вид;Вес, г;Кто\n{key};02.02.2026;героин;5;Тошев\n", options)["known"] == 1
    assert feed.take(f"no;Дата;Вид;Вес, г\n{key};02.02.2026;героин;6\n", options)["corrected"] == 1
    after = feed.record(key)["fields"]
    assert (after["region"], after["suspects"]) == ("UZ-BU", ["Тошев"])
    assert after["items"] == [before["items"][0] | {"amount": "6", "mass_g": "6"}]


@pytest.mark.medium
def test_corrected_place_brings_its_region_although_the_map_has_none(feed: Feed) -> None:
    columns = '"seized_at" = "day"\n"place" = "place"\n"items" = "drugs"\n'
    Path("place.toml").write_text(f'[fields]\n{columns}[options]\nkey = "no"\n')
    options, key = f"--type seizure --map place.toml {feed.source}", f"K{feed.number}-1"
    regions = []
    for place in ("Termiz", "Samarqand"):
        feed.take(f"no;day;place;drugs\n{key};02.02.2026;{place};geroin 5 g kukun\n", options)
        regions.append(feed.record(key)["fields"]["region"])
    assert regions == ["UZ-SU", "UZ-SA"]


def test_vanished_column_of_one_drug_leaves_that_drug(feed: Feed) -> None:
    options, key = f"--map key.toml {feed.source}", f"K{feed.number}-1"
    feed.take(f"no;Дата;Героин, г;Опий, г\n{key};02.02.2026;5;7\n", options)
    assert feed.take(f"no;Дата;Опий, г\n{key};02.02.2026;8\n", options)["corrected"] == 1
    assert [drug["amount"] for drug in feed.record(key)["fields"]["items"]] == ["5", "8"]


@pytest.mark.medium
def test_import_waits_for_its_turn_and_then_gives_up(feed: Feed, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(guards, "_WAIT_S_MAX", 0.1)
    feed.vehicles("--dry-run", {1: "Olimov"})
    with guards.import_turn(Session(home_option=Path("mia-hq"))):
        assert "another import is running" in feed.town.refused(f"import {feed.file} --yes", "Karimov")
    assert feed.vehicles("", {1: "Olimov"})["written"] == 1


@pytest.mark.medium
@pytest.mark.parametrize("readers", ["", pytest.param("--to MIA", marks=pytest.mark.medium)])
def test_source_replaces_only_what_it_said_before(feed: Feed, readers: str) -> None:
    def night(grams: int, suspects: str) -> dict[str, Any]:
        row = f'K{feed.number};02.02.2026;Бухара;героин;{grams};"{suspects}"\n'
        return feed.take(SEIZURES.replace("№", "no") + row, f"--map key.toml {feed.source} {readers}")

    def state() -> tuple[list[str], list[str]]:
        fields = feed.town.json(f"show {record}", "Karimov")["fields"]
        return [f"{item['substance']} {item['mass_g']}" for item in fields["items"]], fields["suspects"]

    night(250, "Алиев Анвар; Валиев Вали")
    record = feed.record(f"K{feed.number}")["id"]
    feed.town.ok(f"fix {record} 'items+=opiy 2 kg kukun' 'suspects-=Валиев Вали'", "Karimov")
    for grams in (248, 246):  # the second night finds the officer's changes inside the first night's correction
        assert night(grams, "Алиев Анвар; Валиев Вали; Содиков Али")["corrected"] == 1
        assert state() == ([f"heroin {grams}", "opium 2000"], ["Алиев Анвар", "Содиков Али"])
    words = feed.town.json(f"show {record}", "Karimov")["fields"]["items_as_written"]
    assert (words[0]["substance"], words[1]["text"]) == ("героин", "opiy 2 kg kukun")
    feed.town.ok(f"fix {record} items[0].amount=260", "Karimov")
    for corrected in (1, 0):
        answer = night(240, "Валиев Вали; Содиков Али")
        assert (answer["corrected"], "the officer's stays (items)" in answer["warnings"][0]) == (corrected, True)
        assert state() == (["heroin 260", "opium 2000"], ["Содиков Али"])
    assert night(260, "Валиев Вали; Содиков Али")["warnings"] == []


@pytest.mark.medium
def test_value_that_the_source_took_over_from_an_officer_is_the_sources(feed: Feed) -> None:
    feed.vehicles(feed.source, {1: "Olimov"})
    feed.town.ok(f"fix {feed.record(feed.plate(1))['id']} owner=Aliyev", "Karimov")
    for said, kept in (("Toshev", "Aliyev"), ("Aliyev", "Aliyev"), ("Sobirov", "Sobirov")):
        warnings = feed.vehicles(feed.source, {1: said})["warnings"]
        assert (feed.record(feed.plate(1))["fields"]["owner"], len(warnings)) == (kept, said != kept)


@pytest.mark.medium
def test_key_that_is_still_in_the_file_is_never_retracted(feed: Feed) -> None:
    feed.vehicles(feed.source, {1: "Olimov", 2: "Aliyev", 3: "Toshev"})
    table = f"no,plate,make,owner\nK{feed.number}-1,{feed.plate(1)},MAN,Olimov\nK{feed.number}-2,Total,,\n"
    answer = feed.take(table, f"--map key.toml {feed.source} --whole")
    assert ([row["line"] for row in answer["left_out"]], answer["withdrawn"]) == ([3], 1)
    assert feed.record(feed.plate(2))["fields"]["owner"] == "Aliyev"


def test_description_that_is_not_understood_is_kept_as_written(feed: Feed) -> None:
    name = f"Бегматов{'а' * feed.number} Али"
    answer = feed.take(f"ФИО;Г.р.;Гражданство;Телефон;Примечание\n{name};1985, Термез;Tajik;12, 901234567;брат\n")
    fields = feed.record(f"'{name}'")["fields"]
    assert (fields["date_of_birth"], fields["phones"], "citizenship" in fields) == ("1985", ["+998901234567"], False)
    assert fields["narrative"] == "брат\ncitizenship: Tajik\ndate_of_birth: 1985, Термез\nphones: 12"
    assert "2: citizenship: Tajik" in answer["warnings"][0]
    rows = "01.03.2026;опий;5;комки;где-то\n01.03.2026;опий;много;комки;где-то\n"
    answer = feed.take("Дата;Вид;Вес, г;Форма;Страна назначения\n" + rows, "--dry-run", status=1)
    assert (answer["would_write"], [row["line"] for row in answer["problems"]]) == (1, [3])
    assert "2: form: комки" in "".join(answer["warnings"])


@pytest.mark.parametrize("heading", ["handling.tlp", "Гриф"])
def test_column_of_markings_is_obeyed(feed: Feed, heading: str) -> None:
    marks = ("TLP:amber", "несекретно", "ДСП", "RED")
    rows = "".join(f"{feed.plate(at)},{mark}\n" for at, mark in enumerate(marks))
    answer = feed.take(f"plate,{heading}\n{rows}", status=1)
    assert [row["line"] for row in answer["problems"]] == [4, 5]
    found = [feed.record(f"{feed.plate(at)} --why check")["fields"].get("handling") for at in (0, 1)]
    assert found == [{"tlp": "AMBER"}, None]


@pytest.mark.parametrize(("heading", "mark"), [("TLP", "AMBER"), ("Отметка", "ДСП")])
def test_column_of_markings_that_is_not_read_stops_the_import(feed: Feed, heading: str, mark: str) -> None:
    Path("plates.toml").write_text('[fields]\nplate = "plate"\n')
    Path(feed.file).write_text(f"plate,{heading}\n{feed.plate(1)},\n{feed.plate(2)},{mark}\n")
    status, _out, err = feed.town.run(f"import {feed.file} --type vehicle --map plates.toml --yes", "Karimov")
    assert (status, f"restricts its rows ({mark})" in err) == (2, True)


@pytest.mark.medium
def test_export_takes_its_format_from_the_name(feed: Feed) -> None:
    feed.vehicles("", {1: "Olimov"})
    for name, start in (("e.XLSX", b"PK"), ("e.csv", b"id,type"), ("e.jsonl", b"{"), ("e.2026", b"hamkor ")):
        feed.town.ok(f"export {name}", "Karimov")
        assert Path(name).read_bytes().startswith(start)
    assert (feed.town.run("export e.xls", "Karimov")[0], Path("e.xls").exists()) == (2, False)


@pytest.mark.medium
def test_value_that_was_kept_as_written_follows_its_source(feed: Feed) -> None:
    for country, narrative in (("Tajik", "country: Tajik"), ("unclear", "country: unclear"), ("Tajikistan", None)):
        feed.take(f"no,plate,country\nK{feed.number},{feed.plate(1)},{country}\n", f"--map key.toml {feed.source}")
        assert feed.record(feed.plate(1))["fields"].get("narrative") == narrative


@pytest.mark.parametrize("suffix", ["csv", "jsonl"])
def test_edited_export_corrects_only_to_values_that_the_record_never_had(feed: Feed, suffix: str) -> None:
    name = {"csv": "Ergashxonov", "jsonl": "Madaminov"}[suffix]
    feed.take(f"{SEIZURES}1;02.02.2026;Бухара;героин;250;{name} Ali\n")
    record = feed.record(name)["id"]
    feed.file = f"e{feed.number}.{suffix}"
    feed.town.ok(f"export {feed.file} {name}", "Karimov")
    exported = Path(feed.file).read_text()
    assert (feed.take(exported)["known"], feed.take(exported)["warnings"]) == (1, [])
    feed.town.ok(f"fix {record} 'items+=opiy 2 kg kukun' region=Navoiy place=Karmana", "Karimov")
    stale = feed.take(exported)
    assert (stale["known"], "has an earlier value" in stale["warnings"][0]) == (1, True)
    edited = exported.replace(",250,", ",248,", 1).replace('"amount": "250"', '"amount": "248"')
    assert [row["fields"] for row in feed.take(edited, status=1)["changed"]] == [["items"]]
    with saying("correct their records"):
        feed.town.ok(f"import {feed.file}", "Karimov")
    fields = feed.town.json(f"show {record}")["fields"]
    assert [item["mass_g"] for item in fields["items"]] == ["248", "2000"]
    assert (fields["region"], fields["place"], feed.take(edited)["known"]) == ("UZ-NW", "Karmana", 1)


def test_cell_that_is_typed_into_a_masked_row_changes_nothing(feed: Feed) -> None:
    feed.town.ok(f"add vehicle plate={feed.plate(1)} make=MAN handling.tlp=AMBER", "Karimov")
    feed.town.ok(f"export m{feed.number}.jsonl type:vehicle --allow without-marked", "Karimov")
    row = next(row for row in map(json.loads, Path(f"m{feed.number}.jsonl").read_text().splitlines()) if row["marked"])
    answer = feed.take(json.dumps(row | {"fields": {"plate": feed.plate(2)}}), status=1)
    assert (answer["changed"], "is marked" in answer["problems"][0]["reason"]) == ([], True)


@pytest.mark.parametrize("above", ["{plate},MAN,открыто", "{plate},MAN,\nplate,make,Пометка,Статус"])
def test_marking_in_a_later_row_or_under_a_later_header_stops_the_import(feed: Feed, above: str) -> None:
    Path(feed.file).write_text(f"plate,make,Статус\n{above.format(plate=feed.plate(1))}\n{feed.plate(2)},MAN,ДСП\n")
    status, out, err = feed.town.run(f"import {feed.file} --yes", "Karimov")
    assert (status, out, "restricts its rows (ДСП)" in err) == (2, "", True)


def test_country_before_the_place_rules_out_an_uzbek_region(feed: Feed) -> None:
    rows = "01.03.2026;Узбекистан;Гулистон;опий;5\n02.03.2026;Таджикистан;Гулистон;опий;6\n"
    answer = feed.take("Дата;Страна;Место;Вид;Вес, г\n" + rows, "--dry-run", status=1)
    assert (answer["would_write"], [row["line"] for row in answer["problems"]]) == (1, [3])


def test_record_that_an_officer_has_restored_stays_although_its_row_is_gone(feed: Feed) -> None:
    whole = f"{feed.source} --whole"
    feed.vehicles(whole, {1: "Olimov", 2: "Aliyev"})
    record = feed.record(feed.plate(2))["id"]
    assert feed.vehicles(whole, {1: "Olimov"})["withdrawn"] == 1
    feed.town.ok(f"retract {record} --undo", "Karimov")
    assert feed.vehicles(whole, {1: "Olimov"})["withdrawn"] == 0
    assert not feed.town.json(f"show {record}", "Karimov")["retracted"]
