"""Notices that a node hangs. Its socket still accepts requests then, and each of them would wait for minutes."""

from collections.abc import Callable
from time import sleep
from typing import Final

from keys.errors import BusyError, HamkorError, OtherReleaseError
from node.api.calls.members import AgenciesRequest
from node.client.connection import request
from node.home import Home
from node.home.layout import is_alive

PAUSE_S: Final = 10.0  # between two requests
ANSWER_S: Final = 20.0  # together, they are well within the 77 s after which the ntfy app gives a connection up


class NodePulse:
    """Says whether the node of a home runs and does not answer. Any thread may read that without waiting."""

    def __init__(self) -> None:
        self.hangs = False

    def watch(self, find_home: Callable[[], Home], announce: Callable[[], None], is_over: Callable[[], bool]) -> None:
        """Ask the node again and again until `is_over`, and announce when it begins or stops to hang. This blocks."""
        while not is_over():
            if (hangs := _hangs(find_home)) != self.hangs:
                self.hangs = hangs
                announce()
            sleep(PAUSE_S / 10 if hangs else PAUSE_S)


def _hangs(find_home: Callable[[], Home]) -> bool:
    try:
        home = find_home()
    except HamkorError:  # the first start has not created it yet
        return False
    try:
        request(home.socket_path, AgenciesRequest().as_map(), ANSWER_S)  # which does not wait for the index
    except OtherReleaseError:  # a refusal is an answer
        return False
    except BusyError:
        if not is_alive(home):
            return False
        sleep(PAUSE_S / 10)  # a node that is just ending has closed its socket, but still holds its lock
        return is_alive(home)
    except HamkorError:  # so is any other
        return False
    return False
