"""Run the examples of the manual. Each must exit with 0 and print the lines that its page shows, in order."""

import re
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pytest

from keys.errors import BusyError
from node.client.connection import request
from tests.support.cluster import HANGS_S, until
from tests.support.doc_examples import Example, first_missing_line, open_shell, read_examples, running_demo
from tests.support.paths import ROOT
from tests.support.ports import free_ports

# Each of these starts from the demo's network. The last three add nodes, change its council and take nodes away.
GUIDES = (
    "operations",
    "networking",
    "auditing",
    "people",
    "officer",
    "units",
    "sealing",
    "tables",
    "export",
    "api",
    "case",
    "hits",
    "keys",
    "recovery",
)
PAGES = ("setup-files", *GUIDES)
PORT = re.compile(r"(?<=/tcp/)409\d\b")
# A person is slow enough for a node to find its peers. The test instead repeats these commands, which change nothing.
LOOK_UP = re.compile(r"hamkor (--home \S+ )?(status|find|peers|metrics|checkpoint show)\b")
# A reader types passphrases when asked. This function supplies one for each key but the demo's, which have none.
HAMKOR = """\
hamkor() {
  case " $* " in
    *" run "*) exec "$PYTHON" -m node.cli "$@" ;;
    *" officer new "* | *" agency new "* | *" rekey --key "*)
      "$PYTHON" -m node.cli "$@" --kdf interactive --passphrase-fd 9 9<<<'a long secret' ;;
    *" --key keys/"*) "$PYTHON" -m node.cli "$@" ;;
    *" --key "*".key "*) "$PYTHON" -m node.cli "$@" --passphrase-fd 9 9<<<'a long secret' ;;
    *) "$PYTHON" -m node.cli "$@" ;;
  esac
}
"""


def examples_on(page: str) -> list[Example]:
    return list(read_examples(ROOT / "docs" / f"{page}.md"))


def nodes_have_settled(homes: Sequence[Path]) -> bool:
    """Return whether all these nodes answer and have indexed their entries, and those with a peer are in sync."""
    statuses = []
    for home in homes:
        try:
            status = request(home / "control.sock", {"op": "status"})
        except BusyError:
            return False
        assert isinstance(status, dict)
        statuses.append(status)
    linked = [status for status in statuses if status["peers"]]
    return all(status["projected"] == status["arrived"] for status in statuses) and all(
        status["root"] == linked[0]["root"] for status in linked
    )


def with_ports(text: str, ports: Sequence[int]) -> str:
    """Replace the ports of a page, which may be in use on this machine."""
    return PORT.sub(lambda port: str(ports[int(port[0]) % 10]), text)


def follow(page: str, account: Path, folder: Path, outputs: Path) -> list[str]:
    """Run a page's examples in a new shell of an account, and return how their output differs from the page's."""
    ports = free_ports(10)
    # The nodes of the demo. The nodes that an earlier page has started end with its shell.
    homes = [home for seat in folder.glob("*.sh") if (home := seat.with_suffix("")).is_dir()]
    homes += folder.glob("control")
    differences = []
    with open_shell(account, outputs) as shell:
        assert shell.run(HAMKOR) == (0, "")
        for example in examples_on(page):
            deadline = time.monotonic() + (HANGS_S if LOOK_UP.match(example.command) else 0)
            while True:
                status, printed = shell.run(with_ports(example.command, ports))
                missing = first_missing_line(example.shown, printed)
                if (status, missing) == (0, None) or time.monotonic() > deadline:
                    break
            if (status, missing) != (0, None):
                differences.append(f"{page}: $ {example.command}\n{printed}Exit status {status}; missing: {missing}\n")
            if started := re.fullmatch(r"hamkor --home (\S+) run &", example.command):
                homes.append(folder / started[1])
            until(lambda: nodes_have_settled(homes), f"{differences}, then {example.command}", poll_s=0.2)
    return differences


