"""An officer reads words, at a terminal and on the page: no code, and no arrow in place of a relation."""

import re
from collections.abc import Iterator
from contextlib import chdir, redirect_stderr, redirect_stdout
from html import unescape
from io import StringIO

import pytest

from node.cli.parsing.adapter import session_of
from node.cli.terminal.prompter import TerminalPrompter
from node.cli.toplevel.dispatch import dispatch
from node.cli.toplevel.parser import parse
from node.text.i18n import speaking
from node.text.prompter import prompting
from tests.support.cluster import seeded
from tests.support.page_world import OFFICERS, Units, running_units, serving

pytestmark = [pytest.mark.live, pytest.mark.medium]
CODE = re.compile(r".{0,40}(?:\b[a-z]+_[a-z_]+\b|←|UZ-[A-Z]{2}|(?:^| {2})→).{0,40}", re.MULTILINE)
RECORDS = {
    "seizure": "seized_at=now|region=UZ-SU|vehicles=01B204CA|"
    "items[0].substance=poppy_straw|items[0].amount=2|items[0].unit=kg|items[0].form=plant|"
    "items[1].substance=blue_crystals|items[1].amount=5|items[1].unit=g|items[1].form=powder",
    "operation": "kind=controlled_delivery|window.from=+1h|window.to=+8h|lead_unit=imt-4|"
    "area.point.latitude=38.41|area.point.longitude=67.96|area.radius_m=2000",
    "asset": "kind=test_kit|serial=K-7|holder_unit=imt-4",
    "document": "kind=driving_licence|number=AF1234567",
    "evidence": "exhibit_no=4-117|object=12 packages|seal_no=A 4411",
}
COMMANDS = ("find type:seizure,operation,asset,document", "stats", "stats --by region", "news", "handover", "op list",
            "asset list", "evidence list", "rfi list", "find 01B204CA", "report")  # fmt: skip
SCREENS = ("/", "/board", "/custody", "/handover", "/picture", "/picture/report")


class Screen(StringIO):
    def isatty(self) -> bool:
        return True


@pytest.fixture(scope="module")
def written(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Units, dict[str, str]]]:
    folder = tmp_path_factory.mktemp("wording")
    with chdir(folder), running_units(folder, 1) as units:  # `report` writes into the current folder
        ids = {name: units.write("tosheva", "add", name, *fields.split("|")) for name, fields in RECORDS.items()}
        units.write("tosheva", "link", ids["document"], ids["seizure"], "--relation=mentions")
        units.write("tosheva", "ask", "oct", "Is the driver known?")
        yield units, ids


def at_terminal(units: Units, line: str) -> str:
    args = parse(["--home", str(units.nodes["tosheva"].home.path), *line.split()])
    session = session_of(args)
    session.key_option = units.key("tosheva")
    session.memory.unlocked[session.key_option] = seeded("tosheva"), OFFICERS["tosheva"]
    with redirect_stdout(Screen()) as screen, redirect_stderr(StringIO()), prompting(TerminalPrompter()):
        dispatch(args, session)
    return screen.getvalue()


@pytest.mark.parametrize("language", ["en", "ru"])
def test_terminal_shows_words(written: tuple[Units, dict[str, str]], language: str) -> None:
    units, ids = written
    lines = [*COMMANDS, *(f"{command} {record}" for record in ids.values() for command in ("show", "history"))]
    with speaking(language):
        assert {line: codes for line in lines if (codes := CODE.findall(at_terminal(units, line)))} == {}


def test_link_reads_in_both_directions_and_a_new_exhibit_has_its_holder(written: tuple[Units, dict[str, str]]) -> None:
    units, ids = written
    assert f"mentions: {ids['seizure'][:7]}" in at_terminal(units, f"show {ids['document']}")
    assert f"mentioned in: {ids['document'][:7]}" in at_terminal(units, f"show {ids['seizure']}")
    assert ": imt-4" in at_terminal(units, "evidence list")


def test_page_shows_words(written: tuple[Units, dict[str, str]]) -> None:
    units, ids = written
    with serving(units) as served:
        served.window.enter()
        found = served.window.send("/find", {"words": "type:seizure,operation,asset,document"})
        pages = {path: served.window.get(path) for path in (*SCREENS, found, *(f"/r/{id_}" for id_ in ids.values()))}
    texts = {path: unescape(re.sub(r"(?s)<(style|script).*?</\1>|<[^>]*>", "  ", html)) for path, html in pages.items()}
    assert {path: codes for path, text in texts.items() if (codes := CODE.findall(text))} == {}
    assert "mentioned in" in texts[f"/r/{ids['seizure']}"]
