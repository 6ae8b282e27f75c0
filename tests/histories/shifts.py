"""Unlocks an officer's key and runs a node of a `Town`, whose commands otherwise need no process."""

import json
import re
import sys
from contextlib import closing, contextmanager, nullcontext
from pathlib import Path
from unittest.mock import patch

from keys.keyfile import load_key_file
from node.cli import main
from node.web.core.key_process import open_privately
from tests.histories.officers import PASSPHRASE
from tests.support.cluster import until
from tests.support.forked import Forked
from tests.support.page_world import KeyInThisProcess


@contextmanager
def unlocked(officer, *, has_cache=False):
    """Stand in for `hamkor unlock`. With `has_cache`, a process holds the key and what it decrypts, as it does then."""
    path = Path(f"{officer}.key").resolve()
    signer, owner = load_key_file(path, PASSPHRASE)
    key = open_privately(path, PASSPHRASE) if has_cache else KeyInThisProcess(signer)
    key.path, key.owner = path, owner
    with (
        patch("node.cli.terminal.session.find_unlocked_key", lambda: key),
        closing(key) if has_cache else nullcontext(),
    ):
        yield key


@contextmanager
def running(home, **settings):
    """Run a node with these settings, and yield its addresses."""
    path, output = Path(home, "hamkor.toml").resolve(), Path(f"{home}.output").resolve()
    for name, value in settings.items():
        path.write_text(re.sub(rf"(?m)^{name} = .*", f"{name} = {json.dumps(value)}", path.read_text()))
    output.unlink(missing_ok=True)  # that of an earlier run says that the node is ready
    process = Forked(["--home", str(path.parent), "run"], output)
    try:
        until(lambda: output.exists() and output.read_text().endswith("}\n"), f"{home} runs")
        yield json.loads(output.read_text())["addresses"]
    finally:
        process.kill()
        process.wait()


if __name__ == "__main__":  # for a command that never ends: the officer's name, and then the command line
    with unlocked(sys.argv[1]):
        sys.exit(main(sys.argv[2:]))
