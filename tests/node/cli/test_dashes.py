"""An option whose dashes a telephone has changed is never taken for text."""

import pytest

from keys.errors import UsageError
from node.cli.toplevel.command_words import commands_called
from node.cli.toplevel.parser import parse


@pytest.mark.parametrize(
    ("words", "option"),
    [
        *((["ask", "hq", "Who?", f"{dash}sealed"], "--sealed") for dash in ("—", "–", "−−", "-–", "\u200b--", "‑‑")),
        (["rfi", "new", "--to", "hq", "Who is he?\xa0—Sealed"], "--sealed"),
        (["find", "x", "–limit=5"], "--limit"),
        (["comment", "abc", "x", "—to", "hq"], "--to"),
        (["—lang", "ru", "news"], "--lang"),
        (["report", "–o", "file"], "-o"),
        (["ask", "hq", "x", "—clock–is–right"], "--clock-is-right"),
    ],
)
def test_long_dash_before_an_option_stops_the_command(words, option):
    with pytest.raises(UsageError, match=f"Type {option},"):
        parse(words)


@pytest.mark.parametrize("text", ["—", "bag — sealed", "Denov—sealed", "—Стой!", "–5", "—Rustamov", "он —from Denov"])
def test_dash_in_a_sentence_is_a_dash(text):
    assert parse(["ask", "hq", text]).question == ["hq", text]


@pytest.mark.parametrize("space", "\xa0\u202f\u2007\u2009\u3000\u200b\u2060\ufeff\u2028\u2800")
@pytest.mark.parametrize(
    ("words", "option"),
    [
        (["rfi", "new", "--to", "hq", "Is Temur your source?~--sealed"], "--sealed"),
        (["rfi", "new", "--to", "hq", "--sealed~Is Temur your source?"], "--sealed"),
        (["rfi", "new", "--to", "hq", "Who?", "~--sealed~--yes"], "--sealed"),
        (["add", "intel", "narrative=seen at Denov~--to~scc-hq"], "--to"),
        (["add", "intel", "narrative=seen at Denov~--to=scc-hq"], "--to"),
        (["report", "heroin in Denov~-o~file"], "-o"),
    ],
)
def test_option_that_an_unusual_space_glues_to_a_word_stops_the_command(space, words, option):
    with pytest.raises(UsageError, match=f"(next to|Type) {option}[ ,]"):
        parse([word.replace("~", space) for word in words])


@pytest.mark.parametrize(
    "text", ["5\xa0kg", "bag\xa0--\xa0sealed", "minus\xa0-5", "Denov\xa0-to Termiz", "a\xa0--nothing"]
)
def test_no_break_space_in_a_sentence_is_text(text):
    assert parse(["ask", "hq", text]).question == ["hq", text]


def test_after_two_hyphens_everything_is_text():
    assert parse(["ask", "hq", "--", "—sealed"]).question == ["hq", "—sealed"]
    assert parse(["ask", "hq", "--", "x\xa0--sealed"]).question == ["hq", "x\xa0--sealed"]


def test_command_is_known_in_other_languages_and_layouts():
    words = ("Новости", "туцы", "янгиликлар", "NEWS", "Норматов")
    assert [*map(commands_called, words)] == [["news"]] * 4 + [[]]
