"""The indexer: a process beside the daemon that keeps the search index up with the ledger.

It runs at low priority, so admission never waits for it. The daemon writes a byte to its standard input when entries
arrive, and it prints a line after each step. It exits when its input closes. A service manager signals every process of
a service; this one leaves stopping to the daemon. It may be killed at any moment.

    python -P -m node.daemon.indexer.main HOME [plain] [ask=N]

plain: keep the current priority, on systems that kill a process for changing it.
ask: the descriptor for the daemon's questions about sealed entries, which are opened here in memory
(`node/daemon/indexer/channel.py`).
"""

import gc
import os
import signal
import sys
from contextlib import closing, suppress
from pathlib import Path
from select import select
from typing import Final

from keys.errors import DamagedError, FormatError, HamkorError, IndexDamagedError
from keys.locked_memory import close_to_others
from ledger.entries.follower import Follower
from ledger.search.index import IndexWriter
from ledger.search.sqlite.projection import Projection
from node.daemon.indexer.sealed_handler import Answering
from node.home import open_home
from node.home.health import has_passphrase
from node.system.clock import wall_ms
from node.text.i18n import noted

_NO_MEMORY: Final = noted("there is not enough memory for the process that keeps the search index")
_NICE: Final = 10  # a tenth of a core that others want
_GC_OBJECTS: Final = 200_000  # new ones before garbage is looked for: a batch makes many, and none in circles


def main(path: Path, *, steps_back: bool = True, asked: int | None = None) -> int:
    """Follow until the input ends; 1 on an error, which is the last line of the output. asked: see `ask`."""
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, signal.SIG_IGN)
    if steps_back:
        with suppress(OSError):  # a hardened service may not change its priority (SystemCallFilter=~@resources)
            os.nice(_NICE)
    gc.set_threshold(_GC_OBJECTS)
    try:
        home = open_home(path)
        if has_passphrase(home):
            close_to_others()  # a dump would be plain text of sealed records on a disk
        projection = Projection(home.search_path)
        with closing(home.open_store(readonly=True)) as storage:
            follower = Follower(storage)
            sealed = None if asked is None else Answering(asked, projection, follower)
            while _is_told(sealed):
                while _step(projection, follower) or (sealed is not None and _open(sealed)):
                    _tell(".")
                    if sealed is not None:
                        sealed.answer_waiting()
                _tell(".")
    except (BrokenPipeError, ConnectionError, EOFError):  # the node was killed: nobody is left to tell
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # what is buffered is written at the end
        return 0
    except HamkorError as error:
        _tell(str(error))
        return 1
    except MemoryError:
        _tell(_NO_MEMORY)
        return 1
    return 0


def _is_told(sealed: Answering | None) -> bool:
    """Wait for the daemon's signal of new entries, answering its questions meanwhile; False if it has gone."""
    signals = sys.stdin.fileno()
    while sealed is not None:
        ready, _, _ = select([signals, sealed], [], [], 0 if sealed.more else None)
        if signals in ready:
            break
        if not ready:
            return True
        sealed.answer_waiting()
    return bool(os.read(signals, 1 << 16))


def _open(sealed: Answering) -> bool:
    """Open some sealed entries; True if more are left. The daemon sees any error when it asks."""
    try:
        return sealed.follow()
    except (DamagedError, FormatError):
        return False


def _step(index: IndexWriter, follower: Follower) -> bool:
    """Index some entries, or else compare checkpoints; True if more may be left. A damaged index is rebuilt."""
    try:
        ledger = follower.ledger()
        if index.catch_up(ledger) > 0 and index.cursor() < ledger.arrival():
            return True
        return index.compare(ledger, wall_ms())
    except IndexDamagedError:
        index.start_again()
        return True
    except DamagedError:  # of the store; the node tells of it
        return False


def _tell(line: str) -> None:
    sys.stdout.write(" ".join(line.split()) + "\n")
    sys.stdout.flush()


if __name__ == "__main__":
    descriptors = [int(word.removeprefix("ask=")) for word in sys.argv[2:] if word.startswith("ask=")]
    sys.exit(main(Path(sys.argv[1]), steps_back="plain" not in sys.argv[2:], asked=next(iter(descriptors), None)))
