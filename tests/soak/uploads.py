"""Large files: attached at one node, and fetched by all others while everything goes wrong."""

import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from keys.errors import HamkorError
from node.files.store import FileStore
from tests.soak.plan import Upload
from tests.support.cluster import Node

_ASK_S = 1.0  # as `hamkor fetch --wait` does


@dataclass
class _File:
    mib: int
    listed: bytes
    whole: bytes  # its SHA-256
    lack: set[int]  # the nodes that do not have all of it yet
    since: float
    seconds: dict[int, float] = field(default_factory=dict)  # node -> how long it took


class Uploads(threading.Thread):
    """Attaches what is planned, and asks at every node for it until it is there. well: whether a node can be asked."""

    def __init__(
        self, folder: Path, seed: int, plan: Sequence[Upload], nodes: Sequence[Node], well: Callable[[int], bool]
    ) -> None:
        super().__init__(daemon=True, name="uploads")
        self._folder, self._seed, self._plan, self._nodes, self._well = folder, seed, plan, nodes, well
        self._files: list[_File] = []
        self._stop_now = threading.Event()
        self.problems: list[str] = []

    def run(self) -> None:
        began = time.monotonic()
        waiting = list(self._plan)
        while not self._stop_now.wait(_ASK_S):
            if waiting and time.monotonic() - began >= waiting[0].at_s:
                self._attach(len(self._files), waiting.pop(0))
            for file in self._files:
                for number in sorted(file.lack):
                    self._ask(file, number)
            if not waiting and not any(file.lack for file in self._files):
                return

    def finish(self, wait_s: float) -> None:
        """Wait until all nodes have everything; compare it with what was attached."""
        self.join(wait_s)
        self._stop_now.set()
        self.join()
        for at, file in enumerate(self._files):
            if file.lack:
                self.problems.append(f"file {at} is not whole at nodes {sorted(file.lack)}, {wait_s:.0f} s after all")
            for number in file.seconds:
                path = self._folder / f"file {at} at {number}"
                try:
                    FileStore(self._nodes[number].home.files_path).write_out(file.listed, file.whole, path)
                    path.unlink()
                except HamkorError as error:
                    self.problems.append(f"file {at} is not what was attached: {error}, at node {number}")

    def bytes_at(self, number: int) -> int:
        """How much a node has fetched."""
        return sum(file.mib << 20 for file in self._files if number in file.seconds)

    def told(self) -> str:
        """For the figures."""
        took = [seconds for file in self._files for seconds in file.seconds.values()]
        sizes = ", ".join(f"{file.mib} MiB" for file in self._files)
        return f"{sizes}; fetched {len(took)} times, within {max(took, default=0.0):.0f} s"

    def _attach(self, at: int, upload: Upload) -> None:
        path = self._folder / f"file {at}"
        path.write_bytes(Random(f"{self._seed} file {at}").randbytes(upload.mib << 20))
        listed, _, whole = FileStore(self._nodes[upload.node].home.files_path).add_file(path)
        path.unlink()
        self._files.append(
            _File(upload.mib, listed, whole, set(range(len(self._nodes))) - {upload.node}, time.monotonic())
        )

    def _ask(self, file: _File, number: int) -> None:
        if not self._well(number):
            return
        with suppress(HamkorError):  # it was ended just now, or is only just there
            answer = self._nodes[number].ask("fetch", chunks=file.listed)
            assert isinstance(answer, dict)
            if answer["missing"] == 0 and FileStore(self._nodes[number].home.files_path).is_whole(file.listed):
                file.lack.discard(number)
                file.seconds[number] = time.monotonic() - file.since
