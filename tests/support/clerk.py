"""A person at a terminal who answers the questions of an import."""

from collections.abc import Sequence
from contextlib import AbstractContextManager

from node.app.core.interaction import OtherAnswerError
from node.cli.terminal.checklist import work_through
from tests.support.sealed_town import Person, prompted


class Clerk(Person):
    """Gives its answers in order: the start of an option, or yes and no."""

    def __init__(self, answers: Sequence[str]) -> None:
        self.answers, self.questions = list(answers), list[str]()

    def choose(self, question: str, options: Sequence[str]) -> int:
        self.questions.append(question)
        answer = self.answers.pop(0)
        return next(at for at, option in enumerate(options) if option.startswith(answer))

    def agree(self, question: str, *, default: bool) -> bool:
        self.questions.append(question)
        answer = self.answers.pop(0)
        if answer == "+":
            raise OtherAnswerError
        return answer == "yes"


class Typist(Clerk):
    """Also works through a checklist, with the lines that somebody types at a terminal. "" is Enter."""

    def check(self, checklist):
        self.checklist = checklist
        return work_through(self, checklist)

    def ask_text(self, question, initial=""):
        self.questions.append(question)
        return self.answers.pop(0)


def saying(*answers: str) -> AbstractContextManager[list[str]]:
    return prompted(Clerk(answers))
