"""The host's side of visits: seats, answers and the guests' files (SPEC.md 19.3). No sockets, no clocks.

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

MEETING_S: Final = 600  # from the code to its use


@dataclass(frozen=True, slots=True)
class Delivery:
    """The last file that a guest sent, and the guest's address."""

    file: bytes
    come_from: str


@dataclass(slots=True)
class Meeting:
    """The state of one invitation code."""

    secret: bytes
    until_s: float  # by whichever clock the host asks
    seats: int = 1
    state: str = "open"
    file: bytes | None = None  # for every guest
    node: PublicKey | None = None  # that answers
    brought: dict[bytes, Delivery] = field(default_factory=dict)  # by guest
    done: set[bytes] = field(default_factory=set)  # guests who were told so
    late: int = 0  # times that somebody knew the secret and found no seat

    def answer(self, sealed: bytes, come_from: str, entropy: Callable[[int], bytes]) -> bytes | None:
        """The answer to a question; None: it was not asked with this secret."""
        try:
            question = open_question(self.secret, sealed)
        except FormatError:  # of a guest with a newer program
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
