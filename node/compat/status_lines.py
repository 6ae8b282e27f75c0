"""Released functions that returned the lines of `status` as text, where today's return notices."""

from collections.abc import Iterator
from typing import Any

from node.requests.status.checkpoint_lines import counting_otherwise, disagreeing_nodes, next_step


def disagreeing(answer: Any) -> Iterator[tuple[str, str]]:
    return ((label, notice.with_advice()) for label, notice in disagreeing_nodes(answer))


def otherwise(answer: Any, row: Any) -> Iterator[tuple[str, str]]:
    return ((label, notice.with_advice()) for label, notice in counting_otherwise(answer, row))


def what_to_do(row: Any) -> str:
    return next_step(row, released=row["released"]).with_advice()
