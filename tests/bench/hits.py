"""Hit or no hit: what one question costs a desk that keeps many targets. Processor time, without sealing or links."""

import time
from collections.abc import Callable
from itertools import count
from unittest.mock import patch

from ledger.hits import answers
from protocol.hit import KEEP
from protocol.sealed_body import contents, seal_content
from tests.bench.local import Bench
from tests.bench.table import Row, rounds
from tests.support.hit_world import DAY_MS, Desks


def _processor_s(work: Callable[[], object]) -> float:
    start = time.process_time()
    work()
    return time.process_time() - start


class _Holder:
    """scc keeps so many plates, each a target of its own, as `add --to` makes them; mia has given their code names."""

    def __init__(self, kept: int) -> None:
        self.desks, self._numbers = Desks(agencies=("mia", "scc")), count()
        targets = [self.desks.ask("scc-a", f"01A{number:05}BC", mode=KEEP) for number in range(kept)]
        for at in range(0, kept, 4000):
            self.desks.agree("scc-duty", *targets[at : at + 4000])
        with patch.object(answers, "KEPT_QUOTA", kept):
            self.keeping_s = _processor_s(self.desks.settle)
        self.desks.settle(DAY_MS)
        self.sizes: list[int] = []

    def ask(self) -> float:
        """Seconds at both desks from a target that hits to what its unit hears. Notes the entries' sizes."""
        desks, before = self.desks, len(self.desks.papers)
        desks.now_ms += 2000
        target = desks.ask("mia-a", f"01A{next(self._numbers):05}BC")
        seconds = 0.0
        for code in ("mia", "scc", "mia"):
            desks.clerks[code].papers.take(desks.papers[before:])
            start = time.process_time()
            letters = desks.clerks[code].due(desks.now_ms, bytes)
            seconds += time.process_time() - start
            for readers, body in letters:
                desks.write(f"{code}-1", readers, body)
        for clerk in desks.clerks.values():
            clerk.papers.take(desks.papers[before:])
        assert desks.clerks["mia"].papers.told(desks.clerks["mia"].papers.targets[target]).hits
        self.sizes = [_sealed_size(paper.kind, paper.body) for paper in desks.papers[before:]]
        return seconds

    def start(self) -> float:
        """Seconds until a node that starts has compared everything."""
        return _processor_s(lambda: self.desks.clerk("scc", self.desks.papers).due(self.desks.now_ms, bytes))


def _sealed_size(kind: str, body: bytes) -> int:
    return len(seal_content(contents(kind, (), body), bytes(32), bytes(32), b"", bytes))


def hits(bench: Bench) -> None:
    """A tenth of the size is kept, in turns with a desk that keeps a hundred."""
    kept = bench.size // 10
    many, few = _Holder(kept), _Holder(100)
    found = rounds(5 * bench.rounds, many=many.ask, few=few.ask)
    bench.table.add(Row(
        "hits", f"a question that hits, {kept:,} kept: both desks' work", 1000 * found["many"], "ms",
        1000 * found["few"], "with 100 kept",
        note=f"keeping them cost both desks {many.keeping_s:.1f} s; the holder's node starts in {many.start():.1f} s",
    ))  # fmt: skip
    bench.table.add(Row(
        "hits", "  its sealed bodies: target, question, answer, heard", sum(many.sizes), "B", sum(few.sizes),
        "with 100 kept", goal="the same", met=many.sizes == few.sizes, note=" + ".join(map(str, many.sizes)),
    ))  # fmt: skip
