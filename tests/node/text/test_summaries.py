"""A record in one line, for each audience."""

from node.text.labels import answer_text
from node.text.prompter import Prompter, Unattended, prompting
from node.text.record_state import state_sentences
from node.text.summaries import row_text
from node.text.tasks import kind_label
from node.web.core.dialogue import Dialogue

SEIZURE = {"type": "seizure", "summary": "heroin 2.350 kg, Termiz, 01A777BC", "fields": {"vehicles": ["01A777BC"]}}
AUTHOR = {"unit": "oct", "agency": "mia"}


def test_plates_come_first_and_only_a_script_gets_amounts_as_stored() -> None:
    with prompting(Prompter()):
        assert row_text(SEIZURE) == "01A777BC, heroin 2.350 kg, Termiz"
    with prompting(Dialogue()):
        assert row_text(SEIZURE) == "01A777BC, heroin 2 kg 350 g, Termiz"


def test_person_gets_the_kind_of_a_record_in_words() -> None:
    operation = {"type": "operation", "summary": "controlled_delivery, Termiz"}
    with prompting(Prompter()):
        assert row_text(operation) == "controlled_delivery, Termiz"
    with prompting(Dialogue()):
        assert row_text(operation) == "controlled delivery, Termiz"


def test_page_is_not_told_what_to_type_for_a_marked_text() -> None:
    masked = {"masked": True, "marked": "RED", "short": "3fa9c1d", "text": "", "time_ms": 0, "author": AUTHOR}
    cancelled = {"followed_by": [masked | {"id": "3fa9c1d0", "binding": True, "relation": "cancels"}]}
    with prompting(Prompter()):
        assert row_text(masked) == "marked RED: add --why to read it"
        assert state_sentences(cancelled, 0)[0].endswith("marked; to read it: hamkor show 3fa9c1d --why TEXT")
    with prompting(Dialogue()):
        assert row_text(masked) == "marked RED"
        assert state_sentences(cancelled, 0)[0].endswith(": its text is marked")


def test_person_gets_words_for_a_called_off_sealed_request_and_for_the_pointer_to_a_sealed_answer():
    row = {"type": "rfi", "summary": "to=imt-2", "retracted": "Not needed", "time_ms": 0, "author": AUTHOR}
    pointer = "Javob shifrlangan: hamkor show 978b09c874"
    with prompting(Dialogue()):
        assert (kind_label(row), row_text(row).endswith("its text is withdrawn")) == ("request to a unit", True)
        assert answer_text(pointer) == "given in a sealed entry"
    with prompting(Unattended()):
        assert (row_text(row), answer_text(pointer)) == ("to=imt-2", pointer)
