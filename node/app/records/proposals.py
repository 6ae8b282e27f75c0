"""Accepts or declines other agencies' proposals, and settles conflicts."""

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.records.write import target_of, write_changes, write_step
from protocol.codec import Value


def accept(session: Session, *, id_: str, decline: str | None) -> WriteResult:
    """Accept a proposal, named by its own id or by its record's.

    If `decline` is not None, decline it for that reason.
    """
    target = target_of(session, id_, content=True)
    candidates = [op for op in target.proposals if op == target.named] or list(target.proposals)
    if not candidates:
        raise UsageError("{id} has no open proposals", id=id_)
    if len(candidates) > 1:
        ids = ", ".join(op[:10] for op in candidates)
        raise UsageError("{id} has several proposals; name one of: {ids}", id=id_, ids=ids)
    if session.key[1].agency != target.agency:
        raise UsageError("only officers of {agency}, whose record it is, answer proposals", agency=target.agency)
    proposal = candidates[0]
    if decline is not None:
        fields: dict[str, Value] = {"proposal": proposal, **({"reason": decline} if decline else {})}
        return write_step(session, target, "decline", fields, target.refs([], proposal))
    changed = target.proposals[proposal]["set"]
    if not changed:  # the proposal is to retract the record
        raise UsageError(
            "this proposes to take the record back", hint=translatable("do so with hamkor retract, or use --decline")
        )
    return write_changes(session, target, "accept", changed, proposal)


def settle(session: Session, *, id_: str, take: list[str]) -> WriteResult:
    """Settle conflicts by keeping one value of each field. Each choice in `take` is FIELD=N, counted from 1."""
    target = target_of(session, id_, content=True)
    changed: dict[str, Value] = {}
    for choice in take:
        name, _equals, number = choice.partition("=")
        values = target.conflicting.get(name, ())
        if not number.isdigit() or not 1 <= int(number) <= len(values):
            valid_choices = ", ".join(f"{field}=1..{len(versions)}" for field, versions in target.conflicting.items())
            raise UsageError(
                "{choice} names no value; the choices are: {known}", choice=choice, known=valid_choices or "-"
            )
        changed[name] = values[int(number) - 1][1]
    return write_changes(session, target, "amend", changed)
