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
        """Both hold that now."""
        if self.digest != digest:
            self.digest, self.wait_ms = digest, settings.same_wait_ms
        elif self.until_ns <= mono_ns:
            self.wait_ms = min(2 * self.wait_ms, settings.same_wait_ms_max)
        self.until_ns = mono_ns + self.wait_ms * MS

    def holds(self, digest: bytes, mono_ns: int) -> bool:
        """Whether this node, which holds that, need not ask the other."""
        return self.digest == digest and mono_ns < self.until_ns
