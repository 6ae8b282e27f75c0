"""Says what is at a path, and never takes "I may not look" for "nothing is there".

`Path.exists` and its relatives answer False after any error. An intact backup that this account may not read would then
be called incomplete, and a node's closed store missing. These raise OSError instead.
"""

import errno
import os
import stat
from pathlib import Path
from typing import Final

from keys.errors import LocalError

_NOTHING_THERE: Final = frozenset({errno.ENOENT, errno.ENOTDIR, errno.ELOOP, errno.ENAMETOOLONG})


def exists(path: Path) -> bool:
    """Return whether the path leads to anything. Raises OSError if that cannot be known."""
    return _read_mode(path) != 0


def is_file(path: Path) -> bool:
    """Return whether the path leads to a regular file. Raises OSError if that cannot be known."""
    return stat.S_ISREG(_read_mode(path))


def is_dir(path: Path) -> bool:
    """Return whether the path leads to a folder. Raises OSError if that cannot be known."""
    return stat.S_ISDIR(_read_mode(path))


def no_access_error(error: PermissionError) -> LocalError:
    """Return what a front end says if nothing below it has explained the error."""
    path = Path(os.fsdecode(error.filename))
    closed = next(filter(os.path.lexists, (path, *path.parents)), path)  # what lies in it may not even exist
    return LocalError("this account has no access to {path}", path=closed)


def _read_mode(path: Path) -> int:
    """Return the mode of what the path leads to, or 0 if nothing is there."""
    try:
        return path.stat().st_mode
    except ValueError:  # no name has a NUL
        return 0
    except OSError as error:
        if error.errno in _NOTHING_THERE:
            return 0
        raise
