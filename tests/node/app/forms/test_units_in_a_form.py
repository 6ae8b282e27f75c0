"""A form takes the units of an alert or a question as the commands do."""

import pytest

from node.app.forms.questions import questions_of
from node.app.submission.answers import split_units
from tests.support.writing_officers import KARIMOV, town

__all__ = ["town"]

pytestmark = pytest.mark.usefixtures("town")


def split(type_name, name, text):
    question = next(question for question in questions_of(type_name, 0) if question.name == name)
    return split_units(KARIMOV.start_session(), type_name, question, [text])


@pytest.mark.parametrize("type_name", ["alert", "rfi"])
def test_one_answer_may_list_units_or_say_all(type_name):
    assert split(type_name, "to", "imt-4 va scc-hq") == ["imt-4", "scc-hq"]
    assert split(type_name, "to", "all") == split(type_name, "to", "hammaga")
    assert {"imt-4", "scc-hq"} <= set(split(type_name, "to", "all")) - {"mia-hq"}


@pytest.mark.parametrize(("name", "text"), [("to", "4, 5"), ("to", "4 va 5"), ("targets", "all")])
def test_numbers_of_a_menu_and_other_answers_are_not_read_as_units(name, text):
    assert split("alert", name, text) == [text]
