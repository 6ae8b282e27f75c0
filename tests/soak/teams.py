"""Teams behind NAT. They write and exchange photos over links that are throttled and keep breaking until the end."""

import json
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from keys.errors import HamkorError
from keys.signing import SigningKey
from node.files.store import FileStore
from tests.support.cluster import Cluster, Node, seizure

PHOTO_BYTES = 300_000  # several times what one connection carries, and more than one chunk
_PAUSE_S = 2.0  # between two records of a team
_FIRST_REPORT = 1 << 31  # above the numbers that the other officers use


@dataclass(frozen=True, slots=True)
class _Photo:
    listed: bytes
    whole: bytes  # its SHA-256
    wanted_at: Node


class Teams(threading.Thread):
    """The nodes behind NAT, each with an officer. `office` is a node that can be dialled and is never ended."""

    def __init__(
        self, cluster: Cluster, nodes: Sequence[Node], officers: Sequence[SigningKey], office: Node, folder: Path
    ) -> None:
        super().__init__(daemon=True, name="teams")
        self.nodes = nodes
        self.problems: list[str] = []
        self._cluster, self._officers, self._office, self._folder = cluster, officers, office, folder
        self._written: list[bytes] = []
        self._photos = [
            self._attach(source, target) for node in nodes for source, target in ((node, office), (office, node))
        ]
        self._stop_now = threading.Event()

    def run(self) -> None:
        while not self._stop_now.wait(_PAUSE_S):
            for node, officer in zip(self.nodes, self._officers, strict=True):
                try:
                    body = seizure(_FIRST_REPORT + len(self._written))
                    self._written += self._cluster.write_ids(node, officer, [body])
                except (HamkorError, AssertionError) as error:
                    self.problems.append(f"{node.name} does not take its officer's record: {error!r}")
            self._fetch_photos()

    def stop(self) -> None:
        """Write no more."""
        self._stop_now.set()

    def check(self, wait_s: float) -> str:
        """Check what must hold once all nodes have the same entries, and return the figures."""
        self._wait(self._fetch_photos, wait_s, "photos are not whole")
        for number, photo in enumerate(self._photos):
            try:
                store = FileStore(photo.wanted_at.home.files_path)
                store.write_out(photo.listed, photo.whole, self._folder / f"photo {number}")
            except HamkorError as error:
                self.problems.append(f"a photo at {photo.wanted_at.name} is not what was attached: {error}")
        if lost := [entry for entry in self._written if self._office.ask("show", prefix=entry.hex()) is None]:
            self.problems.append(f"{self._office.name} lacks {len(lost)} records of teams, such as {lost[0].hex()}")
        for node in self.nodes:
            self._wait(lambda node=node: not node.status()["not_heard"], wait_s, f"{node.name} misses some node")
            self._wait(lambda node=node: not node.status()["coming"], wait_s, f"{node.name} still expects entries")
            peers: Any = node.ask("peers")
            for row in peers["peers"]:
                if row["banned"] or (row["up"] and row["name"] in (team.name for team in self.nodes)):
                    self.problems.append(f"{node.name} has banned {row['name']}, or has a link to it through NAT")
        breaks = [_count_breaks(node) for node in self.nodes]
        if not all(breaks):
            self.problems.append("the links of a team never broke")
        return f"{len(self._written)} records, {len(self._photos)} photos; links broke {breaks} times"

    def _attach(self, source: Node, target: Node) -> _Photo:
        path = self._folder / "photo"
        path.write_bytes(Random(f"{source.name} {target.name}").randbytes(PHOTO_BYTES))
        listed, _, whole = FileStore(source.home.files_path).add_file(path)
        path.unlink()
        return _Photo(listed, whole, target)

    def _fetch_photos(self) -> bool:
        """Ask for each photo that is not whole yet, and return whether all are."""
        missing = [
            photo for photo in self._photos if not FileStore(photo.wanted_at.home.files_path).is_whole(photo.listed)
        ]
        for photo in missing:
            with suppress(HamkorError):  # a fault is being done to the office
                photo.wanted_at.ask("fetch", chunks=photo.listed)
        return not missing

    def _wait(self, is_true: Callable[[], bool], wait_s: float, problem: str) -> None:
        deadline = time.monotonic() + wait_s
        while not is_true():
            if time.monotonic() > deadline:
                self.problems.append(f"{problem}, {wait_s:.0f} s after the last fault")
                return
            time.sleep(0.5)


def _count_breaks(node: Node) -> int:
    lines = (line for path in node.home.path.glob("hamkor.log*") for line in path.read_text().splitlines())
    return sum(json.loads(line)["event"] == "peer down" for line in lines if line.startswith("{"))
