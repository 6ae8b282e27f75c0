"""The generated command reference and man page."""

import argparse
import dataclasses
import re
import shutil
import subprocess
import sys

import pytest

from keys import errors
from node.cli.parsing.table import COMMANDS, GROUPS
from node.home.settings import Settings
from node.text.i18n import language, use
from protocol.schema import type_names, type_schema
from tests.support.catalogues import SOURCES
from tests.support.reference import (
    DOCS,
    ENVIRONMENT,
    EXIT_STATUSES,
    GROUP_TITLES,
    Code,
    Terms,
    generate,
    setting_rows,
    to_man_page,
    to_markdown,
    usage,
)


def stale_files() -> list[str]:
    return [name for name, text in generate().items() if (DOCS / name).read_text() != text]


def test_committed_files_are_up_to_date() -> None:
    assert stale_files() == [], "run `make reference` and commit the result"


@pytest.mark.medium
def test_reference_does_not_depend_on_the_terminal_or_the_language(monkeypatch: pytest.MonkeyPatch) -> None:
    expected = generate()
    for stream in (sys.stdin, sys.stdout, sys.stderr):
        monkeypatch.setattr(stream, "isatty", lambda: True, raising=False)
    monkeypatch.setenv("COLUMNS", "40")
    use("ru")
    try:
        assert generate() == expected
        assert language() == "ru"
    finally:
        use("en")


def test_every_command_has_a_section_with_an_example() -> None:
    text = generate()["reference.md"]
    sections = dict(re.findall(r"^### hamkor (\S+)\n(.*?)(?=^#{2,3} )", text, re.MULTILINE | re.DOTALL))
    assert set(sections) == set(COMMANDS)
    assert [name for name, section in sections.items() if "\nExample" not in section] == []
    assert "#### hamkor council propose rekey\n" in sections["council"]
    assert "`--keep DIR`" in sections["demo"], "a command that is loaded by entry point"
    assert set(GROUP_TITLES) == set(GROUPS)


def test_common_arguments_and_fields_are_described_once() -> None:
    commands, types = ((DOCS / name).read_text() for name in ("reference.md", "record-types.md"))
    for option, meaning in (("--json", "print JSON\n"), ("--clock-is-right", "sign with")):
        assert commands.count(f"\n- `{option}`: {meaning}") == 1
    assert "[--clock-is-right]" in commands, "usage lines still show who accepts it"
    assert "which only these commands lack: `completion`, `help`, `metrics`, `run`." in " ".join(commands.split())
    for field in ("handling.tlp", "import_key"):
        assert types.count(f"\n- `{field}`: ") == 1


def test_every_field_of_every_type_is_named() -> None:
    common, *sections = (DOCS / "record-types.md").read_text().split("\n### Type ")
    common = common.partition("## Fields of several types")[0]
    for name, section in zip(type_names(), sections, strict=True):
        named = set(re.findall(r"`(\w+)\*?`", common + section))
        assert set(type_schema(name)["properties"]) <= named, name


def test_every_setting_is_described() -> None:
    assert {name for name, _meaning in setting_rows()} == {field.name for field in dataclasses.fields(Settings)}


def test_every_exit_status_is_described() -> None:
    of_errors = {error.exit_code for error in vars(errors).values() if hasattr(error, "exit_code")}
    assert set(EXIT_STATUSES) == of_errors | {0, 1, 130}


def test_every_variable_that_hamkor_defines_is_described() -> None:
    pattern = re.compile(r'environ(?:\.get\(|\[)"(HAMKOR_\w+)"')
    in_source = {name for path in SOURCES for name in pattern.findall(path.read_text())}
    assert {name for name in ENVIRONMENT if name.startswith("HAMKOR_")} == in_source


def test_usage_shows_what_is_required_repeated_and_exclusive() -> None:
    parser = argparse.ArgumentParser(prog="tool")
    parser.add_argument("-o", "--output", metavar="FILE", required=True)
    parser.add_argument("words", nargs="+", metavar="WORD")
    parser.add_argument("--hidden", help=argparse.SUPPRESS)
    either = parser.add_mutually_exclusive_group()
    either.add_argument("--all", action="store_true")
    either.add_argument("--limit")
    assert usage(parser) == "tool WORD... --output FILE [--all | --limit LIMIT]"


def test_markup_in_help_texts_is_escaped() -> None:
    blocks = [Terms([("--to a|b", ".hidden <name> or `a*`, o‘g")]), Code(". ./seat.sh")]
    assert "- `--to a|b`: .hidden \\<name> or `a*`, o‘g\n" in to_markdown("Title", blocks)
    man_page = to_man_page(blocks)
    assert "\\fB\\-\\-to a|b\\fR\n\\&.hidden <name> or \\fBa*\\fR, o\\[u2018]g\n" in man_page
    assert "\n\\&. ./seat.sh\n" in man_page


@pytest.mark.skipif(shutil.which("groff") is None, reason="groff is not installed")
def test_groff_formats_the_man_page_without_warnings() -> None:
    command = ["groff", "-man", "-Tutf8", "-ww", "-z", str(DOCS / "hamkor.1")]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (result.returncode, result.stderr) == (0, "")
