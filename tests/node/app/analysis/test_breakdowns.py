"""Figures by anything and rankings agree with a computation over an export, and show only what a search would."""

import json
import random
from collections import defaultdict
from datetime import date
from decimal import Decimal

import pytest

import hamkor
from ledger.search.language.text_groups import find_meaning
from node.app.analysis.analysis_tables import list_tables
from node.app.analysis.breakdown import load_counted_items
from node.app.analysis.periods import Period
from node.app.analysis.rankings import rank_subjects
from node.app.reading.reader import open_reading
from node.requests.elsewhere import Elsewhere
from node.requests.readings.access import Access
from node.requests.readings.marked_search import Searched
from tests.age.towns import days_from_now
from tests.support.changing_ledger import ChangingLedger
from tests.support.library_network import ALERT, SEIZURE, carry, net, run, run_json

__all__ = ["net"]

ROUTES = {"Termiz – Toshkent": "a", "Термез-Ташкент": "a", "O‘sh – Andijon": "b", "Ош — Андижан": "b", None: ""}
PLACES = {
    "в топливном баке": "fuel_tank",
    "yonilg‘i baki": "fuel_tank",
    "sumkada": "luggage",
    "в ковре": "в ковре",
    None: "",
}
PHONES = [f"+99890123450{number}" for number in range(4)]


def write_at_random(net, draw):
    """Write seizures of two agencies at one node, some of them joint, sealed, marked, corrected or retracted."""
    clients = [hamkor.Client(net.home("mia"), key=net.key(agency), why="case 7") for agency in ("mia", "scc")]
    for number in range(14):
        items = [
            {"substance": drug, "form": "powder", "amount": str(draw.randrange(1, 900)), "unit": "g"}
            for drug in draw.sample(["heroin", "opium"], draw.randint(1, 2))
        ]
        fields = SEIZURE | {
            "seized_at": f"2026-{draw.randint(1, 6):02}-{number + 1:02} 00:30",
            "items": items,
            "vehicles": None,
        }
        fields |= {
            "route": draw.choice([*ROUTES]),
            "concealment": draw.choice([*PLACES]),
            "phones": draw.sample(PHONES, draw.randint(0, 2)) or None,
        }
        writer, other = draw.sample(clients, 2)
        fate = draw.choice(["plain"] * 3 + ["joint", "sealed", "marked", "corrected", "retracted"])
        marks = {"handling": {"tlp": "AMBER"}} if fate == "marked" else {}
        id_ = writer.add("seizure", fields | marks, to=["mia-hq", "scc-hq"] if fate == "sealed" else None).id
        if fate == "joint":
            second = other.add("seizure", fields).id
            writer.same(id_, second)
            other.same(second, id_)
        elif fate == "corrected":
            writer.fix(id_, {"route": "Ош — Андижан", "phones": PHONES[:1]})
        elif fate == "retracted":
            writer.retract(id_, "twice")
    return clients[0]


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 12))])
def test_figures_and_rankings_equal_a_computation_over_an_export(net, seed):
    client, path = write_at_random(net, random.Random(seed)), net.folder / "all.jsonl"
    assert run(net, "mia", "export", path, "type:seizure", "--sealed", "--why", "case 7")[0] == 0
    reports = [row for row in map(json.loads, path.read_text().splitlines()) if not row["retracted"]]
    expected, events, agencies = defaultdict(lambda: [0, Decimal()]), defaultdict(set), defaultdict(set)
    for report in reports:
        fields = report["fields"]
        for phone in fields.get("phones", ()):
            events[phone].add(report["counted_as"] or report["id"])
            agencies[phone].add(report["agency"])
        if not report["counted_as"]:
            cell = expected[ROUTES[fields.get("route")], PLACES[fields.get("concealment")]]
            cell[:] = cell[0] + 1, cell[1] + sum(Decimal(item["amount"]) for item in fields["items"])
    cells = client.stats(by="route,concealment")
    assert {(ROUTES[row["key"] or None], row["column"]): [row["count"], row["mass_g"]] for row in cells} == expected
    for grouping in ("week", "quarter", "transport"):
        rows = client.stats(by=grouping)
        assert sum(row["count"] for row in rows) == sum(count for count, _mass in expected.values())
        assert sum(row["mass_g"] for row in rows) == sum(row["mass_g"] for row in client.stats())
    ranked = client.connections("phone")
    assert {row["key"]: (row["seizures"], row["agencies"]) for row in ranked} == {
        phone: (len(events[phone]), sorted(agencies[phone])) for phone in events
    }
    assert [row["seizures"] for row in ranked] == sorted(map(len, events.values()), reverse=True)
    assert {row["key"] for row in client.connections("phone", shared=True)} == {
        phone for phone in events if len(agencies[phone]) > 1
    }


