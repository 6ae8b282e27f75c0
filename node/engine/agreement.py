"""How long two linked nodes that match may skip comparing. No I/O, no clock."""

from dataclasses import dataclass

from node.engine.settings import MS, EngineSettings


@dataclass(slots=True)
class Agreement:
    """The digest that both had at their last comparison. The longer it lasts, the rarer the comparisons."""

    digest: bytes = b""
    until_ns: int = 0  # mono
    wait_ms: int = 0

    def note(self, digest: bytes, mono_ns: int, settings: EngineSettings) -> None:
        """Record that both nodes have `digest` now. If it is unchanged after a full wait, the wait doubles."""
        if self.digest != digest:
            self.digest, self.wait_ms = digest, settings.same_wait_ms
        elif self.until_ns <= mono_ns:
            self.wait_ms = min(2 * self.wait_ms, settings.same_wait_ms_max)
        self.until_ns = mono_ns + self.wait_ms * MS

    def holds(self, digest: bytes, mono_ns: int) -> bool:
        """Return whether the last match with this peer still applies to `digest`, so the comparison can be skipped."""
        return self.digest == digest and mono_ns < self.until_ns
