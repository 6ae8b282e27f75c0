"""Writes sealed records at real nodes, and looks for their text on the disk."""

from contextlib import suppress
from pathlib import Path

from tests.support.cluster import Node, until
from tests.support.office import Office

INTEL = ("add", "intel", "report_no=7", "reporting_unit=unit-0", "source_grade=B", "info_grade=2")


def write(office: Office, text: str, *more: str, by: int = 0) -> str:
    """The id of a report with this text that both nodes hold."""
    found = office.write(0, *INTEL, f"narrative={text} manba aytdi", *more, by=by)
    until(office.cluster.converged, "both hold it")
    until(lambda: all(has_indexed(node) for node in office.nodes), "the indexes follow")
    return found


def has_indexed(node: Node) -> bool:
    """Whether a node's index has all that it holds."""
    status = node.status()
    return status["projected"] == status["arrived"]


def files_with(folder: Path, word: str) -> list[Path]:
    """The files under a folder in which a word stands, in whatever letters."""
    found = []
    for path in [path for path in folder.rglob("*") if path.is_file()]:
        with suppress(FileNotFoundError):  # a running node replaces some
            found += [path] if word.lower().encode() in path.read_bytes().lower() else []
    return found
