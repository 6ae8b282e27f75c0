"""Read the examples on a page of the documentation, run them in a shell, and compare their output with the page.

In a `console` block, a line that starts with `$ ` is a command, and the lines below it are its output. A `python` block
is a program, and an `output` block after it is what it prints. A page may leave lines of output out, but those that it
shows must be printed. Ids, keys, code words, times, versions and the width of columns may differ, and `…` stands for
any text. Examples that cannot be run belong in `sh` or `text` blocks.
"""

import os
import pty
import re
import signal
import subprocess
import sys
import termios
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from node.system.descriptors import wait_readable
from tests.support.cluster import HANGS_S
from tests.support.paths import ROOT

BLOCK = re.compile(r"^```(console|python)\n(.*?)^```\n(?:\n```output\n(.*?)^```)?", re.DOTALL | re.MULTILINE)
# Each pattern matches a value that differs from run to run, both on the page and in the real output.
VARIABLE = (
    r"\b[0-9a-f]{7,64}\b",  # an id or a key
    r"\b[a-z]{5}(?:-[a-z]{5})+\b",  # code words
    r"\b\d{4}-\d\d-\d\d\b",
    r"\b\d\d:\d\d\b",
    r"(?<![\d.])\d\.\d+\.\d+(?![\d.])",  # a version
)
TERMINAL_ROWS_AND_COLUMNS = (50, 100)
START_DEMO = "hamkor demo --keep ~/hamkor-play"


@dataclass(frozen=True)
class Example:
    """One command of a page, with the lines of output that the page shows for it."""

    page: str
    command: str
    shown: tuple[str, ...]


def read_examples(page: Path) -> Iterator[Example]:
    for language, block, output in BLOCK.findall(page.read_text()):
        if language == "python":
            yield Example(page.name, f"\"$PYTHON\" - <<'END'\n{block}END", tuple(output.splitlines()))
            continue
        before_first, *commands = re.split(r"^\$ ", block, flags=re.MULTILINE)
        assert not before_first, f"{page.name} has output without a command: {before_first}"
        for text in commands:
            command, *shown = re.split(r"(?<!\\)\n", text.rstrip("\n"))  # a backslash continues the command
            yield Example(page.name, command, tuple(shown))


def line_pattern(shown: str) -> re.Pattern[str]:
    """Return the pattern that a printed line must match if a page shows it as `shown`."""
    text = " ".join(shown.split())
    pattern = ""
    for part in re.split(f"({'|'.join(VARIABLE)}|…)", text):
        variable = next((variable for variable in VARIABLE if re.fullmatch(variable, part)), None)
        pattern += ".*" if part == "…" else variable or re.escape(part)
    return re.compile(pattern)


def first_missing_line(shown: tuple[str, ...], printed: str) -> str | None:
    """Return the first line of `shown` that is not in `printed` at its place, or None if all are."""
    remaining = (" ".join(line.split()) for line in printed.splitlines())
    for line in shown:
        if line.strip() in ("", "…"):
            continue
        if not any(map(line_pattern(line).fullmatch, remaining)):
            return line
    return None


class BashSession:
    """One bash process, so that variables and background jobs last from one example to the next."""

    def __init__(self, process: subprocess.Popen[bytes], outputs: Path, screen_fd: int, terminal_fd: int) -> None:
        assert process.stdin is not None
        assert process.stdout is not None
        self._commands, self._statuses = process.stdin, process.stdout
        self._outputs = outputs
        self._screen_fd, self._terminal_fd = screen_fd, terminal_fd
        self._count = 0

    def run(self, command: str) -> tuple[int, str]:
        """Run a command as a script would. Return its exit status and all that it printed."""
        self._count += 1
        output = self._outputs / str(self._count)
        self._commands.write(f"{{ {command}\n}} >'{output}' 2>&1 </dev/null; echo $?\n".encode())
        assert wait_readable([self._statuses], 2 * HANGS_S), f"{command} hangs"
        return int(self._statuses.readline()), output.read_text()

    def run_at_terminal(self, command: str) -> tuple[int, str]:
        """Run a command as a person would. Return its exit status and the text that it leaves on the screen."""
        fd = self._terminal_fd
        self._commands.write(f"{{ {command}\n}} <&{fd} >&{fd} 2>&1; echo $?; printf '\\0' >&{fd}\n".encode())
        output = b""
        while not output.endswith(b"\0"):
            assert wait_readable([self._screen_fd], 2 * HANGS_S), f"{command} hangs after {output!r}"
            output += os.read(self._screen_fd, 65536)
            if output.endswith(b"Is this right? [Y/n] "):
                os.write(self._screen_fd, b"y\n")
        lines = re.sub(r"\x1b\[[0-9;]*[mK]", "", output[:-1].decode()).split("\r\n")
        # A carriage return lets the next text overwrite a progress bar.
        return int(self._statuses.readline()), "\n".join(line.rpartition("\r")[2] for line in lines)


@contextmanager
def open_shell(folder: Path, outputs: Path) -> Iterator[BashSession]:
    """Start a shell whose working and home folder is `folder`, with this Python's `hamkor` on its PATH."""
    env = {name: value for name, value in os.environ.items() if not name.startswith(("HAMKOR_", "LC_", "LANG"))}
    env |= {"PYTHON": sys.executable, "PYTHONPATH": str(ROOT), "HOME": str(folder), "LANG": "C.UTF-8"}
    env["PATH"] = f"{Path(sys.executable).parent}:{env['PATH']}"
    screen_fd, terminal_fd = pty.openpty()
    termios.tcsetwinsize(terminal_fd, TERMINAL_ROWS_AND_COLUMNS)
    with subprocess.Popen(
        ["bash"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        bufsize=0,
        cwd=folder,
        env=env,
        start_new_session=True,
        pass_fds=[terminal_fd],
    ) as process:
        try:
            yield BashSession(process, outputs, screen_fd, terminal_fd)
        finally:
            os.killpg(process.pid, signal.SIGKILL)  # the shell and the nodes that it started
            os.close(screen_fd)
            os.close(terminal_fd)


@contextmanager
def running_demo(shell: BashSession) -> Iterator[str]:
    """Start the demo's network and yield what it printed. Afterwards, stop it with the command that it printed."""
    status, printed = shell.run_at_terminal(START_DEMO)
    stop_command = re.search(r"kill( \d+)+", printed)
    assert stop_command is not None, printed
    try:
        assert status == 0, printed
        yield printed
    finally:
        assert shell.run(stop_command[0]) == (0, "")
