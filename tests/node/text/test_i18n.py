"""Languages: everything that an officer sees is there in Uzbek and Russian, and the compiled files are fresh."""

import ast
import io
from pathlib import Path

import pytest
from babel.messages.mofile import read_mo

from node.cli import main
from node.text.i18n import _, language, use
from tests.support.catalogues import (
    FOLDER,
    KEYWORDS,
    LANGUAGES,
    SOURCES,
    called,
    extracted,
    faults,
    messages,
    parsed,
    translated,
)


@pytest.fixture(autouse=True)
def english_again(monkeypatch: pytest.MonkeyPatch) -> "object":
    monkeypatch.setenv("LANGUAGE", "")
    yield
    use("en")


@pytest.mark.parametrize("code", LANGUAGES)
def test_everything_is_translated_with_the_same_placeholders(code: str) -> None:
    assert faults(code) == []


def test_no_message_is_filled_in_before_it_can_be_translated() -> None:
    filled = [
        f"{path.name}:{node.lineno}"
        for path in SOURCES
        for node in ast.walk(parsed(path))
        if (place := KEYWORDS.get(called(node))) is not None
        and isinstance(node, ast.Call)
        and len(node.args) > place
        and isinstance(node.args[place], ast.JoinedStr)
    ]
    assert filled == []


@pytest.mark.parametrize("code", LANGUAGES)
def test_compiled_catalogue_is_that_of_the_text(code: str) -> None:
    compiled = read_mo(io.BytesIO((FOLDER / code / "LC_MESSAGES" / "hamkor.mo").read_bytes()))
    text = translated(code)
    assert {m.id: m.string for m in compiled if m.id} == {m.id: m.string for m in text if m.id and m.string}


@pytest.mark.parametrize(
    ("environment", "expected"),
    [
        ({"LANG": "ru_RU.UTF-8"}, "ru"),
        ({"LANG": "uz_UZ.UTF-8"}, "uz"),
        ({"LANG": "C.UTF-8"}, "en"),
        ({}, "en"),
        ({"LANG": "en_US.UTF-8", "LC_ALL": "ru_RU"}, "ru"),
        ({"LANG": "fr_FR"}, "en"),
    ],
)
def test_language_is_that_of_the_environment(
    environment: dict[str, str], expected: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("LANG", "LC_ALL", "LC_MESSAGES"):
        monkeypatch.delenv(name, raising=False)
    for name, value in environment.items():
        monkeypatch.setenv(name, value)
    assert use() == language() == expected


def test_messages_of_every_floor_are_extracted() -> None:
    found = {message.id for message in extracted()}
    assert {
        "{path} is not a hamkor key file",  # keys
        "the frame has {count} bytes; it must have 2 to {frame_bytes_max}",  # protocol
        "entry {known} is not on this node",  # ledger
        "nothing on record here",  # node
    } <= found


def test_messages_are_found_wherever_they_stand_in_the_code() -> None:
    source = """
say(f"{_('all ' 'together')}: {_(name)}", noted("here"), Problem("a.b", "not {type}"), kind("record"))
raise AdmissionError("link", "one" if few else "many") from FormatError("{path} is cut", path="a path")
"""
    assert sorted(messages(ast.parse(source), whole=False)) == [
        "all together",
        "here",
        "many",
        "not {type}",
        "one",
        "{path} is cut",
    ]


def test_nothing_stays_nothing() -> None:
    use("ru")
    assert _("") == ""
    assert _("nothing on record here") == "не значится"


@pytest.mark.parametrize(("code", "told"), [("ru", "найти записи"), ("uz", "bo‘yicha topish"), ("en", "find records")])
def test_help_speaks_the_language(code: str, told: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--lang", code, "help", "look"]) == 0
    assert told in capsys.readouterr().out


def test_problems_are_told_in_the_language(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    assert main(["--lang", "ru", "types", "seizure"]) == 0
    shown = capsys.readouterr().out
    assert "изъятые вещества" in shown
    assert "seized_at*" in shown  # fields and codes are the same in every language


def test_russian_and_uzbek_call_no_computer_a_car() -> None:
    for code, car in (("ru", "машин"), ("uz", "mashina")):
        about_computers = [message for message in translated(code) if "machine" in str(message.id)]
        assert [message.id for message in about_computers if car in str(message.string).lower()] == []
