"""Settles, before anything is signed, what becomes of the changed and gone rows of a plan."""

from collections.abc import Sequence
from typing import Final

from node.app.core.interaction import Unranked, choose, notify
from node.app.tables.importing.options import PlannedRow
from node.app.tables.importing.plan import ImportPlan
from node.app.tables.importing.planned_rows import ROWS_SHOWN, describe_row
from node.app.tables.importing.preview import ImportPreview
from node.text.i18n import _

_REGISTERS_OFFERED: Final = 15


def ask_for_decisions(plan: ImportPlan, preview: ImportPreview) -> str | None:
    """Ask a person what the command line has left open.

    Return the name of another register if they choose one, or "" for a new one. The plan is then of no use.
    """
    options, overlap = plan.options, plan.register.overlap
    if overlap is not None and overlap.shared < overlap.size and options.register is None:
        question = _("Is this table the next edition of «{name}»?").format(name=overlap.name)
        if choose(question, [_("no: it is a table of its own, and ends nothing"), _("yes")]):
            return overlap.name
    if plan.corrections and not plan.breaks_off and options.corrects is None and not options.source:
        question = _("Rows that have changed: {count}.").format(count=len(plan.corrections))
        answers = {_("correct their records"): True, _("leave the records as they are"): False}
        if (answer := _ask(plan, question, answers, preview.changes)) is None:
            return _ask_for_register(plan)
        plan.corrects = answer
    if plan.gone and options.ends is None and not options.whole:
        question = _("Rows that are gone: {count}.").format(count=len(plan.gone))
        answers = {_("keep their records"): False, _("retract their records"): True}
        if options.type == "alert":
            answers = {_("end their alerts"): True, _("keep them wanted"): False}
        if (answer := _ask(plan, question, answers, preview.gone)) is None:
            return _ask_for_register(plan)
        plan.ends, plan.keeps_on_purpose = answer, not answer
    return None


def _ask(plan: ImportPlan, question: str, answers: dict[str, bool], rows: Sequence[PlannedRow]) -> bool | None:
    """Return the meaning of an answer, of which Enter gives the first; None if the register is the wrong one."""
    show_all, other_register = _("show them all"), _("this table is not an edition of that register")
    options = [*answers, *[show_all] * (len(rows) > ROWS_SHOWN)]
    options += [other_register] * (bool(plan.register.members) and not plan.options.source)
    while (answer := options[choose(question, options)]) == show_all:
        for row in rows:
            notify(describe_row(row))
    return answers.get(answer)


def _ask_for_register(plan: ImportPlan) -> str:
    others = [name for name in plan.register.others if name != plan.register.name][:_REGISTERS_OFFERED]
    choice = choose(_("Which register is it?"), Unranked([_("a new one"), *others])) if others else 0
    return ["", *others][choice]
