"""Writes of a program that crash at a chosen stage. A child process imports them from here."""

import os
import signal

import pytest

from keys.once_notes import OnceNotes
from node.client import writing

# Each is a function on the way of a write. The crash comes just before it or just after it.
STAGES = [
    (owner, name, when)
    for owner, name in ((OnceNotes, "add"), (writing, "remember"), (writing, "_submit_run"))
    for when in ("before", "after")
]
WRITES = {
    "record": lambda client, _on, text: client.add("case", {"title": text}, once=text),
    "sealed record": lambda client, _on, text: client.add("case", {"title": text}, to=["mia"], once=text),
    "step": lambda client, on, text: client.step(on, "comment", {"text": text}, once=text),
}


def crash_at(patch, stage, crash):
    owner, name, when = stage
    original = getattr(owner, name)

    def crashing(*arguments):
        if when == "before":
            crash()
        original(*arguments)
        if when == "after":
            crash()

    patch.setattr(owner, name, crashing)


def write_and_die(net, on, kind, text, stage_number):
    with pytest.MonkeyPatch.context() as patch:
        crash_at(patch, STAGES[stage_number], lambda: os.kill(os.getpid(), signal.SIGKILL))
        WRITES[kind](net.client("scc"), on, text)
