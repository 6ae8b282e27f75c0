"""Deletes the files attached by erased sealed steps, if the node could read those steps.

Only the opened steps name the files, so the indexer is asked once it has caught up
(`node/daemon/indexer/sealed_handler.py`).
Erasing a step destroys its file key, but an old bundle may still have that key. So the file must go too.
"""

from collections import deque
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

import trio

from keys.errors import HamkorError
from ledger.entries.eraser import ErasedText
from node.daemon.support.signal import Bell
from protocol.codec import Value

_AT_ONCE: Final = 100  # texts, of up to 260 KB each
_AGAIN_S: Final = 2.0  # until the indexer is asked again that is not as far yet


class SealedFiles:
    """ask: the indexer; drop: deletes the files of some lists, in a thread."""

    def __init__(
        self, ask: Callable[[Mapping[str, Value]], Awaitable[dict[str, Any]]], drop: Callable[[Sequence[bytes]], object]
    ) -> None:
        self._ask = ask
        self._drop = drop
        self._texts: deque[ErasedText] = deque()
        self._more = Bell()

    def went(self, texts: Iterable[ErasedText]) -> None:
        """These texts were erased."""
        self._texts.extend(text for text in texts if text.space is not None)
        self._more.ring()

    async def run(self) -> None:
        """Keep deleting the files of erased steps."""
        while True:
            more = self._more.next
            while self._texts:
                some = [self._texts[at] for at in range(min(_AT_ONCE, len(self._texts)))]
                files = None
                with suppress(HamkorError):  # the indexer is started again
                    files = (await self._ask({"op": "files_gone", "texts": [list(text) for text in some]}))["files"]
                if files is None:
                    await trio.sleep(_AGAIN_S)
                    continue
                await trio.to_thread.run_sync(self._drop, files)
                for _ in some:
                    self._texts.popleft()
            await more.wait()
