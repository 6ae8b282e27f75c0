"""Writing question by question: what is typed becomes the record, and none of it is lost before it is sent."""

import json
import re
import sys
from contextlib import suppress
from pathlib import Path

import pytest

from keys.errors import BusyError, UsageError
from keys.keyfile import KeyOwner, create_key_file
from keys.signing import SigningKey
from node.app.core.results import WriteResult
from node.app.forms.questions import questions_of
from node.cli import main
from node.cli.commands.write import add, new
from node.cli.terminal import prompt as asking
from node.cli.terminal import prompter
from node.cli.terminal.editor import Typed
from node.cli.terminal.prompter import TerminalPrompter
from node.cli.terminal.session import TerminalSession
from node.cli.views import questionnaire as questions
from node.system.clock import wall_ms
from node.text import i18n
from node.text.labels import time_text
from protocol.schema import type_names
from protocol.zone import written
from tests.support.cluster import CHEAP
from tests.support.saved_drafts import open_saved

SEIZURE = [
    "22:40", "Sariosiyo posti", "01 A 777 BC", "", "Aliyev Vali", "Karimov Olim", "",
    "geroin 24,35 kg kukun", "gashish 3,2 kg plant", "tramadol 1200 tabletka", "", "", "",
]  # fmt: skip


class Desk:
    """An officer at a terminal: what they type, what they are told, and what is sent."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        signer = SigningKey.from_seed(bytes(32))
        self.key = folder / "tosheva.key"
        create_key_file(
            self.key, signer, b"", KeyOwner(signer.public, "officer", "Tosheva", "scc", "imt-4"), cost=CHEAP
        )
        self.typed: list[str] = []
        self.prompts: list[tuple[str, str]] = []
        self.sent: list[dict] = []
        self.refuse = False
        for module in (questions, asking, prompter):
            monkeypatch.setattr(module, "line", self.line)
        monkeypatch.setattr(TerminalPrompter, "is_present", lambda _self: True)
        monkeypatch.setattr(questions, "describe_prior_records", lambda *_: "")
        monkeypatch.setattr(questions, "suggested_answers", lambda *_: {})
        monkeypatch.setattr("node.app.subjects.prior_records.PriorCheck.notify", lambda *_, **__: [])
        monkeypatch.setattr("node.app.writing.rules.operation.OperationRules.follow_up", lambda *_: [])
        monkeypatch.setattr("node.app.writing.rules.seizure.SeizureRules.complete", lambda _self, changes: changes)
        monkeypatch.setattr("node.app.subjects.prior_records.has_sealed_entries", lambda _session: False)
        monkeypatch.setattr("node.app.writing.path.sign_changes", self.write)

    def line(self, prompt: str, typed: str = "") -> str:
        self.prompts.append((prompt, typed))
        if not self.typed:
            if "Is this right?" in prompt:
                return ""
            raise KeyboardInterrupt
        said = self.typed.pop(0)
        return typed if said == "KEEP" else said

    def write(self, _session, changes, _before_submit=None, **_options):
        if self.refuse:
            raise BusyError("the node does not answer")
        self.sent += [change.fields for change in changes]
        return WriteResult((bytes(32),) * len(changes))

    def run(self, *typed: str, kind: str = "seizure", fields: tuple[str, ...] = ()) -> int:
        self.typed = list(typed)
        outcome = new.new(TerminalSession(command=kind, key_option=self.key), type_=kind, fields=list(fields), photo=[])
        return 0 if isinstance(outcome, WriteResult) and outcome.ids else outcome

    @property
    def drafts(self) -> Path:
        return self.key.with_name("tosheva.key.drafts")

    def open_drafts(self) -> list:
        return open_saved(self.drafts, self.key, SigningKey.from_seed(bytes(32)))


@pytest.fixture
def desk(tmp_path, monkeypatch):
    return Desk(tmp_path, monkeypatch)


@pytest.mark.medium
def test_answers_become_the_record(desk):
    assert desk.run(*SEIZURE, "") == 0
    (sent,) = desk.sent
    assert sent["seized_at"].endswith("T22:40:00+05:00")
    assert (sent["region"], sent["place"], sent["vehicles"]) == ("UZ-SU", "Sariosiyo posti", ["01A777BC"])
    assert sent["suspects"] == ["Aliyev Vali", "Karimov Olim"]
    assert [(item["substance"], item["amount"]) for item in sent["items"]] == [
        ("heroin", "24.35"), ("hashish", "3.2"), ("tramadol", "1200")]  # fmt: skip
    assert (sent["counting_agency"], sent["items"][0]["mass_g"]) == ("scc", "24350")
    assert not desk.drafts.exists()


@pytest.mark.parametrize("typed", range(1, len(SEIZURE)))
def test_whatever_was_typed_is_offered_again(desk, typed):
    assert desk.run(*SEIZURE[:typed]) == 130
    assert desk.drafts.stat().st_mode & 0o777 == 0o600
    kept = json.dumps(desk.open_drafts(), ensure_ascii=False)
    assert "22:40" not in desk.drafts.read_text()
    assert all(json.dumps(said, ensure_ascii=False) in kept for said in SEIZURE[1:typed] if said)
    assert ' 22:40"' in kept, "a time is kept with its day"
    assert desk.run("") == 130  # go on with it: what is not asked anew stands
    prompts = "".join(prompt for prompt, _typed in desk.prompts[typed + 1 :])
    assert "[Y/n]" in prompts


def test_line_about_which_more_was_asked_is_offered_again(desk):
    """`gashish` without a form: the question what it was is left with Ctrl-C."""
    before = SEIZURE[: SEIZURE.index("gashish 3,2 kg plant")]
    assert desk.run(*before, "gashish 3,2 kg") == 130
    asked = len(desk.prompts)
    assert desk.run("", "KEEP", "KEEP") == 130
    assert [typed for _prompt, typed in desk.prompts[asked + 1 :]][:2] == ["geroin 24,35 kg kukun", "gashish 3,2 kg"]


def test_draft_that_was_gone_on_with_is_sent_and_gone(desk):
    assert desk.run(*SEIZURE[:6]) == 130
    assert desk.run("", "KEEP", "KEEP", "", *SEIZURE[7:], "") == 0
    assert desk.sent[0]["suspects"] == ["Aliyev Vali", "Karimov Olim"]
    assert not desk.drafts.exists()


def test_what_could_not_be_sent_is_kept(desk):
    desk.refuse = True
    with pytest.raises(BusyError):
        desk.run(*SEIZURE, "")
    desk.refuse = False
    assert desk.run("", "") == 0
    assert len(desk.sent) == 1


def test_back_leads_to_the_answers_as_they_stand(desk):
    assert desk.run("22:40", "Denov", "<", "Sariosiyo posti", *["KEEP"] * 30) == 130
    assert ("Denov" in [typed for _prompt, typed in desk.prompts]) is True


def test_going_back_says_how_to_clear_the_line(desk, capsys):
    desk.run("22:40", "<")
    assert "Ctrl-U clears it" in capsys.readouterr().err


def test_a_single_option_is_not_called_a_range(desk, capsys):
    desk.typed = ["2", "1"]
    assert TerminalPrompter().choose("Which?", ["bag"]) == 0
    assert "the only choice is 1" in capsys.readouterr().err


def test_line_that_is_emptied_goes_and_the_others_stay(desk):
    assert desk.run(*SEIZURE, "<", "KEEP", "KEEP", "KEEP", "", "", "KEEP", "", *["KEEP"] * 3, *[""] * 4, "") == 0
    assert desk.sent[0]["suspects"] == ["Karimov Olim"]
    assert desk.sent[0]["vehicles"] == ["01A777BC"]
    assert len(desk.sent[0]["items"]) == 3


def test_mistake_is_asked_about_again_with_what_was_typed(desk, capsys):
    desk.run("22:40", "Denov", "01A777BC 2")
    assert "plate" in capsys.readouterr().err
    assert desk.prompts[-1][1] == "01A777BC 2"


def test_answer_that_is_no_choice_is_told_what_is(desk, capsys):
    desk.run("22:40", "Denov", "", "", "gashish 3,200 kg", "tramadol 1200 tabletka", "2")
    assert "'tramadol 1200 tabletka' is not one of the choices; type a number from 1 to 2" in capsys.readouterr().err


def test_draft_of_what_is_to_be_sealed_is_not_left_in_plain(desk, monkeypatch):
    monkeypatch.setattr("node.app.writing.protection.Protector.describe_readers", lambda *_: "Tosheva")
    monkeypatch.setattr("node.app.writing.protection.Protector.is_secret_from_node", lambda *_: False)
    assert desk.run(*SEIZURE[:8], fields=("handling.tlp=RED",)) == 130
    assert not desk.drafts.exists()


def test_who_will_read_is_said_before_the_signature(desk, capsys):
    assert desk.run(*SEIZURE) == 130
    assert (desk.prompts[-1][0].startswith("Sign and send?"), desk.sent) == (True, [])
    assert "Every agency will read it" in capsys.readouterr().err


def test_only_the_reading_is_confirmed_where_all_was_said(desk):
    example = ("region=UZ-SU", "seized_at=now", "items[0].substance=heroin", "items[0].form=powder",
               "items[0].amount=2", "items[0].unit=kg")  # fmt: skip
    assert desk.run(fields=example) == 0
    assert (desk.prompts, len(desk.sent)) == ([("Is this right? [Y/n] ", "")], 1)


def test_any_type_is_asked_for_by_its_schema(desk):
    assert desk.run("Aliyev Vali", "", "1985", "", "", "", "5", "UZZ", kind="person") == 130
    assert (desk.prompts[-1][0].startswith("Citizenship?"), desk.prompts[-1][1]) == (True, "UZZ")
    assert desk.run("", "5", "UZ", "", kind="person") == 0
    assert desk.sent == [{"names": [{"name": "Aliyev Vali"}], "date_of_birth": "1985", "citizenship": "UZ"}]


def test_parts_of_a_field_are_asked_for_one_by_one(desk):
    typed = ["search", "2026-03-14 22:00", "2026-03-15 06:00", "38.41", "67.96", "2000"]
    assert desk.run(*typed, "", "", kind="operation") == 0
    (sent,) = desk.sent
    assert sent["window"] == {"from": "2026-03-14T22:00:00+05:00", "to": "2026-03-15T06:00:00+05:00"}
    assert sent["area"] == {"point": {"latitude": "38.41", "longitude": "67.96"}, "radius_m": 2000}
    assert sent["lead_unit"] == "imt-4"


def test_operation_that_ends_before_it_begins_goes_back_to_the_summary(desk, capsys):
    typed = ["search", "2026-03-15 22:00", "2026-03-15 06:00", "38.41", "67.96", "2000"]
    assert desk.run(*typed, "", "", kind="operation") == 130
    assert (desk.prompts[-1][0].startswith("Sign and send?"), desk.sent) == (True, [])
    assert "ends before it begins" in capsys.readouterr().err


def test_one_enter_goes_on_after_a_refused_line(desk):
    desk.run("22:40", "Denov", "01A777BC", "white Nexia (old)", "")
    assert ["Another vehicle" in prompt for prompt, _typed in desk.prompts[-3:]] == [True, True, False]
    assert desk.prompts[-1][0].startswith("People?")


def test_enter_does_not_make_hashish_a_plant(desk):
    assert desk.run("22:40", "Denov", "", "", "hashish 400 g", *[""] * 5) == 0
    assert desk.sent[0]["items"][0]["form"] == "unspecified"


def test_a_number_that_was_misread_is_asked_about_again_when_it_is_typed_again(desk):
    typed = "geroin 2,410 g kukun"
    assert desk.run("22:40", "Denov", "", "", typed, "1", "", "", "", "3", typed, "2", "") == 0
    assert desk.sent[0]["items"][0]["mass_g"] == "2410"


@pytest.mark.parametrize("code", ["en", "ru", "uz"])
def test_no_question_is_a_format_and_none_is_asked_twice(code):
    i18n.use(code)
    for name in type_names():
        titles = [i18n._(question.title) for question in questions_of(name, 0)]
        assert len(set(titles)) == len(titles), name
        assert [title for title in titles if re.search(r"ISO|E\.164|_|\d", title)] == []


def test_editor_comes_back_with_the_mistake_marked(desk, monkeypatch, tmp_path):
    """What is no JSON, or does not fit the type, is not lost."""
    texts = ['{"title": "Termiz",}', '{"title": "Termiz", "deadline": "soon"}', '{"title": "Termiz"}']
    seen = []

    def edit(before):
        seen.append(before)
        return texts[len(seen) - 1]

    monkeypatch.setattr(Typed, "edit", lambda _self, before: edit(before))
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True, raising=False)
    session = TerminalSession(command="add", key_option=desk.key)
    assert add._edit_until_valid(session, "case", {"title": ""}, Typed(tmp_path / "case")) == {"title": "Termiz"}
    assert "not valid JSON" in seen[1]
    assert '"title": "Termiz",}' in seen[1]
    assert ">>> deadline" in seen[2]
    assert '"deadline": "soon"' in seen[2]


@pytest.mark.parametrize(
    ("typed", "words"),
    [(["sei"], ["seizure"]), (["evidence", ""], ["give", "take", "withdraw", "decline", "result", "record", "list"]),
     (["seizure", "pl"], ["place="]),
     (["new", "per"], ["person"]), (["find", "--li"], ["--limit"]), (["nothing", "x"], []),
     (["hamkor", "sei"], ["seizure"]), (["find", "ask", "s"], []), (["nothing", "ask", "s"], [])],
)  # fmt: skip
def test_shell_completes_what_is_typed(typed, words, capsys):
    assert main(["completion", "words", "--", *typed]) == int(not words)
    assert capsys.readouterr().out.split() == words


@pytest.mark.parametrize("typed", ["geroin 2 kg", "opiy 5 g, gashish 1 kg", "01 A 777 BC", "90 123 45 67", "?", "x"])
def test_what_is_no_person_is_asked_for_again(desk, typed):
    assert desk.run("22:40", "Denov", "", typed) == 130
    assert (desk.prompts[-1][0].startswith("People?"), desk.prompts[-1][1]) == (True, typed)


@pytest.mark.parametrize(
    "name", ["Li 1985", "O‘g‘il", "the driver", "Гашишев 1985 г.", "Ali, driver of 01A777BC", "王伟"]
)
def test_unusual_names_are_accepted(desk, name):
    assert desk.run("22:40", "Denov", "", name, "", *SEIZURE[7:], "") == 0
    assert desk.sent[0]["suspects"] == [name]


def test_yes_is_not_the_name_of_another_person(desk):
    assert desk.run(*SEIZURE[:5], "yes", *SEIZURE[5:], "") == 0
    assert desk.sent[0]["suspects"] == ["Aliyev Vali", "Karimov Olim"]


def test_back_leads_to_the_line_before(desk):
    assert desk.run(*SEIZURE[:6], "<", "<", "Aliyev Ali", "KEEP", *SEIZURE[6:], "") == 0
    assert [typed for _prompt, typed in desk.prompts[7:10]] == ["Karimov Olim", "Aliyev Vali", "Karimov Olim"]
    assert (desk.sent[0]["suspects"], desk.sent[0]["vehicles"]) == (["Aliyev Ali", "Karimov Olim"], ["01A777BC"])


def test_back_skips_what_the_command_line_has_answered(desk):
    desk.run("22:40", "<", fields=("region=UZ-SU",))
    assert desk.prompts[-1][1].endswith(" 22:40")


def test_now_is_when_it_is_typed_also_in_a_draft(desk: Desk, monkeypatch: pytest.MonkeyPatch) -> None:
    hour_ms = 3_600_000
    began_ms = wall_ms() // hour_ms * hour_ms - 9 * hour_ms + 60_000
    monkeypatch.setattr("node.cli.commands.write.form.wall_ms", lambda: began_ms)
    monkeypatch.setattr(questions, "wall_ms", lambda: began_ms + hour_ms)
    desk.run("now", "Termiz")
    [draft] = desk.open_drafts()
    assert draft["lines"]["seized_at"] == [written(began_ms + hour_ms)]
    monkeypatch.setattr(questions, "wall_ms", lambda: began_ms + 3 * hour_ms)
    desk.run("y", "<", "<", "now", "KEEP", "", "", "opium 3 kg powder", "", "", "", "")
    assert time_text(desk.sent[0]["seized_at"]) == written(began_ms + 3 * hour_ms)


@pytest.mark.parametrize("type_name", type_names())
def test_spelt_out_time_means_the_same_a_year_later(type_name: str) -> None:
    now_ms = wall_ms() // 60_000 * 60_000
    for question in (question for question in questions_of(type_name, 0) if question.as_of):
        understood = {}
        for text in ("now", "today", "kecha", "22:40", "вчера 23:47", "2 days", "tomorrow", "1984"):
            with suppress(UsageError):
                understood[text] = question.as_of(now_ms).read(text)
        assert understood, question.name
        for text, value in understood.items():
            assert question.as_of(now_ms + 400 * 86_400_000).read(question.line_for(text, value)) == value, text


def test_draft_of_an_earlier_release_opens_and_is_encrypted_at_once(desk):
    assert desk.run(*SEIZURE[:2]) == 130
    [draft] = desk.open_drafts()
    desk.drafts.write_text(json.dumps({str(wall_ms()): draft}))
    assert desk.run("n", "n") == 130
    assert "Sariosiyo" not in desk.drafts.read_text()
    assert desk.open_drafts() == [draft]
