"""How each command is typed and each screen is opened in the towns of `towns.py`, and the code that does so."""

import re
import shutil
from collections.abc import Iterator, Mapping
from contextlib import chdir, contextmanager
from pathlib import Path
from typing import NamedTuple
from unittest.mock import patch

from keys.keyfile import read_owner
from node.home import open_home
from tests.age.towns import PLATE, running
from tests.support.copied_keys import copy_with_keys
from tests.support.page_world import Window, serving_home
from tests.support.reading_cases import COMMANDS, SCREENS
from tests.support.sealed_town import NODE, PASSPHRASE, Town
from tests.support.writing_cases import CASES, MAP, TABLE

WHY = "--why 'case 7'"
OUTPUT = "out"  # the file or folder that a command writes


class Use(NamedTuple):
    """A command line, who signs it, and the lines that come first. A name in braces stands for an id."""

    line: str
    by: str = ""
    first: tuple["Use", ...] = ()
    at: str = "mia-hq"
    has_passphrase: bool = False  # although nobody signs
    needs_node: bool = False  # it must be running


def _use_of_writing(command: str) -> Use:
    """Return the first case of the test of law 3, on the town's own record of that type."""
    case = CASES[command][1 if command == "tell" else 0]
    name = {"rfi done": "task", "tell": "sealed"}.get(command, case.type)

    def fill(line: str) -> str:
        return line.replace("{id}", f"{{{name}}}").replace("{other}", f"{{other {case.type}}}")

    return Use(fill(case.line), case.by, (Use(fill(case.first[0]), case.first[1]),) if case.first else ())


_READING = {
    "": "",
    "find": PLATE,
    "show": "{alert}",
    "history": "{alert}",
    "report": f"since:2026 -o {OUTPUT} {WHY}",
    "export": f"{OUTPUT} {WHY}",
    "as-of": "mia-hq {checkpoint} stats",
    "prove": f"{{seizure}} -o {OUTPUT}",
    "receipts": "{seizure}",
    "checkpoint export": f"mia-hq -o {OUTPUT}",
    "consultations": "{marked}",
    "who": "Karimov",
    "log": "",
    "handover": "",
    "stats": WHY,
}
_INVITE = Use(f"invite -o {OUTPUT}")
_CARD = Use("officer new --name Nazarov --agency mia --unit mia-hq -o Nazarov.key", has_passphrase=True)
_AGENCY = Use("agency new ncdc --title ncdc", "ncdc")
_DRAFT = Use("charter draft mia.card scc.card --network other --threshold 2 -o draft")
_PROPOSE = Use("council propose threshold 3 --yes", "mia")
_NEW_NODE = f"--name imt-9 --agency scc --unit imt-9 {NODE}"
_OTHERS = {
    "agency card": Use("agency card mia.key", has_passphrase=True),
    "agency new": _AGENCY,
    "agency passphrase": Use("agency passphrase", "mia"),
    "audit": Use("audit mia-hq --charter charter"),
    "backup": Use("backup disk"),
    "certify": Use("certify Nazarov.card", "mia", (_CARD,)),
    "charter draft": _DRAFT,
    "charter merge": Use(f"charter merge charter charter -o {OUTPUT}"),
    "charter show": Use("charter show charter"),
    "charter sign": Use("charter sign draft", "mia", (_DRAFT,)),
    "charter verify": Use("charter verify charter"),
    "completion": Use("completion bash"),
    "copy": Use(f"copy {OUTPUT}"),
    "council approve": Use("council approve {motion} --yes", "scc", (_PROPOSE,)),
    "council propose admit": Use("council propose admit ncdc.card --yes", "mia", (_AGENCY,)),
    "council propose rekey": Use(
        "council propose rekey sss sss2.card --yes", "mia", (Use("agency new sss --title sss", "sss2"),)
    ),
    "council propose remove": Use("council propose remove sss --yes", "mia"),
    "council propose threshold": _PROPOSE,
    "heads": Use(f"heads -o {OUTPUT}"),
    "help": Use("help all"),
    "hit": Use(f"hit {PLATE} {WHY} --wait 0", "Karimov"),
    "init": Use(f"init --charter charter {_NEW_NODE}", at="imt-9"),
    "invite": _INVITE,
    "join": Use(f"join {OUTPUT}", first=(_INVITE, Use(f"init --charter charter {_NEW_NODE}", at="imt-9")), at="imt-9"),
    "officer card": Use("officer card Karimov.key", has_passphrase=True),
    "officer new": _CARD,
    "officer passphrase": Use("officer passphrase", "Karimov"),
    "reindex": Use("reindex"),
    "rekey": Use("rekey --no-passphrase --yes"),
    "restore": Use(f"restore copied {_NEW_NODE} --yes", first=(Use("copy copied"),), at="imt-9"),
    "revoke": Use("revoke Saidov --reason left --yes", "mia"),
    "setup": Use(f"setup {OUTPUT} {_NEW_NODE} --yes", first=(_INVITE,), at="imt-9"),
    "stick": Use("stick disk"),
    "stolen": Use("stolen Saidov --since 1h --yes", "mia"),
    "team": Use("team imt-4 mia scc --yes", "mia"),
    "text": Use("text mia.card"),
    "unit": Use("unit imt-4 --title Four", "mia"),
    "verify": Use(f"verify {OUTPUT} --charter charter", first=(Use(f"prove {{seizure}} -o {OUTPUT}"),)),
    "fetch": Use("fetch {seizure} -o disk", first=(Use("attach {seizure} table.csv", "Karimov"),)),
    "council show": Use("council show {motion}", first=(_PROPOSE,)),
    **{name: Use(name) for name in ("lock", "types", "version")},
    **{name: Use(name, needs_node=True) for name in ("offline", "online", "peers")},
    "unlink": Use("unlink scc", needs_node=True),
}
USES = {
    **{name: Use(f"{name} {_READING.get(name, '')}") for name in COMMANDS if name != "watch"},
    **{name: _use_of_writing(name) for name in CASES if name not in COMMANDS},
    **_OTHERS,
    "find, with a purpose": Use(f"find heroin {WHY}"),
    "show, a case": Use("show {case}"),
    "consultations, all": Use("consultations"),
    "consultations, a plate": Use(f"consultations --about {PLATE} {WHY}"),
    "export, a table": Use(f"export {OUTPUT} --format csv {WHY}"),
    "prove, a case": Use(f"prove {{case}} -o {OUTPUT} {WHY}"),
    "invite, as text": Use("invite --text"),
    "add, sealed": Use("add vehicle plate=01A555AA --to mia-hq,scc-hq --yes", "Karimov"),
}
NOT_TYPED = {
    "found": "it is for a person at a terminal, before there is a network",
    "run": "the towns' nodes are run while they are made",
    "watch": "it runs until it is interrupted",
    "unlock": "it leaves a process behind, and reads nothing of the ledger",
}


