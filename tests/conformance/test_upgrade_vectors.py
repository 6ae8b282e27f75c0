"""`upgrade.json`: one store and one index, opened as the daemon opens them, by an older program and by this one."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any, NoReturn

import pytest

from keys.errors import FormatError
from ledger.authority import evaluate as authority
from ledger.entries.ledger import create
from ledger.search.sqlite.projection import Projection
from node.app.network.status import troubles
from node.home.layout import create_home
from node.home.lost_store import load_or_renew
from node.home.settings import Settings
from node.requests.router import RequestRouter
from node.requests.status.handler import ledger_status
from node.text.i18n import use
from protocol.version import Version, encode_version
from sim.machines.disk import MemoryStorage
from tests.conformance.bundles import CHARTER_FILE, Case, name_of, runs_in, valid
from tests.vectors.fixtures.ledger import signer

ALI = signer("ali").public


def unknown(_fields: object) -> NoReturn:
    raise FormatError("unknown act")


def forget_acts() -> None:
    """As a new process: what was read of acts is remembered no more."""
    for cached in vars(authority).values():
        getattr(cached, "cache_clear", lambda: None)()


@contextmanager
def program(lacks: list[str]) -> Iterator[None]:
    """This program, or an older one without these acts."""
    with pytest.MonkeyPatch.context() as patch:
        for act in lacks:
            patch.setattr(f"protocol.acts._parse_{act}", unknown)
            patch.setattr("ledger.storage.layout._PROGRAM", encode_version(Version("an older program")))
        forget_acts()
        try:
            yield
        finally:
            forget_acts()


@pytest.mark.parametrize("case", valid("upgrade"), ids=name_of)
def test_what_a_node_counts_and_tells_as_programs_change(case: Case, tmp_path: Path) -> None:
    use("en")
    home, storage = create_home(tmp_path / "home", CHARTER_FILE, Settings()), MemoryStorage()
    create(storage, CHARTER_FILE)
    runs, held = runs_in(case), 0
    for start in case["starts"]:
        with program(start["lacks"]), closing(Projection(home.search_path)) as index:
            ledger = load_or_renew(home, storage)
            for run in runs[held : (held := start["holds"])]:
                ledger.apply(ledger.commit([(run,)]))
            while index.catch_up(ledger) or index.compare(ledger, 0):
                continue
            status: Any = ledger_status(RequestRouter(ledger, index, signer("N").public))
            labels = {label for label, _ in troubles(status)}
            assert start == start | {
                "counts": ledger.heads.get(ALI).size, "upgrade": "UPGRADE" in labels,
                "blames": bool(labels & {"ALARM", "DIFFERS"}),
            }  # fmt: skip
            counting = ledger.log_entries(ALI, 0, start["counts"])
            assert status["records"] == sum(item.entry.kind == "record" for item in counting)
