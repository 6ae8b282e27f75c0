"""Run the examples in docs/ in order, and check that they print what the pages show.

In a `console` block, a line that starts with `$ ` is a command, and the lines below it are its output. A `python` block
is a program, and an `output` block after it is what it prints. Every command must exit with 0. A page may leave lines
of output out, but those that it shows must be printed in that order. Ids, keys, code words, times, versions and the
width of columns may differ, and `…` stands for any text. Examples that cannot be run belong in `sh` or `text` blocks.
"""

import os
import re
import select
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from keys.errors import BusyError
from node.client.connection import request
from tests.support.cluster import HANGS_S, free_ports, until
from tests.support.paths import ROOT

# Each page continues with the nodes and records of those before it.
PAGES = ("setup", "operations", "networking", "keys", "officer", "sealing", "tables", "auditing", "api", "recovery")
BLOCK = re.compile(r"^```(console|python)\n(.*?)^```\n(?:\n```output\n(.*?)^```)?", re.DOTALL | re.MULTILINE)
PORT = re.compile(r"(?<=/tcp/)409\d\b")
# Each pattern matches a value that differs from run to run, both on the page and in the real output.
VARIABLE = (
    r"\b[0-9a-f]{7,64}\b",  # an id or a key
    r"\b[a-z]{5}(?:-[a-z]{5})+\b",  # code words
    r"\b\d{4}-\d\d-\d\d\b",
    r"\b\d\d:\d\d\b",
    r"(?<![\d.])\d\.\d+\.\d+(?![\d.])",  # a version
)
# A reader types passphrases when asked. This function supplies one to the commands that would ask.
HAMKOR = """\
hamkor() {
  case " $* " in
    *" run "*) exec "$PYTHON" -m node.cli "$@" ;;
    *" officer new "* | *" agency new "* | *" rekey --key "*)
      "$PYTHON" -m node.cli "$@" --kdf interactive --passphrase-fd 9 9<<<'secret' ;;
    *" checkpoint "* | *" types "* | *" list "*) "$PYTHON" -m node.cli "$@" ;;
    *" --key "* | *" --yes "* | " add "* | " fix "* | " comment "* | " tag "* | " find "* | " show "* | " hit "* \
      | " hits "* | " import-csv "* | " rfi new "* | " alert send "* | " op add "*)
      "$PYTHON" -m node.cli "$@" --passphrase-fd 9 9<<<'secret' ;;
    *) "$PYTHON" -m node.cli "$@" ;;
  esac
}
"""


@dataclass(frozen=True)
class Example:
    """One command of a page, with the lines of output that the page shows for it."""

    page: str
    command: str
    shown: tuple[str, ...]


def read_examples(page: str) -> Iterator[Example]:
    for language, block, output in BLOCK.findall((ROOT / "docs" / f"{page}.md").read_text()):
        if language == "python":
            yield Example(page, f"\"$PYTHON\" - <<'END'\n{block}END", tuple(output.splitlines()))
            continue
        before_first, *commands = re.split(r"^\$ ", block, flags=re.MULTILINE)
        assert not before_first, f"{page}.md has output without a command: {before_first}"
        for text in commands:
            command, *shown = text.splitlines()
            yield Example(page, command, tuple(shown))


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


