"""What a program and an absent person are told."""

import pytest

from node.app.core.interaction import YesOrNo, confirmed
from node.text.formatting import when
from node.text.notices import Notice
from node.text.prompter import Prompter, Unattended, current_prompter, notice_text, prompting, shows_codes
from node.web.core.dialogue import Dialogue

NOTICE = Notice("Two are hidden", advice="add --why")


def test_a_programs_log_has_the_kind_of_a_notice_but_neither_its_words_nor_its_ids(
    caplog: pytest.LogCaptureFixture,
) -> None:
    Prompter().notify(NOTICE)
    Prompter().notify(Notice("Yusupov is wanted", kind="wanted", records=("ab" * 32,)))
    assert caplog.messages == [
        "a notice of kind other; records that it names: 0",
        "a notice of kind wanted; records that it names: 1",
    ]


def test_an_absent_person_is_shown_nothing_but_text_is_still_worded_for_them(caplog: pytest.LogCaptureFixture) -> None:
    page = Dialogue()
    with prompting(page), prompting(Unattended()):
        current_prompter().notify(NOTICE)
        when(0)
        assert not current_prompter().is_present()
        assert not shows_codes()
        assert notice_text(NOTICE) == "Two are hidden"
    assert (page.take_lines(), caplog.messages, page.has_shown_time) == ([], [], True)


def test_only_alarms_are_kept_for_an_absent_person():
    unattended, alarm = Unattended(), Notice("It is wanted", is_alarm=True)
    unattended.notify(NOTICE)
    unattended.notify(alarm)
    assert unattended.alarms == [alarm]


def test_script_is_not_asked_the_question_that_names_what_a_person_agrees_to():
    with prompting(Prompter()):
        assert confirmed(yes=False, question=YesOrNo("Erase it?", yes="Erase"))
