"""The guest's side of a visit: a machine without a certificate that was told a code (SPEC.md 19.3)."""

import time
from contextlib import suppress
from typing import Final

from keys.entropy import system_entropy
from keys.errors import BusyError, HamkorError, LocalError, UsageError
from keys.sealing import NONCE_BYTES
from keys.signing import PublicKey
from node.client.enrolment import split_address, visit
from node.home.addresses import address_of
from node.home.layout import whole_address
from protocol.spoken_words import from_words
from protocol.visit import GUEST_BYTES, SECRET_BYTES, Answer, GuestQuestion, open_answer, seal_question

_LOOK_S: Final = 1.0
_LOOKS_MAX: Final = 600
_FAILED_MAX: Final = 5  # looks one after another


class Visit:
    """This machine as the guest of a host whose code it has."""

    def __init__(self, words: list[str]) -> None:
        address, *code = words
        if len(words) == SECRET_BYTES // 2 and all(map(str.isalpha, words)):
            raise UsageError(
                "the address is missing before the five words, as in: 192.0.2.7 {words}", words="-".join(words)
            )
        self.host, self.port = split_address(address)
        self._secret = from_words(" ".join(code))
        if len(self._secret) != SECRET_BYTES:
            raise UsageError(
                "a code has {count} words after the address; these are {given}",
                count=SECRET_BYTES // 2,
                given=len(self._secret) // 2,
            )
        self._guest = system_entropy(GUEST_BYTES)
        self._node: PublicKey | None = None
        self.own_host = ""  # as the host sees this machine

    def ask(self, file: bytes | None = None) -> Answer:
        """Send a file, if any, and return the host's answer."""
        question = seal_question(self._secret, GuestQuestion(self._guest, file), system_entropy(NONCE_BYTES))
        visited = visit(self.host, self.port, question)
        self.own_host = visited.own_host
        if not visited.answer:
            raise LocalError(
                "{host} does not know these words. Check them: the code still works, unless it was used before",
                host=self.host,
            )
        answer = open_answer(self._secret, visited.answer, question)
        if answer.state == "taken":
            raise UsageError("this code was used by another machine; if it was not yours, tell whoever gave it to you")
        self._node = answer.node
        return answer

    def again(self, file: bytes) -> Answer:
        """Like `ask`, for a host that answered before: retries if the link is briefly lost."""
        for _try in range(_FAILED_MAX):
            try:
                return self.ask(file)
            except BusyError:
                raise
            except LocalError:
                time.sleep(_LOOK_S)
        return self.ask(file)

    def wait(self, file: bytes) -> Answer:
        """Send a file and wait for the host's decision. The state stays "open" if none comes in ten minutes."""
        answer = self.ask(file)
        with suppress(HamkorError):  # the code's time is over there
            for _look in range(_LOOKS_MAX):
                if answer.state != "open":
                    break
                time.sleep(_LOOK_S)
                answer = self.again(file)
        return answer

    def addresses(self) -> list[str]:
        """The address at which this machine reached the node that answered last."""
        return [whole_address(address_of(self.host, self.port), self._node)] if self._node is not None else []
