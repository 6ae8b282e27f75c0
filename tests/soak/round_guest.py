"""The only process of a kernel that `sticks.py` starts: one stop of `hamkor stick` on FAT, and then the power goes.

The nodes are made anew in memory at each start, with the same keys: only the stick carries anything over.
"""

import json
import os
import sys
from contextlib import suppress
from pathlib import Path
from unittest.mock import patch

from node.app.stick import fill as load
from tests.soak.stick_guest import mount, power_off, put_in
from tests.support.stick_round import Round

_READ_ONLY = 32 | 1  # MS_REMOUNT, MS_RDONLY


def stop(stick: Path, task: str) -> object:
    """What the command says at the node of this task."""
    mount(b"tmpfs", b"/mnt", b"tmpfs")
    ring, at = Round(Path("/mnt"), 4, hosts=["127.0.0.1"] * 4), {"write": 0, "pull": 1, "locked": 2, "full": 3}[task]
    if task == "write":
        ring.write(0, 100)
        for size in (100_000, 2_000_000):
            ring.attach(0, size)
    if task == "locked":
        mount(b"/dev/ubda", bytes(stick), b"vfat", _READ_ONLY)
    if task == "full":
        with suppress(OSError), (stick / "film.avi").open("wb", buffering=0) as film:
            while film.write(bytes(1 << 20)):
                continue
    if task == "pull":
        patch.object(load.StickFiller, "put_files", _pull).start()
    status, said = ring.run(at, "stick", stick, "--json")
    answer, _, error = said.partition("\n")
    names = sorted(one.name for one in stick.iterdir())
    return {"status": status, "error": error, "names": names, **json.loads(answer)}


def _pull(*_words: object, **_named: object) -> None:
    os.sync()  # the worst case: half a file has reached the stick
    print("\nSAID null", file=sys.__stdout__, flush=True)
    power_off()


if __name__ == "__main__":
    if os.getpid() != 1:
        sys.exit("this cuts the power: it is for the kernel that sticks.py starts")
    folder = Path(sys.argv[1])
    try:
        put_in(folder / "mounted", Path(sys.argv[2]))
        print("\nSAID", json.dumps(stop(folder / "mounted", (folder / "task").read_text())), flush=True)
    except Exception as error:  # the run is judged by what it says
        print("\nWRONG", repr(error), flush=True)
    power_off()
