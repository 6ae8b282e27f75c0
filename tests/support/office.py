"""Two real nodes at which officers type commands."""

import contextlib
import io
import json
import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from keys.keyfile import KeyOwner, create_key_file
from node.cli import main
from tests.support.cluster import CHEAP, Cluster, Node, until

SECRET = b"a long secret"


class Office:
    """Linked nodes; officer 0 is of mia at unit-0, officer 1 of scc at unit-1, officer 2 of mia at unit-0."""

    def __init__(self, folder: Path, nodes: int = 2) -> None:
        self.folder = folder
        self.cluster = Cluster.found(folder, nodes, 4, agencies=("mia", "scc"))
        self.keys = []
        for number, officer in enumerate(self.cluster.officers):
            agency = ("mia", "scc")[number % 2]
            path = folder / f"officer-{number}.key"
            owner = KeyOwner(officer.public, "officer", f"officer {number}", agency, f"unit-{number % 2}")
            create_key_file(path, officer, SECRET, owner, cost=CHEAP)
            self.keys.append(path)

    @property
    def nodes(self) -> list[Node]:
        return self.cluster.nodes

    def start_with_short_pauses(self, nodes: Sequence[Node] | None = None) -> None:
        """Start nodes, all by default, that pause less than real ones, and wait until they are linked."""
        from tests.support.short_pauses import shorten_pauses  # not above: it loads the daemon's code

        # The smaller key dials. If it started first, it would find nobody and wait a second.
        for node in sorted(nodes or self.nodes, key=lambda node: node.key.public, reverse=True):
            node.before = shorten_pauses
            self.cluster.start([node])

    def run(self, at: int, *words: object, by: int | None = None, lang: str = "en") -> tuple[int, str, str]:
        """Exit status and what is printed on both streams, of a command at a node, signed by an officer."""
        argv = ["--home", str(self.nodes[at].home.path), "--lang", lang, *map(str, words)]
        out, err = io.StringIO(), io.StringIO()
        with contextlib.ExitStack() as stack:
            if by is not None:
                reading, writing = os.pipe()
                stack.callback(os.close, reading)
                os.write(writing, SECRET + b"\n")
                os.close(writing)
                argv += ["--key", str(self.keys[by]), "--passphrase-fd", str(reading)]
            stack.enter_context(contextlib.redirect_stdout(out))
            stack.enter_context(contextlib.redirect_stderr(err))
            status = main(argv)
        return status, out.getvalue(), err.getvalue()

    def ok(self, at: int, *words: object, by: int | None = None, lang: str = "en") -> str:
        """What a command prints that must succeed."""
        status, out, err = self.run(at, *words, by=by, lang=lang)
        assert status == 0, (words, status, out, err)
        return out

    def json(self, at: int, *words: object, by: int | None = None) -> Any:
        """The JSON that a command prints that must succeed."""
        return json.loads(self.ok(at, *words, "--json", by=by))

    def write(self, at: int, *words: object, by: int) -> str:
        """The id of what a command has written."""
        ids = self.json(at, *words, by=by)["ids"]
        assert len(ids) == 1
        return str(ids[0])

    def both(self, what: str) -> None:
        """Wait until both nodes hold the entry and have it in their index."""
        until(lambda: all(self.run(at, "show", what)[0] == 0 for at in (0, 1)), f"both hold {what[:10]}")
        until(self.cluster.converged, "both hold the same")

    def settled(self) -> None:
        """Wait until every node holds and has indexed everything. A search does not wait for a long backlog."""
        until(self.cluster.converged, "all hold the same")
        until(lambda: all(map(self._is_indexed, range(len(self.nodes)))), "the indexes follow")

    def _is_indexed(self, at: int) -> bool:
        status = self.json(at, "status")
        return bool(status["projected"] >= status["entries"])

    @contextlib.contextmanager
    def apart(self) -> Iterator[None]:
        """While the two nodes have no link."""
        self.ok(0, "offline")
        until(lambda: self.nodes[1].status()["peers"] == 0, "apart")
        try:
            yield
        finally:
            self.ok(0, "online")
            until(lambda: all(node.status()["peers"] == 1 for node in self.nodes), "together")
            until(self.cluster.converged, "both hold the same")


SEIZURE = (
    "add", "seizure", "seized_at=2026-03-14 22:40", "region=UZ-SU", "items[0].substance=heroin",
    "items[0].form=powder", "items[0].amount=24.350", "items[0].unit=kg",
)  # fmt: skip