def test_a_comparison_sorts_by_the_change_and_names_the_commonest_form(net):
    client = net.client("mia")
    for day, route in (
        ("01-05", "Ош – Андижан"),
        ("01-09", "Ош – Андижан"),
        ("04-02", "Ош – Андижан"),
        ("04-05", "Термез-Ташкент"),
        ("05-01", "Termiz – Toshkent"),
        ("06-30 23:59", "Termiz – Toshkent"),
    ):
        client.add(
            "seizure", SEIZURE | {"seized_at": f"2026-{day}", "route": route, "vehicles": None, "own": {"Smena": "tun"}}
        )
    answer = run_json(net, "mia", "stats", "since:2026-04", "until:2026-06", "--by", "route", "--compare")
    assert [(row["key"], row["count"], row["before"]["count"]) for row in answer["rows"]] == [
        ("Termiz – Toshkent", 3, 0),
        ("Ош – Андижан", 1, 2),
    ]
    assert (answer["total"]["count"], answer["total"]["mass_g"]) == (4, "12800")
    assert [(row["key"], row["column"], row["count"]) for row in client.stats(by=["smena", "quarter"])] == [
        ("tun", "2026-Q1", 2),
        ("tun", "2026-Q2", 4),
    ]
    assert run(net, "mia", "stats", "--by", "маршрут,year")[1].splitlines()[3].split() == ["Total", "6", "6"]
    for words in (
        ["--by", "rout"],
        ["--by", "route", "--compare"],
        ["2026", "--by", "month", "--compare"],
        ["--shared"],
        ["--by", "route,route"],
    ):
        assert run(net, "mia", "stats", *words)[0] == 2, words


def test_people_are_told_apart_and_a_witness_gives_no_row(net):
    client = net.client("mia")
    suspects = (
        "Karimov Olim 1980",
        "Олим Каримов 1980",
        "Karimov Olim 1991",
        "Karimov Olim",
        "Saidov Bobur",
        "Saidov Bobur 1975",
    )
    for day, suspect in enumerate(suspects, 1):
        client.add(
            "seizure", SEIZURE | {"seized_at": f"2026-03-{day:02} 10:00", "suspects": [suspect], "vehicles": None}
        )
    client.add("person", {"names": [{"name": "Nazarov Aziz"}], "role": "witness", "phones": PHONES[:1]})
    client.add("alert", ALERT | {"targets": ["Karimov Olim 1991"]})
    rows = [
        (row["key"], row["seizures"], row["other_records"], row["name_only"], row["wanted"])
        for row in client.connections("person")
    ]
    assert sorted(rows) == sorted(
        [
            ("Karimov Olim 1980", 2, 0, False, ""),
            ("Saidov Bobur 1975", 2, 0, True, ""),
            ("Karimov Olim 1991", 1, 1, False, "wanted"),
            ("Karimov Olim", 1, 0, True, "wanted"),
        ]
    )
    assert client.connections("phone") == []


def test_marked_records_and_alerts_take_part_only_with_a_purpose(net):
    client, marked = net.client("mia"), {"handling": {"tlp": "AMBER"}}
    client.add("seizure", SEIZURE)
    client.add("vehicle", {"plate": "01A555AA"} | marked)
    client.add("alert", ALERT | {"targets": SEIZURE["vehicles"]} | marked)

    def rank(*options):
        return [(row["key"], row["wanted"]) for row in run_json(net, "mia", "stats", "--by", "plate", *options)["rows"]]

    assert (rank(), run(net, "mia", "stats", "--by", "plate")[0]) == ([("75K482MA", "")], 9)
    assert rank("--why", "case 7") == [("75K482MA", "wanted"), ("01A555AA", "")]


