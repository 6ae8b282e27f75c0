"""Runs three commands on a terminal, under whichever program is on PYTHONPATH, and prints their cost as JSON."""

import json
import os
import pty
import subprocess
import sys
from contextlib import suppress
from statistics import median

import hamkor.testing

# It ends its output with the number of hamkor's modules, and of the patterns that those have compiled.
_LAUNCHER = """
import re, sys
own, patterns, compile_pattern = ("keys", "protocol", "ledger", "node"), set(), re.compile
def counting(pattern, flags=0):
    if sys._getframe(1).f_globals["__name__"].startswith(own):
        patterns.add(pattern)
    return compile_pattern(pattern, flags)
re.compile = counting
from node.cli import main
status = main()
print("\\n", sum(name.startswith(own) for name in sys.modules), len(patterns))
sys.exit(status)
"""


def _list_commands(turn: int) -> dict[str, list[str]]:
    fields = ["seized_at=now", "region=Buxoro", f"items=opiy {9 + 40 * turn} g", f"vehicles=80A{100 + turn}AA"]
    return {"look-up": ["01A123BC"], "first screen": [], "add": ["add", "seizure", *fields, "suspects=Aliyev Vali"]}


def _run(arguments: list[str], environment: dict[str, str]) -> tuple[float, list[bytes]]:
    """Return the processor seconds of a Python, and the last two words on its terminal."""
    screen, terminal = pty.openpty()
    command = [sys.executable, "-P", *arguments]
    process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal)
    os.close(terminal)
    output = b""
    with suppress(OSError):  # that is how a terminal ends
        while block := os.read(screen, 1 << 16):
            output += block
    os.close(screen)
    _pid, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    assert not process.returncode, output.decode()
    return usage.ru_utime + usage.ru_stime, output.split()[-2:]


def main(turns: int) -> None:
    multiples: dict[str, list[float]] = {}
    figures = {}
    with hamkor.testing.network("mia") as net:
        alert = {"kind": "alert", "status": "actual", "to": ["mia-hq"], "instruction": "Stop", "targets": ["01A123BC"]}
        net.client("mia").add("alert", alert)
        environment = os.environ | {"HAMKOR_HOME": str(net.home("mia")), "HAMKOR_KEY": str(net.key("mia"))}
        environment |= {"HOME": str(net.folder), "XDG_RUNTIME_DIR": str(net.folder), "LC_ALL": "C.UTF-8"}
        for turn in range(turns):
            for name, words in _list_commands(turn).items():
                seconds, counts = _run(["-c", _LAUNCHER, *words], environment)
                multiples.setdefault(name, []).append(seconds / _run(["-c", "pass"], environment)[0])
                modules, patterns = map(int, counts)
                figures[name] = {"multiple": median(multiples[name]), "modules": modules, "patterns": patterns}
    print(json.dumps(figures))


if __name__ == "__main__":
    main(int(sys.argv[1]))
