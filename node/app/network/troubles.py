"""The faults that another node reports about itself, in words."""

from collections.abc import Iterable
from typing import Final

from node.text.i18n import _, noted

_TROUBLES: Final = {
    "disk": noted("its disk is full or failing"),
    "store": noted("its store is damaged, or is being restored"),
    "index": noted("its search index does not work"),
    "signing": noted("its key cannot sign"),
    "clock": noted("its clock is wrong"),
    "program": noted("it must be upgraded"),
    "other": noted("it has another problem, which its own status shows"),
}


def describe_troubles(troubles: Iterable[str]) -> str:
    """Translate and join the codes of a node's faults. A code from a newer version is shown as it is."""
    return "; ".join(_(_TROUBLES[code]) if code in _TROUBLES else code for code in troubles)
