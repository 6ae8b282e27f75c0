"""Calls on other nodes to attest a record now, and waits for their checkpoints."""

import time
from collections.abc import Callable
from typing import Final

from keys.errors import BusyError, UsageError
from ledger.proof.verdict import PROVEN, Verdict
from node.app.core.session import Session
from node.app.reading.reader import answer_map
from node.cli.terminal.output import note
from node.text.i18n import _

WAIT_S: Final = 60  # at a terminal
_LOOK_S: Final = 0.5
_CALL_S: Final = 6.0  # then other nodes are called: the first may not have had the record yet


def await_proof(session: Session, verdict: Verdict, again: Callable[[], Verdict], wait_s: int) -> None:
    """Return when `again` finds the record proven, or after `wait_s`; at once where too few agencies are reached."""
    began_s = time.perf_counter()
    calls = 0
    while verdict.verdict != PROVEN and (waited_s := time.perf_counter() - began_s) < wait_s:
        if waited_s >= calls * _CALL_S:
            attesting = verdict.entries[0].agencies
            called = _call(session, attesting)
            if len(attesting) + len(called) < verdict.threshold:
                return
            if not calls:
                note(_("waiting for nodes of {agencies} to attest it ...").format(agencies=", ".join(called)))
            calls += 1
        time.sleep(_LOOK_S)
        verdict = again()


def _call(session: Session, attesting: tuple[str, ...]) -> list[str]:
    """The other agencies whose nodes were called; none where this node is stopped, or runs an older program."""
    try:
        called = answer_map(session.ask("attest", but=[*attesting]))["agencies"]
    except (BusyError, UsageError):
        return []
    return [str(agency) for agency in called] if isinstance(called, list) else []
