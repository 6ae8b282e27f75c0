"""Sets every limit on a list to a tiny or a huge number, so that a few records reach the code for very many."""

from collections.abc import Iterator
from contextlib import contextmanager
from unittest.mock import patch

from protocol import list_limits

NAMES = tuple(filter(str.isupper, vars(list_limits)))


@contextmanager
def limits_of(*sizes: int) -> Iterator[None]:
    """Give the limits these sizes in turn. This reaches a stopped node and a page in this process, but no daemon."""
    with patch.dict(vars(list_limits), {name: sizes[number % len(sizes)] for number, name in enumerate(NAMES)}):
        yield