@contextmanager
def demo_account(folders: pytest.TempPathFactory) -> Iterator[Path]:
    account = folders.mktemp("home")
    with open_shell(account, folders.mktemp("outputs")) as shell, running_demo(shell):
        yield account


@pytest.mark.live
@pytest.mark.slow
def test_setup_script_makes_a_network_and_signs_nothing_when_repeated(tmp_path_factory: pytest.TempPathFactory) -> None:
    folder = tmp_path_factory.mktemp("setup")
    (script,) = re.findall(r"^```sh\n(.*?)^```", (ROOT / "docs/setup-files.md").read_text(), re.DOTALL | re.MULTILINE)
    (folder / "network.sh").write_text(with_ports(script, free_ports(10)))

    def read_signed_files() -> dict[Path, bytes]:  # a key's .mark file changes with every entry that it signs
        patterns = ("**/*.key", "*.mark", "**/*.card", "**/charter", "*/hamkor.toml")
        return {path: path.read_bytes() for pattern in patterns for path in folder.glob(pattern)}

    with open_shell(folder, tmp_path_factory.mktemp("outputs")) as shell:
        status, printed = shell.run("bash network.sh")
    assert status == 0, printed
    before = read_signed_files()
    for secret in (folder / "secrets").iterdir():
        secret.write_text("no key is unlocked again\n")
    differences = follow("setup-files", folder, folder, tmp_path_factory.mktemp("outputs"))
    assert read_signed_files() == before
    assert not differences, "\n".join(differences)


@pytest.mark.live
@pytest.mark.slow
@pytest.mark.parametrize(
    "pages",
    [
        pytest.param(GUIDES, id="one demo"),
        *(pytest.param([page], id=page) for page in GUIDES),
    ],
)
def test_guides_print_what_they_show(pages: Sequence[str], tmp_path_factory: pytest.TempPathFactory) -> None:
    differences = []
    with demo_account(tmp_path_factory) as account:
        for page in pages:
            differences += follow(page, account, account / "hamkor-play", tmp_path_factory.mktemp("outputs"))
    assert not differences, "\n".join(differences)


@pytest.mark.parametrize("page", GUIDES)
def test_every_guide_starts_in_the_folder_of_the_demo(page: str) -> None:
    assert examples_on(page)[0].command.startswith("cd ~/hamkor-play")


@pytest.mark.parametrize("page", PAGES)
def test_every_page_shows_output(page: str) -> None:
    assert any(example.shown for example in examples_on(page))


def test_examples_cover_the_main_commands() -> None:
    words = {word for page in PAGES for example in examples_on(page) for word in example.command.split()}
    administration = {"charter", "certify", "invite", "join", "setup", "run", "status", "stick", "copy"}
    keys = {"stolen", "revoke", "rekey", "council", "authority"}
    records = {"add", "find", "show", "fix", "history", "rfi", "alert", "stats", "hit", "tell"}
    files = {"import", "export", "report", "audit", "prove", "verify"}
    assert administration | keys | records | files <= words


@pytest.mark.parametrize(
    ("shown", "printed"),
    [
        (("4d101aa  2026-12-26 12:02  case",), "0123abc 2031-01-01 09:30      case"),
        (("holds … entries",), "holds 17 entries"),
        (("say: jifir-hudis",), "say: lusab-gutuh"),
        (("first", "…", "last"), "first\nsecond\nlast\nnotice"),
    ],
)
def test_output_may_differ_in_ids_times_and_omitted_text(shown: tuple[str, ...], printed: str) -> None:
    assert first_missing_line(shown, printed) is None


@pytest.mark.parametrize(
    ("shown", "printed"),
    [
        (("linked to 2 of 2",), "linked to 1 of 2"),
        (("SOUND",), "NOT SOUND"),
        (("4d101aa case",), "nothing case"),
        (("first", "second"), "second\nfirst"),
        (("once", "once"), "once"),
    ],
)
def test_any_other_difference_in_output_is_found(shown: tuple[str, ...], printed: str) -> None:
    assert first_missing_line(shown, printed) == shown[-1]
