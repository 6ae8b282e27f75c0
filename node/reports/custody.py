"""Words the chain of custody in the proof of an exhibit, for its page and for `hamkor verify`.

No text that an officer has signed can begin a line of its own here, where it could pass for a finding.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal
from itertools import islice
from operator import attrgetter, itemgetter
from typing import Any, Final, NamedTuple

from ledger.proof import signers
from ledger.records.custody_alarms import CHANGED
from ledger.records.exhibit_accounts import CAME_BACK, GONE
from ledger.records.exhibits import GIVEN_TWICE, NOT_HELD, RECLAIMED, compare_with_last
from ledger.records.field_values import decimal
from node.reports.html import when_of
from node.reports.proof_steps import step_name, step_text
from node.reports.signers import SHORT_ID_CHARS, Translate, who
from node.text.changes import caveat_text, describe_condition_correction, describe_uncertain_condition
from node.text.holder_statements import (
    DIFFERS_FROM_HANDOVER,
    IS_COPY,
    PRECEDES_RECEIPT,
    describe_difference,
    describe_timing,
    only_names_return,
)
from node.text.i18n import _, noted
from node.text.labels import (
    code_label,
    describe_account,
    describe_finding,
    describe_use,
    format_amount_for_reader,
    label,
    or_not_stated,
    value_text,
)
from node.text.uncounted import reason_text
from protocol.limits import TIME_MS_MAX

type _Row = Mapping[str, Any]
CUSTODY_TITLE: Final = noted("Chain of custody")
CUSTODY_APART_TITLE: Final = noted("Further steps in the chain of custody: signed, but not attested")
CUSTODY_LIMIT: Final = noted(
    "These are the signed handovers in this proof. To see who holds the exhibit, run on the whole ledger: hamkor "
    "evidence list"
)
NOT_ATTESTED: Final = noted("SIGNED, BUT NOT ATTESTED")
_ACTIONS: Final = {
    "": noted("registered it"),
    "give": noted("gave it to {to}"),
    "take": noted("signed for it"),
    "reclaim": noted("stated that it is still with that unit"),
    "recall": noted("WITHDREW the handover"),
    "reject": noted("DECLINED the handover"),
    "result": noted("stated a laboratory result"),
    "account": noted("recorded what happened to it"),
    "amend": noted("CORRECTED the record"),
    "accept": noted("CORRECTED the record"),
}
_OCCASIONS: Final = {
    "": noted("{value} at registration, signed by {who}"),
    "give": noted("{value} on handing over, signed by {who}"),
    "take": noted("{value} on receipt, signed by {who}"),
    "result": noted("{value} in a laboratory result, signed by {who}"),
    "account": noted("{value} in the holder's record, signed by {who}"),
    "amend": noted("{value} in a correction, signed by {who}"),
    "accept": noted("{value} in a correction, signed by {who}"),
}
_DOUBTS: Final = {
    GIVEN_TWICE: noted("GIVEN TWICE: in this proof, this unit hands it over more often than it receives it"),
    NOT_HELD: noted("NO RECEIPT: this proof does not show how it reached this unit"),
    RECLAIMED: noted("UNDONE: the unit for which it was given says that it still has it"),
}
_ORDER: Final = "order"
_GAPS: Final = {  # each completes the sentence in `summarise_limits`
    signers.OTHER_CERTIFICATE: noted("for which unit somebody signed who has had several certificates"),
    signers.TEAM: noted("which agencies belong to a joint team"),
    signers.ADDRESSEE: noted("whether a signer is the receiver that was named"),
    signers.STAND_IN: noted("whether it could be handed over on behalf of a dissolved unit"),
    _ORDER: noted("in which order some handovers came, and so whether seal and mass changed between them"),
}
_NOTES: Final = {  # by the finding that a row has
    "is_withdrawn": noted("WITHDRAWN by its signer's agency"),
    "is_copy": IS_COPY,
    "precedes_receipt": PRECEDES_RECEIPT,
    "may_differ": noted(
        "this differs from an earlier statement, and the proof cannot tell whether both are by a holder"
    ),
    "lacks_steps": noted("the signer refers to a change of the record that is not in this chain"),
    "depends_on_unattested": noted(
        "the attested steps alone cannot tell what this step means; see those that are not attested"
    ),
    "is_dated_early": noted("this is dated before the step that it follows, so one of the clocks was wrong"),
}
_PLAIN_STEPS: Final = ("", "give", "take")


class Sentence(NamedTuple):
    text: str
    is_alarm: bool = False


class ChainRow(NamedTuple):
    """One step of the chain, or a gap in it."""

    when: str  # this and the next are "" for a step that is only named
    who: str
    lines: list[str]  # what was done and stated
    alarms: list[str]  # each can be read without the row
    is_apart: bool = False  # it is not attested, or it repeats a row with what depends on steps that are not


def list_chain(view: _Row, _: Translate) -> list[ChainRow]:
    """Return a row for every step in the proof of an exhibit and for each gap, the attested ones first.

    The steps of custody are in their true order. Any other step, and a gap, is placed by its time.
    """
    rows = [(row["time_ms"], _describe_row(view, position, _)) for position, row in enumerate(view["custody"])]
    listed_ids = {row["id"] for row in (*view["custody"], *view["missing"])}
    others = [(step["time_ms"], _describe_other(step, _)) for step in view["steps"] if step["id"] not in listed_ids]
    for time_ms, row in sorted([*others, *_list_gaps(view, _)], key=itemgetter(0)):
        earlier = (
            index for index, (other_ms, other) in enumerate(rows, 1) if other_ms <= time_ms and not other.is_apart
        )
        rows.insert(len(rows) if row.is_apart else max(earlier, default=1), (time_ms, row))
    return sorted((row for _time_ms, row in rows), key=attrgetter("is_apart"))


def describe_outcome(view: _Row, chain: Sequence[ChainRow], _: Translate) -> list[Sentence]:
    """Return every alarm of a chain. Only a chain of plain handovers is said to have no difference."""
    if alarms := [alarm for row in chain for alarm in row.alarms]:
        return [Sentence(alarm, is_alarm=True) for alarm in alarms]
    if len(chain) == len(view["custody"]) and all(map(_is_plain, view["custody"])):
        return [Sentence(_("None. No difference was found between the seals and masses in the chain."))]
    return [Sentence(_("None. But the chain has statements that no program can judge, so read them below."))]


def _is_plain(row: _Row) -> bool:
    has_words = row["remark"] or describe_use(row) or row.get("alternatives") or row.get("may_differ")
    return row["step"] in _PLAIN_STEPS and not has_words


def describe_last_signers(view: _Row, _: Translate) -> list[str]:
    """Say who signed for the exhibit last, and what has become of it since."""
    rows = [*{row["id"]: row for row in view["custody"]}.values()]
    last_rows = [*{row["id"]: row for row in view["custody"] if row["is_last"]}.values()]
    lines = []
    for row in last_rows:
        text = _("{who}, on {time}") if row["step"] else _("{who}, who registered it on {time}")
        condition = _describe_condition(row) if row["id"] == rows[-1]["id"] else ""  # a later step may state another
        parts = (text.format(who=who(row, _), time=when_of(row["time_ms"])), condition)
        lines.append(_label_unattested("; ".join(filter(None, parts)) + ".", row, _))
    if sum(not row["is_apart"] for row in last_rows) > 1 or sum(row["is_apart"] for row in last_rows) > 1:
        lines.append(_("This proof cannot tell which of them was the last."))
    for row in rows:
        facts = {"to": value_text(row["to"] or "?"), "who": who(row, _), "time": when_of(row["time_ms"])}
        if text := _find_sequel(row):
            what = code_label("what", row.get("what") or "?")
            lines.append(_label_unattested(_(text).format(what=what, **facts), row, _))
    return _flatten(lines)


def _find_sequel(row: _Row) -> str:
    """Return the sentence for a step that says where the exhibit is after its last receipt, or ""."""
    if _is_unanswered(row):
        return noted("Handed over to {to} by {who} on {time}, with no signature of the receiver in this proof.")
    if any(map(row.get, ("is_withdrawn", "lacks_receipt", "precedes_receipt", "timing", "contradicts_handover"))):
        return ""
    if row.get("what") == CAME_BACK:
        return noted("After that, {who} signed for its return on {time}.")
    return noted("It is gone for good: {what}, as {who} states.") if row.get("what") in GONE else ""


def describe_limits(view: _Row, _: Translate) -> list[str]:
    """Return the one note on all that the proof cannot establish, if there is anything."""
    gaps = {row.get("gap") for row in view["custody"]}
    gaps.update(_ORDER for row in view["custody"] if row.get("is_order_open"))
    points = [_(text) for gap, text in _GAPS.items() if gap in gaps]
    text = _("This proof cannot show {points}. There it takes the signers at their word.")
    return [text.format(points="; ".join(points))] if points else []


def describe_omission(step: _Row, _: Translate) -> str:
    """Say why the maker of a proof has left a step out, and on whose order."""
    names = ", ".join(who(remover, _) for remover in step["removed_by"])
    return reason_text(step["reason"]) + (f"; {_('by order of {who}').format(who=names)}" if names else "")


# -- the rows -------------------------------------------------------------------------------------


def _list_gaps(view: _Row, _: Translate) -> Iterator[tuple[int, ChainRow]]:
    """Yield the time and the row of each step that may be one of custody, and whose text the proof lacks."""
    omitted = {step["id"]: step for step in view.get("omitted", ()) if step["may_be_custody"]}
    for step_id, step in ({step["id"]: step for step in view["missing"]} | omitted).items():
        if step_id in omitted:
            text = _("The step {id} of {time}, signed by {who}, is {reason}, as the maker of this page states.")
        elif "key" in step:
            text = _("The text of the step {id} of {time}, signed by {who}, is not in this proof.")
        else:
            text = _("A step names the step {id}, which is not in this proof.")
        time, signer = (when_of(step["time_ms"]), who(step, _)) if "time_ms" in step else ("", "")
        reason = describe_omission(step, _) if step_id in omitted else ""
        line = text.format(id=step_id[:SHORT_ID_CHARS], time=time, who=signer, reason=reason)
        alarm = f"{_('THE CHAIN MAY LACK STEPS, so other holders and differences are possible.')} {line}"
        yield step.get("time_ms", TIME_MS_MAX), ChainRow(time, signer, [_("a gap in the chain")], _flatten([alarm]))


def _describe_other(step: _Row, _: Translate) -> ChainRow:
    """Describe a step that does not move or weigh the exhibit, such as a comment, as the history does."""
    name = step_name(step, _) + (f" [{_(step['state'])}]" if step["state"] else "")
    text = "; ".join(filter(None, step_text(step, _).split("\n")))
    lines = [f"{name}: «{text}»" if text else name]
    if not step["is_attested"]:
        lines.append(_(NOT_ATTESTED))
    return ChainRow(when_of(step["time_ms"]), who(step, _), _flatten(lines), [], is_apart=not step["is_attested"])


def _describe_row(view: _Row, position: int, _: Translate) -> ChainRow:
    row = view["custody"][position]
    alarms = _list_differences(row, islice(view["custody"], position + 1, None), _)
    alarms += (_name_step(row, doubt, _) for doubt in _list_doubts(row, _))
    alarms = _flatten(_label_unattested(alarm, row, _) for alarm in alarms)
    lines = _flatten([*_list_statements(row, _), *_list_notes(row, _)])
    return ChainRow(when_of(row["time_ms"]), who(row, _), lines, alarms, row["is_apart"])


def _list_statements(row: _Row, _: Translate) -> list[str]:
    """Return lines on what the signer of one row did and stated."""
    if _only_ends_trip(row):
        return [_("ended the handover to somebody outside the network")]
    action = _(_ACTIONS[row["step"]]).format(to=value_text(row["to"] or "?"))
    if row["step"] == "give":
        details = [_("outside the network")] if row.get("is_return") else []
        action += f" ({', '.join([*details, _('handover {id}').format(id=row['id'][:7])])})"
    lines = [action, *([] if row["is_attested"] else [_(NOT_ATTESTED)])]
    if row["give"] and row["is_apart"]:
        lines.append(_("in answer to the handover {id}").format(id=row["give"][:7]))
    if row["step"] == "give" and row["for_unit"]:
        lines.append(_("on behalf of {unit}, as the signer states").format(unit=value_text(row["for_unit"])))
    if "corrected" in row:
        return lines + describe_condition_correction(row["replaced"], row["corrected"])
    describe = {"result": describe_finding, "account": describe_account}.get(row["step"], _describe_condition)
    remarks = [f"{label(name)}: «{value_text(row[name])}»" for name in ("reason", "remark") if row[name] is not None]
    return [*lines, describe(row), describe_use(row), *remarks]


def _list_notes(row: _Row, _: Translate) -> Iterator[str]:
    """Yield the findings on one row that are no alarm."""
    yield from describe_uncertain_condition(row.get("alternatives"), {**row})
    timing = row.get("timing")
    if timing and not row.get("is_copy") and (row["step"] == "result" or timing["signed"] != "before"):
        yield describe_timing(timing["signed"], timing["give"])
    if _is_unanswered(row):
        yield _("for its receiver, there is no signature in this proof")
    if row.get("has_any_take") and not row.get("is_taken"):
        yield _("NO ATTESTED STEP shows that somebody else signed for it")
    yield from (_(text) for finding, text in _NOTES.items() if row.get(finding))


def _list_differences(row: _Row, later_rows: Iterable[_Row], _: Translate) -> list[str]:
    """Return a sentence for each change at one step, with the old value and both people who signed."""
    lines = [_describe_difference(row, difference, _) for difference in row.get("differences", ())]
    if lines and _was_taken_back(row, later_rows):
        lines = [f"{line} {_('That handover was then withdrawn or declined.')}" for line in lines]
    if row.get("alarm") == CHANGED:
        changes = "; ".join(describe_condition_correction(row["replaced"], row["corrected"]))
        text = _("CORRECTED by {who} on {time}: {changes}")
        lines.append(text.format(who=who(row, _), time=when_of(row["time_ms"]), changes=changes))
    elif row.get("alarm"):
        lines.append(_name_step(row, caveat_text(row["alarm"]), _))
    if row.get("is_withdrawn"):
        lines = [f"{line} {_('That statement was then withdrawn.')}" for line in lines]
    return lines


def _list_doubts(row: _Row, _: Translate) -> Iterator[str]:
    if row.get("doubt"):
        yield _(_DOUBTS[row["doubt"]])
    if row.get("lacks_receipt"):
        yield _("NO RECEIPT: this proof does not show that the unit which states this has held the exhibit")
    if row.get("contradicts_handover"):
        yield _("RECORDED AS GONE, BUT ALSO HANDED ON")
    if row.get("differs_from_handover"):
        yield _(DIFFERS_FROM_HANDOVER)
    if row.get("overrides"):
        yield _("signed for, although the handover was withdrawn or declined; it counts all the same")
    if row.get("has_no_effect"):
        yield caveat_text("completes_nothing" if row["step"] == "take" else "no_effect")
    if row.get("lacks_give"):
        yield _("the handover that it answers is not in this chain")


def _describe_difference(row: _Row, difference: _Row, _: Translate) -> str:
    name, value = difference["field"], _format_value(difference["field"], row[difference["field"]])
    if name == "net_mass_g" and decimal(difference["compared"]) != decimal(row[name]):
        used_g = Decimal(difference["compared"]) - Decimal(row[name])
        value = _("{left} left and {used} accounted for").format(left=value, used=_format_value(name, f"{used_g:f}"))
    finding, earlier = describe_difference(name, difference["grams"]), _describe_earlier(difference, _)
    later = _(_OCCASIONS[row["step"]]).format(value=value, who=who(row, _))
    return _("{finding}: first {earlier}; then {later}.").format(finding=finding, earlier=earlier, later=later)


def _describe_earlier(difference: _Row, _: Translate) -> str:
    """Say who had stated which value before a difference. If the order is unknown, each that may be the last."""
    statements = (
        _(_OCCASIONS[step["step"]]).format(value=_format_value(difference["field"], step["value"]), who=who(step, _))
        for step in difference["earlier"]
    )
    return " / ".join(dict.fromkeys(statements))


def _was_taken_back(give: _Row, later_rows: Iterable[_Row]) -> bool:
    """Return whether a handover was called off, and the next one does not repeat its seal and mass."""
    next_give = next((row for row in later_rows if row["step"] == "give"), None)
    is_taken_back = bool(give.get("is_called_off")) and not give.get("is_return")
    return is_taken_back and (next_give is None or any(compare_with_last(give, next_give)))


def _only_ends_trip(row: _Row) -> bool:
    """Return whether a row is the `recall` that goes with a return, and has no reason of its own."""
    return row["step"] == "recall" and bool(row.get("is_return")) and only_names_return(row["reason"])


def _is_unanswered(row: _Row) -> bool:
    """Return whether a row is a `give` that no step in the proof completes or calls off."""
    is_settled = any(row.get(name) for name in ("is_taken", "has_any_take", "is_called_off"))
    return row["step"] == "give" and not is_settled and row.get("doubt") != RECLAIMED


def _name_step(row: _Row, finding: str, _: Translate) -> str:
    return f"{finding} ({when_of(row['time_ms'])}, {who(row, _)})."


def _label_unattested(line: str, row: _Row, _: Translate) -> str:
    return f"{line} [{_('rests on a step that is not attested')}]" if row["is_apart"] else line


def _flatten(lines: Iterable[str]) -> list[str]:
    return [" ".join(line.split()) for line in lines if line]


def _format_value(name: str, value: Any) -> str:
    return format_amount_for_reader(value_text(value), "g") if value and name == "net_mass_g" else or_not_stated(value)


def _describe_condition(row: _Row) -> str:
    seal = row["seal_no"] and _("seal {seal}").format(seal=value_text(row["seal_no"]))
    return ", ".join(filter(None, (seal, row["net_mass_g"] and _format_value("net_mass_g", row["net_mass_g"]))))
