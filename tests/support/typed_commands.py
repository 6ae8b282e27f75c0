"""Runs one command at a node of a cluster."""

import os
import subprocess
import sys

from tests.support.cluster import Node
from tests.support.paths import ROOT


def typed(node: Node, *words: str) -> tuple[int, str, str]:
    """What a command says: exit status, standard output, standard error."""
    argv = [sys.executable, "-m", "node.cli", "--home", str(node.home.path), "--lang", "en", *words]
    done = subprocess.run(argv, cwd=ROOT, capture_output=True, text=True, check=False, env=dict(os.environ))
    return done.returncode, done.stdout, done.stderr
