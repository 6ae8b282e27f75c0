"""Handles the correction of a report from which its joint seizure is not counted, so that it reaches the figures."""

from collections.abc import Iterator, Mapping
from shlex import quote

from ledger.records.seized_items import FIGURE_FIELDS, without_calculated_mass
from node.api.calls.records import ShowAnswer
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, notify
from node.app.core.session import Session
from node.app.merging.three_way import ThreeWayMerge
from node.app.writing.change import RecordChange
from node.app.writing.joint_reports import describe_figures
from node.app.writing.read import read_correction
from node.app.writing.target import target_of
from node.text.changes import change_lines
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def not_counted_notice(change: RecordChange, counted: ShowAnswer) -> Notice:
    """Say that a correction does not change the figures, and how to make it in the report that counts."""
    text = _("The figures do not change: this joint seizure is counted from report {id} of {agency}, with {drugs}.")
    drugs = describe_figures([counted["fields"].get("items")])
    message = text.format(id=counted["short"], agency=counted["author"]["agency"], drugs=drugs)
    values = _carry_over(change, counted["fields"])
    if not values or not may_carry_over(change, counted):
        return Notice(message)
    command = " ".join(["hamkor fix", counted["short"], *map(quote, _list_assignments(counted["fields"], values))])
    return Notice(message, _("To propose the same correction there: {command}").format(command=command))


def may_carry_over(change: RecordChange, counted: ShowAnswer) -> bool:
    """Return whether the report that counts may be told of a correction. What is sealed or marked stays where it is."""
    is_secret = change.is_sealed or (change.target is not None and change.target.is_secret)
    return not is_secret and not counted.get("sealed") and not counted["marked"]


def offer_proposal(session: Session, change: RecordChange, counted: ShowAnswer) -> list[RecordChange]:
    """Show the same correction of the report that counts, and return it if the person wants to sign it too."""
    target = target_of(session, counted["id"], content=True)
    values = _carry_over(change, target.values)
    if not values or not values.keys().isdisjoint(target.conflicting):
        return []
    proposal = read_correction(session, target, values)
    shown_fields = {name: proposal.assigned[name] for name in FIGURE_FIELDS if name in proposal.assigned}
    for line in change_lines({name: target.values.get(name) for name in shown_fields}, shown_fields):
        notify(Notice(f"{counted['short']}: {line}"))
    if target.agency == session.key[1].agency:
        question = _("Correct report {id} in the same way?").format(id=counted["short"])
    else:
        question = _("Propose this correction to {agency}?").format(agency=target.agency)
    question = YesOrNo(question, _("Correct both reports"), _("Correct only this one"))
    return [proposal] if shown_fields and accepts(session, QuestionKind.OFFER, question, default=True) else []


def _carry_over(change: RecordChange, fields: Mapping[str, Value]) -> dict[str, Value]:
    """Return the values that another report would get from the same correction."""
    values: dict[str, Value] = {}
    for name in filter(change.alters, FIGURE_FIELDS):
        sides = (_stated(side.get(name)) for side in (change.before, change.after, fields))
        value = ThreeWayMerge(overrides=True).apply(name, *sides)
        if value and value != _stated(fields.get(name)):
            values[name] = value
    return values


def _stated(value: Value) -> Value:
    if not isinstance(value, list):
        return value
    return [without_calculated_mass(drug) if isinstance(drug, dict) else drug for drug in value]


def _list_assignments(fields: Mapping[str, Value], values: Mapping[str, Value]) -> Iterator[str]:
    """Yield the words of `hamkor fix` that set these values; none if it takes a form, because an item is removed."""
    old_items, new_items = fields.get("items"), values.get("items", [])
    if not isinstance(old_items, list) or not isinstance(new_items, list) or 0 < len(new_items) < len(old_items):
        return
    yield from (f"{name}={value}" for name, value in values.items() if name != "items")
    for index, drug in enumerate(new_items):
        old_drug = old_items[index] if index < len(old_items) else None
        for part, value in drug.items() if isinstance(drug, dict) else ():
            if not isinstance(old_drug, dict) or old_drug.get(part) != value:
                yield f"items[{index}].{part}={value}"
