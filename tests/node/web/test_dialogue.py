"""What the page carries from one request to the next: questions, typed forms and the purpose."""

from types import SimpleNamespace

import pytest

from node.app.core.purpose_readers import Errand
from node.app.core.session import Session
from node.text.notices import Notice
from node.web.core.dialogue import Dialogue, UnansweredError
from node.web.core.request import PageCall
from node.web.core.unsent import TypedForm, UnsentInput


def test_only_an_alarm_above_a_question_stands_out():
    dialogue = Dialogue()
    dialogue.notify(Notice("It is known."))
    dialogue.notify(Notice("It is wanted.", is_alarm=True))
    with pytest.raises(UnansweredError) as stop:
        dialogue.agree("Sign this?", default=True)
    assert stop.value.kinds == {"It is wanted.": "problem"}


def test_small_form_comes_back_with_what_was_typed_and_with_its_token():
    unsent = UnsentInput()
    unsent.keep("/r/1 comment", TypedForm("/r/1", [("text", "dry")], 0, once="7"))
    assert unsent.small_forms("/r/1") == {"comment": [("text", "dry"), (":once", "7")]}
    assert unsent.small_forms("/r/2") == {}


@pytest.mark.parametrize(
    ("method", "path", "errand"),
    [("POST", "/r/1/link", Errand.CHECK), ("POST", "/found/1", Errand.ANSWER), ("GET", "/r/1", Errand.ANSWER)],
)
def test_sealed_purpose_serves_a_check_only_where_a_button_may_sign(method, path, errand):
    shift = SimpleNamespace(purpose="case 7", is_purpose_sealed=True, purpose_record="1")
    call = SimpleNamespace(shift=shift, session=Session(), path=path, request=SimpleNamespace(method=method))
    PageCall._carry_purpose_over(call)
    use = call.session.memory.purpose_use
    assert (call.session.why, use.errand, use.is_about_sealed) == ("case 7", errand, True)
