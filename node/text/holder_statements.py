"""Words a laboratory's result and a holder's account, for the list of exhibits, the page, a case and a proof alike."""

from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import TYPE_CHECKING, Any, Final

from ledger.records.exhibit_accounts import CAME_BACK, GONE
from node.text.changes import caveat_text, describe_uncertain_condition
from node.text.formatting import who_of
from node.text.i18n import _, noted, speaking
from node.text.labels import (
    code_label,
    describe_account,
    describe_finding,
    describe_use,
    format_amount_for_reader,
    or_not_stated,
    step_label,
)
from node.text.record_state import sender_name
from protocol.country import LANGUAGES
lazy from ledger.records.exhibits import compare_with_last

if TYPE_CHECKING:
    from node.api.calls.exhibits import ExhibitRow, StatementRow
    from node.api.calls.rows import Author

DIFFERS_FROM_HANDOVER: Final = noted("THE MASS THAT IT LEAVES DIFFERS from the one that its unit has handed on")
PRECEDES_RECEIPT: Final = noted("signed before its unit had signed for the exhibit, so its mass is NOT COMPARED")
IS_COPY: Final = noted("an earlier step has these figures, so they count once")
_TIMINGS: Final = {
    "before": noted("signed before its unit's handover {id}"),
    "later": noted("SIGNED LATER than its unit's handover {id}"),
    "unknown": noted("the signed steps CANNOT TELL whether it was signed before its unit's handover {id}"),
}


def describe_timing(timing: str, give_id: str) -> str:
    """Say whether a statement was signed before its unit's `give` with this id."""
    return _(_TIMINGS.get(timing, _TIMINGS["unknown"])).format(id=give_id[:7])


def name_statement(statement: "StatementRow") -> str:
    return step_label("account" if "what" in statement else "result")


def quote_statement(statement: "StatementRow") -> str:
    """Return a result or an account as the statement of its signer."""
    finding = describe_account(statement) if "what" in statement else describe_finding(statement)
    return _("{who} states: {finding}").format(who=who_of(statement), finding=finding)


def describe_use_and_timing(statement: "StatementRow") -> str:
    """Say what a statement declares as used up, and when it was signed. That may be nothing for an account."""
    is_result = "what" not in statement
    parts = [*filter(None, [describe_use(statement)])]
    if statement.get("is_copy"):
        parts.append(_(IS_COPY))
    elif statement["timing"] and (is_result or statement["timing"] != "before"):
        parts.append(describe_timing(statement["timing"], statement["give"]))
    elif statement["has_held"] and statement.get("receipt") == "":
        parts.append(_(PRECEDES_RECEIPT))
    elif is_result and statement["has_held"]:
        parts.append(_("its unit has not handed the exhibit on since"))
    return "; ".join(parts)


def is_timing_doubtful(statement: Mapping[str, Any]) -> bool:
    """Return whether a statement may have been written to explain a loss afterwards, or escapes all comparison."""
    if statement.get("has_held") and statement.get("receipt") == "":
        return True
    return statement.get("timing") in ("later", "unknown") and bool(Decimal(statement.get("new_used_g", "1")))


def describe_difference(name: str, grams: str | None) -> str:
    """Say that a field differs. `grams` is the later mass less the earlier one, or None if that is not certain."""
    if name == "seal_no":
        return _("THE SEAL DIFFERS")
    if grams is None:
        return _("THE MASS DIFFERS")
    finding = _("THE MASS IS {amount} LESS") if grams.startswith("-") else _("THE MASS IS {amount} MORE")
    return finding.format(amount=format_amount_for_reader(grams.lstrip("-"), "g"))


def describe_differences(last: Mapping[str, Any], compared: Mapping[str, Any]) -> dict[str, str]:
    """Say, by field, how a result or an account differs from what was `last` recorded.

    `compared` is its result of `to_compared_fields`.
    """
    grams, seal_differs = compare_with_last({name: last.get(name) for name in compared}, compared)
    lines = {}
    if seal_differs:
        text = _("the seal differs: last recorded {last}, now {now}")
        lines["seal_no"] = text.format(last=last["seal_no"], now=or_not_stated(compared["seal_no"]))
    if grams:
        masses = (format_amount_for_reader(str(side["net_mass_g"]), "g") for side in (last, compared))
        text = _("{finding}: {last} were last recorded, and this accounts for {now}")
        finding = describe_difference("net_mass_g", f"{grams:f}")
        lines["net_mass_g"] = text.format(finding=finding, last=next(masses), now=next(masses))
    return lines


def name_signers(earlier: "Iterable[Author]", later: "Author") -> str:
    """Say between whom a difference arose. There are several earlier signers if their order is unknown."""
    names, later_name = (
        " / ".join(dict.fromkeys(who_of({"author": author}) for author in earlier)),
        who_of({"author": later}),
    )
    if names == later_name:
        return _("both stated by {who}").format(who=names)
    return _("stated first by {earlier}, then by {later}").format(earlier=names, later=later_name)


def describe_outsider(statement: "StatementRow") -> str:
    return _("{unit} HAS NEVER HELD THIS EXHIBIT").format(unit=sender_name(statement))


def only_names_return(reason: object) -> bool:
    """Return whether the reason of a `recall` is just the one that an account of a return gives it, in any language."""
    for code in LANGUAGES:
        with speaking(code):
            if reason in [code_label("what", what) for what in (CAME_BACK, *GONE)]:
                return True
    return False


def list_own_alarm(step: Mapping[str, Any]) -> list[str]:
    """Say why a step of custody is an alarm by itself, if it is one."""
    return [caveat_text(step["alarm"])] if step.get("alarm") else []


def list_statement_alarms(statement: "StatementRow") -> list[str]:
    """Say all that is wrong with a result or an account. A withdrawn one keeps its differences."""
    alarms = list_own_alarm(statement)
    for name, line in describe_differences(statement.get("last_recorded", {}), statement.get("compared", {})).items():
        alarms += [line, name_signers(statement["recorded_by"][name], statement["author"])]
    alarms += describe_uncertain_condition(statement.get("maybe_recorded"), statement.get("compared", {}))
    if statement.get("differs_from_handover"):
        alarms.append(_(DIFFERS_FROM_HANDOVER))
    if not statement["has_held"]:
        alarms.append(describe_outsider(statement))
    if dict(statement).get("what") in GONE and statement["give"] and not statement["is_withdrawn"]:
        alarms.append(_("RECORDED AS GONE, BUT ALSO HANDED ON"))
    return alarms


def list_statement_warnings(statement: "StatementRow") -> list[str]:
    """Return `list_statement_alarms`, after the label of a withdrawn statement."""
    labels = [_("WITHDRAWN by its signer's agency")] if statement["is_withdrawn"] else []
    return [*labels, *list_statement_alarms(statement)]


def list_statements(exhibit: "ExhibitRow") -> "list[StatementRow]":
    """Return an exhibit's results and accounts in their order."""
    statements: list[StatementRow] = [*exhibit.get("results", ()), *exhibit.get("accounts", ())]
    return sorted(statements, key=lambda statement: statement.get("position", 0))


def list_statements_at(exhibit: "ExhibitRow", give_id: str, *, is_before: bool = False) -> "list[StatementRow]":
    """Return the statements that a chain shows before or after the handover with this id; with "", at its end."""

    def find_place(statement: "StatementRow") -> tuple[str, bool]:
        if statement["timing"] in ("later", "unknown"):
            return statement["give"], False
        later_id = statement.get("precedes", statement["give"])
        return later_id, bool(later_id)

    return [statement for statement in list_statements(exhibit) if find_place(statement) == (give_id, is_before)]
