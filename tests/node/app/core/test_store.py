"""Reading a home's store from several threads, as the officers of a station do."""

from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import pytest

from node.app.core.store import open_reader
from node.home import open_home
from tests.support.sealed_town import town as town


@pytest.mark.usefixtures("town")
def test_second_reader_in_one_process_waits_instead_of_failing():
    home = open_home(Path("mia-hq").resolve())

    def read_root():
        with open_reader(home) as ledger:
            return ledger.root()

    with ThreadPoolExecutor(1) as pool:
        with open_reader(home) as ledger:
            root, second = ledger.root(), pool.submit(read_root)
            wait([second], timeout=0.2)  # long enough for it to fail
        assert second.result() == root
