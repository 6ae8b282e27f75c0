"""Prints the outcome of a writing command for a program: what was signed, and all that a person would be told."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager

from keys.errors import HamkorError
from node.app.core.interaction import RiskError
from node.app.core.signed_entries import SignedEntries
from node.cli.terminal.output import has_printed_json, print_json
from node.cli.terminal.prompter import command_notices
from node.text.notices import Notice, notice_of


def print_outcome_json(outcome: Mapping[str, object], later_notices: Iterable[Notice] = ()) -> None:
    """Print a command's JSON. If there were notices so far, or there are `later_notices`, it has the key "notices"."""
    notices = [_as_json(notice) for notice in (*(command_notices.get() or ()), *later_notices) if notice.text]
    print_json({**outcome, "notices": notices} if notices else outcome)


@contextmanager
def reporting_in_json(signed: SignedEntries) -> Iterator[None]:
    """Collect a command's notices. If it fails, say whether it has signed, since it must then not be run again."""
    token = command_notices.set([])
    has_printed_json.set(False)
    try:
        yield
    except HamkorError as error:
        if not has_printed_json.get():
            failure = {"error": notice_of(error).text, "is_signed": bool(signed.ids), "signed_ids": signed.ids}
            print_outcome_json({**failure, "risk": error.kind} if isinstance(error, RiskError) else failure)
        raise
    finally:
        command_notices.reset(token)


def _as_json(notice: Notice) -> dict[str, object]:
    return {"text": notice.text.strip(), "kind": notice.kind, "records": notice.records, "is_alarm": notice.is_alarm}
