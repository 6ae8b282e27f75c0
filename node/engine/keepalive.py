"""Decides whether a link is alive (SPEC.md 6.6). No I/O, no clock.

| the link                                            | then                                               |
|-----------------------------------------------------|----------------------------------------------------|
| owes an answer, and nothing comes for `ping_after`  | it is asked                                        |
| the same for `silent_after`                         | it ends                                            |
| owes nothing, and nothing comes for `rest`          | it is asked: routers forget a link that is silent  |
| brings a large message, and was sent nothing lately | its last `ack` is repeated: older nodes end a link |
|                                                     | on which they send for long and hear nothing       |

Any received byte is a sign of life. So is the other machine's accepting our bytes.
"""

from dataclasses import dataclass

from node.engine.settings import MS, EngineSettings


@dataclass(slots=True)
class Life:
    """The signs of life on one link."""

    asked_ns: int | None = None  # mono: since when the other side owes an answer; None: it owes none
    brings: bool = False  # part of a message came since the last look
    told: bool = False  # anything was sent since the last look

    def sent(self, mono_ns: int, *, is_answered: bool) -> None:
        """Note a sent message. is_answered: the peer must answer it at once."""
        self.told = True
        if is_answered and self.asked_ns is None:
            self.asked_ns = mono_ns

    def heard(self) -> None:
        """A message came."""
        self.asked_ns = None

    def moves(self, mono_ns: int, *, brings: bool) -> None:
        """Part of a message came, or the other machine took part of one."""
        self.brings = self.brings or brings
        if self.asked_ns is not None:
            self.asked_ns = mono_ns

    def must_tell(self) -> bool:
        """Whether to let the other side hear something. Begins a new look."""
        must = self.brings and not self.told
        self.brings = self.told = False
        return must

    def silence_ms(self, heard_ns: int, mono_ns: int) -> int:
        """The time since the last received byte, or since an unanswered question if that is later."""
        return (mono_ns - max(heard_ns, self.asked_ns or 0)) // MS

    def is_due(self, silence_ms: int, clock_ms: int, settings: EngineSettings, *, inbound: bool) -> bool:
        """Whether to send a ping. clock_ms: the time since we last sent our clock.

        inbound: the other side dialled. Then it asks first, which is enough for both.
        """
        if self.asked_ns is None:
            first, parts = 4 + inbound, 4
            return (
                silence_ms >= settings.rest_ms * first // parts or clock_ms >= settings.rest_clock_ms * first // parts
            )
        return silence_ms >= settings.ping_after_ms or clock_ms >= settings.clock_after_ms

    def is_over(self, silence_ms: int, settings: EngineSettings) -> bool:
        """Whether the other side is gone."""
        return self.asked_ns is not None and silence_ms >= settings.silent_after_ms
