"""Words the chain of custody in the proof of an exhibit, for its page and for `hamkor verify`.

No text that an officer has signed can begin a line of its own here, where it could pass for a finding.
"""

from collections.abc import Iterable, Iterator, Mapping
from decimal import Decimal
from itertools import islice
from typing import Any, Final

from ledger.proof import signers
from ledger.records.exhibit_accounts import CAME_BACK, GONE, may_reseal
from ledger.records.exhibits import GIVEN_TWICE, NOT_HELD, RECLAIMED, compare_with_last
from ledger.records.field_values import decimal
from ledger.records.holder_statements import LATER, UNKNOWN
from node.reports.html import when_of
from node.reports.signers import SHORT_ID_CHARS, Translate, who
from node.text.changes import caveat_text, describe_condition_correction, describe_uncertain_condition
from node.text.holder_statements import (
    DIFFERS_FROM_HANDOVER,
    PRECEDES_RECEIPT,
    describe_difference,
    describe_timing,
    only_names_return,
)
from node.text.i18n import noted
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

_Row = Mapping[str, Any]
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
_QUOTED: Final = {  # by step: the field that page 1 quotes, and the sentence
    "take": ("remark", noted("On signing for it, {who} remarked: «{text}»")),
    "reclaim": ("remark", noted("On reclaiming it, {who} remarked: «{text}»")),
    "reject": ("reason", noted("{who} declined it: «{text}»")),
    "recall": ("reason", noted("{who} withdrew a handover: «{text}»")),
}
_DEPENDS: Final = noted("the attested steps alone cannot tell what this step means; see those that are not attested")


# -- for a reader who stops at the first page -----------------------------------------------------


def summarise_last_signers(view: _Row, _: Translate) -> list[str]:
    """Say who signed for the exhibit last, and which handovers have no receiver's signature in the proof."""
    last_rows = [*{row["id"]: row for row in view["custody"] if row["is_last"]}.values()]
    lines = []
    for row in last_rows:
        text = _("{who}, on {time}") if row["step"] else _("{who}, who registered it on {time}")
        parts = (text.format(who=who(row, _), time=when_of(row["time_ms"])), _describe_condition(row))
        lines.append(_label_unattested("; ".join(filter(None, parts)) + ".", row, _))
    if sum(not row["is_apart"] for row in last_rows) > 1 or sum(row["is_apart"] for row in last_rows) > 1:
        lines.append(_("This proof cannot tell which of them was the last."))
    text = _("Handed over to {to} by {who} on {time}, with no signature of the receiver in this proof.")
    for row in {row["id"]: row for row in view["custody"] if _is_unanswered(row)}.values():
        line = text.format(to=value_text(row["to"] or "?"), who=who(row, _), time=when_of(row["time_ms"]))
        lines.append(_label_unattested(line, row, _))
    lines += _describe_later_returns(view, _)
    for row in _list_statement_rows(view, "account"):
        if row["what"] in GONE and not any(map(row.get, ("is_withdrawn", "lacks_receipt", "contradicts_handover"))):
            line = _("It is gone for good: {what}, as {who} states.").format(
                what=code_label("what", row["what"]), who=who(row, _)
            )
            lines.append(_label_unattested(line, row, _))
    return _flatten(lines)


def _describe_later_returns(view: _Row, _: Translate) -> Iterator[str]:
    """Yield a sentence for each return from outside the network since the last receipt."""
    text = _("After that, {who} signed for its return on {time}")
    for row in _list_statement_rows(view, "account"):
        if row["what"] == CAME_BACK and not any(
            map(row.get, ("is_withdrawn", "lacks_receipt", "precedes_receipt", "timing"))
        ):
            line = f"{text.format(who=who(row, _), time=when_of(row['time_ms']))}; {_describe_condition(row)}."
            yield _label_unattested(line, row, _)


def summarise_missing(view: _Row, _: Translate) -> list[str]:
    """Return sentences on the steps that may belong to the chain, and whose texts the proof does not have."""
    lines = []
    for step in view["missing"]:
        if "key" in step:
            text = _("The text of the step {id} of {time}, signed by {who}, is not in this proof.")
            lines.append(text.format(id=step["id"][:SHORT_ID_CHARS], time=when_of(step["time_ms"]), who=who(step, _)))
        else:
            lines.append(
                _("A step names the step {id}, which is not in this proof.").format(id=step["id"][:SHORT_ID_CHARS])
            )
    if lines or any(step["may_be_custody"] for step in view.get("omitted", ())):
        lines.insert(0, _("THE CHAIN MAY LACK STEPS, so other holders and differences are possible."))
    return lines


