"""Run the examples of the manual in order. Each must exit with 0 and print the lines that its page shows, in order."""

import re
from pathlib import Path

import pytest

from keys.errors import BusyError
from node.client.connection import request
from tests.support.cluster import HANGS_S, until
from tests.support.doc_examples import Example, first_missing_line, open_shell, read_examples
from tests.support.paths import ROOT
from tests.support.ports import free_ports

# Each page continues with the nodes and records of those before it.
PAGES = (
    "setup-files",
    "operations",
    "networking",
    "keys",
    "people",
    "officer",
    "units",
    "sealing",
    "hits",
    "tables",
    "export",
    "auditing",
    "api",
    "recovery",
)
PORT = re.compile(r"(?<=/tcp/)409\d\b")
# A reader types passphrases when asked. This function supplies one to the commands that would ask.
HAMKOR = """\
hamkor() {
  case " $* " in
    *" run "*) exec "$PYTHON" -m node.cli "$@" ;;
    *" officer new "* | *" agency new "* | *" rekey --key "*)
      "$PYTHON" -m node.cli "$@" --kdf interactive --passphrase-fd 9 9<<<'secret' ;;
    *" checkpoint "* | *" types "* | *" list "*) "$PYTHON" -m node.cli "$@" ;;
    *" --key "* | *" --yes "* | " add "* | " fix "* | " comment "* | " tag "* | " find "* | " show "* | " hit "* \
      | " hits "* | " import-csv "* | " rfi new "* | " alert send "* | " op add "*)
      "$PYTHON" -m node.cli "$@" --passphrase-fd 9 9<<<'secret' ;;
    *) "$PYTHON" -m node.cli "$@" ;;
  esac
}
"""


def examples_on(page: str) -> list[Example]:
    return list(read_examples(ROOT / "docs" / f"{page}.md"))


def nodes_have_settled(homes: list[Path]) -> bool:
    """Return whether all these nodes answer and have indexed their entries, and those online are linked and in sync."""
    statuses = []
    for home in homes:
        try:
            status = request(home / "control.sock", {"op": "status"})
        except BusyError:
            return False
        assert isinstance(status, dict)
        statuses.append(status)
    online = [status for status in statuses if not status["offline"]]
    return all(status["projected"] == status["arrived"] for status in statuses) and all(
        status["peers"] == len(online) - 1 and status["root"] == online[0]["root"] for status in online
    )


@pytest.mark.live
@pytest.mark.slow
@pytest.mark.ci
def test_examples_run_in_order_and_print_what_the_pages_show(tmp_path_factory: pytest.TempPathFactory) -> None:
    folder = tmp_path_factory.mktemp("manual")
    ports = free_ports(10)  # the ports on the pages may be in use on this machine
    homes: list[Path] = []
    differences = []
    with open_shell(folder, tmp_path_factory.mktemp("outputs")) as shell:
        assert shell.run(HAMKOR) == (0, "")
        for example in (example for page in PAGES for example in examples_on(page)):
            status, printed = shell.run(PORT.sub(lambda port: str(ports[int(port[0]) % 10]), example.command))
            transcript = f"{example.page}: $ {example.command}\n{printed}"
            assert status == 0, "\n".join([*differences, transcript])
            if (missing := first_missing_line(example.shown, printed)) is not None:
                differences.append(f"{transcript}This line was not printed: {missing}\n")
            if started := re.fullmatch(r"hamkor --home (\S+) run &", example.command):
                homes.append(folder / started[1])
            homes[:] = [home for home in homes if home.exists()]
            # A reader is slow enough for the nodes to sync between two commands.
            until(lambda: nodes_have_settled(homes), HANGS_S, f"the nodes settle after {example.command}", poll_s=0.1)
    assert not differences, "\n".join(differences)


@pytest.mark.parametrize("page", PAGES)
def test_every_page_shows_output(page: str) -> None:
    assert any(example.shown for example in examples_on(page))


def test_examples_cover_the_main_commands() -> None:
    words = {word for page in PAGES for example in examples_on(page) for word in example.command.split()}
    administration = {"charter", "certify", "invite", "join", "setup", "run", "status", "stick", "copy"}
    keys = {"stolen", "revoke", "rekey", "council", "authority"}
    records = {"add", "find", "show", "fix", "history", "rfi", "alert", "stats", "hit", "tell"}
    files = {"import-csv", "import", "export", "report", "audit", "prove", "verify"}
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
