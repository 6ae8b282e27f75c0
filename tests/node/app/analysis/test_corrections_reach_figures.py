"""A correction or an erasure says what becomes of the figures, and an empty answer says what has emptied it."""

from pathlib import Path

import pytest

from node.app.core.store import open_reader
from node.app.forms import normalize, value_readers
from node.home import Home
from node.requests.readings.journal import ReadingJournal
from tests.support.sealed_town import Town, answering, town

__all__ = ["town"]
pytestmark = pytest.mark.medium


def seize(town: Town, items: str, by: str = "Karimov", more: str = "", when: str = "2026-03-10 10:00") -> str:
    line = f"add seizure seized_at='{when}' region=UZ-XO items='{items}' {more} --yes"
    return str(town.json(line, by)["ids"][0])


def join(town: Town, first: str, second: str) -> None:
    for officer in ("Karimov", "Tosheva"):
        town.ok(f"same {first} {second}", officer)


def totals(town: Town, words: str = "", by: str = "") -> list[tuple[str, dict[str, str]]]:
    return [(row["mass_g"], row["other"]) for row in town.json(f"stats {words}", by)["rows"]]


def test_a_mass_follows_its_amount_even_if_an_earlier_release_left_it(town: Town) -> None:
    old, new = seize(town, "конопля 35 кг растение"), seize(town, "конопля 35 кг растение", when="2025-03-10 10:00")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(normalize, "_with_mass", lambda drug: drug)
        town.ok(f"fix {old} items[0].amount=53 items[0].unit=plant", "Karimov")
    town.ok(f"fix {new} items[0].amount=53 items[0].unit=plant", "Karimov")
    assert ["mass_g" in town.json(f"show {id_}")["fields"]["items"][0] for id_ in (old, new)] == [True, False]
    assert totals(town) == [("0", {"plant": "106"})]
    town.ok("export all.csv type:seizure")
    assert "35000" not in Path("all.csv").read_text()
    weighed = seize(town, "трамадол 500 таблеток")
    town.ok(f"fix {weighed} items[0].mass_g=120", "Karimov")
    assert "still count the mass that was stated" in town.ok(f"fix {weighed} items[0].amount=400", "Karimov")


def test_an_untouched_export_is_unchanged_in_every_format(town: Town) -> None:
    seize(town, "героин 2 кг 350 г порошок", more="position.latitude=38.400 position.longitude=67.90 --allow value")
    seize(town, "опий 10.50 г смола; трамадол 1200 таблеток", more="suspects='Иванов И.И., гражданин России'")
    with pytest.MonkeyPatch.context() as patch:  # as an earlier release signed it
        patch.setattr(value_readers, "parse_phone", lambda text, _choose: text)
        town.ok("add person names=Алиев aliases=Кора phones=+70002334455 date_of_birth=1985", "Karimov")
    for name in ("all.xlsx", "all.csv", "all.jsonl"):
        town.ok(f"export {name} since:2020")
        answer = town.json(f"import {name} --yes", "Karimov")
        assert (answer["known"], answer["changed"], answer["refused"]) == (3, [], 0), name
    Path("all.csv").write_text(Path("all.csv").read_text().replace("+70002334455", "+70002334466"))
    assert "kept as written" in "".join(town.run("import all.csv --yes --dry-run", "Karimov")[1:])


def test_a_correction_of_the_second_report_is_offered_to_the_one_that_counts(town: Town) -> None:
    counted = seize(town, "geroin 7 kg kukun", more="vehicles=90K111KK")
    second = seize(town, "geroin 7000 g kukun", "Tosheva", "vehicles=90K111KK counting_agency=mia")
    join(town, second, counted)
    assert "DISAGREE" not in town.ok("stats")
    said = town.ok(f"fix {second} items[0].amount=4100", "Tosheva")
    assert f"counted from report {counted[:7]} of mia, with heroin 7 kg" in said
    assert f"hamkor fix {counted[:7]} 'items[0].amount=4100' 'items[0].unit=g'" in said
    assert "counted twice" not in said + town.ok(f"fix {counted} items[0].amount=6.9", "Karimov")
    assert f"{counted[:7]} is counted with heroin 6.9 kg, but report {second[:7]} says heroin 4100 g" in town.ok(
        "stats"
    )
    town.ok("report -o paper.html")
    assert "but its other report says heroin 4100 g" in Path("paper.html").read_text()
    with answering("yes", "yes") as questions:
        town.ok(f"fix {second} items[0].amount=4200", "Tosheva")
    assert questions == ["Propose this correction to mia?", "Is this right?"]
    town.ok(f"accept {counted}", "Karimov")
    assert (totals(town), "DISAGREE" in town.ok("stats")) == ([("4200", {})], False)


