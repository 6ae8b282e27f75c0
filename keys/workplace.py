"""Says for whom a key works."""

from typing import Protocol


class Posted(Protocol):
    """A key's owner, as a key file, a certificate or a record's author describes them."""

    @property
    def agency(self) -> str: ...

    @property
    def unit(self) -> str: ...


def workplace_of(owner: Posted) -> str:
    """Return the code of the owner's unit, or of the agency for somebody who is in no unit."""
    return owner.unit or owner.agency