def test_the_overdue_list_is_what_its_filter_finds(net):
    client = net.client("mia")
    case = client.add("case", {"title": "Janub", "lead_unit": "mia-hq", "deadline": "2026-01-20 18:00"}).id
    for fields in ({"status": "closed"}, {"deadline": "2099-01-01"}, {"handling": {"tlp": "AMBER"}}):
        client.add("case", {"title": "Other", "deadline": "2026-01-20 18:00"} | fields)
    handed = client.add("case", {"title": "Shimol"}).id
    assert run(net, "mia", "step", handed, "transfer", "to=scc-hq", "reason=theirs", "--yes")[0] == 0
    exhibit = client.add("evidence", {"exhibit_no": "1", "object": "packet", "seal_no": "A1", "net_mass_g": "40"}).id
    client.step(exhibit, "give", {"to": "scc-hq", "seal_no": "A1", "net_mass_g": "40"})
    rows = run_json(net, "mia", "due")["rows"]
    assert [(row["id"], row["overdue"]["why"], row["overdue"]["owed_by"]) for row in rows] == [
        (case, "deadline", ["mia-hq"]), (handed, "not_taken", ["scc-hq"]), (exhibit, "not_taken", ["scc-hq"]),
    ]  # fmt: skip
    assert {row["id"] for row in client.find("status:overdue")} == {case, handed, exhibit}
    assert "overdue: 3" in run(net, "mia", has_key=False)[1]
    assert "mia-hq: the deadline was 2026-01-20 18:00" in run(net, "mia", "due")[1]


@pytest.mark.parametrize(("typed", "names"), [("Таджикистан", "Tojikiston Tajikistan"), ("Nigeria", "Нигерия nigeria")])
def test_a_country_is_found_by_its_names(net, typed, names):
    client = net.client("mia")
    id_ = client.add("seizure", SEIZURE | {"departure_country": typed}).id
    for name in names.split():
        assert [row["id"] for row in run_json(net, "mia", "find", name)["hits"]] == [id_]
        assert [row["count"] for row in client.stats(name)] == [1]


def test_who_knew_begins_with_each_agency_and_status_has_the_last_backup(net):
    net.client("mia").add("alert", ALERT)
    carry(net, "mia", "scc")
    [first] = run_json(net, "scc", "consultations", "--about", "01A777BC")["agencies"]
    assert (first["agency"], first["read_ms"]) == ("mia", first["held_ms"])
    assert run(net, "scc", "consultations", "--about", "01A777BC")[1].startswith("mia: first held ")
    assert "backup_age" not in run(net, "mia", "metrics", has_key=False)[1].replace(
        "# HELP hamkor_backup_age", ""
    ).replace("# TYPE hamkor_backup_age", "")
    assert run(net, "mia", "backup", net.folder / "disk", has_key=False)[0] == 0
    assert "\nhamkor_backup_age_seconds " in run(net, "mia", "metrics", has_key=False)[1]
    assert "0 min ago" in run(net, "mia", "status", has_key=False)[1]


@pytest.mark.parametrize(
    ("field", "meaning", "texts"),
    [
        ("concealment", "fuel_tank", "в бензобаке; yuk mashinasi bakida; in the fuel tank; ёнилғи бакида"),
        ("concealment", "luggage", "в чемодане в багажнике; yukxonadagi sumkada; qo‘l yukida"),
        ("concealment", "boot", "в багажнике; yukxonada; в багажном отделении"),
        ("concealment", "", "в банке; в ковре; bakaleya"),
        ("transport", "truck", "грузовой автомобиль; yuk mashinasi; юк машинасида; MAN"),
        ("transport", "car", "легковой автомобиль; yengil avtomobil; Cobalt"),
    ],
)
def test_groups_of_the_word_files(field, meaning, texts):
    assert {find_meaning(field, text) for text in texts.split("; ")} == {meaning}


