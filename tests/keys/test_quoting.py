from keys.errors import UsageError
from keys.quoting import QUOTED_CHARS_MAX
from keys.translatable import translatable


def test_error_quotes_one_line_of_input_and_keeps_what_helps():
    choices, path = ", ".join(["imt-4"] * 100), "/folder" * 50
    inner = translatable("{value} is not one of {names}", value="word " * 1000, names=choices)
    error = UsageError("{path}: {why}", path=path, why=inner)
    assert str(error) == f"{path}: {('word ' * 16)[: QUOTED_CHARS_MAX - 1]}… is not one of {choices}"
    assert error.told.values["why"].template == inner.template  # so it can still be translated
    assert str(UsageError("{text} is wrong", text="one\ntwo")) == "one… is wrong"
    assert len(str(UsageError("{path}", path="k" * 1000))) == QUOTED_CHARS_MAX


def test_sentence_that_is_no_error_stays_whole():
    assert translatable("{title}", title="word " * 40) == "word " * 40