def test_a_sealed_second_report_is_compared_but_never_proposed(town: Town) -> None:
    counted = seize(town, "geroin 7 kg kukun")
    second = seize(town, "geroin 7 kg kukun", "Tosheva", "--to mia-hq --to scc-hq")
    join(town, second, counted)
    said = town.ok(f"fix {second} items[0].amount=4.1", "Tosheva")
    assert (f"counted from report {counted[:7]}" in said, "hamkor fix" in said) == (True, False)
    assert "says heroin 4.1 kg" in town.ok("stats", "Tosheva")
    assert "4.1" not in town.run("stats", "Umarov")[1]


def test_figures_name_a_mass_in_conflict(town: Town) -> None:
    record = seize(town, "geroin 7 kg kukun")
    town.carry("mia-hq", "imt-4")
    town.ok(f"fix {record} items[0].amount=6", "Karimov")
    town.ok(f"fix {record} items[0].amount=5", "Yusupov", "imt-4")
    town.carry("imt-4", "mia-hq")
    said = town.ok("stats")
    assert all(text in said for text in (f"IN CONFLICT: {record[:7]}", "heroin 6 kg", "heroin 5 kg"))
    assert "CONFLICT" not in "".join(town.run("stats 2020")[1:])


def test_an_erasure_names_the_reports_that_will_count_apart(town: Town) -> None:
    hub, *others = (seize(town, "geroin 8 kg kukun", by) for by in ("Karimov", "Tosheva", "Aliyev"))
    for other in others:
        join(town, hub, other)
    order = "--ground unfounded --reason 'entered in error'"
    with answering("no"):
        assert "count apart" not in "".join(town.run(f"erase {others[0]} {order}", "scc")[1:])
    said = town.ok(f"erase {hub} {order} --yes", "Karimov")
    assert f"reports {', '.join(sorted(other[:7] for other in others))} will count apart" in said
    assert ("heroin 8 kg → heroin 16 kg" in said, totals(town)) == (True, [("16000", {})])


def test_a_search_reads_a_period_and_its_words_as_text(town: Town) -> None:
    november = seize(town, "героин 735 г порошок", when="2025-11-14 10:00")
    both = seize(town, "героин 5 г порошок", more="narrative='план за ноябрь 2025'", when="2025-11-20 10:00")
    seize(town, "героин 9 г порошок")
    text = town.report("'героин: сводка за ноябрь 2025'")
    for limit in (1, 2, 20):
        answer = town.json(f"find героин за ноябрь 2025 --limit {limit}")
        assert ([hit["id"] for hit in answer["hits"]], answer["total"]) == ([text, both, november][:limit], 3)
    assert town.json("export a.csv героин до декабря 2025")["records"] == 2
    assert town.json("export b.csv героин или опий")["records"] == 3
    town.ok("add person names='Алиев Вали' date_of_birth=1985", "Karimov")
    assert town.json("find Алиев 1985")["total"] == town.json("export c.csv Алиев 1985")["records"] == 1


def test_an_empty_answer_names_its_cause_and_counts_only_what_may_be_listed(town: Town) -> None:
    seize(town, "героин 5 г порошок")
    marked = seize(town, "героин 9 г порошок", more="handling.tlp=AMBER")
    for command in ("find", "stats", "export empty.csv"):
        for why, count in (("", 1), ("--why 'case 12'", 2)):
            said = "".join(town.run(f"{command} героин брумба за март 2026 {why}")[1:])
            assert f"records that match without «брумба»: {count}\n" in said, (command, why)
    home = Home(Path("mia-hq"))
    with open_reader(home) as ledger:
        readings = [line.read.records for line in ReadingJournal(home.journal_path, ledger, None).pending()]
    assert readings == [(bytes.fromhex(marked),)] * 3  # one for each command with a purpose
    assert "without «2025-01-01 – 2025-12-31»: 1" in town.run("stats героин за 2025 год")[2]
    assert "without «брумба», «xyzzy»: 1" in town.run("find героин брумба xyzzy")[2]


def test_an_import_beside_many_similar_names_still_finds_the_wanted_one(
    town: Town, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("node.app.subjects.prior_records._READ_MATCHES_MAX", 1)
    seize(town, "героин 5 г порошок", more="suspects='Каримов Олим; Алиев Вали'")
    town.ok("alert send 'Рахимов Азиз' --to mia-hq --yes", "Karimov")
    rows = (f"14.03.2025;Навои;опий;5;{name}" for name in ("Каримов Олим", "Алиев Вали", "Рахимов Азиз"))
    Path("t.csv").write_text("\n".join(["Дата;Область;Вид;Вес, г;ФИО", *rows]))
    said = town.ok("import t.csv --yes", "Karimov")
    assert "Каримов Олим is also known" in said
    assert "Алиев Вали is" not in said
    assert "Рахимов Азиз is WANTED" in said
    assert "compared only with alerts: 2" in said
