"""Words a laboratory's result, for the list of exhibits, the page, a case and a proof alike."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Final

from node.text.formatting import who_of
from node.text.i18n import _, noted
from node.text.labels import describe_finding, describe_use
from node.text.record_state import sender_name

if TYPE_CHECKING:
    from node.api.calls.teamwork import ExhibitRow, ResultRow

_TIMINGS: Final = {
    "before": noted("signed before the laboratory's handover {id}"),
    "later": noted("SIGNED LATER than the laboratory's handover {id}"),
    "unknown": noted("the signed steps CANNOT TELL whether it was signed before the laboratory's handover {id}"),
}


def describe_timing(timing: str, give_id: str) -> str:
    """Say whether a result was signed before the laboratory's `give` with this id."""
    return _(_TIMINGS.get(timing, _TIMINGS["unknown"])).format(id=give_id[:7])


def state_result(result: "ResultRow") -> str:
    """Return a result as the statement of its signer."""
    return _("{who} states: {finding}").format(who=who_of(result), finding=describe_finding(result))


def describe_use_and_timing(result: "ResultRow") -> str:
    if result["timing"]:
        return f"{describe_use(result)}; {describe_timing(result['timing'], result['give'])}"
    if result["has_held"]:
        return f"{describe_use(result)}; {_('the laboratory has not handed the exhibit on since')}"
    return describe_use(result)


def is_timing_doubtful(result: Mapping[str, Any]) -> bool:
    """Return whether a result may have been written to explain a loss afterwards."""
    return result.get("timing") not in (None, "", "before")


def result_warnings(result: "ResultRow") -> list[str]:
    warnings = [_("WITHDRAWN by its signer's agency")] if result["is_withdrawn"] else []
    if not result["has_held"]:
        warnings.append(_("{unit} HAS NEVER HELD THIS EXHIBIT").format(unit=sender_name(result)))
    return warnings


def list_results_at(exhibit: "ExhibitRow", give_id: str, *, is_before: bool = False) -> "list[ResultRow]":
    """Return the results that a chain shows before or after the handover with this id; with "", at its end."""
    results = (result for result in exhibit.get("results") or () if result["give"] == give_id)
    return [result for result in results if (result["timing"] == "before") == is_before]
