"""Decides whether a link is alive (SPEC.md 6.6). No I/O, no clock.

| the link                                            | then                                               |
|-----------------------------------------------------|----------------------------------------------------|
| owes an answer, and is silent for `ping_after_ms`   | it is pinged                                       |
| owes an answer, and is silent for `silent_after_ms` | it is closed                                       |
| owes nothing, and nothing comes for `rest_ms`       | it is pinged: routers forget a link that is silent |
| brings a large message, and was sent nothing lately | its last `ack` is repeated, so the sender hears us |

Any received byte is a sign of life. So is the other machine's accepting our bytes.
"""

from dataclasses import dataclass

from node.engine.settings import MS, EngineSettings


@dataclass(slots=True)
class LinkLiveness:
    """The signs of life on one link."""

    asked_ns: int | None = None  # mono: since when an answer is expected; None if none is
    brings: bool = False  # part of a message arrived since the last check
    told: bool = False  # anything was sent since the last check

    def sent(self, mono_ns: int, *, is_answered: bool) -> None:
        """Note a sent message. is_answered: the peer must answer it at once."""
        self.told = True
        if is_answered and self.asked_ns is None:
            self.asked_ns = mono_ns

    def heard(self) -> None:
        """Note that a complete message arrived, so that no answer is outstanding."""
        self.asked_ns = None

    def moves(self, mono_ns: int, *, brings: bool) -> None:
        """Note progress on the link: part of a message arrived (`brings`), or the other machine accepted our bytes."""
        self.brings = self.brings or brings
        if self.asked_ns is not None:
            self.asked_ns = mono_ns

    def take_ack_due(self) -> bool:
        """Return whether the peer is sending but was sent nothing since the last call. Resets both flags."""
        is_needed = self.brings and not self.told
        self.brings = self.told = False
        return is_needed

    def silence_ms(self, heard_ns: int, mono_ns: int) -> int:
        """Return the time since the last received byte, or since an unanswered question if that is later."""
        return (mono_ns - max(heard_ns, self.asked_ns or 0)) // MS

    def is_due(self, silence_ms: int, clock_ms: int, settings: EngineSettings, *, inbound: bool) -> bool:
        """Return whether to send a ping. `clock_ms` is the time since we last sent our clock.

        inbound: the other side dialled. Then we wait a quarter longer, so that it pings first, which is enough for
        both.
        """
        if self.asked_ns is None:
            quarters = 5 if inbound else 4
            rest_ms = settings.rest_ms * quarters // 4
            rest_clock_ms = settings.rest_clock_ms * quarters // 4
            return silence_ms >= rest_ms or clock_ms >= rest_clock_ms
        return silence_ms >= settings.ping_after_ms or clock_ms >= settings.clock_after_ms

    def is_over(self, silence_ms: int, settings: EngineSettings) -> bool:
        """Return whether an expected answer is so overdue that the link should be closed."""
        return self.asked_ns is not None and silence_ms >= settings.silent_after_ms
