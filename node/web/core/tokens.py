"""Random tokens that stand for things in addresses and forms."""

from collections.abc import Container
from threading import Lock
from typing import Final

from keys.entropy import system_entropy

_REMEMBERED_MAX: Final = 200  # of each kind


class Tokens[Item]:
    """The most recent items, each under a random token. Browsers store addresses, so no plate may appear in one."""

    def __init__(self) -> None:
        self._items: dict[str, Item] = {}
        self._lock = Lock()  # several requests may be answered at once

    def add(self, item: Item, token: str = "") -> str:
        """Remember an item under `token` or a new random one, and return the token. The oldest item may be dropped."""
        token = token or str(int.from_bytes(system_entropy(6)))
        with self._lock:
            self._items[token] = item
            if len(self._items) > _REMEMBERED_MAX:
                del self._items[next(iter(self._items))]
        return token

    def get(self, token: str) -> Item | None:
        """Return the item that has this token, or None if it was dropped or never existed."""
        return self._items.get(token)

    def keep_only(self, tokens: Container[str]) -> None:
        """Forget the items of all other tokens."""
        with self._lock:
            self._items = {token: item for token, item in self._items.items() if token in tokens}
