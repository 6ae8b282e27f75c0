"""Lets a process that shows decrypted text overwrite it afterwards. Python cannot do that for a single string."""

import gc
import os
import re
import sys
from functools import lru_cache
from threading import Event
from typing import Final

from ledger.search.language.folding import Remembered
from protocol.codec import overwrite_encoder
from protocol.limits import BODY_BYTES_MAX

_TUNABLES: Final = "GLIBC_TUNABLES"
# glibc then fills each block that is freed. It would not fill those in a thread's own cache, so that is switched off.
_WIPING: Final = ":glibc.malloc.perturb=255:glibc.malloc.tcache_count=0"
_is_wiping: Final = Event()


def restart_with_wiping() -> None:
    """Restart this process so that all memory is overwritten when it is freed. Its children do not inherit that."""
    tunables = os.environ.get(_TUNABLES, "")
    if not tunables.endswith(_WIPING):
        settings = {_TUNABLES: tunables + _WIPING, "PYTHONMALLOC": "malloc"}
        os.execve(sys.executable, sys.orig_argv, os.environ | settings)  # noqa: S606
    os.environ[_TUNABLES] = tunables.removesuffix(_WIPING)
    os.environ.pop("PYTHONMALLOC", None)
    _is_wiping.set()


def free_cached_words() -> None:
    """Empty the caches whose keys may be words of records, and free all that only a reference cycle keeps.

    The caches without a limit are left, since they hold only the program's own tables. Cost: about 50 ms.
    """
    if not _is_wiping.is_set():
        return
    cached_function = type(lru_cache(len))
    for cache in gc.get_objects():
        if type(cache) is Remembered:
            cache.clear()
        elif type(cache) is cached_function and cache.cache_info().maxsize is not None:
            cache.cache_clear()
    re.purge()
    overwrite_encoder(BODY_BYTES_MAX)  # `framed` does that at once for anything longer
    gc.collect()
