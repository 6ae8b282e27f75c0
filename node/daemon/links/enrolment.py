"""This node's valid invitation codes and their guests (SPEC.md 19.3). `hamkor invite` opens and closes them."""

import logging
from collections.abc import Callable
from typing import Final

import trio

from keys.entropy import system_entropy
from keys.errors import BusyError, LocalError, UsageError
from keys.signing import PublicKey
from node.api.arguments import Request
from node.daemon.links.enrolment_host import MEETING_S, Meeting
from protocol.codec import Value
from protocol.visit import SECRET_BYTES, STATES

log = logging.getLogger("hamkor")
_MEETINGS_MAX: Final = 16
_LINGER_S: Final = 300.0  # after a guest was admitted or refused, so that the guest can learn the result


class EnrolmentService:
    """The open invitation codes ("meetings") of a running node, and its answers to machines that enrol with them."""

    def __init__(self, me: PublicKey, is_offline: Callable[[], bool]) -> None:
        self._me = me
        self._is_offline = is_offline
        self._meetings: list[Meeting] = []
        self.wrong = 0  # the total number of questions that matched no code

    def expects(self) -> bool:
        """Forget expired codes, and return whether a machine may connect to enrol now."""
        now_s = trio.current_time()
        self._meetings = [meeting for meeting in self._meetings if meeting.until_s > now_s]
        return bool(self._meetings) and not self._is_offline()

    def answer(self, question: bytes, come_from: str) -> bytes:
        """Return the encrypted answer to an enrolling machine, or empty bytes if no valid code opens its question."""
        for meeting in self._meetings:
            if (answer := meeting.answer(question, come_from, system_entropy)) is not None:
                return answer
        self.wrong += 1
        log.warning("a visitor with a wrong code", extra={"from": come_from})
        return b""

    def control(self, request: Request) -> Value:
        """Handle the "visit" request: open a meeting or set its answer, and return what its guests have sent.

        A request without a secret opens a new meeting. Raises LocalError if the code has expired.
        """
        self.expects()  # forgets the expired meetings
        match request.get("secret"):
            case None:
                if len(self._meetings) >= _MEETINGS_MAX:
                    raise BusyError(
                        "{count} invitation codes are already active, which is the limit", count=len(self._meetings)
                    )
                meeting = Meeting(system_entropy(SECRET_BYTES), trio.current_time() + MEETING_S, node=self._me)
                self._meetings.append(meeting)
            case secret:
                matching = [meeting for meeting in self._meetings if meeting.secret == secret]
                if not matching:
                    raise LocalError("this code has expired; create a new one: hamkor invite")
                (meeting,) = matching
        match request.get("state"):
            case None:
                pass
            case str() as state if state in STATES:
                meeting.state = state
                if state in ("done", "refused"):
                    meeting.until_s = min(meeting.until_s, trio.current_time() + _LINGER_S)
            case state:
                raise UsageError("{state} is not a valid state of an invitation", state=repr(state))
        if isinstance(file := request.get("file"), bytes):
            meeting.file = file
        deliveries: list[Value] = [
            {"file": delivery.file, "from": delivery.come_from} for delivery in meeting.brought.values()
        ]
        return {
            "secret": meeting.secret,
            "left_s": int(meeting.until_s - trio.current_time()),
            "brought": deliveries,
            "late": meeting.late,
            "wrong": self.wrong,
        }
