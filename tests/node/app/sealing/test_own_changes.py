"""`changes --own` keeps a table equal to what the officer reads, and review terms apply whichever key decrypts."""

import json
from pathlib import Path

import pytest

from node.app.feed.following import read_changes
from node.cli.terminal.session import TerminalSession
from tests.histories.shifts import running, unlocked
from tests.support.sealed_town import town

__all__ = ["town"]
SEIZURE = "add seizure seized_at=2026-03-14T10:00 region=UZ-SU counting_agency=mia 'items=heroin 24 kg powder'"
OWN = "--to Karimov"


def write(town, line, by="Tosheva"):
    return town.json(f"{line} --yes", by)["ids"][0]


class Mirror:
    def __init__(self, town):
        self.town, self.cursor, self.rows = town, "", {}

    def update(self, flags="--own"):
        """Return the ids that have come, and whether everything has come again."""
        status, out, err = self.town.run(f"changes --since '{self.cursor}' {flags}", "Karimov")
        assert status == 0, err
        pages = [json.loads(line) for line in out.splitlines()]
        for page in pages:
            self.rows = ({} if page["reset"] else self.rows) | {row["id"]: row for row in page["rows"]}
            self.cursor = page["cursor"]
        return {row["id"] for page in pages for row in page["rows"]}, any(page["reset"] for page in pages)


def test_only_the_flag_adds_the_officers_own_records_and_each_change_comes_once(town):
    plain, first = write(town, "add case title=Open"), write(town, f"add case title=Termiz {OWN}")
    mirror = Mirror(town)
    assert mirror.update("") == ({plain}, True)
    assert mirror.update() == ({first}, False)
    assert mirror.update() == (set(), False)
    second = write(town, f"add case title=Boysun {OWN}")
    assert mirror.update() == ({second}, False)
    town.ok(f"fix {first} title=Denov", "Tosheva")
    assert mirror.update() == ({first}, False)
    assert (mirror.rows[first]["fields"]["title"], mirror.rows[first]["sealed"]) == ("Denov", True)
    town.ok(f"erase {second} --reason order --ground court --yes", "scc")
    assert mirror.update() == ({plain, first}, True)
    assert mirror.update("") == ({plain}, True)
    assert "is not a cursor" in town.refused("changes --own --since c1-0+x", "Karimov")
    assert "is not a cursor" in town.refused("changes --since garbage+x")


def test_with_a_locked_key_the_flag_gives_no_page_at_all(town, monkeypatch):
    """A mirror would store the page's cursor, and never get the officer's records from before it."""
    write(town, "add case title=Open")
    write(town, f"add case title=Termiz {OWN}")
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    status, out, err = town.run("changes --own")
    assert (status != 0, out) == (True, "")
    assert "passphrase" in err


@pytest.mark.medium
def test_own_report_comes_again_when_a_plain_entry_changes_what_counts(town):
    plain, own, mirror = write(town, SEIZURE, "Karimov"), write(town, f"{SEIZURE} {OWN}"), Mirror(town)
    mirror.update()
    for officer in ("Karimov", "Tosheva"):
        town.ok(f"same {own} {plain}", officer)
    mirror.update()
    assert mirror.rows[own]["counted_as"] == plain
    town.ok(f"retract {plain} mistaken", "Karimov")
    assert mirror.update() == ({plain, own}, False)
    assert not mirror.rows[own].get("counted_as")


@pytest.mark.medium
def test_report_that_the_node_decrypts_counts_as_the_officers_own_while_they_are_joined(town):
    seizure = SEIZURE.replace("counting_agency=mia", "counting_agency=scc")
    for_node, own = write(town, f"{seizure} --to scc-hq", "Karimov"), write(town, f"{seizure} {OWN}")
    mirror = Mirror(town)
    mirror.update()
    for officer in ("Karimov", "Tosheva"):
        town.ok(f"same {own} {for_node}", officer)
    mirror.update()
    assert [mirror.rows[report].get("counted_as") for report in (for_node, own)] == [own, None]
    assert mirror.update() == (set(), False)
    assert town.json(f"show {for_node}", "Karimov")["counted_as"] == own
    town.ok(f"retract {own} mistaken", "Tosheva")
    mirror.update()
    assert not mirror.rows[for_node].get("counted_as")


@pytest.mark.medium
def test_marked_record_needs_a_purpose_and_its_reading_is_logged(town):
    record, mirror = write(town, f"add case title=Termiz handling.tlp=AMBER {OWN}"), Mirror(town)
    mirror.update()
    assert (mirror.rows[record]["status"], "Termiz" in str(mirror.rows)) == ("masked", False)
    mirror.update("--own --why 'case 7'")
    assert mirror.rows[record]["fields"]["title"] == "Termiz"
    assert "case 7" in town.ok(f"consultations {record}", "Karimov")


@pytest.mark.medium
@pytest.mark.live
def test_following_gives_new_own_records_and_goes_on_after_an_erasure(town, monkeypatch):
    monkeypatch.setattr("node.cli.terminal.session.close_to_others", lambda: "")  # it would hold for all other tests
    first = write(town, f"add case title=Termiz {OWN}")
    with running("mia-hq"), unlocked("Karimov"):
        pages = read_changes(TerminalSession(home_option=Path("mia-hq")), "", [], follow=True, with_own=True)
        assert [row["id"] for row in next(pages)["rows"]] == [first]
        second = write(town, f"add case title=Boysun {OWN}")
        assert [row["id"] for row in next(pages)["rows"]] == [second]
        town.ok(f"erase {first} --reason order --ground court --yes", "scc")
        page = next(pages)
        assert (page["reset"], [row["id"] for row in page["rows"]]) == (True, [second])


def test_agencys_review_term_applies_whichever_key_decrypts(town):
    town.ok(f"certify {town.card('Chief', 'scc', 'scc-hq', more='--role coordinator')}", "scc")
    records = [write(town, f"add case title=Termiz {readers}") for readers in ("", "--to mia-hq,scc-hq", OWN)]
    mirror = Mirror(town)
    mirror.update()
    default_ms = mirror.rows[records[0]]["until_ms"]
    write(town, "add retention record_type=case review_months=1 closed_days=0", "Chief")
    mirror.update()
    times_ms = [mirror.rows[record]["until_ms"] for record in records]
    assert max(times_ms) < default_ms
    assert max(times_ms) - min(times_ms) < 86_400_000
