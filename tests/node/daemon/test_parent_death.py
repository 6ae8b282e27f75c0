"""A child that is tied to its parent ends with it."""

import signal
import subprocess
import sys
from contextlib import closing

from node.daemon.support.parent_death import Lifeline


def test_child_that_reads_nothing_ends_when_the_line_closes() -> None:
    with closing(Lifeline()) as line:
        child = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)"], pass_fds=[line.descriptor])
        line.tie(child.pid)
        assert child.poll() is None
    assert child.wait() == -signal.SIGIO
