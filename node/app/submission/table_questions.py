"""Collects what an import would ask about rows and values, so that one screen can ask it all before signing."""

from collections.abc import Mapping, Sequence
from hashlib import sha256
from typing import NamedTuple

from node.app.tables.cell_question import CellQuestion
from node.text.prompter import Unattended


class TableQuestion(NamedTuple):
    key: str
    text: CellQuestion
    options: Sequence[str]
    answer: int | None


def key_of_question(question: str, options: Sequence[str], lines: Sequence[str] = ()) -> str:
    """Return the name under which an answer is kept. It fits only this very question, under these `lines`."""
    return sha256(repr(([*lines], str(question), [*options])).encode()).hexdigest()[:16]


class QuestionCollector(Unattended):
    """Gives the answers that are known. It takes the first option of any other question, only to reach the next."""

    def __init__(self, answers: Mapping[str, int]) -> None:
        super().__init__()
        self._answers = answers
        self.questions: dict[str, TableQuestion] = {}

    def is_present(self) -> bool:
        return True

    def choose(self, question: str, options: Sequence[str]) -> int:
        key = key_of_question(question, options)
        placed = question if isinstance(question, CellQuestion) else CellQuestion(question)
        self.questions.setdefault(key, TableQuestion(key, placed, [*options], self._answers.get(key)))
        return self._answers.get(key, 0)
