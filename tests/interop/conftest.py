"""What the tests of the second implementation need."""

import subprocess
from pathlib import Path
from shutil import which

import pytest

HERE = Path(__file__).parent


@pytest.fixture(scope="session")
def nodejs() -> None:
    """Node.js, and the one package that the program needs."""
    if which("node") is None or which("npm") is None:
        pytest.skip("node and npm are not installed")
    version = subprocess.run(["node", "--version"], capture_output=True, text=True, check=True).stdout.strip()
    if int(version.removeprefix("v").split(".")[0]) < 26:
        pytest.skip(f"node 26 or newer is needed, this is {version}")
    if not (HERE / "node_modules" / "@noble").is_dir():
        words = ["npm", "ci", "--no-audit", "--no-fund"]
        done = subprocess.run(words, cwd=HERE, capture_output=True, text=True, check=False)
        if done.returncode:
            pytest.skip(f"npm ci cannot bring the msgpack decoder: {done.stderr.strip().splitlines()[-1:]}")