def summarise_differences(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each change of the seal or the mass, with its amount and both people who signed."""
    lines = []
    for position, row in enumerate(view["custody"]):
        difference_lines = [_describe_difference(row, difference, _) for difference in row.get("differences", ())]
        if difference_lines and _was_taken_back(row, islice(view["custody"], position + 1, None)):
            difference_lines = [
                f"{line} {_('That handover was then withdrawn or declined.')}" for line in difference_lines
            ]
        if row.get("is_withdrawn"):
            difference_lines = [f"{line} {_('That statement was then withdrawn.')}" for line in difference_lines]
        if row.get("differs_from_handover"):
            difference_lines.append(_name_step(row, _(DIFFERS_FROM_HANDOVER), _))
        if "corrected" in row:
            changes = "; ".join(describe_condition_correction(row["replaced"], row["corrected"]))
            text = _("CORRECTED by {who} on {time}: {changes}")
            difference_lines.append(text.format(who=who(row, _), time=when_of(row["time_ms"]), changes=changes))
        lines += [_label_unattested(line, row, _) for line in difference_lines]
    return _flatten(lines)


def summarise_remarks(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each remark on a receipt, each reason for ending a handover, and each holder's account."""
    lines = []
    for row in _merge_rows(view):
        name, text = _QUOTED.get(row["step"], ("", ""))
        if row["step"] == "account":
            lines.append(_quote_statement(row, describe_account(row), _))
        elif row["step"] == "give" and row.get("is_return"):
            trip = _("Handed over to {to}, outside the network, by {who} on {time}.")
            trip = trip.format(to=value_text(row["to"] or "?"), who=who(row, _), time=when_of(row["time_ms"]))
            lines.append(_label_unattested(trip, row, _))
        elif row.get(name) and not _only_ends_trip(row):
            lines.append(_label_unattested(_(text).format(who=who(row, _), text=value_text(row[name])), row, _))
    return _flatten(lines)


def summarise_new_seals(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each result or account that puts another seal on the exhibit, which is no alarm."""
    lines, last_seal = [], None
    text = _("The seal {old} was replaced by {new}, as {who} states.")
    for row in _merge_rows(view):
        seal = row.get("corrected", row).get("seal_no")
        is_late = (row.get("timing") or {}).get("signed") in (LATER, UNKNOWN)
        if not seal or is_late or any(map(row.get, ("is_withdrawn", "lacks_receipt", "has_no_effect"))):
            continue
        if may_reseal(row["step"], row) and compare_with_last({"seal_no": last_seal}, row)[1]:
            line = text.format(old=value_text(last_seal), new=value_text(seal), who=who(row, _))
            lines.append(_label_unattested(line, row, _))
        last_seal = seal
    return _flatten(lines)


def summarise_uses(view: _Row, _: Translate) -> list[str]:
    """Return a sentence with the total of the losses that their own statements account for, if there are any."""
    rows = [*{row["id"]: row for row in view["custody"] if row.get("accounted_g")}.values()]
    if not rows:
        return []
    total = format_amount_for_reader(f"{sum(Decimal(row['accounted_g']) for row in rows):f}", "g")
    parts = "; ".join(f"{format_amount_for_reader(row['accounted_g'], 'g')}, {who(row, _)}" for row in rows)
    line = _("Declared as sampled or used up: {total} in all ({parts}).").format(total=total, parts=parts)
    return _flatten([_label_unattested(line, max(rows, key=lambda row: row["is_apart"]), _)])


def summarise_uncertain(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each seal or mass that may have changed, depending on what the proof does not know."""
    rows = view["custody"]
    lines = [_name_step(row, line, _) for row in rows for line in _describe_alternatives(row)]
    lines += (_name_step(row, _(PRECEDES_RECEIPT), _) for row in rows if row.get("precedes_receipt"))
    text = _("this differs from an earlier statement, and the proof cannot tell whether both are by a holder")
    return _flatten([*lines, *(_name_step(row, text, _) for row in rows if row.get("may_differ"))])


def summarise_results(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each result of a laboratory, with what it declares as used up and when that was signed."""
    return _flatten(_quote_statement(row, describe_finding(row), _) for row in _list_statement_rows(view, "result"))


def summarise_doubts(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each break in the chain."""
    rows = view["custody"]
    lines = [_label_unattested(_name_step(row, doubt, _), row, _) for row in rows for doubt in _list_doubts(row, _)]
    return _flatten(dict.fromkeys(lines))


def summarise_limits(view: _Row, _: Translate) -> list[str]:
    """Return the one note on all that the proof cannot establish, if there is anything."""
    gaps = {row.get("gap") for row in view["custody"]}
    gaps.update(_ORDER for row in view["custody"] if row.get("is_order_open"))
    points = [_(text) for gap, text in _GAPS.items() if gap in gaps]
    text = _("This proof cannot show {points}. There it takes the signers at their word.")
    ledger = _("The whole ledger decides: hamkor evidence list")
    if points:
        return [f"{text.format(points='; '.join(points))} {ledger}"]
    return [ledger] if any(row.get("doubt") for row in view["custody"]) else []


def _merge_rows(view: _Row) -> list[_Row]:
    """Return one row for each step. One that is repeated apart has the findings of both."""
    rows: dict[str, _Row] = {}
    for row in view["custody"]:
        rows[row["id"]] = {**rows.get(row["id"], {}), **row}
    return [*rows.values()]


def _list_statement_rows(view: _Row, step: str) -> list[_Row]:
    return [row for row in _merge_rows(view) if row["step"] == step]


def _quote_statement(row: _Row, finding: str, _: Translate) -> str:
    parts = [_("{who} states: {finding}").format(who=who(row, _), finding=finding)]
    parts += [*_list_use(row), *_list_timing(row, _), *_list_withdrawal(row, _)]
    return _label_unattested("; ".join(parts) + ".", row, _)


def _describe_difference(row: _Row, difference: _Row, _: Translate) -> str:
    name, value = difference["field"], _format_value(difference["field"], row[difference["field"]])
    if name == "net_mass_g" and decimal(difference["compared"]) != decimal(row[name]):
        value = _("{left} left and {used} used up").format(left=value, used=_format_value(name, row["used_g"]))
    finding, earlier = describe_difference(name, difference["grams"]), _describe_earlier(difference, _)
    later = _(_OCCASIONS[row["step"]]).format(value=value, who=who(row, _))
    return _("{finding}: first {earlier}; then {later}.").format(finding=finding, earlier=earlier, later=later)


def _describe_alternatives(row: _Row) -> list[str]:
    return describe_uncertain_condition(row.get("alternatives"), {**row})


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
    return f"{when_of(row['time_ms'])}, {who(row, _)}: {finding}."


def _label_unattested(line: str, row: _Row, _: Translate) -> str:
    return f"{line} [{_('rests on a step that is not attested')}]" if row["is_apart"] else line


def _flatten(lines: Iterable[str]) -> list[str]:
    return [" ".join(line.split()) for line in lines if line]


def _format_value(name: str, value: Any) -> str:
    return format_amount_for_reader(value_text(value), "g") if value and name == "net_mass_g" else or_not_stated(value)


def _describe_condition(row: _Row) -> str:
    stated = (name for name in ("seal_no", "net_mass_g") if row[name] is not None)
    return "; ".join(f"{label(name)}: {value_text(row[name])}" for name in stated)


# -- one row of the chain -------------------------------------------------------------------------


def describe_custody_step(row: _Row, _: Translate) -> list[str]:
    """Return lines on what the signer of one row did, the seal and mass that they stated, and what is found."""
    return [*list_statements(row, _), *list_findings(row, _), *list_notes(row, _)]


def list_statements(row: _Row, _: Translate) -> list[str]:
    """Return lines on what the signer of one row did and stated."""
    lines = [_(_ACTIONS[row["step"]]).format(to=value_text(row["to"] or "?"))]
    if row["step"] == "give" and row.get("is_return"):
        lines.append(_("outside the network"))
    if not row["is_attested"]:
        lines.append(_(NOT_ATTESTED))
    if row["step"] == "give":
        lines.append(_("handover {id}").format(id=row["id"][:SHORT_ID_CHARS]))
    elif row["give"] and row["is_apart"]:
        lines.append(_("in answer to the handover {id}").format(id=row["give"][:SHORT_ID_CHARS]))
    if row["step"] == "give" and row["for_unit"]:
        lines.append(_("on behalf of {unit}, as the signer states").format(unit=value_text(row["for_unit"])))
    if "corrected" in row:
        return _flatten(lines + describe_condition_correction(row["replaced"], row["corrected"]))
    if row["step"] == "result":
        return _flatten([*lines, describe_finding(row), describe_use(row)])
    if row["step"] == "account":
        return _flatten([*lines, describe_account(row), *_list_use(row)])
    lines.append(_describe_condition(row))
    lines += [f"{label(name)}: {value_text(row[name])}" for name in ("reason", "remark") if row[name] is not None]
    return _flatten(lines)


def list_chain(view: _Row, *, is_apart: bool) -> list[_Row]:
    """Return the rows of the attested steps, or the others. A return stands for the `recall` that goes with it."""
    rows = (row for row in view["custody"] if row["is_apart"] == is_apart)
    return [row for row in rows if not _only_ends_trip(row)]


def list_findings(row: _Row, _: Translate) -> list[str]:
    """Return lines on what differs at one row, or is wrong there."""
    lines = [_describe_difference_in_row(row, difference, _) for difference in row.get("differences", ())]
    if row.get("lacks_steps"):
        lines.append(_("the signer refers to a change of the record that is not in this chain"))
    lines += [*_list_withdrawal(row, _), *_list_doubts(row, _)]
    if row.get("has_any_take") and not row.get("is_taken"):
        lines.append(_("NO ATTESTED STEP shows that somebody else signed for it"))
    return _flatten(lines)


def list_notes(row: _Row, _: Translate) -> list[str]:
    """Return the lines of one row that are no alarm."""
    lines = [*_describe_alternatives(row), *_list_timing(row, _)]
    if row.get("depends_on_unattested"):
        lines.append(_(_DEPENDS))
    if _is_unanswered(row):
        lines.append(_("for its receiver, there is no signature in this proof"))
    if row["is_dated_early"]:
        lines.append(_("this is dated before the step that it follows, so one of the clocks was wrong"))
    return _flatten(lines)


def _list_use(row: _Row) -> list[str]:
    return [describe_use(row)] if row["step"] == "result" or row["used_g"] is not None else []


def _list_timing(row: _Row, _: Translate) -> Iterator[str]:
    """A row lacks the findings that the attested steps do not settle. Of an account, only a late signature is said."""
    timing, is_result = row.get("timing"), row["step"] == "result"
    if timing and (is_result or timing["signed"] != "before"):
        yield describe_timing(timing["signed"], timing["give"])
    elif "timing" in row and is_result:
        yield _("this proof has no later handover by the laboratory")


def _list_withdrawal(row: _Row, _: Translate) -> list[str]:
    return [_("WITHDRAWN by its signer's agency")] if row.get("is_withdrawn") else []


def _list_doubts(row: _Row, _: Translate) -> Iterator[str]:
    if row.get("doubt"):
        yield _(_DOUBTS[row["doubt"]])
    if row.get("lacks_receipt"):
        yield _("NO RECEIPT: this proof does not show that the unit which states this has held the exhibit")
    if row.get("contradicts_handover"):
        yield _("RECORDED AS GONE, BUT ALSO HANDED ON")
    if row.get("overrides"):
        yield _("signed for, although the handover was withdrawn or declined; it counts all the same")
    if row.get("has_no_effect"):
        yield caveat_text("completes_nothing" if row["step"] == "take" else "no_effect")
    if row.get("lacks_give"):
        yield _("the handover that it answers is not in this chain")


def _describe_difference_in_row(row: _Row, difference: _Row, _: Translate) -> str:
    """Say how a `take` differs from its `give`, or a `give` from the last statement before it."""
    is_seal, grams = difference["field"] == "seal_no", difference["grams"]
    if grams is not None:
        grams = ("-" if grams.startswith("-") else "+") + format_amount_for_reader(grams.lstrip("-"))
    if row["step"] == "take" and is_seal:
        return _("THE SEAL DIFFERS from the giver's")
    if row["step"] == "take":
        return _("THE MASS DIFFERS from the giver's by {grams} g").format(grams=grams)
    earlier = _describe_earlier(difference, _)
    if is_seal:
        return _("THE SEAL DIFFERS: it was {earlier}").format(earlier=earlier)
    if grams is None:
        return _("THE MASS DIFFERS: it was {earlier}").format(earlier=earlier)
    return _("THE MASS DIFFERS by {grams} g: it was {earlier}").format(grams=grams, earlier=earlier)
