"""Asks the questions of a form at a terminal: `hamkor seizure`, `hamkor new TYPE`, `hamkor fix ID`.

The first questions are asked in turn. Then a numbered summary lets the officer change or add any line. Each answer is
checked at once, and saved in a draft (`node/app/records/drafts.py`) until the record is signed. A sealed record has no
draft.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from keys.errors import HamkorError
from node.app.core.plain_text_rules import Readers
from node.app.forms.defaults import answer_menu, implied_answers, suggested_answers
from node.app.forms.prompts import code_explained
from node.app.forms.questions import Answers, Question, first_questions
from node.app.records.drafts import keep
from node.app.subjects.prior_records import describe_prior_records, named_in
from node.app.submission.answers import (
    add_implied_answers,
    describe_plate_words,
    move_plate_words,
    read_answer,
    split_line,
    split_units,
)
from node.cli.terminal.output import alarm, note, terminal_width
from node.cli.terminal.prompt import line, yes_or_no
from node.cli.terminal.session import TerminalSession
from node.cli.views.form_summary import show_summary
from node.system.clock import wall_ms
from node.text.formatting import fit, shorten_ids
from node.text.i18n import _, noted, translate
from node.text.labels import code_label
from node.text.targets import describe_target
from protocol.codec import Value

BACK: Final = "<"
_TAKE_OFFER: Final = "="
_TITLE_WIDTH: Final = 16  # characters
_ANSWER_CHARS_MIN: Final = 24  # with less room after a question, the answer gets a line of its own
_ANOTHER: Final = {
    "plate": noted("Another vehicle's plate?"),
    "name": noted("Another person?"),
    "phone": noted("Another phone?"),
    "names": noted("Another spelling of the name?"),
    "items": noted("Another drug?"),
    "photos": noted("Another file?"),
}


@dataclass(slots=True)
class _Progress:
    """How far the officer has come with the lines of one question."""

    old_lines: list[str]  # that were understood earlier, and are not parsed again
    old_values: list[Value]
    pending_lines: list[str]  # earlier ones that are still to be offered for editing
    lines: list[str] = field(default_factory=list)
    values: list[Value] = field(default_factory=list)
    rejected_text: str = ""  # the last reply, from its first part that was not understood

    @property
    def is_first_answer(self) -> bool:
        """Whether the question has no line yet, neither a new nor an earlier one."""
        return not self.lines and not self.old_lines

    @property
    def is_answered(self) -> bool:
        """Whether there is a line, and all of the last reply was understood."""
        return bool(self.lines) and not self.rejected_text

    def take_initial_text(self) -> str:
        """Return the text to offer for editing: what was not understood, or else the next earlier line."""
        if self.rejected_text:
            return self.rejected_text
        return self.pending_lines.pop(0) if self.pending_lines else ""

    def reopen_last_line(self, offered_line: str) -> None:
        """Offer the last accepted line again, and after it `offered_line`, which the officer has left unanswered."""
        last_line = self.lines.pop()
        self.old_lines.insert(0, last_line)
        self.old_values.insert(0, self.values.pop())
        self.pending_lines[:0] = filter(None, (last_line, offered_line))


def ask_all(
    session: TerminalSession,
    questions: Sequence[Question],
    answers: Answers,
    *,
    again: bool = False,
    readers: Readers = None,
) -> None:
    """Ask the unanswered questions, saving a draft after each. With `again`, ask all and offer the earlier answers."""
    index, has_shown_hint = 0, False
    offers = {} if again else suggested_answers(session, answers)
    while index < len(questions):
        question = questions[index]
        must_ask = not answers.is_given(question) and (
            again or _is_left_open(question, answers) or question.name not in answers.values
        )
        if must_ask and again and answers.lines.get(question.name) and not has_shown_hint:
            has_shown_hint = True
            note("  " + _("Edit the line, then press Enter. Ctrl-U clears it."))
        if must_ask and not _ask_question(session, question, answers, offers.get(question.name, ""), readers=readers):
            earlier = [at for at in range(index) if not answers.is_given(questions[at])]
            again, index = True, max(earlier, default=index)
            continue
        index += 1
        keep(session, answers, readers=readers)


def fill_in(
    session: TerminalSession, questions: Sequence[Question], answers: Answers, *, readers: Readers = None
) -> None:
    """Ask the first questions of a new record. Implied answers are not asked for, but only shown in the summary."""
    implied_names = implied_answers(session, answers).keys() - {"exhibit_no"}  # that is usually on the bag already
    first = [question for question in first_questions(answers.type, questions) if question.name not in implied_names]
    left_open = [question for question in questions if _is_left_open(question, answers) and question not in first]
    ask_all(session, [*first, *left_open], answers, readers=readers)
    add_implied_answers(session, questions, answers)
    move_plate_words(questions, answers)


def review(
    session: TerminalSession,
    questions: Sequence[Question],
    answers: Answers,
    below: Callable[[], None],
    *,
    is_new: bool = True,
    readers: Readers = None,
) -> None:
    """Show the summary and let the officer change its lines, until they want to sign.

    `below` prints what follows the summary.
    """
    targets: list[tuple[Question, int]] = []
    while True:
        targets = show_summary(questions, answers, with_given=is_new, numbered=targets)
        below()
        while True:
            reply = line(_("Sign and send? [Enter: yes, a number: change, Ctrl-C: later] ")).casefold()
            wants_to_sign = False if reply == BACK else yes_or_no(reply) if reply else True
            if wants_to_sign is not None or (reply.isdecimal() and 1 <= int(reply[:9]) <= len(targets)):
                break
            note("  " + _("type a number from 1 to {count}").format(count=len(targets)))
        if wants_to_sign:
            return
        region = implied_answers(session, answers).get("region")
        if wants_to_sign is None:
            _change_answer(session, *targets[int(reply) - 1], answers)
        else:
            ask_all(session, first_questions(answers.type, questions), answers, again=True, readers=readers)
        if (
            region
            and answers.values.get("region") == [region]
            and implied_answers(session, answers).get("region") != region
        ):
            answers.values.pop("region")  # it was implied by a place that has changed
            answers.lines.pop("region")
            add_implied_answers(session, [question for question in questions if question.name == "region"], answers)
        if is_new:
            add_implied_answers(session, questions, answers)
        move_plate_words(questions, answers)
        keep(session, answers, readers=readers)


def _change_answer(session: TerminalSession, question: Question, index: int, answers: Answers) -> None:
    """Let the officer edit the answer at `index` to a question. If that is past the last answer, let them add some."""
    name = question.name
    lines, values = answers.lines.get(name, []), answers.values.get(name, [])
    old_values = values[index : index + 1]
    # Not as it was typed: "2,410" typed once more would keep the reading that is to be corrected.
    initial_lines = lines[index : index + 1] if name == "record" else [question.show(value) for value in old_values]
    edited = Answers(answers.type, {name: initial_lines}, answers.values | {name: old_values}, kept=False)
    if old_values:
        note("  " + _("Edit the line, then press Enter. Ctrl-U clears it."))
    question = replace(question, needed=question.needed and values == old_values)
    if _ask_question(session, question, edited, "", once=bool(old_values)) and (
        edited.values[name] != old_values or question.about == "plate"
    ):
        answers.lines[name] = [*lines[:index], *edited.lines[name], *lines[index + 1 :]]
        answers.values[name] = [*values[:index], *edited.values[name], *values[index + 1 :]]


def _ask_question(
    session: TerminalSession,
    question: Question,
    answers: Answers,
    offer: str,
    *,
    readers: Readers = None,
    once: bool = False,
) -> bool:
    """Ask one question line by line, and store the answers. Return False if the officer wants the previous question.

    After the first line, going back leads to the line before. `offer` is the default answer. With
    `once`, stop after one line even if the question takes several.
    """
    old_lines, old_values = answers.lines.get(question.name, []), answers.values.get(question.name, [])
    progress = _Progress([*old_lines], [*old_values], _lines_to_review(question, answers))
    picks = answer_menu(session, question, answers)
    has_menu = _show_menu(question, picks)
    takes_one_line = once or not question.many
    while True:
        is_retry = bool(progress.rejected_text)
        initial_text = progress.take_initial_text()
        offered_line = "" if is_retry else initial_text
        hint = _format_hint(question, offer) if progress.is_first_answer else ""
        reply = _read_reply(question, progress, initial_text, hint, has_menu=has_menu)
        progress.rejected_text = ""

        if reply == BACK:
            if not progress.lines:
                return False
            progress.reopen_last_line(offered_line)
            answers.typed = ""
            note("  " + _("Edit the line, then press Enter. Ctrl-U clears it."))
            continue
        if _takes_offer(question, reply, offer, has_hint=bool(hint)):
            reply = offer
        says_yes = yes_or_no(reply) if question.many and reply not in progress.old_lines else None
        if says_yes:  # "Another person? yes"
            note("  " + _("Type the answer itself, or press Enter if there is none."))
            progress.pending_lines[:0] = filter(None, [offered_line])
            continue
        if says_yes is False:  # "Photos? no"
            reply = ""

        if reply:
            _take_reply(session, question, answers, progress, reply, picks=picks, readers=readers)
            if takes_one_line and progress.is_answered:
                break
        elif initial_text and _may_more_follow(question, progress, is_retry=is_retry, once=once):
            continue  # this line was deleted; the others stay
        elif progress.lines or not question.needed:
            break
        else:
            alarm("  " + _("this is required"))
    answers.lines[question.name], answers.values[question.name] = progress.lines, progress.values
    answers.close_question(question.name)
    return True


def _read_reply(question: Question, progress: _Progress, initial_text: str, hint: str, *, has_menu: bool) -> str:
    """Prompt for the next line of a question, with `initial_text` ready for editing, and return what was typed."""
    is_further_line = bool(progress.lines) and initial_text == progress.rejected_text  # no earlier line is offered
    if is_further_line:
        prompt_text = _format_repeat_question(question)
    else:
        prompt_text = "" if has_menu else _format_title(question) + hint
    is_code = bool(question.allowed) and not progress.rejected_text
    return _read_line(prompt_text, code_label(question.name, initial_text) if is_code else initial_text)


def _takes_offer(question: Question, reply: str, offer: str, *, has_hint: bool) -> bool:
    """Return whether a reply takes the default: "=" does, and so does Enter where a required question shows it."""
    if not reply:
        return has_hint and question.needed
    return reply == _TAKE_OFFER and bool(offer)


def _may_more_follow(question: Question, progress: _Progress, *, is_retry: bool, once: bool) -> bool:
    """Return whether the question goes on after the officer has cleared the text that was offered."""
    if not question.many:
        return False
    return bool(progress.pending_lines) or not (is_retry or once)


def _take_reply(
    session: TerminalSession,
    question: Question,
    answers: Answers,
    progress: _Progress,
    reply: str,
    *,
    picks: Sequence[tuple[str, str]],
    readers: Readers,
) -> None:
    """Add the answers in a reply to `progress`, up to the first one that is not understood."""
    old_lines, old_values = progress.old_lines, progress.old_values
    answers.unfinished, answers.typed = question.name, reply  # save it: splitting may ask a question
    try:
        parts = split_units(session, answers.type, question, _split_reply(question, reply, old_lines, picks))
    except HamkorError as error:
        _print_rejection(error)
        progress.rejected_text = reply
        return
    for index, part in enumerate(parts):
        answers.unfinished, answers.typed = question.name, "; ".join(parts[index:])  # parsing may ask a question
        is_unchanged = part in old_lines
        try:
            if is_unchanged:
                value = old_values[old_lines.index(part)]
            else:
                value = read_answer(session, answers.type, question, part, old_values, typed_ms=wall_ms())
        except HamkorError as error:
            _print_rejection(error)
            progress.rejected_text = "; ".join(parts[index:])  # keep the rest of the line too
            return
        if question.allowed:
            progress.lines.append(str(value))
        elif picks:
            progress.lines.append(shorten_ids(part))
        else:
            progress.lines.append(question.line_for(part, value))
        progress.values.append(value)
        if question.many:  # save each line at once, with the earlier ones that are still to be reviewed
            unreviewed = [old_line for old_line in progress.pending_lines if old_line in old_lines]
            unreviewed_values = [old_values[old_lines.index(old_line)] for old_line in unreviewed]
            answers.lines[question.name] = [*progress.lines, *unreviewed]
            answers.values[question.name] = [*progress.values, *unreviewed_values]
            answers.typed = "; ".join(parts[index + 1 :])
            keep(session, answers, readers=readers)
        typed_text = reply if picks else part
        _print_understood(session, question, answers, value, typed_text, picks=picks, is_new=not is_unchanged)


def _lines_to_review(question: Question, answers: Answers) -> list[str]:
    """Return the earlier lines of a question, followed by the one at which the officer stopped, if any."""
    return [*answers.lines.get(question.name, []), *answers.not_understood(question.name)]


def _is_left_open(question: Question, answers: Answers) -> bool:
    return question.name == answers.unfinished or question.name in answers.open_texts


def _split_reply(
    question: Question, reply: str, old_lines: Sequence[str], picks: Sequence[tuple[str, str]]
) -> list[str]:
    """Split a reply into its answers, with menu numbers resolved. An unchanged earlier line is not split again."""
    parts = [reply] if reply in old_lines else split_line(question, reply)
    return [_resolve_pick(part, picks) for part in parts if part]


def _print_rejection(error: HamkorError) -> None:
    alarm("  " + translate(error.told))
    note("  " + _("Edit the line, then press Enter. Ctrl-U clears it."))


def _format_title(question: Question) -> str:
    example = f" ({_('such as: {example}').format(example=question.example)})" if question.example else ""
    return _(question.title) + example


def _format_repeat_question(question: Question) -> str:
    """Return the prompt for a further answer to the same question."""
    template = _ANOTHER.get(question.name) or _ANOTHER.get(question.about)
    return f"  {_(template) if template else _('Another?')} {_('(Enter: no)')}"


def _read_line(question_text: str, initial_text: str) -> str:
    """Read a line after a question. A long question is printed on a line of its own, so that it is never cut."""
    if len(question_text) > terminal_width() - _ANSWER_CHARS_MIN:
        note(question_text)
        question_text = ""
    return line(f"{question_text:<{_TITLE_WIDTH}} > " if question_text else "  > ", initial_text)


def _show_menu(question: Question, picks: Sequence[tuple[str, str]]) -> bool:
    """Print a question with its numbered answers. Return False, and print nothing, if it has none."""
    texts = [code_explained(question.name, code) for code in question.allowed.split()] or [
        text for _answer, text in picks
    ]
    if question.name == "record":
        texts = [fit(text, terminal_width() - 8) for text in texts]
    if texts:
        note(_format_title(question) + (" " + _("(choose a number, or type your own answer)") if picks else ""))
    for number, text in enumerate(texts, 1):
        is_keyed = text[1:4] == " – "  # a grade is picked by its own letter or digit
        note(f"   {text}" if is_keyed else f"{number:>4} {text}")
    return bool(texts)


def _resolve_pick(text: str, picks: Sequence[tuple[str, str]]) -> str:
    """Return the answer whose menu number `text` is, or else `text` itself."""
    return next((answer for number, (answer, _label) in enumerate(picks, 1) if text == str(number)), text)


def _format_hint(question: Question, offer: str) -> str:
    """Return the hint for a default: in [ ] if Enter takes it. An optional question's default is taken by "="."""
    if question.name == "record" and not offer:  # this is shown only if its menu has no seizure
        return " " + _("(its id; Enter: none)")
    if not offer:
        return ""
    return f" [{offer}]" if question.needed else " " + _("(type = for {value})").format(value=offer)


def _print_understood(
    session: TerminalSession,
    question: Question,
    answers: Answers,
    value: Value,
    typed_text: str,
    *,
    picks: Sequence[tuple[str, str]],
    is_new: bool,
) -> None:
    """Print the earlier records of a new plate, phone or name, or else the parsed value if it differs from the text."""
    text = shorten_ids(question.describe(value))
    if question.about and is_new:  # else a record that is corrected would find itself
        note("    " + describe_prior_records(session, question.about, text))
        session.writing.shown.update(name for _about, name in named_in({question.name: value}))
    elif (answers.type, question.name) == ("alert", "targets"):
        note("    = " + ". ".join(filter(None, describe_target(text))))
    elif question.name == "record" and (seizure := dict(picks).get(str(value))):
        note("    = " + fit(seizure, terminal_width() - 8))
    elif text != typed_text and question.name != "photos":
        note("    = " + text)
    if remark := describe_plate_words(answers.type, question, typed_text):
        note("    " + remark)
