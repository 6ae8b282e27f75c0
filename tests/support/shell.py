"""Runs commands in a folder, as a person types them."""

import io
import os
import subprocess
import sys
from contextlib import ExitStack, chdir, redirect_stderr, redirect_stdout
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.keyfile import COSTS
from node.cli import main
from tests.support.cluster import CHEAP
from tests.support.paths import ROOT

SECRET = "correct horse"


class Shell:
    """Runs commands in one folder."""

    def __init__(self, folder: Path, capsys: pytest.CaptureFixture[str] | None = None) -> None:
        self.folder = folder
        self.capsys = capsys

    def __call__(self, *words: object, secret: str | None = None) -> tuple[int, str, str]:
        """Exit status, standard output, standard error."""
        argv = [str(word) for word in words]
        reading = None
        if secret is not None:
            reading, writing = os.pipe()
            os.write(writing, secret.encode() + b"\n")
            os.close(writing)
            argv += ["--passphrase-fd", str(reading)]
        done = subprocess.run(
            [sys.executable, "-m", "node.cli", *argv], capture_output=True, text=True, check=False, cwd=self.folder,
            pass_fds=[reading] if reading is not None else [], stdin=subprocess.DEVNULL,
            env=os.environ | {"PYTHONPATH": str(ROOT)},
        )  # fmt: skip
        if reading is not None:
            os.close(reading)
        return done.returncode, done.stdout, done.stderr

    def here(self, *words: object, secret: str | None = None) -> tuple[int, str, str]:
        """The same in this process: quicker, but not for `run`."""
        out, err = io.StringIO(), io.StringIO()
        argv = [str(word) for word in words]
        with ExitStack() as stack:
            if secret is not None:
                reading, writing = os.pipe()
                stack.callback(os.close, reading)
                os.write(writing, secret.encode() + b"\n")
                os.close(writing)
                argv += ["--passphrase-fd", str(reading)]
            for change in (chdir(self.folder), redirect_stdout(out), redirect_stderr(err)):
                stack.enter_context(change)
            stack.enter_context(patch.dict(COSTS, interactive=CHEAP, moderate=CHEAP))
            status = main(argv)
        return status, out.getvalue(), err.getvalue()

    def ok(self, *words: object, secret: str | None = None) -> str:
        """Standard output of a command that must succeed."""
        status, out, err = self.here(*words, secret=secret)
        assert status == 0, (words, status, out, err)
        return out