def fill(text: str, names: Mapping[str, str]) -> str:
    return re.sub(r"\{([a-z ]+)\}", lambda name: names[name[1]], text)


@contextmanager
def in_copy_of(town_folder: Path) -> Iterator[None]:
    """Work in a fresh copy of a town, as the officer Karimov."""
    folder = town_folder.with_name("in use")
    shutil.rmtree(folder, ignore_errors=True)
    copy_with_keys(town_folder, folder)
    with chdir(folder), patch.dict("os.environ", HAMKOR_KEY=str(folder / "Karimov.key")):
        Path("disk").mkdir()
        Path("table.csv").write_text(TABLE)
        Path("map.toml").write_text(MAP)
        yield


@contextmanager
def prepared(use: Use, names: Mapping[str, str]) -> Iterator[str]:
    """Run the lines that come first, and yield the line itself with its ids."""
    town = Town()
    for first in use.first:
        town.ok(fill(first.line, names), first.by, first.at, secret=first.has_passphrase)
    motions = town.run("council list --ids")[1].split() if "{motion}" in use.line else []
    with running(*[use.at] * use.needs_node):
        yield fill(use.line, {**names, "motion": "".join(motions)})


@contextmanager
def open_page(names: Mapping[str, str]) -> Iterator[tuple[Window, dict[str, str]]]:
    """Yield Karimov's window, and the path of every screen by its name."""
    key = Path("Karimov.key").resolve()
    with serving_home(open_home(Path("mia-hq").resolve()), key, Path.cwd()) as served:
        window = served.window
        window.send("/enter", {"officer": read_owner(key).public.hex(), ":passphrase": PASSPHRASE})
        searches = {"plate": PLATE, "word": "Denov", "all": "type:seizure"}
        addresses = {name: window.send("/find", {"words": words}) for name, words in searches.items()}
        addresses["chart"] = window.send("/links", {"entity": f"Vehicle:{PLATE}"})
        parts = {name: address.rpartition("/")[2] for name, address in addresses.items()}
        parts |= {**names, "seen": names["seizure"], "hidden": names["marked"]}
        paths = [*(path for variants in SCREENS.values() for path in variants), "/r/{alert}"]
        yield window, {path: fill(path, parts) for path in paths}
