"""A file that is fetched from a record is as protected as the record."""

import os
from pathlib import Path

import pytest

from tests.support.sealed_town import town as town


@pytest.mark.parametrize(("protection", "mode"), [("", 0o644), ("handling.tlp=AMBER", 0o600), ("--to mia-hq", 0o600)])
def test_other_accounts_on_the_machine_can_read_only_the_file_of_a_plain_record(town, request, protection, mode):
    earlier_mask = os.umask(0o022)
    request.addfinalizer(lambda: os.umask(earlier_mask))
    record = town.report(f"Denov {protection}")
    Path("photo.txt").write_text("the source")
    Path("out").mkdir()
    town.ok(f"attach {record} photo.txt", "Karimov")
    town.ok(f"fetch {record} -o out --why check", "Karimov")
    assert Path("out/photo.txt").stat().st_mode & 0o777 == mode
