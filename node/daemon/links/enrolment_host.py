"""The inviting side of enrolment: seats, answers and the guests' files (SPEC.md 19.3). It uses no socket or clock.

A meeting expires after minutes. It has one seat for each expected guest, and sending a file takes a seat. Asking takes
none, so a guest who was cut off can start again.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from keys.errors import FormatError
from keys.sealing import NONCE_BYTES
from keys.signing import PublicKey
from protocol.visit import Answer, open_question, seal_answer

MEETING_S: Final = 600  # how long a code is valid


@dataclass(frozen=True, slots=True)
class Delivery:
    """The last file that a guest sent, and the guest's address."""

    file: bytes
    come_from: str


@dataclass(slots=True)
class Meeting:
    """The state of one invitation code."""

    secret: bytes
    until_s: float  # the expiry time, by the caller's clock
    seats: int = 1
    state: str = "open"
    file: bytes | None = None  # sent to every guest
    node: PublicKey | None = None  # the node that answers
    brought: dict[bytes, Delivery] = field(default_factory=dict)  # by guest
    done: set[bytes] = field(default_factory=set)  # guests who were told that they are admitted
    late: int = 0  # how often somebody knew the secret but found no free seat

    def answer(self, sealed: bytes, come_from: str, entropy: Callable[[int], bytes]) -> bytes | None:
        """Return the encrypted answer to a guest's question, or None if this meeting's secret does not open it."""
        try:
            question = open_question(self.secret, sealed)
        except FormatError:  # the guest runs a newer version
            return None
        if question is None:
            return None
        answer = Answer(self.state, self.file, self.node)
        if question.guest not in self.brought and len(self.brought) >= self.seats:
            self.late += 1
            answer = Answer("taken")
        elif question.file is not None:
            self.brought[question.guest] = Delivery(question.file, come_from)
        if answer.state == "done":
            self.done.add(question.guest)
        return seal_answer(self.secret, answer, entropy(NONCE_BYTES), sealed)
