"""`hamkor stick` on Linux's own FAT driver. The power goes the moment that each stop has ended; `make soak` runs it."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from tests.soak.sticks import FatImage, can_have_stick

pytestmark = [pytest.mark.live, pytest.mark.slow]


@pytest.mark.skipif(not can_have_stick(), reason="Debian's user-mode-linux and dosfstools are needed")
def test_a_fat_stick_is_pulled_locked_and_filled(tmp_path: Path) -> None:
    image = FatImage(tmp_path / "stick", "tests.soak.round_guest")

    def stop(task: str) -> Any:
        console = image.boot(task.encode())
        said = re.search(r"^SAID (.*)", console, re.MULTILINE)
        assert said, console[-2000:]
        return json.loads(said[1])

    written = stop("write")
    assert (written["status"], written["left"]["files"]) == (0, 2)
    assert stop("pull") is None
    locked = stop("locked")
    assert (locked["status"], locked["took"]["entries"], locked["took"]["files"]) == (3, 104, 2)
    assert ("is read-only" in locked["error"], len(locked["names"]), locked["stays"]) == (True, 2, {})
    full = stop("full")
    assert (full["took"]["entries"], full["took"]["files"], full["stays"]) == (104, 2, {})
    assert full["names"] == sorted(["film.avi", Path(full["left"]["file"]).name])
    assert (full["status"], full["left"]["files"], full["left"]["no_room"]) == (1, 1, {"entries": 0, "files": 1})