class Shell:
    """One bash process, so that variables and background jobs last from one example to the next."""

    def __init__(self, process: subprocess.Popen[bytes], outputs: Path) -> None:
        self._process = process
        self._outputs = outputs
        self._count = 0

    def run(self, command: str) -> tuple[int, str]:
        """Return the exit status of a command and all that it printed."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._count += 1
        output = self._outputs / str(self._count)
        self._process.stdin.write(f"{{ {command}\n}} >'{output}' 2>&1 </dev/null; echo $?\n".encode())
        assert select.select([self._process.stdout], [], [], 2 * HANGS_S)[0], f"{command} hangs"
        return int(self._process.stdout.readline()), output.read_text()


@contextmanager
def open_shell(folder: Path, outputs: Path) -> Iterator[Shell]:
    env = {name: value for name, value in os.environ.items() if not name.startswith(("HAMKOR_", "LC_", "LANG"))}
    env |= {"PYTHON": sys.executable, "PYTHONPATH": str(ROOT), "HOME": str(folder), "LANG": "C.UTF-8"}
    with subprocess.Popen(
        ["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, cwd=folder, env=env, start_new_session=True
    ) as process:
        try:
            shell = Shell(process, outputs)
            assert shell.run(HAMKOR) == (0, "")
            yield shell
        finally:
            os.killpg(process.pid, signal.SIGKILL)  # the shell and the nodes that it started


def nodes_have_settled(homes: list[Path]) -> bool:
    """Return whether all these nodes answer and have indexed their entries, and those online are linked and in sync."""
    statuses = []
    for home in homes:
        try:
            status = request(home / "control.sock", {"op": "status"})
        except BusyError:
            return False
        assert isinstance(status, dict)
        statuses.append(status)
    online = [status for status in statuses if not status["offline"]]
    return all(status["projected"] == status["arrived"] for status in statuses) and all(
        status["peers"] == len(online) - 1 and status["root"] == online[0]["root"] for status in online
    )


@pytest.mark.live
@pytest.mark.slow
@pytest.mark.ci
def test_examples_run_in_order_and_print_what_the_pages_show(tmp_path_factory: pytest.TempPathFactory) -> None:
    folder = tmp_path_factory.mktemp("manual")
    ports = free_ports(10)  # the ports on the pages may be in use on this machine
    homes: list[Path] = []
    differences = []
    with open_shell(folder, tmp_path_factory.mktemp("outputs")) as shell:
        for example in (example for page in PAGES for example in read_examples(page)):
            status, printed = shell.run(PORT.sub(lambda port: str(ports[int(port[0]) % 10]), example.command))
            transcript = f"{example.page}.md: $ {example.command}\n{printed}"
            assert status == 0, "\n".join([*differences, transcript])
            if (missing := first_missing_line(example.shown, printed)) is not None:
                differences.append(f"{transcript}This line was not printed: {missing}\n")
            if started := re.fullmatch(r"hamkor --home (\S+) run &", example.command):
                homes.append(folder / started[1])
            homes[:] = [home for home in homes if home.exists()]
            # A reader is slow enough for the nodes to sync between two commands.
            until(lambda: nodes_have_settled(homes), HANGS_S, f"the nodes settle after {example.command}", poll_s=0.1)
    assert not differences, "\n".join(differences)


@pytest.mark.parametrize("page", PAGES)
def test_every_page_shows_output(page: str) -> None:
    assert any(example.shown for example in read_examples(page))


def test_examples_cover_the_main_commands() -> None:
    words = {word for page in PAGES for example in read_examples(page) for word in example.command.split()}
    administration = {"charter", "certify", "invite", "join", "setup", "run", "status", "stick", "copy"}
    keys = {"stolen", "revoke", "rekey", "council", "authority"}
    records = {"add", "find", "show", "fix", "history", "rfi", "alert", "stats", "hit", "tell"}
    files = {"import-csv", "import", "export", "report", "audit", "prove", "verify"}
    assert administration | keys | records | files <= words


@pytest.mark.parametrize(
    ("shown", "printed"),
    [
        (("4d101aa  2026-12-26 12:02  case",), "0123abc 2031-01-01 09:30      case"),
        (("holds … entries",), "holds 17 entries"),
        (("say: jifir-hudis",), "say: lusab-gutuh"),
        (("first", "…", "last"), "first\nsecond\nlast\nnotice"),
    ],
)
def test_output_may_differ_in_ids_times_and_omitted_text(shown: tuple[str, ...], printed: str) -> None:
    assert first_missing_line(shown, printed) is None


@pytest.mark.parametrize(
    ("shown", "printed"),
    [
        (("linked to 2 of 2",), "linked to 1 of 2"),
        (("SOUND",), "NOT SOUND"),
        (("4d101aa case",), "nothing case"),
        (("first", "second"), "second\nfirst"),
        (("once", "once"), "once"),
    ],
)
def test_any_other_difference_in_output_is_found(shown: tuple[str, ...], printed: str) -> None:
    assert first_missing_line(shown, printed) == shown[-1]
