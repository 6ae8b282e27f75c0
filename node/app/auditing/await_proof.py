"""Asks other nodes to attest the entries of a proof now, and waits for their checkpoints."""

import time
from collections.abc import Callable
from typing import Final

from keys.errors import BusyError, UsageError
from ledger.proof.verdict import Verdict
from node.api.calls.checkpoints import AttestRequest
from node.api.request import send
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.text.i18n import _
from node.text.notices import Notice

WAIT_S: Final = 60  # at a terminal
_POLL_S: Final = 0.5
_CALL_S: Final = 6.0  # after this, other nodes are asked, since the first may not have had the record yet


def await_proof(session: Session, verdict: Verdict, again: Callable[[], Verdict], wait_s: int) -> None:
    """Wait up to `wait_s` until `again` finds every entry attested. Returns at once if too few agencies can help."""
    began_s = time.perf_counter()
    calls = 0
    while (unattested := verdict.list_unattested()) and (waited_s := time.perf_counter() - began_s) < wait_s:
        if waited_s >= calls * _CALL_S:
            attesting_all = set.intersection(*(set(proved.agencies) for proved in unattested))
            called = _request_checkpoints(session, tuple(sorted(attesting_all)))
            if all(len({*proved.agencies, *called}) < verdict.threshold for proved in unattested):
                return
            if not calls:
                text = _("waiting for nodes of {agencies} to attest it ...")
                notify(Notice(text.format(agencies=", ".join(called))))
            calls += 1
        time.sleep(_POLL_S)
        verdict = again()


def _request_checkpoints(session: Session, attesting: tuple[str, ...]) -> list[str]:
    """Ask the agencies not in `attesting` for a checkpoint, and return those reached. A stopped node reaches none."""
    try:
        return send(session, AttestRequest(but=attesting))["agencies"]
    except BusyError, UsageError:
        return []
