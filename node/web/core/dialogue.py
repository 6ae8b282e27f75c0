"""The page's `Prompter`: it collects an action's notices, and answers its questions from the submitted form.

At a question that has no answer yet, the action stops and the page shows buttons. The browser then sends the form again
with the answer, and the action runs from its start, so nothing waits between two requests. An answer counts only for
the exact text that was shown: if the readers of a sealed record change meanwhile, the officer is asked again.

The questions of a plan are all in one dialog, its review. Until that is signed, each offer has its usual answer or the
one that is ticked. Ticking another runs the action again, so that the review always shows what would be signed.
"""

from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from node.app.core.interaction import OtherAnswerError, Unranked, YesOrNo
from node.app.submission.table_questions import key_of_question
from node.text.checklist import Checklist, ChecklistRow
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import Prompter
from node.text.review import Review, ReviewQuestion


class UnansweredError(Exception):
    """Stops an action at a question. It is not a HamkorError, because actions catch those.

    `options` maps the token to send back to each option's label. `lines` are the notices that precede the question.
    `likeliest` is the index of the option that Enter selects. If the answer is a text, `field` names its input, which
    starts out holding `initial`.
    """

    def __init__(
        self,
        question: str,
        options: dict[str, str],
        lines: list[str],
        likeliest: int | None,
        *,
        field: str = "",
        initial: str = "",
    ) -> None:
        super().__init__(question)
        self.question = question
        self.options = options
        self.lines = lines
        self.likeliest = likeliest
        self.kinds: dict[str, str] = {}  # "summary" or "problem" for those lines that stand out
        self.field = field
        self.initial = initial


class OpenOffer(NamedTuple):
    """A question on which a plan depends, and the answer with which it was made."""

    field: str  # of the form, which has "1" for yes
    question: str
    yes: str
    no: str
    is_accepted: bool


class OpenChecklist(NamedTuple):
    """A checklist on which a plan depends. The form has FIELD.N with the text of each row, and FIELD.N.tick."""

    field: str
    checklist: Checklist


class UnreviewedError(UnansweredError):
    """Stops an action at its review. `ticks` has the risks that need a tick, by their tokens."""

    def __init__(
        self,
        review: Review,
        notices: Sequence[Notice],
        offers: Sequence[OpenOffer],
        checklists: Sequence[OpenChecklist] = (),
    ) -> None:
        last = review.questions[-1] if review.confirmation or len(review.risks) == 1 else None
        question = last.text if last else YesOrNo(_("Is this right?"), _("Sign it as shown"))
        self.review, self.notices, self.offers, self.checklists = review, notices, offers, checklists
        self.last_warning = last.warning if last else None  # its question is the dialog's own
        self.ticks = {_name_risk(risk): risk for risk in review.risks if risk is not last}
        self.ticked: Container[str] = ()
        lines = [notice.text for notice in (*review.list_lines(), *notices)]
        lines += (risk.warning.text for risk in review.risks if risk.warning)
        # An answer that equals the tentative one makes no other plan.
        choices = [*map(repr, offers), *(repr(one.checklist.ticked) for one in checklists)]
        token = f"{key_of_question(question, choices, lines)}.0"
        is_usual = last is None or last.is_yes_usual
        label = question.yes if isinstance(question, YesOrNo) else _("Sign it as shown")
        super().__init__(question, {token: label}, lines, 0 if is_usual and not self.ticks else None)


def _name_risk(risk: ReviewQuestion) -> str:
    return f"{key_of_question(risk.text, (), [risk.warning.text if risk.warning else ''])}.0"


class PagePrompter(Prompter):
    """The officer in front of the page, who has no command line. Only a `Dialogue` can ask them anything."""

    can_type_commands = False

    def is_person(self) -> bool:
        return True


