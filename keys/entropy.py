"""The only place that draws randomness from the system. Everything else is passed an `Entropy`."""

import os
from collections.abc import Callable

type Entropy = Callable[[int], bytes]  # takes a size, and returns that many random bytes


def system_entropy(size: int) -> bytes:
    """Return `size` random bytes from the operating system."""
    return os.urandom(size)
