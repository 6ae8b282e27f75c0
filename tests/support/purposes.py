"""A purpose in the environment, for tests that are about something else than who has agreed to it."""

from contextlib import contextmanager

import pytest


def set_agreed_purpose(monkeypatch, text: str) -> None:
    """Set HAMKOR_WHY as if the officer had agreed to it earlier. That holds only for commands in this process."""
    monkeypatch.setenv("HAMKOR_WHY", text)
    monkeypatch.setattr("node.cli.terminal.session.settle_standing_purpose", lambda _session, agreed: agreed)


@contextmanager
def agreed_purpose(text: str):
    """Do `set_agreed_purpose` for a `with` block."""
    with pytest.MonkeyPatch.context() as patch:
        set_agreed_purpose(patch, text)
        yield
