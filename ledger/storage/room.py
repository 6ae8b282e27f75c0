"""Tells a full disk from a failing one. LMDB reports a write that was cut short as EIO, whatever cut it."""

import errno
import os
import resource
from hashlib import shake_128
from pathlib import Path
from typing import Final

from keys.files import discard_durably

NO_ROOM_CODES: Final = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)
_TRIAL_FILE: Final = "room.trial"
_TRIAL_BYTES: Final = 1 << 20  # a file system may refuse a large write while it still has room for a small one


def has_run_out_of_room(data_file: Path) -> bool:
    """Return whether a file cannot grow, for lack of space or quota. Call it before anything is cleaned up."""
    trial_path = data_file.with_name(_TRIAL_FILE)
    size_bytes_max = resource.getrlimit(resource.RLIMIT_FSIZE)[0]
    try:
        if size_bytes_max != resource.RLIM_INFINITY and data_file.stat().st_size >= size_bytes_max:
            return True
        with trial_path.open("wb") as trial:
            trial.write(shake_128().digest(_TRIAL_BYTES))  # zeros would take no room on a disk that compresses
            trial.flush()
            os.fsync(trial.fileno())
    except OSError as error:
        return error.errno in NO_ROOM_CODES
    finally:
        discard_durably(trial_path)
    return False
