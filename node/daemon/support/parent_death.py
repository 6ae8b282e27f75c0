"""Makes the kernel end a child process when this one ends, even if the child is busy and this process is killed.

The child inherits the reading end of a pipe to which nothing is written. When the writing end closes, the child gets
SIGIO, which ends it on Linux. PR_SET_PDEATHSIG would fire too early: it follows the thread that started the child, and
trio starts children in threads that soon end.
"""

import fcntl
import os


class Lifeline:
    """A pipe that ends a child process when it closes. Pass `descriptor` to the child, then call `tie`."""

    def __init__(self) -> None:
        self.descriptor, self._write_end = os.pipe()

    def tie(self, pid: int) -> None:
        """Make the kernel signal the child `pid` when the pipe closes. Raises OSError."""
        fcntl.fcntl(self.descriptor, fcntl.F_SETOWN, pid)
        fcntl.fcntl(self.descriptor, fcntl.F_SETFL, os.O_ASYNC)

    def close(self) -> None:
        """Release the pipe, which ends the child."""
        os.close(self.descriptor)
        os.close(self._write_end)
