"""A throw-away network of real nodes on this machine, for the tests of a program.

with hamkor.testing.network("mia", "scc") as net:
    net.client("scc").add("vehicle", {"plate": "01A777BC"})
    net.settle()
    assert net.client("mia").find("01A777BC")
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from hamkor import Client, RefusedError
from hamkor._call import calling
from keys.errors import BusyError
from node.app.admin.scratch_network import ScratchNetwork
from node.app.network.local_nodes import START_WAIT_S, NodeProcess, end, serves, start, until
from node.client import running_node, status
from node.home import open_home
from node.home.settings import FETCH_ALL_KIB, Settings
from node.system.clock import wall_ms

__all__ = ["Network", "network"]

_SYNC_S: Final = 5  # a test should not wait long for what a broken link has lost


class Network:
    """For each agency, the node of its unit AGENCY-hq, and an officer's key without a passphrase."""

    def __init__(self, folder: Path, agencies: Sequence[str]) -> None:
        """Found the network in an empty folder. `network` does this for you, and cleans up afterwards."""
        self.folder = folder
        self.charter = folder / "charter"
        self._agencies = tuple(agencies)
        self._processes: dict[str, NodeProcess] = {}
        with calling():
            self._found()

    def home(self, agency: str) -> Path:
        """Return the folder of an agency's node."""
        return self.folder / "nodes" / self._known(agency)

    def key(self, agency: str) -> Path:
        """Return the key file of an agency's officer."""
        return self.folder / "officers" / f"{self._known(agency)}.key"

    def client(self, agency: str, *, why: str = "") -> Client:
        """Return a client at an agency's node, with its officer's key."""
        return Client(self.home(agency), key=self.key(agency), why=why)

    def start(self, *agencies: str) -> None:
        """Start the nodes of these agencies, or all, and wait until they answer."""
        stopped = [agency for agency in agencies or self._agencies if agency not in self._processes]
        with calling():
            for agency in stopped:
                self._processes[agency] = start(self.home(agency))
            for agency in stopped:
                until(partial(self._answers, agency), START_WAIT_S, f"the node of {agency} answers")

    def stop(self, *agencies: str) -> None:
        """Stop the nodes of these agencies, or all. Their clients go on working, as at a node without a link."""
        running = [agency for agency in map(self._known, agencies or self._agencies) if agency in self._processes]
        end([self._processes.pop(agency) for agency in dict.fromkeys(running)])

    def settle(self, wait_s: float = 90) -> None:
        """Wait until all running nodes hold the same entries. Raises UnavailableError after `wait_s`."""
        if not self._processes:
            raise RefusedError("no node is running, so nothing can reach another agency; call start() first")
        with calling():
            until(self._agree, wait_s, "the nodes hold the same entries")

    def _agree(self) -> bool:
        roots = {self._fetch_root(agency) for agency in self._processes}
        return len(roots) == 1 and None not in roots

    def _answers(self, agency: str) -> bool:
        return serves(self.home(agency), self._processes[agency]) and self._fetch_root(agency) is not None

    def _fetch_root(self, agency: str) -> str | None:
        """Return the ledger root of an agency's node, or None if it does not answer."""
        try:
            return status(running_node(open_home(self.home(agency))))["root"]
        except BusyError:
            return None

    def _known(self, agency: str) -> str:
        if agency not in self._agencies:
            raise RefusedError(f"there is no agency {agency!r}; there are: {', '.join(self._agencies)}")
        return agency

    def _found(self) -> None:
        founding = ScratchNetwork("TEST", {agency: agency for agency in self._agencies}, wall_ms())
        self.charter.write_bytes(founding.charter_file)
        for name in ("nodes", "officers", "roots"):
            (self.folder / name).mkdir(mode=0o700)
        for agency in self._agencies:
            founding.add_node(f"{agency}-hq", agency)
            founding.add_person(self.key(agency), "officer", f"{agency} program", agency, f"{agency}-hq")
        founding.sign_acts(lambda agency: self.folder / "roots" / f"{agency}.key")
        addresses = founding.choose_addresses()
        for agency in self._agencies:
            settings = Settings(
                listen=(addresses[f"{agency}-hq"],), sync_interval_s=_SYNC_S, fetch_kib_max=FETCH_ALL_KIB
            )
            founding.make_home(self.home(agency), f"{agency}-hq", addresses, settings)


@contextmanager
def network(*agencies: str, running: bool = True) -> Iterator[Network]:
    """Found a network of these agencies on loopback, and delete it afterwards. By default they are "mia" and "scc".

    Without `running`, no node is started. That is quicker, and enough to test what a program does at one node.
    """
    with TemporaryDirectory(prefix="hamkor-test-") as folder:
        founded = Network(Path(folder), [*dict.fromkeys(agencies or ("mia", "scc"))])
        try:
            if running:
                founded.start()
            yield founded
        finally:
            founded.stop()
