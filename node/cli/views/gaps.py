"""Print what an answer leaves out. `node/app/reading/gaps.py` decides what there is to say."""

import sys
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from node.api.calls.rows import Maskable, SealedCoverage, SilentNode
from node.app.reading import gaps
from node.cli.terminal.output import print_json
from node.cli.terminal.prompter import print_notices
from node.client import Node
from node.text.cut_list import CutList
from node.text.notices import Notice

if TYPE_CHECKING:
    from node.api.calls.search import FindAnswer
    from node.api.calls.seizures import StatsAnswer


def print_unread_notices(answer: SealedCoverage, *, is_list: bool = False) -> None:
    print_notices(gaps.unread_notices(answer, is_list=is_list))


def print_left_out_notice(answer: "FindAnswer | StatsAnswer") -> None:
    print_notices(gaps.left_out_notices(answer.get("marked_left_out") or 0))


def print_masked_notice(rows: Iterable[Maskable]) -> None:
    print_notices(gaps.masked_notices(rows))


def print_cut_notice(listed: CutList[object]) -> None:
    print_notices(listed.notices())


def print_page_notice(rows: Sequence[object], total: int, cursor: int) -> None:
    """Say that a page of a list is not all of it, and how to get the next. `cursor` is where the page ends."""
    print_cut_notice(CutList(rows, total, f"--since-cursor {cursor}" if cursor < total else ""))


def print_nothing_found(node: Node, missing: Sequence[SilentNode] | None = None, *, as_json: bool = False) -> None:
    """Say that nothing was found, and which nodes are not heard from.

    Unless `missing` lists them, the node is asked.
    """
    if as_json:
        print_json(None)
        return
    unheard = gaps.unheard_nodes(node) if missing is None else missing
    print_notices([gaps.nothing_notice(node)])
    print_unheard_nodes(unheard)


def print_not_found(notices: Iterable[Notice], *, as_json: bool) -> int:
    """Report that the one entry that was asked for is not here, and return the exit status."""
    if as_json:
        print_json(None)
    print_notices(notices)
    return 1


def print_unheard_nodes(missing: Sequence[SilentNode] | None) -> None:
    """Print the nodes that are not heard from, and since when."""
    print_notices(gaps.unheard_notices(missing or (), is_brief=sys.stderr.isatty()))
