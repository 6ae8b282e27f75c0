"""Makes a node keep copies of attached files."""

from tests.support.cluster import Node


def keep_files(node: Node) -> None:
    path = node.home.settings_path
    path.write_text(path.read_text().replace("fetch_kib_max = 0", "fetch_kib_max = 65536"))
