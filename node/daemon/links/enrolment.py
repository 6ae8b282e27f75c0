"""This node's valid invitation codes, and their guests (SPEC.md 19.3). `hamkor invite` opens and ends them."""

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
_KEPT_S: Final = 300.0  # after its guest was let in or refused: for the guest to hear of it


class Visitors:
    """The meetings of a running node."""

    def __init__(self, me: PublicKey, is_offline: Callable[[], bool]) -> None:
        self._me = me
        self._is_offline = is_offline
        self._meetings: list[Meeting] = []
        self.wrong = 0  # questions that no code opens, ever

    def expects(self) -> bool:
        """Whether anybody may visit now."""
        now_s = trio.current_time()
        self._meetings = [meeting for meeting in self._meetings if meeting.until_s > now_s]
        return bool(self._meetings) and not self._is_offline()

    def answer(self, question: bytes, come_from: str) -> bytes:
        """The answer to a visitor; empty if no valid code opens the question."""
        for meeting in self._meetings:
            if (answer := meeting.answer(question, come_from, system_entropy)) is not None:
                return answer
        self.wrong += 1
        log.warning("a visitor with a wrong code", extra={"from": come_from})
        return b""

    def control(self, request: Request) -> Value:
        """The request "visit": open a meeting, set its answer, see who came.

        Without a secret a new one is made. Raises LocalError where its time is over.
        """
        self.expects()  # forgets those that are over
        match request.get("secret"):
            case None:
                if len(self._meetings) >= _MEETINGS_MAX:
                    raise BusyError("{count} codes are already open, which is the limit", count=len(self._meetings))
                meeting = Meeting(system_entropy(SECRET_BYTES), trio.current_time() + MEETING_S, node=self._me)
                self._meetings.append(meeting)
            case secret:
                found = [meeting for meeting in self._meetings if meeting.secret == secret]
                if not found:
                    raise LocalError("this code has expired; make a new one: hamkor invite")
                (meeting,) = found
        match request.get("state"):
            case None:
                pass
            case str() as state if state in STATES:
                meeting.state = state
                if state in ("done", "refused"):
                    meeting.until_s = min(meeting.until_s, trio.current_time() + _KEPT_S)
            case state:
                raise UsageError("{state} is not a state of a visit", state=repr(state))
        if isinstance(file := request.get("file"), bytes):
            meeting.file = file
        brought: list[Value] = [{"file": one.file, "from": one.come_from} for one in meeting.brought.values()]
        return {
            "secret": meeting.secret,
            "left_s": int(meeting.until_s - trio.current_time()),
            "brought": brought,
            "late": meeting.late,
            "wrong": self.wrong,
        }