def test_a_table_for_paper_has_nothing_of_a_sealed_seizure(net):
    client = hamkor.Client(net.home("mia"), key=net.key("mia"))
    client.add("seizure", SEIZURE | {"region": "UZ-QR", "suspects": ["Sirliyev Maxfiy"]}, to=["mia-hq"])
    client.add("seizure", SEIZURE | {"region": "UZ-BU", "vehicles": None, "seized_at": "2026-01-02 10:00"})
    with client._call("stats", (), only_reads=True) as (session, _notices), open_reading(session) as node:
        screen = load_counted_items(session, node, "", ("region", "month"), compares=False).tabulate()
        with open_reading(paper := session.for_paper()) as paper_node:
            printed = [
                load_counted_items(paper, paper_node, words, ("region",), compares=False) for words in ("", "Sirliyev")
            ]
    assert [(group.key, group.is_sealed) for group in (*screen.rows, *screen.columns)] == [
        ("UZ-BU", False), ("UZ-QR", True), ("2026-01", False), ("2026-03", True)
    ]  # fmt: skip
    assert [[row.key for row in items.tabulate().rows] for items in printed] == [["UZ-BU"], []]
    for by in ("region", "region,day"):
        assert {row["key"]: row.get("sealed") for row in client.stats(by=by)} == {"UZ-BU": None, "UZ-QR": True}
        lines = run(net, "mia", "stats", "--by", by)[1].splitlines()
        assert {"[sealed]" in line for line in lines if "UZ-QR" in line or "Karakal" in line} == {True}


def test_the_name_of_a_group_as_words_is_not_taken_for_the_group(net):
    assert "very words" in run(net, "mia", "stats", "fuel", "tank", "--by", "route")[2]


def test_figures_follow_the_tags_that_steps_add_and_remove(net):
    def count_by_tag():
        return {row["key"]: row["count"] for row in client.stats(by="tags")}

    client = net.client("mia")
    seizure = client.add("seizure", SEIZURE | {"tags": ["spring"]}).id
    client.many([seizure]).tag("convoy")
    assert count_by_tag() == {"spring": 1, "convoy": 1}
    client.fix(seizure, {"place": "Boysun"})
    assert count_by_tag() == {"spring": 1, "convoy": 1}
    client.many([seizure]).tag(remove=["spring"])
    assert count_by_tag() == {"convoy": 1}


def test_each_item_is_grouped_by_its_own_form(net):
    items = [*SEIZURE["items"], {"substance": "opium", "form": "liquid", "amount": "40", "unit": "g"}]
    (client := net.client("mia")).add("seizure", SEIZURE | {"items": items})
    assert {row["key"]: row["mass_g"] for row in client.stats(by="form")} == {"powder": 3200, "liquid": 40}


@pytest.mark.parametrize(
    ("period", "before", "after"),
    [
        ("2026-04-01 2026-06-30", "2026-01-01 2026-03-31", "2026-07-01 2026-09-30"),
        ("2026-02-01 2026-07-31", "2025-08-01 2026-01-31", "2026-08-01 2027-01-31"),
        ("2026-03-01 2026-03-10", "2026-02-19 2026-02-28", "2026-03-11 2026-03-20"),
    ],
)
def test_neighbouring_periods_have_as_many_months_or_days(period, before, after):
    period, before, after = (Period.between(*map(date.fromisoformat, days.split())) for days in (period, before, after))
    assert (period.before(), period.after()) == (before, after)


def test_saved_comparison_has_the_period_before_and_the_change(net):
    client = net.client("mia")
    for day in ("2026-02-10", "2026-03-14", "2026-03-20"):
        client.add("seizure", SEIZURE | {"seized_at": f"{day} 10:00", "vehicles": None, "route": "Denov"})
    with client._call("stats", (), only_reads=True) as (session, _notices), open_reading(session) as node:
        table = load_counted_items(session, node, "2026-03", ("route",), compares=True).tabulate()
    [[_titles, *lines]] = list_tables(table, int, "g")
    assert lines == [["Denov", 2, 6400, 1, 3200, 1], ["Total", 2, 6400, 1, 3200, 1]]


