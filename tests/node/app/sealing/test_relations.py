"""Relations between plain records, those that the node decrypts, and those that only the officer's key does."""

import json
from pathlib import Path

import pytest

from ledger.search.query import parse_query
from node.app.cases.membership import add_to_case
from node.app.reading.case_links import load_cases_of
from node.app.reading.reader import open_reading
from node.cli.terminal.session import TerminalSession
from node.client import open_node
from node.home import open_home
from tests.histories.shifts import running, unlocked
from tests.support.sealed_town import Town, town

__all__ = ["town"]
pytestmark = pytest.mark.medium
SEIZURE = "add seizure seized_at=2026-03-14T10:00 region=UZ-SU vehicles=01A777BC counting_agency=scc"
FOR_NODE, FOR_KARIMOV = "--to mia-hq,scc-hq", "--to Karimov"


def write(town: Town, line: str, by: str = "Tosheva") -> str:
    return str(town.json(f"{line} --yes", by)["ids"][0])


def test_counting_agency_decides_among_sealed_reports_whichever_key_opens_them(town: Town) -> None:
    police = write(town, f"{SEIZURE} 'items=heroin 24 kg powder; opium 2 kg powder' place=Boysun {FOR_NODE}", "Karimov")
    customs = write(town, f"{SEIZURE} 'items=heroin 25 kg powder' {FOR_KARIMOV}")
    assert [{*pair} for pair in town.json("stats", "Karimov")["alike"]] == [{police[:7], customs[:7]}]
    town.ok(f"same {police} {customs}", "Karimov")
    assert len(town.json("stats", "Karimov")["possibly"]) == 1
    town.ok(f"same {customs} {police}", "Tosheva")
    for words in ("", "Boysun"):  # a word of either report selects the seizure
        stats = town.json(f"stats {words}", "Karimov")
        assert [(row["key"], row["mass_g"]) for row in stats["rows"]] == [("heroin", "25000")]
        assert [item["substance"] for row in stats["uncounted"] for item in row["items"]] == ["opium"]
    assert town.json(f"show {police}", "Karimov")["counted_as"] == customs
    assert town.json("stats")["rows"][0]["mass_g"] == "24000", "whoever reads only one report counts that one"


def test_answer_about_a_plain_and_a_sealed_report_is_sealed(town: Town) -> None:
    plain = write(town, f"{SEIZURE} 'items=heroin 24 kg powder'", "Karimov")
    sealed = write(town, f"{SEIZURE} 'items=heroin 24 kg powder' {FOR_KARIMOV}")
    assert [[brief["id"] for brief in pair] for pair in town.json("same", "Karimov")["pairs"]] == [[plain, sealed]]
    town.ok(f"same {plain} {sealed}", "Karimov")
    town.ok(f"same {sealed} {plain}", "Tosheva")
    assert town.json("stats", "Karimov")["rows"][0]["count"] == 1
    assert sealed[:7] not in town.ok(f"show {plain}")


def test_wanted_has_the_officers_own_alerts_only_if_their_key_is_named(town: Town, monkeypatch) -> None:
    alert = "add alert kind=alert status=actual to=scc-hq instruction=Stop"
    write(town, f"{alert} targets=01A111AA")
    write(town, f"{alert} targets=01A222AA --to scc-hq")
    ended = write(town, f"{alert} targets=01A333AA --to scc-hq")
    write(town, f"alert cancel {ended} found --sealed")

    def plates(line: str, by: str = "") -> list[str]:
        return [target["value"] for target in town.json(line, by)["targets"]]

    assert plates("wanted", "Tosheva") == ["01A111AA", "01A222AA"]
    monkeypatch.setenv("HAMKOR_KEY", "Tosheva.key")
    with unlocked("Tosheva"):
        assert plates("wanted") == ["01A111AA"]


def test_record_is_known_to_be_in_a_protected_case(town: Town) -> None:
    seizure = write(town, f"{SEIZURE} 'items=heroin 24 kg powder'")
    cases = {write(town, f"add case title=Termiz {readers}") for readers in ("", FOR_NODE, FOR_KARIMOV)}
    with unlocked("Karimov"):
        for case in cases:
            add_to_case(TerminalSession(home_option=Path("mia-hq")), seizure, case)
        with open_reading(session := TerminalSession(home_option=Path("mia-hq"))) as node:
            matches = node.ask("find", words="01A777BC", links=True)["hits"]
            assert {row["id"] for row in load_cases_of(session, node, matches)} == cases


def test_erasure_names_the_sealed_steps_and_links_that_only_the_officer_reads(town: Town) -> None:
    record = write(town, f"{SEIZURE} 'items=heroin 24 kg powder'", "Karimov")
    write(town, f"comment {record} seen {FOR_KARIMOV}")
    case = write(town, f"add case title=Termiz {FOR_KARIMOV}")
    town.ok(f"link {case} {record} --relation includes", "Tosheva")
    preview = town.ok(f"erase {record} --reason asked --yes", "Karimov")
    assert "sealed steps by other agencies remain until those agencies erase them: scc" in preview
    assert preview.count(f"{case[:7]} (includes)") == 1


