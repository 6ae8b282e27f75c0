"""Keep or erase records that are due for review."""

from typing import Any

from keys.errors import UsageError
from ledger.records.document import REVIEWED
from ledger.search.language.moments import span
from ledger.search.reviews import MONTH_MS, day_of
from node.app.core.input_errors import misuse
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows
from node.app.records.write import Target, check, target_of, write_steps
from node.cli.terminal.output import note
from node.system.clock import wall_ms
from node.text.i18n import _
from protocol.body import encode_step
from protocol.codec import Value
from protocol.frame import Draft
from protocol.schema import step_problems


def keep(session: Session, *, until: str | None, ids: list[str], reason: str) -> WriteResult:
    """`review keep`: they are looked at again, and stay until the next time."""
    now_ms, agency = wall_ms(), session.key[1].agency
    until_ms = span("until", until, now_ms, "future")[0] if until else None
    if until_ms is not None and until_ms <= now_ms:
        raise UsageError("{day} is not in the future", day=until)
    targets = [target_of(session, known) for known in ids]
    for known, target in zip(ids, targets, strict=True):
        if target.agency != agency:
            raise UsageError("{id} is reviewed by {agency}, whose record it is", id=known, agency=target.agency or "–")
    plain: list[Draft] = []
    days = set()
    written = WriteResult()
    for target in targets:
        day = day_of(until_ms if until_ms is not None else now_ms + _months(session, target) * MONTH_MS)
        days.add(day)
        fields: dict[str, Value] = {"reason": reason, "review_at": day}
        check(step_problems(target.type, "review", fields), f"{target.type} review")
        with misuse():
            draft = ("step", encode_step(target.record, "review", fields), target.refs([REVIEWED]))
        if target.mine is None:
            plain.append(draft)
        else:
            written += write_steps(session, target, [draft])
    written += WriteResult(tuple(session.write("step", plain) if plain else ()))
    if not session.json:
        note(_("next review on {days}").format(days=", ".join(sorted(days))))
    return written


def _months(session: Session, target: Target) -> int:
    answer = answer_map(session.ask("review", agency=target.agency))
    return months_of(answer, target.agency, target.type)


def months_of(answer: dict[str, Value], agency: str, type_name: str) -> int:
    """The review term in months for an agency's records of a type, from a node's answer."""
    months: Any = answer["months"]
    said = {(row["agency"], row["type"]): int(row["months"]) for row in answer_rows(answer["said"])}
    return said.get((agency, type_name), int(months.get(type_name, months[""])))


def erase(session: Session, *, ids: list[str], reason: str) -> int:
    """`review erase`: as `erase`, on the ground that the time is over."""
    from node.app.records.erase import erase as let_go  # not above: most of what is reviewed stays

    return let_go(session, ground="expired", undo=False, void=None, ids=ids, reason=reason)
