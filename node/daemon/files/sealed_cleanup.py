"""Deletes the files attached by erased sealed steps, if the node could read those steps.

Only the decrypted steps name the files, so the indexer is asked once it has caught up
(`node/daemon/indexer/sealed_handler.py`). Erasing a step destroys its file key, but an old bundle may still have that
key, so the file must be deleted too.
"""

from collections import deque
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

import trio

from keys.errors import HamkorError
from ledger.entries.eraser import ErasedText
from node.daemon.support.signal import RepeatingEvent
from protocol.codec import Value

_BATCH_SIZE: Final = 100  # texts of up to 260 KB each
_RETRY_S: Final = 2.0  # before asking again an indexer that has not caught up


class SealedFiles:
    """Deletes the files of erased sealed steps. `ask` queries the indexer, and `drop` deletes files in a thread."""

    def __init__(
        self, ask: Callable[[Mapping[str, Value]], Awaitable[dict[str, Any]]], drop: Callable[[Sequence[bytes]], object]
    ) -> None:
        self._ask = ask
        self._drop = drop
        self._texts: deque[ErasedText] = deque()
        self._queued = RepeatingEvent()

    def went(self, texts: Iterable[ErasedText]) -> None:
        """Queue erased texts, so that the files of the sealed ones are deleted."""
        self._texts.extend(text for text in texts if text.space is not None)
        self._queued.ring()

    async def run(self) -> None:
        """Keep deleting the files of erased steps."""
        while True:
            queued = self._queued.next
            while self._texts:
                batch = [self._texts[index] for index in range(min(_BATCH_SIZE, len(self._texts)))]
                files = None
                with suppress(HamkorError):  # the indexer is being restarted
                    files = (await self._ask({"op": "files_gone", "texts": [list(text) for text in batch]}))["files"]
                if files is None:
                    await trio.sleep(_RETRY_S)
                    continue
                await trio.to_thread.run_sync(self._drop, files)
                for _ in batch:
                    self._texts.popleft()
            await queued.wait()
