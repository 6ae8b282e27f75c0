"""Names the steps that a list or a proof leaves out, so that nobody takes them for steps that were never written."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from node.text.cut_list import cut_list
from node.text.formatting import when, who_of
from node.text.i18n import _, noted
from node.text.labels import step_label
from protocol import list_limits

if TYPE_CHECKING:
    from node.api.calls.exhibits import MissingStep
    from node.api.calls.rows import UncountedStep

_REASONS: Final = {
    "void": noted("VOID, because its signer's key was revoked from before it"),
    "disputed": noted("DISPUTED, because its signer's log has two versions"),
    "uncertified": noted("VOID, because its signer's certificate no longer counts"),
    "not_selected": noted("not selected"),
    "no_text": noted("its text is erased, or is not here"),
    "erased": noted("ERASED"),
    "closed": noted("CLOSED, and waiting to be erased"),
    "withheld": noted("its text is not here"),
    "not_here": noted("another step names it, but it is not here"),
    "sealed_apart": noted("sealed, although its record is not"),
}


def reason_text(reason: str) -> str:
    """Say why a step is left out. A reason that only a newer node knows stays as it is."""
    return _(_REASONS[reason]) if reason in _REASONS else reason


def describe_left_out(step: "UncountedStep") -> str:
    """Say who signed a step when, and why it is left out."""
    name = step_label(step["step"]) if step["step"] else _("step")
    return f"{step['short']}  {when(step['time_ms'])}  {name}  {who_of(step)}: {reason_text(step['status'])}"


def describe_uncounted(steps: Sequence["UncountedStep"] | None) -> list[str]:
    """Return a line for each step on a record that does not count."""
    listing = cut_list(steps or (), list_limits.DETAIL_ROWS, "--json")
    return [*map(describe_left_out, listing.rows), *listing.lines()]


def warn_of_missing(steps: Sequence["MissingStep"] | None) -> str:
    """Return the heading of `describe_missing` for a list that has no room for the steps; "" if none is missing."""
    return "".join(describe_missing(steps)[:1]).rstrip(":")


def describe_missing(steps: Sequence["MissingStep"] | None) -> list[str]:
    """Return the lines that begin a chain of custody which may lack steps; none if it is whole."""
    listing = cut_list(steps or (), list_limits.DETAIL_ROWS, "--json")
    heading = [_("THE CHAIN MAY LACK STEPS, so other holders and differences are possible:")] if steps else []
    return [*heading, *map(_describe_missing_step, listing.rows), *listing.lines()]


def _describe_missing_step(step: "MissingStep") -> str:
    if "author" not in step:
        return f"{step['short']}: {reason_text(step['status'])}"
    line = describe_left_out(step)  # type: ignore[arg-type]  # it has all those keys if it has an author
    removers = ", ".join(who_of({"author": author}) for author in step["removed_by"])
    return f"{line}; {_('by order of {who}').format(who=removers)}" if removers else line
