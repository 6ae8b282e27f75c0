"""Accept or decline other agencies' proposals, and settle conflicts."""

from keys.errors import UsageError
from keys.translatable import told
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.records.write import target_of, write_changes, write_step
from protocol.codec import Value


def accept(session: Session, *, id_: str, decline: str | None) -> WriteResult:
    """`accept`: make a proposal count, or decline it."""
    target = target_of(session, id_, content=True)
    chosen = [op for op in target.proposals if op == target.named] or list(target.proposals)
    if not chosen:
        raise UsageError("{id} has no open proposals", id=id_)
    if len(chosen) > 1:
        ids = ", ".join(op[:10] for op in chosen)
        raise UsageError("{id} has several proposals; name one of: {ids}", id=id_, ids=ids)
    if session.key[1].agency != target.agency:
        raise UsageError("only officers of {agency}, whose record it is, answer proposals", agency=target.agency)
    proposal = chosen[0]
    if decline is not None:
        fields: dict[str, Value] = {"proposal": proposal, **({"reason": decline} if decline else {})}
        return write_step(session, target, "decline", fields, target.refs([], proposal))
    changed = target.proposals[proposal]["set"]
    if not changed:  # to retract it
        raise UsageError(
            "this proposes to take the record back", hint=told("do so with hamkor retract, or use --decline")
        )
    return write_changes(session, target, "accept", changed, proposal)


def settle(session: Session, *, id_: str, take: list[str]) -> WriteResult:
    """`conflicts ID --take FIELD=N`: settle a conflict by choosing one of its values."""
    target = target_of(session, id_, content=True)
    changed: dict[str, Value] = {}
    for choice in take:
        name, _equals, number = choice.partition("=")
        values = target.conflicting.get(name, ())
        if not number.isdigit() or not 1 <= int(number) <= len(values):
            known = ", ".join(f"{field}=1..{len(found)}" for field, found in target.conflicting.items())
            raise UsageError("{choice} names no value; the choices are: {known}", choice=choice, known=known or "-")
        changed[name] = values[int(number) - 1][1]
    return write_changes(session, target, "amend", changed)