def test_argument_about_other_indexes_reveals_no_marked_record(town: Town) -> None:
    marked = write(town, f"{SEIZURE} 'items=heroin 24 kg powder' place=Boysun handling.tlp=AMBER")
    remark = write(town, f"comment {marked} Sherobod")
    plain = write(town, "add case title=Termiz")
    sealed = write(town, f"comment {plain} seen {FOR_KARIMOV}")
    marked_id, remark_id, plain_id, sealed_id = map(bytes.fromhex, (marked, remark, plain, sealed))
    words = parse_query("anything", 0).exact
    steps = [[plain_id, remark_id, 99, 0, ""], [marked_id, sealed_id, 99, 0, words], [b"", 1], None]
    elsewhere = {"steps": steps, "selected": [marked_id, b"short"], "counted_as": [[marked_id], 7]}
    with open_node(open_home(Path("mia-hq"))) as node:
        assert "Sherobod" not in str(node.ask("news", elsewhere=elsewhere))
        assert node.ask("find", words="anything", elsewhere=elsewhere)["hits"] == []
        assert node.ask("stats", by="substance", words="anything", elsewhere=elsewhere)["rows"] == []


def test_log_of_a_stopped_node_has_a_sealed_comment_on_a_marked_record_and_logs_the_reading(town: Town) -> None:
    case = write(town, "add case title=Termiz handling.tlp=AMBER")
    write(town, f"comment {case} Sherobod {FOR_KARIMOV}")
    with unlocked("Karimov"):
        assert "Sherobod" not in town.ok("log --limit 1")
        assert "Sherobod" in town.ok("log --limit 1 --why 'case 7'")
    assert "case 7" in town.ok(f"consultations {case}")


def test_script_with_a_locked_key_is_asked_for_no_passphrase_and_learns_that_its_answer_is_incomplete(
    town: Town, monkeypatch
) -> None:
    write(town, "add alert kind=alert status=actual to=scc-hq instruction=Stop targets=01A111AA")
    write(town, f"{SEIZURE} 'items=heroin 24 kg powder'", "Karimov")
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    lines = ("wanted", "wanted --key Karimov.key", "changes", "same", "review", "stats", "export {}.csv --format csv")
    before = [town.run(f"{line.format('before')} --json")[0] for line in lines]
    write(town, f"{SEIZURE} 'items=heroin 24 kg powder' {FOR_KARIMOV}")
    after = [town.run(f"{line.format('after')} --json")[0] for line in lines]
    assert all(status in (earlier, 9) for earlier, status in zip(before, after, strict=True))
    assert (after[lines.index("stats")], 9 in before) == (9, False)


def test_list_with_a_locked_key_counts_the_officers_entries_without_fetching_them(town: Town, monkeypatch) -> None:
    for title in ("Termiz", "Denov"):
        write(town, f"add case title={title} {FOR_KARIMOV}")
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    monkeypatch.delattr("node.app.reading.sealed.join_own_records")
    for line in ("find type:case", "alert list", "stats"):
        assert "for you that were not opened: 2;" in " ".join("".join(town.run(line)[1:]).split())


@pytest.mark.live
def test_node_with_sealed_records_starts_without_a_warning_about_its_indexer(town: Town) -> None:
    write(town, f"add case title=Termiz {FOR_NODE}")
    town.ok("find type:case")  # so that the index is complete before the node starts
    with running("mia-hq"):
        assert "Termiz" in town.ok("find type:case")
        assert town.json("status")["running"]
    lines = [*map(json.loads, Path("mia-hq/hamkor.log").read_text().splitlines())]
    assert {line["level"] for line in lines} == {"info"}, lines


@pytest.mark.live
def test_page_decrypts_nothing_itself_even_if_a_newcomer_lacks_the_keys(town: Town, monkeypatch) -> None:
    case = write(town, "add case title=Termiz --to scc-hq")
    town.hire("Nazarova", "scc", "scc-hq")
    monkeypatch.setattr("node.cli.terminal.session.close_to_others", lambda: "")  # it would hold for all other tests
    with running("mia-hq"):
        with monkeypatch.context() as patch:
            patch.delattr("node.app.reading.sealed.join_own_records")
            with unlocked("Nazarova", has_cache=True):
                assert "its key has not arrived" in "".join(town.run(f"show {case}")[1:])
            with unlocked("Tosheva", has_cache=True):
                assert "Termiz" in town.ok("find type:case")
        assert "Termiz" in town.ok(f"show {case}", "Nazarova")
