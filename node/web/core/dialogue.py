"""The page's `Prompter`: it collects an action's notices, and answers its questions from the submitted form.

At a question that has no answer yet, the action stops and the page shows buttons. The browser then sends the form again
with the answer, and the action runs from its start, so nothing waits between two requests. An answer counts only for
the exact text that was shown: if the readers of a sealed record change meanwhile, the officer is asked again.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from node.app.core.interaction import OtherAnswerError, Unranked, YesOrNo
from node.app.submission.table_questions import key_of_question
from node.app.writing.summary import SUMMARY
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import Prompter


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

    def _answer(self, question: str, options: Sequence[str], likeliest: int | None) -> int:
        """Return the index of the option whose button was pressed. Raises UnansweredError if none was."""
        notices = self.take_notices()
        lines = [notice.text for notice in notices]
        digest = key_of_question(question, options, lines)
        tokens = {f"{digest}.{index}": option for index, option in enumerate(options)}
        for index, token in enumerate(tokens):
            if token in self._tokens:
                if any(notice.kind == SUMMARY for notice in notices):
                    self.confirmed_notices += (replace(one, is_detail=True) for one in notices if one.kind != SUMMARY)
                return index
        unanswered = UnansweredError(question, tokens, lines, likeliest)
        unanswered.kinds = {notice.text: "problem" for notice in notices if notice.is_alarm}
        unanswered.kinds |= {notice.text: SUMMARY for notice in notices if notice.kind == SUMMARY}
        raise unanswered
