"""Every command reads a typed query in the same way, refuses what a filter cannot have, and says how it read it."""

import json
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from keys.errors import UsageError
from ledger.search.language.figure_words import with_name_filters
from node.client import Node, open_node
from node.client.offline import open_direct
from node.client.queries import read_query
from node.system.clock import wall_ms
from node.text.i18n import speaking
from node.text.labels import code_label, type_label
from node.text.notices import Notice
from protocol.body import encode_record
from protocol.country import LANGUAGES
from protocol.frame import sign_run
from protocol.schema import type_names
from tests.support.cluster import Cluster
from tests.support.office import Office
from tests.support.sealed_town import Town, town

__all__ = ["town"]
MARCH = "since:2025-03-01 until:2025-03-31"


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Office:
    office = Office(tmp_path_factory.mktemp("queries"), 1)
    amounts = {"heroin": "5", "cannabis": "20000", "xylazine": "7"}
    items = [{"substance": name, "amount": amount, "unit": "g", "form": "powder"} for name, amount in amounts.items()]
    seizure = {"seized_at": "2025-03-14T10:00:00+05:00", "region": "UZ-NW", "items": items}
    records = [
        ("seizure", seizure),
        ("seizure", seizure | {"region": "UZ-SU", "items": items[1:2], "narrative": "No heroin; he lives in Navoiy."}),
        ("intel", {"narrative": "Heroin is expected. Contact @dealer, see plat:7"}),
        *(("case", {"title": "Route", **status}) for status in ({}, {"status": "open"}, {"status": "closed"})),
    ]
    drafts, officer = [("record", encode_record(*record), ()) for record in records], office.cluster.officers[0]
    with closing(open_direct(office.nodes[0].home)) as node:
        run, _ids = sign_run(officer, node.ledger.network_id, Cluster.place(node.ledger, officer), drafts, wall_ms())
        node._apply(node.ledger.commit([(run,)]))
    return office


@pytest.fixture
def node(office: Office) -> Iterator[Node]:
    with open_node(office.nodes[0].home) as node:
        yield node


@pytest.mark.parametrize(
    ("text", "query"),
    [
        ("героин и опий в Навоийской области", "substance:heroin substance:opium region:UZ-NW"),
        ("Surxondaryoda geroin, marixuana", "region:UZ-SU substance:heroin substance:cannabis"),
        ("изъято маковой соломы по г. Ташкент", "substance:poppy_straw region:UZ-TK"),
        ("Toshkent Karimov", "region:UZ-TK,UZ-TO Karimov"),
        ("Buxoro tumani", None),
        ("Samarqand shahri", None),
        ("Samarqandov Olim", None),
        ("улица Навои", None),
        ("из Самарканда", None),
        ('"героин" text:опий', None),
        ("region:UZ-SU Navoiy", None),
    ],
)
def test_a_drug_or_a_region_becomes_a_filter_and_other_names_stay(text: str, query: str | None) -> None:
    assert with_name_filters(text, lambda _name: None) == (query or text)


@pytest.mark.medium
def test_figures_take_periods_units_agencies_and_unlisted_drugs_in_any_order(node: Node) -> None:
    expected = {
        "героин за март 2025 г. в Навои": f"substance:heroin region:UZ-NW {MARCH}",
        "SCC 2025": "since:2025-01-01 until:2025-12-31 agency:scc",
        "Unit 1 за март 2025 Karimov": f"unit:unit-1 {MARCH} Karimov",
        "xylazine Karimov 01.03.2025 - 31.03.2025": f"substance:xylazine {MARCH} Karimov",
    }
    assert {text: read_query(node, text, {}, for_figures=True) for text in expected} == expected


@pytest.mark.parametrize("language", LANGUAGES)
def test_what_a_screen_calls_a_type_or_a_status_works_as_a_filter(node: Node, language: str) -> None:
    with speaking(language):
        filters = {f'type:"{type_label(name)}"': name for name in type_names()}
        statuses = ("open", "closed", "suspended", "overdue", "retracted")
        filters |= {f'status:"{code_label("status", name)}"': name for name in statuses}
    assert {text: read_query(node, text, {}).partition(":")[2].strip('"') for text in filters} == filters


