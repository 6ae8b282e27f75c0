"""Where the terminal names the time zone, on a machine that is set to another one."""

import time

import pytest

from node.cli.toplevel.dispatch import _names_time_zone
from tests.support.office import Office

NOTE = "Uzbekistan time"


@pytest.fixture
def office_in_london(tmp_path, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("TZ", "GMT0")
        time.tzset()
        yield Office(tmp_path, nodes=1)
    time.tzset()


def test_the_zone_is_named_for_a_saved_record(office_in_london):
    office = office_in_london
    record = office.write(0, "add", "vehicle", "plate=01A111AA", by=0)
    assert office.run(0, "show", record)[2].count(NOTE) == 1


def test_a_terminal_names_the_zone_only_where_times_are_signed_or_checked(monkeypatch):
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    commands = ("", "seizure", "verify", "show", "fix", "find", "alert list", "unlock", "status", "council")
    assert [command for command in commands if _names_time_zone(command)] == ["", "seizure", "verify"]
