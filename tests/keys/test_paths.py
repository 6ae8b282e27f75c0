"""What may not be looked at is never said to be missing."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from keys.paths import exists, is_dir, is_file
from tests.support.paths import ROOT
from tests.support.sealed_town import town as town

# root may read everything, unless it gives up that right
AS_ANY_ACCOUNT = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all"] * (os.getuid() == 0)


def test_each_kind_of_path_gets_its_answer(tmp_path):
    (tmp_path / "file").touch()
    (tmp_path / "loop").symlink_to("loop")
    answers = {
        name: (exists(tmp_path / name), is_file(tmp_path / name), is_dir(tmp_path / name))
        for name in (".", "file", "none", "file/below", "loop", "x" * 300, "a\0b")
    }
    assert (answers.pop("."), answers.pop("file")) == ((True, False, True), (True, True, False))
    assert set(answers.values()) == {(False, False, False)}


@pytest.mark.live
@pytest.mark.parametrize(
    ("closed", "line"),
    [
        ("mia-hq/store", "--home mia-hq status"),
        ("copies", "--home new restore copies"),
        ("copies/hamkor-*", "--home new restore copies"),
        ("copies/hamkor-*", "audit copies --charter charter"),
    ],
)
def test_a_command_names_the_folder_that_is_closed_to_it(town, closed, line):
    town.ok("backup copies")
    Path("charter").write_bytes(Path("mia-hq/charter").read_bytes())
    (folder,) = Path().glob(closed)
    command = [*AS_ANY_ACCOUNT, sys.executable, "-m", "node.cli", *line.split()]
    folder.chmod(0)
    done = subprocess.run(command, env=os.environ | {"PYTHONPATH": str(ROOT)}, capture_output=True, check=False)
    folder.chmod(0o700)
    assert done.returncode > 1
    assert f"this account has no access to {folder}\n" in done.stderr.decode()
