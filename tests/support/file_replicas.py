"""Sets whether a node keeps copies of attached files, from its next start on."""

import re

from node.home.settings import FETCH_ALL_KIB
from tests.support.cluster import Node


def keep_files(node: Node, size_kib_max: int = FETCH_ALL_KIB) -> None:
    path = node.home.settings_path
    text, count = re.subn(r"(?m)^fetch_kib_max = \d+", f"fetch_kib_max = {size_kib_max}", path.read_text())
    assert count == 1
    path.write_text(text)
