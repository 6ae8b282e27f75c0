"""A bundle or backup is one short line in the log of readings, and is shown for each record that it may have held."""

import re
from pathlib import Path

import pytest

from ledger.records.logged_exports import LoggedExport, name_export, read_export
from node.app.admin import bundle_files as bundles
from node.text.i18n import _, speaking
from protocol.body import Consultation
from protocol.limits import CONSULTED_MAX
from tests.support.sealed_town import NODE, town

__all__ = ["town"]


def add_marked(town, plate):
    return town.json(f"add vehicle plate={plate} handling.tlp=AMBER", "Karimov")["ids"][0]


def list_readings(town, about=""):
    answer = town.json(f"consultations {about}")
    return [*answer["pending"], *answer["rows"]]


def make_reading(command, why, count=1):
    return Consultation(tuple(number.to_bytes(32, "big") for number in range(count)), command, None, "root", why)


@pytest.mark.medium
def test_bundle_names_one_record_and_may_have_held_all_but_the_later_ones(town):
    oldest, latest = add_marked(town, "01A111AA"), add_marked(town, "01A222AA")
    marked_afterwards = town.json("add vehicle plate=01A333AA", "Karimov")["ids"][0]
    town.ok("export all.bundle --why 'for the ministry'")
    town.ok(f"fix {marked_afterwards} handling.tlp=AMBER", "Karimov")
    later = add_marked(town, "01A444AA")
    row, search_for_repeats = list_readings(town)
    assert (search_for_repeats["command"], search_for_repeats["records"]) == ("fix", [])
    assert ([record["id"] for record in row["records"]], row["command"]) == ([latest], "export")
    for record in (oldest, marked_afterwards):
        assert "export  may have held this record" in town.ok(f"consultations {record}")
    assert "may_have_held" not in list_readings(town, latest)[0]
    assert list_readings(town, later) == []
    assert "may have held " + oldest[:7] in town.ok("consultations --about 01A111AA --why inquiry")
    assert "may have held" not in town.ok("consultations --about 01A444AA --why inquiry")


@pytest.mark.medium
def test_repeated_backups_share_a_row_except_for_a_program(town):
    record = add_marked(town, "01A111AA")
    for night in range(3):
        add_marked(town, f"01A22{night}AA")
        Path(f"disk{night}").mkdir()
        town.ok(f"backup disk{night}")
    town.ok("export all.bundle")
    listing = town.ok(f"consultations {record}")
    assert (listing.count("  backup  "), listing.count("  export  ")) == (1, 1)
    assert [line.rpartition(": ")[2] for line in listing.splitlines() if "times since" in line] == ["3"]
    assert len(list_readings(town, record)) == 4


def test_marked_record_that_arrives_during_an_export_is_logged_too(town, monkeypatch):
    add_marked(town, "01A111AA")
    arrived, open_reader = [], bundles.open_reader

    def open_after_an_arrival(home, *, settled=False):
        if settled:
            arrived.append(add_marked(town, "01A222AA"))
        return open_reader(home, settled=settled)

    monkeypatch.setattr(bundles, "open_reader", open_after_an_arrival)
    town.ok("export all.bundle")
    assert len(list_readings(town, arrived[0])) == 1


@pytest.mark.parametrize("language", ["en", "uz", "ru"])
def test_readings_of_earlier_releases_keep_their_meaning(language):
    with speaking(language):
        why = _("a bundle; marked records in it: {count}").format(count=700) + ": night: 2"
    assert read_export(make_reading(name_export("backup", 5), why), 9) == LoggedExport("backup", "night: 2", 5)
    assert read_export(make_reading("export", why, CONSULTED_MAX), 9) == LoggedExport("export", "night: 2", 9)
    assert read_export(make_reading("backup", why, CONSULTED_MAX - 1), 9).latest_ms == -1
    assert read_export(make_reading("export", why, CONSULTED_MAX - 1), 9) is None
    assert read_export(make_reading("export", "a table for the ministry", CONSULTED_MAX), 9) is None


@pytest.mark.medium
def test_restore_says_how_to_list_the_readings_that_only_the_copy_has(town):
    restore = f"restore {{}} --name mia-2 --agency mia --unit mia-hq {NODE} --yes"
    town.ok("copy unread")
    assert "last readings" not in town.ok(restore.format("unread"), at="first")
    town.ok(f"show {add_marked(town, '01A111AA')} --why 'at the post'")
    town.ok("copy read")
    home, words = re.search(
        "hamkor --home (read) (--charter .*consultations)", town.ok(restore.format("read"), at="second")
    ).groups()
    assert "at the post" in town.ok(words, at=home)