def test_other_spellings_and_values_on_record_are_understood(node: Node) -> None:
    expected = {
        "type:questions,вещдок": "type:rfi,evidence",
        "type:seiz": "type:seiz",
        "region:Toshkent viloyati Karimov": "Karimov region:UZ-TO",
        "unit:UNIT1": "unit:unit-1",
        "substance:xylazine": "substance:xylazine",
        "plat:7": "plat:7",
        'by:"Officer 3"': 'by:"Officer 3"',
        "status:proposed": "status:proposed",
    }
    assert {text: read_query(node, text, {}) for text in expected} == expected


@pytest.mark.parametrize(
    "command", ["find", "find --json", "stats", "report -o {}", "export {} --format csv", "export {} --format unodc"]
)
def test_every_command_refuses_a_wrong_value_beside_a_right_one(office: Office, tmp_path: Path, command: str) -> None:
    status, out, err = office.run(0, *command.format(tmp_path / "file").split(), "substance:heroin,opim")
    assert (status, "the nearest is substance:opium" in out + err, [*tmp_path.iterdir()]) == (2, True, [])


def test_a_program_is_refused_too_and_a_watch_is_only_warned_of_what_may_yet_come(node: Node) -> None:
    with pytest.raises(UsageError, match="region:UZ-SU"):
        read_query(node, "region:Termiz", {})
    with pytest.raises(UsageError, match="the nearest is by:officer"):
        read_query(node, "by:oficre", {})
    warnings: list[Notice] = []
    text = "unit:unit-9 substance:medetomidine by:Tosheva"
    assert (read_query(node, text, {}, warn=warnings.append), len(warnings)) == (text, 3)
    for text in ("substance:heorin", "type:siezure", "agency:scd", "x" * 5000 + " type:case"):
        with pytest.raises(UsageError):
            read_query(node, text, {}, warn=warnings.append)


@pytest.mark.medium
def test_a_unit_stays_valid_after_everybody_has_left_it_without_a_record(town: Town) -> None:
    assert town.run("stats unit:imt-7")[0] == 2
    town.ok(f"certify {town.card('Newcomer', 'mia', 'imt-7')} --yes", "mia")
    town.ok("certify Newcomer --unit mia-hq --yes", "mia")
    assert town.run("stats unit:imt-7")[0] == 1


def test_the_figure_for_a_drug_is_its_own_mass_and_a_search_still_reads_narratives(office: Office) -> None:
    answer = office.json(0, "stats", "героин", "--by", "unit")
    assert (answer["query"], answer["rows"]) == (
        "substance:heroin",
        [{"key": "unit-0", "count": 1, "mass_g": "5", "other": {}}],
    )
    assert len(office.json(0, "find", "героин")["hits"]) == 3


def test_the_working_report_lists_other_records_that_mention_the_drug(office: Office, tmp_path: Path) -> None:
    assert office.json(0, "report", "героин", "--full", "-o", tmp_path / "report.html")["records"] == 2


@pytest.mark.medium
def test_figures_and_empty_answers_say_how_the_query_was_read(office: Office, tmp_path: Path) -> None:
    err = office.run(0, "stats", "героин", "Навои", "за", "9", "месяцев", "2025", "Каримов", lang="ru")[2]
    assert "2025-01-01 – 2025-09-30; вещество: героин; регион: Навоийская область; слова «Каримов»" in err
    for words in (("find", "whoami"), ("export", tmp_path / "file.csv", "whoami", "--format", "csv")):
        status, _out, err = office.run(0, *words)
        assert (status, "searched for: the words «whoami»" in err) == (1, True)


def test_a_handle_that_is_no_saved_search_is_text_in_an_export(office: Office, tmp_path: Path) -> None:
    assert office.json(0, "export", tmp_path / "file.csv", "@dealer", "--format", "csv")["records"] == 1


def test_a_case_is_open_unless_it_says_otherwise(office: Office) -> None:
    def count(words: str) -> int:
        return len(json.loads(office.run(0, "find", words, "--json")[1])["hits"])

    queries = ("status:open", "status:closed", "status:open,closed", "status:open status:closed")
    assert [*map(count, queries)] == [2, 1, 3, 0]
