"""For tests that verify the same signatures thousands of times, because they damage one thing after another."""

from functools import cache

import pytest

from keys import sodium


def remember_signatures(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let libsodium judge each combination of key, message and signature only once in this test."""
    judge_once = cache(sodium.is_signed)

    def is_signed(public: bytes, message: bytes, signature: bytes) -> bool:
        return judge_once(bytes(public), bytes(message), bytes(signature))

    monkeypatch.setattr(sodium, "is_signed", is_signed)
