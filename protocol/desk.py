"""The bodies of `desk` entries: which of an agency's units is its desk, and how it is reached (SPEC.md 20.1)."""

from dataclasses import asdict, dataclass

from protocol.codec import decode
from protocol.limits import BODY_BYTES_MAX, ROUND_MS_MAX, ROUND_MS_MIN, SEQ_MAX
from protocol.shape import code, exactly, mapping, number, text, written


@dataclass(frozen=True, slots=True)
class DeskBody:
    """An agency's choice of its desk. If there are several, the one with the greatest `number` applies."""

    unit: str
    phone: str
    round_ms: int = ROUND_MS_MAX
    number: int = 0


def encode_desk(desk: DeskBody) -> bytes:
    """Return the body of a `desk` entry. Raises FormatError."""
    return written(asdict(desk), parse_desk)


def parse_desk(body: bytes) -> DeskBody:
    """Parse the body of a `desk` entry. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "desk")
    exactly(fields, ("number", "phone", "round_ms", "unit"), "desk")
    round_ms = number(fields, "round_ms", ROUND_MS_MIN, ROUND_MS_MAX)
    return DeskBody(code(fields, "unit"), text(fields, "phone"), round_ms, number(fields, "number", 0, SEQ_MAX))
