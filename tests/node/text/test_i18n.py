"""Languages: everything that an officer sees is there in Uzbek and Russian, and the compiled files are fresh."""

import ast
import io
from pathlib import Path

import pytest
from babel.messages.mofile import read_mo

from keys.translatable import deserialize_message, serialize_message, translatable
from node.cli import main
from node.text.i18n import _, language, translate, use
from protocol.ledger_size import ledger_size
from tests.support.catalogues import (
    CATALOGUES,
    FOLDER,
    KEYWORDS,
    SOURCES,
    called,
    english,
    extracted,
    faults,
    forms,
    messages,
    parsed_for_messages,
    translated,
    walked,
)
from tests.support.plurals import governing_numbers


@pytest.fixture(autouse=True)
def english_again(monkeypatch: pytest.MonkeyPatch) -> "object":
    monkeypatch.setenv("LANGUAGE", "")
    yield
    use("en")


@pytest.mark.parametrize("code", CATALOGUES)
def test_everything_is_translated_with_the_same_placeholders_and_all_plural_forms(code: str) -> None:
    assert faults(code) == []


@pytest.mark.parametrize(
    ("message", "numbers"),
    [
        ("{found} newly sealed widgets", ["found"]),
        ("{count} of them were lost", ["count"]),
        ("There are {count} in total", ["count"]),
        ("{rows} rows in {sheets} sheets", ["rows", "sheets"]),
        ("{shown} of {total} records", ["total"]),
        ("at most {most} rows", []),
        ("{name} lacks entries", []),
        ("rows: {count}", []),
    ],
)
def test_number_that_governs_a_word_is_found(message: str, numbers: list[str]) -> None:
    assert governing_numbers(message) == numbers


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("en", "0 entries|1 entry|2 entries|11 entries|21 entries|1 001 entries|1,5 entries|1001+ entries"),
        ("ru", "0 записей|1 запись|2 записи|11 записей|21 запись|1 001 запись|1,5 записи|1001+ записей"),
    ],
)
def test_word_agrees_with_its_number(code: str, expected: str) -> None:
    use(code)
    for text in expected.split("|"):
        count = text.rpartition(" ")[0]
        assert _("{count} entries").format(count=count) == _("{count} entries").format_map({"count": count}) == text
        assert translate(translatable("{count} entries", count=count)) == text


def test_each_number_of_a_message_from_another_process_has_its_own_form() -> None:
    message = deserialize_message(serialize_message(ledger_size(22, 1)))
    assert message is not None
    texts = [translate(message) for code in ("en", "ru", "uz") if use(code)]
    assert texts == ["22 entries in 1 log", "22 записи в 1 журнале", "1 ta jurnalda 22 ta yozuv"]


def test_no_message_loses_its_plural_forms_before_it_is_filled_in() -> None:
    takers = {"filled", *KEYWORDS}
    joined = [
        f"{path.name}:{getattr(node, 'lineno', 0)}"
        for path in SOURCES
        for node in walked(parsed_for_messages(path))
        if isinstance(node, (ast.BinOp, ast.FormattedValue)) or called(node) in takers
        for part in ast.iter_child_nodes(node)
        if called(part) == "_" and any(map(governing_numbers, messages(part, whole=False)))
    ]
    assert joined == []


def test_no_message_is_filled_in_before_it_can_be_translated() -> None:
    filled = [
        f"{path.name}:{node.lineno}"
        for path in SOURCES
        for node in walked(parsed_for_messages(path))
        if (place := KEYWORDS.get(called(node))) is not None
        and isinstance(node, ast.Call)
        and len(node.args) > place
        and isinstance(node.args[place], ast.JoinedStr)
    ]
    assert filled == []


@pytest.mark.parametrize("code", CATALOGUES)
def test_compiled_catalogue_is_that_of_the_text(code: str) -> None:
    compiled = read_mo(io.BytesIO((FOLDER / code / "LC_MESSAGES" / "hamkor.mo").read_bytes()))
    text = translated(code)
    assert {english(m): forms(m) for m in compiled if m.id} == {english(m): forms(m) for m in text if m.id}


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
