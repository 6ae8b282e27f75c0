"""Lets a forked node fork its first indexer too, which saves the half second that a new Python needs to load it.

A daemon cannot fork once it has threads and an open store. So the child is forked beforehand, and waits until the
daemon asks for an indexer. Any later indexer is started in the usual way.
"""

import json
import os
import runpy
import signal
import socket
import sys
import warnings

import trio

from node.cli.toplevel.hide_arguments import hide_words

INDEXER = "node.daemon.indexer.main"
_open_process = trio.lowlevel.open_process


def prepare_indexer():
    """Fork the waiting child, and let it stand for the first process that runs the indexer's module."""
    daemon_end, child_end = socket.socketpair()
    pid = os.fork()
    if not pid:
        daemon_end.close()
        os._exit(_run_when_asked(child_end))
    child_end.close()

    async def open_process(command, **options):
        if INDEXER not in command:
            return await _open_process(command, **options)
        trio.lowlevel.open_process = _open_process
        with daemon_end:
            return _Indexer(pid, daemon_end, command[command.index(INDEXER) + 1 :], options["pass_fds"])

    trio.lowlevel.open_process = open_process


class _Indexer:
    """The part of `trio.Process` that the daemon uses."""

    def __init__(self, pid, channel, arguments, descriptors):
        self.pid, self._status = pid, None
        child_input, own_output = os.pipe()
        own_input, child_output = os.pipe()
        message = json.dumps([arguments, descriptors]).encode()
        socket.send_fds(channel, [message], [child_input, child_output, *descriptors])
        os.close(child_input)
        os.close(child_output)
        self.stdin, self.stdout = trio.lowlevel.FdStream(own_output), trio.lowlevel.FdStream(own_input)

    def kill(self):
        if self._status is None:
            os.kill(self.pid, signal.SIGKILL)

    async def wait(self):
        while self._status is None:
            ended_pid, status = os.waitpid(self.pid, os.WNOHANG)
            if ended_pid:
                self._status = os.waitstatus_to_exitcode(status)
            else:
                await trio.sleep(0.005)
        return self._status


def _run_when_asked(channel):
    """Run the indexer with the arguments and descriptors that arrive, and return its exit status."""
    message, received, _flags, _address = socket.recv_fds(channel, 1 << 16, 8)
    if not message:  # the daemon has ended without an indexer
        return 0
    os.setsid()
    hide_words(INDEXER)  # tests find the process by its command line
    arguments, descriptors = json.loads(message)
    standard_input, standard_output, *passed = received
    # A descriptor has another number in this process than in the daemon.
    renamed = {f"ask={theirs}": f"ask={ours}" for theirs, ours in zip(descriptors, passed, strict=True)}
    sys.argv = [INDEXER, *(renamed.get(word, word) for word in arguments)]
    os.dup2(standard_input, 0)
    os.dup2(standard_output, 1)
    os.dup2(standard_output, 2)
    sys.stdin = os.fdopen(0)  # multiprocessing has replaced it
    warnings.filterwarnings("ignore", f"'{INDEXER}' found in sys.modules")
    try:
        runpy.run_module(INDEXER, run_name="__main__")
    except SystemExit as stop:
        return stop.code
    raise AssertionError("the indexer's module ends with sys.exit")