def test_only_plates_phones_and_persons_are_ranked(net):
    with pytest.raises(hamkor.Error, match="route: not known"):
        net.client("mia").connections("route")


def test_a_ranking_for_paper_names_nothing_of_a_sealed_record_or_alert(net):
    client = net.client("mia")
    client.add("seizure", SEIZURE)
    client.add("vehicle", {"plate": "01A555AA"}, to=["mia-hq"])
    client.add("alert", ALERT | {"to": ["mia-hq"], "targets": SEIZURE["vehicles"]}, to=["mia-hq"])
    with client._call("stats", (), only_reads=True) as (session, _notices), open_reading(session) as node:
        screen = rank_subjects(session, node, "plate", "", shared=False, limit=None)
        with open_reading(session.for_paper()) as paper_node:
            paper = rank_subjects(session.for_paper(), paper_node, "plate", "", shared=False, limit=None)
    assert [(row.subject.key, row.wanted) for row in screen.listed.rows] == [("75K482MA", "wanted"), ("01A555AA", "")]
    assert [(row.subject.key, row.wanted) for row in paper.listed.rows] == [("75K482MA", "")]
    assert [row.get("sealed") for row in client.connections("plate")] == [None, True]


def test_one_spelling_of_a_name_with_one_birth_is_one_person(net):
    client = net.client("mia")
    for day in (1, 2):
        client.add("seizure", SEIZURE | {"seized_at": f"2026-03-0{day} 10:00", "suspects": ["Karimov Olim 1980"]})
    assert [(row["key"], row["seizures"]) for row in client.connections("person")] == [("Karimov Olim 1980", 2)]


def test_a_closed_seizure_is_counted_but_names_no_row(net):
    client = net.client("mia")
    client.add("seizure", SEIZURE | {"route": "Termiz – Toshkent"})
    client.add("retention", {"record_type": "seizure", "review_months": 1})
    with days_from_now(200):
        by_route, by_plate = (run_json(net, "mia", "stats", "--by", by)["rows"] for by in ("route", "plate"))
    assert ([(row["key"], row["count"]) for row in by_route], by_plate) == ([("(closed)", 1)], [])


def test_a_handover_that_was_taken_is_not_overdue(net):
    giver, taker = (hamkor.Client(net.home("mia"), key=net.key(agency)) for agency in ("mia", "scc"))
    seal = {"seal_no": "A1", "net_mass_g": "40"}
    exhibit = giver.add("evidence", {"exhibit_no": "1", "object": "packet"} | seal).id
    taker.step(exhibit, "take", seal | {"give": giver.step(exhibit, "give", seal | {"to": "scc-hq"}).id})
    taker.step(exhibit, "give", seal | {"to": "mia-hq"})
    case = giver.add("case", {"title": "Shimol"}).id
    assert run(net, "mia", "step", case, "transfer", "to=scc-hq", "reason=theirs", "--yes")[0] == 0
    carry(net, "mia", "scc")
    assert run(net, "scc", "case", "decline", case, "busy", "--yes")[0] == 0
    rows = run_json(net, "scc", "due")["rows"]
    assert [(row["id"], row["overdue"]["owed_by"]) for row in rows] == [(exhibit, ["mia-hq"])]


def test_a_ranking_of_the_past_hides_what_is_marked_today():
    world = ChangingLedger()
    plain, marked = (world.add(world.mia, "vehicle", plate=plate) for plate in ("01A555AA", "01A556AA"))
    past = Searched(world.ledger, world.index, lambda: world.now_ms, lambda _records: {marked: "AMBER"})

    def list_mentions(*, has_purpose):
        mentions = past.bind(Access(has_purpose), Elsewhere()).mentions("plate", {plain, marked})
        return {(row.record, row.is_marked) for row in mentions}

    assert list_mentions(has_purpose=False) == {(plain, False)}
    assert list_mentions(has_purpose=True) == {(plain, False), (marked, True)}
