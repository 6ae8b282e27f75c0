"""Lets a person at a terminal tick, edit and add the rows of a checklist."""

from typing import Final

from keys.patterns import LazyPattern
from node.app.core.interaction import Unranked
from node.text.checklist import Checklist, ChecklistRow
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import Prompter

_NUMBERS: Final = LazyPattern(r"\d{1,3}(?:[ ,]+\d{1,3})*")
_EDIT: Final = LazyPattern(r"(?s)(\d{1,3}) ?=\s*(.*)")
_ROW_CHARS_MIN: Final = 4  # so that a habitual «да» or "n" does not become a row
_BOXES: Final = {True: "[x]", False: "[ ]", None: "[?]"}


def work_through(prompter: Prompter, checklist: Checklist) -> Checklist:
    """Show a checklist until the person goes on, and then ask about each row that is still undecided."""
    rows = [*checklist.rows]
    while checklist.needs_answer:
        if checklist.may_add and (answer := _ask_for_change(prompter, checklist.title, rows)):
            _apply(prompter, rows, answer)
            continue
        for index, row in enumerate(rows):
            if row.is_ticked is None:
                options = Unranked((_("yes, it stays wanted"), _("no, take it out")))
                is_kept = prompter.choose(_("Is «{name}» still wanted?").format(name=row.text), options) == 0
                rows[index] = row._replace(is_ticked=is_kept)
        if checklist._replace(rows=rows).is_complete:
            break
        prompter.notify(Notice(checklist.if_empty, is_alarm=True))
    return checklist._replace(rows=rows)


def _ask_for_change(prompter: Prompter, title: str, rows: list[ChecklistRow]) -> str:
    prompter.notify(Notice(title))
    for number, row in enumerate(rows, 1):
        prompter.notify(Notice(f"  {number} {_BOXES[row.is_ticked]} {row.text}" + f" ({row.note})" * bool(row.note)))
    return prompter.ask_text(_("Enter goes on, 2 ticks or unticks that row, 2= edits it, and a text adds a row"))


def _apply(prompter: Prompter, rows: list[ChecklistRow], answer: str) -> None:
    """A phone such as 90 123 45 67 is a new row, since the list has no such numbers."""
    edit = _EDIT.fullmatch(answer)
    numbers = answer.replace(",", " ").split() if _NUMBERS.fullmatch(answer) else [edit[1]] if edit else []
    indexes = [int(number) - 1 for number in numbers]
    is_out_of_range = not all(0 <= index < len(rows) for index in indexes) and (edit or len(indexes) == 1)
    if is_out_of_range or (not indexes and len(answer) < _ROW_CHARS_MIN):
        message = _("{text} is not one of the choices; type a number from 1 to {count}")
        prompter.notify(Notice(message.format(text=repr(answer), count=len(rows)), is_alarm=True))
    elif edit:
        if text := edit[2] or prompter.ask_text(_("What is wanted?"), rows[indexes[0]].text):
            rows[indexes[0]] = ChecklistRow(text, is_ticked=True)
    elif indexes and all(0 <= index < len(rows) for index in indexes):
        for index in dict.fromkeys(indexes):
            rows[index] = rows[index]._replace(is_ticked=not rows[index].is_ticked)
    else:
        rows += (ChecklistRow(line.strip(), is_ticked=True) for line in answer.splitlines() if line.strip())
