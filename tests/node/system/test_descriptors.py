"""Waiting for input on pipes, sockets and files."""

import fcntl
import os
import resource
import socket

import pytest

from node.system.descriptors import wait_readable


def test_only_sources_with_input_or_at_their_end_are_readable(tmp_path):
    silent, silent_peer = socket.socketpair()
    talking, talking_peer = socket.socketpair()
    reading, writing = os.pipe()
    os.close(writing)
    ended = os.fdopen(reading)
    with silent, silent_peer, talking, talking_peer, ended, (tmp_path / "file").open("w+") as file:
        talking_peer.sendall(b"x")
        assert wait_readable([silent, talking, ended, file]) == [talking, ended, file]


@pytest.mark.parametrize("wait_s", [-1, 0, 0.0001])
def test_wait_ends_without_input(wait_s):
    silent, peer = socket.socketpair()
    with silent, peer:
        assert wait_readable([silent], wait_s) == []


def test_descriptor_may_be_above_what_select_takes():
    if resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 2048:
        pytest.skip("this process may not open that many files")
    ours, theirs = socket.socketpair()
    with ours, theirs, socket.socket(fileno=fcntl.fcntl(ours, fcntl.F_DUPFD, 1024)) as high:
        assert wait_readable([high.fileno()], 0) == []
        theirs.sendall(b"x")
        assert wait_readable([high.fileno()]) == [high.fileno()]
