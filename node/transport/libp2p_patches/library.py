"""Checks the version of libp2p, and forwards its log, which does not propagate. Importing this module does both."""

import logging

import node.transport.libp2p_patches.bundled  # noqa: F401

# isort: split
import libp2p

from keys.errors import LocalError

LIBP2P_VERSION = "0.8.1"
_log = logging.getLogger("hamkor.libp2p")


def check_version(version: str = libp2p.__version__) -> None:
    """Raise LocalError unless libp2p is the release that these workarounds were written for."""
    if version != LIBP2P_VERSION:
        raise LocalError(
            "libp2p {version} was loaded, but hamkor needs its own {libp2p_version}: install hamkor again, in an "
            "environment of its own",
            version=version,
            libp2p_version=LIBP2P_VERSION,
        )


class _Forward(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        if _log.isEnabledFor(record.levelno):
            _log.handle(record)


def forward_logs() -> None:
    """Route libp2p's warnings and errors to the logger `hamkor.libp2p`, and nowhere else."""
    source = logging.getLogger("libp2p")
    source.handlers[:] = [_Forward()]
    source.propagate = False
    source.setLevel(logging.WARNING)
    if _log.level == logging.NOTSET:
        _log.setLevel(logging.WARNING)


check_version()
forward_logs()
