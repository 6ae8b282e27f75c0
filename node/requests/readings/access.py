"""Says what one answer may be made of. Only this module and the log of readings look at a request's purpose."""

from dataclasses import dataclass
from typing import TypedDict

from node.api.arguments import Request


class MarkedCounts(TypedDict):
    """The keys by which an answer accounts for the marked records whose content decides it."""

    marked_left_out: int
    searched: int  # the node logs and removes this key


@dataclass(frozen=True, slots=True)
class Access:
    """What an answer may have of the protected records."""

    has_purpose: bool = False  # without one, only the public facts of marked records (SPEC.md 12)
    has_sealed: bool = True  # False if the answer leaves hamkor, as a file or on paper

    @classmethod
    def of(cls, request: Request) -> "Access":
        return cls(has_purpose=bool(request.get("why")), has_sealed=request.get("plain") is not True)

    def allows(self, mark: object) -> bool:
        """Return whether the answer may depend on what a record with this mark says. A false one means no mark."""
        return self.has_purpose or not mark

    def count_marked(self, count: int) -> MarkedCounts:
        """Return what an answer says of so many marked records, whose content it has either searched or left out."""
        left_out, searched = (0, count) if self.has_purpose else (count, 0)
        return {"marked_left_out": left_out, "searched": searched}
