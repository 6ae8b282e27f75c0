"""Words the chain of custody in the proof of an exhibit, for its page and for `hamkor verify`.

No text that an officer has signed can begin a line of its own here, where it could pass for a finding.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import Any, Final

from ledger.proof import signers
from ledger.records.exhibits import GIVEN_TWICE, NOT_HELD, RECLAIMED, compare_with_last
from node.reports.html import when_of
from node.reports.signers import SHORT_ID_CHARS, Translate, who
from node.text.changes import caveat_text, describe_condition_correction, describe_uncertain_condition
from node.text.i18n import noted
from node.text.lab_results import describe_timing
from node.text.labels import describe_finding, describe_use, format_amount_for_reader, label, or_not_stated, value_text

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
    "amend": noted("CORRECTED the record"),
    "accept": noted("CORRECTED the record"),
}
_OCCASIONS: Final = {
    "": noted("{value} at registration, signed by {who}"),
    "give": noted("{value} on handing over, signed by {who}"),
    "take": noted("{value} on receipt, signed by {who}"),
    "amend": noted("{value} in a correction, signed by {who}"),
    "accept": noted("{value} in a correction, signed by {who}"),
}
_DOUBTS: Final = {
    GIVEN_TWICE: noted("GIVEN TWICE: in this proof, this unit hands it over more often than it receives it"),
    NOT_HELD: noted("NO RECEIPT: this proof does not show how it reached this unit"),
    RECLAIMED: noted("UNDONE: the unit for which it was given says that it still has it"),
}
_GAPS: Final = {
    signers.OTHER_CERTIFICATE: noted(
        "this proof cannot tell for which unit this was signed: it has another certificate of the signer"
    ),
    signers.TEAM: noted("this proof cannot tell whether the signer's agency belongs to this joint team"),
    signers.ADDRESSEE: noted("this proof cannot tell whether the signer is the receiver that was named"),
    signers.STAND_IN: noted("this proof cannot tell whether it could be handed over on behalf of that unit"),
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
    return _flatten(lines)


def summarise_differences(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each change of the seal or the mass, with its amount and both people who signed."""
    lines = []
    for position, row in enumerate(view["custody"]):
        found = [_describe_difference(row, difference, _) for difference in row.get("differences", ())]
        if found and _was_taken_back(row, islice(view["custody"], position + 1, None)):
            found = [f"{line} {_('That handover was then withdrawn or declined.')}" for line in found]
        uncertain = describe_uncertain_condition(row.get("alternatives"), {**row})
        found += [_name_step(row, line, _) for line in uncertain]
        if "corrected" in row:
            changes = "; ".join(describe_condition_correction(row["replaced"], row["corrected"]))
            text = _("CORRECTED by {who} on {time}: {changes}")
            found.append(text.format(who=who(row, _), time=when_of(row["time_ms"]), changes=changes))
        lines += [_label_unattested(line, row, _) for line in found]
    return _flatten(lines)


def summarise_results(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each result of a laboratory, with what it declares as used up and when that was signed."""
    lines = []
    for row in (row for row in view["custody"] if row["step"] == "result"):
        statement = _("{who} states: {finding}").format(who=who(row, _), finding=describe_finding(row))
        parts = [statement, describe_use(row), *_list_result_findings(row, _)]
        if row.get("depends_on_unattested"):
            parts.append(_(_DEPENDS))
        lines.append(_label_unattested("; ".join(parts) + ".", row, _))
    return _flatten(lines)


def summarise_doubts(view: _Row, _: Translate) -> list[str]:
    """Return a sentence for each break in the chain, and for each point that the proof cannot decide."""
    rows = view["custody"]
    lines = [_label_unattested(_name_step(row, doubt, _), row, _) for row in rows for doubt in _list_doubts(row, _)]
    if any(row.get("gap") or row.get("doubt") for row in rows):
        lines.append(
            _(
                "What is said here of the order, the holders and the differences rests on the steps and certificates "
                "in this proof. The whole ledger decides: hamkor evidence list"
            )
        )
    return _flatten(dict.fromkeys(lines))


def _describe_difference(row: _Row, difference: _Row, _: Translate) -> str:
    name, grams = difference["field"], difference["grams"]
    if name == "seal_no":
        finding = _("THE SEAL DIFFERS")
    elif grams is None:  # the amount depends on an order that is unknown
        finding = _("THE MASS DIFFERS")
    else:
        finding = _("THE MASS IS {amount} LESS") if grams.startswith("-") else _("THE MASS IS {amount} MORE")
        finding = finding.format(amount=format_amount_for_reader(grams.lstrip("-"), "g"))
    earlier = _describe_earlier(difference, _)
    later = _(_OCCASIONS[row["step"]]).format(value=_format_value(name, row[name]), who=who(row, _))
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
    return bool(give.get("is_called_off")) and (next_give is None or any(compare_with_last(give, next_give)))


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
    return [*list_statements(row, _), *list_findings(row, _)]


def list_statements(row: _Row, _: Translate) -> list[str]:
    """Return lines on what the signer of one row did and stated."""
    lines = [_(_ACTIONS[row["step"]]).format(to=value_text(row["to"] or "?"))]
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
    lines.append(_describe_condition(row))
    lines += [f"{label(name)}: {value_text(row[name])}" for name in ("reason", "remark") if row[name] is not None]
    return _flatten(lines)


def list_findings(row: _Row, _: Translate) -> list[str]:
    """Return lines on what differs at one row, or is in doubt."""
    lines = [_describe_difference_in_row(row, difference, _) for difference in row.get("differences", ())]
    lines += describe_uncertain_condition(row.get("alternatives"), {**row})
    if row.get("lacks_steps"):
        lines.append(_("the giver refers to a change of the record that is not in this chain"))
    lines += _list_result_findings(row, _)
    lines += _list_doubts(row, _)
    if row.get("depends_on_unattested"):
        lines.append(_(_DEPENDS))
    if row.get("has_any_take") and not row.get("is_taken"):
        lines.append(_("NO ATTESTED STEP shows that somebody else signed for it"))
    elif _is_unanswered(row):
        lines.append(_("for its receiver, there is no signature in this proof"))
    if row["is_dated_early"]:
        lines.append(_("this is dated before the step that it follows, so one of the clocks was wrong"))
    return _flatten(lines)


def _list_result_findings(row: _Row, _: Translate) -> Iterator[str]:
    """A row lacks the findings that the attested steps do not settle, and any other step than a result has none."""
    if timing := row.get("timing"):
        yield describe_timing(timing["signed"], timing["give"])
    elif "timing" in row:
        yield _("this proof has no handover by the laboratory, so it cannot tell which was signed first")
    if row.get("is_withdrawn"):
        yield _("WITHDRAWN by its signer's agency")


def _list_doubts(row: _Row, _: Translate) -> Iterator[str]:
    if row.get("doubt"):
        yield _(_DOUBTS[row["doubt"]])
    if row.get("lacks_receipt"):
        yield _("NO RECEIPT: this proof does not show that the unit which states this result has held the exhibit")
    if row.get("is_order_open"):
        yield caveat_text("order_open")
    if row.get("overrides"):
        yield _("signed for, although the handover was withdrawn or declined; it counts all the same")
    if row.get("has_no_effect"):
        yield caveat_text("completes_nothing" if row["step"] == "take" else "no_effect")
    if row.get("lacks_give"):
        yield _("the handover that it answers is not in this chain")
    if row.get("gap"):
        yield _(_GAPS[row["gap"]])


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
