"""Every command in the manual runs, in order, as printed; so do its programs."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.cluster import free_ports

ROOT = Path(__file__).parents[2]
README = (ROOT / "README.md").read_text()
PAGES = [ROOT / page for page in ("node/running.md", "node/officer.md", "ledger/auditor.md", "node/programs.md")]
MANUAL = "".join(page.read_text() for page in PAGES)
BLOCKS = re.findall(r"^```(console|python)\n(.*?)^```", MANUAL, re.DOTALL | re.MULTILINE)
COMMANDS = [
    command
    for language, block in BLOCKS
    for command in (
        [f"{sys.executable} - <<'END'\n{block}END"]
        if language == "python"
        else [line[2:] for line in block.splitlines() if line.startswith("$ ")]
    )
]
HAMKOR = """\
hamkor() {{
  case " $* " in
    *" run "*) exec {python} -m node.cli "$@" ;;
    *" --no-passphrase "*) {python} -m node.cli "$@" ;;
    *" officer new "* | *" agency new "* | *" rekey "*)
      {python} -m node.cli "$@" --kdf interactive --passphrase-fd 9 9<<<'secret' ;;
    *" import "*" --yes "*) {python} -m node.cli "$@" --passphrase-fd 9 9<<<'secret' ;;
    *" types "* | *" list "*) {python} -m node.cli "$@" ;;
    *" sign "* | *" certify "* | *" unit "* | *" team "* | *" add "* | *" amend "* | *" fix "* | *" comment "* \
      | *" tell "* | *" readers "* | *" desk "* | " hit "* | " hits "* \
      | *" tag "* | *" send "* | *" import"* | *" rfi new "* | *" revoke "* | *" propose "* | *" approve "* \
      | " find "* | " show "* | *" prove "* | *" audit "*" --key "*)
      {python} -m node.cli "$@" --passphrase-fd 9 9<<<'secret' ;;
    *) {python} -m node.cli "$@" ;;
  esac
}}
set -e
trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT
"""


@pytest.mark.live
@pytest.mark.slow
@pytest.mark.ci
def test_commands_of_the_manual_run_in_order(tmp_path: Path) -> None:
    lines = [HAMKOR.format(python=sys.executable)]
    for number, command in enumerate(COMMANDS):
        lines += [f"echo '#{number}' >&2", command]
        if command.endswith(" run &"):
            home = command.split()[2]
            lines.append(f"for _ in $(seq 400); do [ -S {home}/control.sock ] && break; sleep 0.05; done")
        if command == "hamkor --home imt-4 run &":
            lines.append("for _ in $(seq 400); do hamkor --home imt-4 peers >/dev/null && break; sleep 0.05; done")
    script = "\n".join(lines)
    for printed, port in zip(("4090", "4094"), free_ports(2), strict=True):
        script = script.replace(f"/tcp/{printed}", f"/tcp/{port}")  # somebody else may have the one that is printed
    done = subprocess.run(
        ["bash", "-c", script], cwd=tmp_path, capture_output=True, text=True, check=False, timeout=500,
        env={**os.environ, "PYTHONPATH": str(ROOT)}, stdin=subprocess.DEVNULL,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr[-2000:] + done.stdout[-1000:]
    assert "sound" in done.stdout.lower()
    assert "Two more packages" not in done.stderr


def test_manual_shows_commands_for_each_reader() -> None:
    assert len(BLOCKS) >= 8
    for word in (
        "charter",
        "certify",
        "invite",
        "join",
        "run",
        "add",
        "find",
        "show",
        "fix",
        "history",
        "rfi",
        "alert",
        "stats",
        "import-csv",
        "report",
        "export",
        "import",
        "audit",
        "stolen",
        "revoke",
        "rekey",
        "council",
        "authority",
    ):
        assert any(f" {word} " in f" {command} " for command in COMMANDS), word


def test_the_two_commands_are_targets_of_the_makefile() -> None:
    makefile = (ROOT / "Makefile").read_text()
    for target in re.findall(r"^    make (\w+)", README, re.MULTILINE):
        assert re.search(rf"^{target}: venv$", makefile, re.MULTILINE), target


def test_pages_that_are_named_are_there() -> None:
    for page in (ROOT / "README.md", ROOT / "CONTRIBUTING.md", *PAGES):
        for target in re.findall(r"\]\(([^)#:]+)\)", page.read_text()):
            assert (page.parent / target).exists(), f"{page.name} names {target}"