class Dialogue(PagePrompter):
    """The page's `Prompter`, for one run of an action.

    `tokens` are the buttons that were pressed so far. `texts` are the form's fields, among them the typed answers.
    """

    def __init__(self, tokens: Iterable[str] = (), texts: Mapping[str, str] | None = None) -> None:
        self._tokens = set(tokens)
        self._texts = dict(texts or {})
        self._text_questions = 0
        self._notices: list[Notice] = []
        self._offers: list[OpenOffer] = []
        self._checklists: list[OpenChecklist] = []
        self.table_answers: Mapping[str, int] = {}  # that were given on the screen, by `key_of_question`
        self.confirmed_notices: list[Notice] = []  # those that stood above the summary, as details of the outcome

    def take_notices(self) -> list[Notice]:
        """Return the notices that were given since the last call, each of one line."""
        notices, self._notices = self._notices, []
        return notices

    def take_lines(self) -> list[str]:
        """Return the texts of `take_notices`."""
        return [notice.text for notice in self.take_notices()]

    def is_present(self) -> bool:
        return True

    def notify(self, notice: Notice) -> None:
        lines = filter(None, map(str.strip, () if notice.is_cut_off else notice.text.splitlines()))
        self._notices += (replace(notice, text=line) for line in lines)

    def ask_text(self, question: str, initial: str = "") -> str:
        """Return the text that the form carries for this question; without one, stop and ask for it."""
        lines = self.take_lines()
        self._text_questions += 1  # a question that is asked again must not get the rejected answer again
        field = f":text.{key_of_question(question, [str(self._text_questions)], lines)}"
        if field not in self._texts:
            raise UnansweredError(question, {}, lines, None, field=field, initial=initial)
        return self._texts[field]

    def choose(self, question: str, options: Sequence[str]) -> int:
        if (answer := self.table_answers.get(key_of_question(question, options))) is not None:
            self._notices = [notice for notice in self._notices if notice.is_alarm]  # the others explained it
            return answer
        return self._answer(question, options, None if isinstance(options, Unranked) else 0)

    def agree(self, question: str, *, default: bool) -> bool:
        """A question that does not label its buttons confirms what is about to be signed."""
        labels = question if isinstance(question, YesOrNo) else YesOrNo(question, _("Sign it as shown"))
        options = [*filter(None, (labels.yes, labels.no, labels.other))]
        likeliest = 0 if default else None
        if labels.no and not default:
            likeliest = 1
        index = self._answer(question, options, likeliest)
        if options[index] == labels.other:
            raise OtherAnswerError
        return index == 0

    def offer(self, question: str, *, default: bool) -> bool:
        assert isinstance(question, YesOrNo), "both answers of an offer have a label"
        field = f":offer.{key_of_question(question, ())}"
        is_accepted = self._texts[field] == "1" if field in self._texts else default
        self._offers.append(OpenOffer(field, question, question.yes, question.no, is_accepted))
        return is_accepted

    def check(self, checklist: Checklist) -> Checklist:
        field, rows = f":checklist.{key_of_question(checklist.title, [*map(repr, checklist.rows)])}", [*checklist.rows]
        while f"{field}.{len(rows)}" in self._texts:
            rows.append(ChecklistRow("", is_ticked=True))
        for index, row in enumerate(rows):
            text, tick = self._texts.get(f"{field}.{index}", row.text), self._texts.get(f"{field}.{index}.tick")
            is_ticked = row.is_ticked if tick is None else tick == "1"
            rows[index] = ChecklistRow(text, is_ticked, row.note if text == row.text else "")
        while len(rows) > len(checklist.rows) and not rows[-1].text:  # the page always shows an empty one
            rows.pop()
        edited = checklist._replace(rows=rows)
        self._checklists.append(OpenChecklist(field, edited))
        return edited if edited.ticked or not edited.if_empty else checklist

    def has_open_offers(self) -> bool:
        return bool(self._offers) or any(one.checklist.needs_answer for one in self._checklists)

    def review(self, review: Review) -> bool:
        """Return if the form answers this very review. Raises UnreviewedError otherwise, and OtherAnswerError."""
        is_open, offers, checklists = self.has_open_offers(), self._offers, self._checklists
        self._offers, self._checklists = [], []
        if not (review.questions or is_open):
            return super().review(review)
        drawn = {notice.text for notice in review.list_lines()}
        notices = [*dict.fromkeys(notice for notice in self.take_notices() if notice.text not in drawn)]
        stop = UnreviewedError(review, notices, offers, checklists)
        [token] = stop.options
        if isinstance(stop.question, YesOrNo) and stop.question.other:
            other_token = f"{token.removesuffix('.0')}.1"
            stop.options[other_token] = stop.question.other
            if other_token in self._tokens:
                self._offers, self._checklists, self._notices = offers, checklists, notices
                raise OtherAnswerError
        if not (self._tokens.issuperset([token, *stop.ticks]) and all(one.checklist.is_complete for one in checklists)):
            stop.ticked = self._tokens
            raise stop
        if review.confirmation is not None:
            self.confirmed_notices += (replace(notice, is_detail=True) for notice in notices)
        return True

    def _answer(self, question: str, options: Sequence[str], likeliest: int | None) -> int:
        """Return the index of the option whose button was pressed. Raises UnansweredError if none was."""
        notices = self.take_notices()
        lines = [notice.text for notice in notices]
        digest = key_of_question(question, options, lines)
        tokens = {f"{digest}.{index}": option for index, option in enumerate(options)}
        for index, token in enumerate(tokens):
            if token in self._tokens:
                return index
        unanswered = UnansweredError(question, tokens, lines, likeliest)
        unanswered.kinds = {notice.text: "problem" for notice in notices if notice.is_alarm}
        unanswered.kinds |= {notice.text: "summary" for notice in notices if notice.kind == "summary"}
        raise unanswered
