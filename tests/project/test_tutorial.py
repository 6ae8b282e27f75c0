"""Follow the tutorial and the README's session at a terminal, and check that they print what the pages show."""

import re
import time
from collections.abc import Iterator
from dataclasses import dataclass, replace

import pytest

from tests.support.cluster import HANGS_S
from tests.support.doc_examples import (
    START_DEMO,
    BashSession,
    Example,
    first_missing_line,
    open_shell,
    read_examples,
    running_demo,
)
from tests.support.paths import ROOT

pytestmark = [pytest.mark.live, pytest.mark.slow]

# A person is slow enough for the nodes to sync. The test instead repeats these commands, which change no record.
READING_COMMAND = re.compile(r"hamkor (status|find|show|audit)\b")
FAILING_OUTPUTS = ("nothing on record here", "ledger.bundle: DAMAGED")  # a command that prints these exits with 1
# These depend on how many checkpoints the nodes have signed, and on which nodes confirm a new entry first.
VARYING_TEXT = re.compile(
    r"\d+(?= (signatures|entries|logs|checkpoints|bytes)\b)|(?<=not searched: )\d+|(?<=^Sent to ).*(?= at )"
)


@dataclass(frozen=True)
class Demo:
    shell: BashSession
    printed: str


@pytest.fixture
def demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Demo]:
    with (
        open_shell(tmp_path_factory.mktemp("home"), tmp_path_factory.mktemp("outputs")) as shell,
        running_demo(shell) as printed,
    ):
        yield Demo(shell, printed)


def missing_lines(example: Example, printed: str) -> list[str]:
    """Return the shown lines that were not printed. Their order is free, because conflicts are sorted by random ids."""
    return [line for line in example.shown if first_missing_line((VARYING_TEXT.sub("…", line),), printed) is not None]


def follow(shell: BashSession, examples: list[Example]) -> None:
    assert any(example.shown for example in examples)
    for example in examples:
        expected_status = 1 if set(example.shown) & set(FAILING_OUTPUTS) else 0
        deadline = time.monotonic() + (HANGS_S if READING_COMMAND.match(example.command) else 0)
        while True:
            status, printed = shell.run_at_terminal(example.command)
            missing = missing_lines(example, printed)
            if status == expected_status and not missing:
                break
            assert time.monotonic() < deadline, f"$ {example.command}\n{printed}exit status {status}; missing {missing}"


def test_readme_and_tutorial_print_what_they_show(demo: Demo) -> None:
    """Both pages write the same seizure. It is written once, so that they can share a demo."""
    readme = ROOT / "README.md"
    assert f"`{START_DEMO}`" in readme.read_text()
    session = list(read_examples(readme))
    follow(demo.shell, session)
    start, *examples = read_examples(ROOT / "docs" / "tutorial.md")
    assert start.command == START_DEMO
    assert missing_lines(start, demo.printed) == []
    (seizure,) = (example for example in session if example.command.startswith("hamkor add"))
    examples.remove(replace(seizure, page="tutorial.md"))
    follow(demo.shell, examples)
