"""Two officers of one agency who correct the same seizure at nodes that are apart."""

import shlex
from contextlib import closing
from pathlib import Path
from typing import Any

from ledger.entries.ledger import load
from node.home import open_home
from tests.support.sealed_town import Town
from tests.support.writing_officers import KARIMOV

_DRUGS = "geroin 2 kg kukun; opiy 250 g kukun; gashish 1 kg kukun"
ITEMS = f"items='{_DRUGS}'"
HERE, THERE = ("Karimov", "mia-hq"), ("Saidov", "imt-4")  # an officer of mia, and the node at which they work
OTHER_AGENCY = ("Tosheva", "mia-hq")


class Correctors(Town):
    def new_seizure(self, words: str = f"{ITEMS} suspects=Aliev") -> str:
        return str(self.json(f"add seizure seized_at='2026-03-14 22:40' region=Buxoro --yes {words}", *HERE)["ids"][0])

    def sign_seizure(self, items: str = _DRUGS, suspects: Any = "Aliev") -> str:
        """Write a seizure without a command, which would look up each name first."""
        return KARIMOV.add("seizure", seized_at="2026-03-14 22:40", region="Buxoro", items=items, suspects=suspects)

    def fix_apart(self, here: str, there: str, record: str = "") -> str:
        """Return a seizure that each officer has corrected without seeing the other. Only mia-hq has both steps."""
        record = record or self.sign_seizure()
        _copy_new_entries("mia-hq", "imt-4")
        self.ok(f"fix {record} {here}", *HERE)
        self.ok(f"fix {record} {there}", *THERE)
        _copy_new_entries("imt-4", "mia-hq")
        return record

    def fields(self, record: str, by: str = "") -> Any:
        """Return the fields of a record, which must have no conflict."""
        shown = self.json(f"show {record}", by)
        assert shown["conflicts"] == {}
        return shown["fields"]

    def amounts(self, record: str, by: str = "") -> list[str]:
        return [item["amount"] for item in self.fields(record, by)["items"]]

    def take(self, record: str, element: str, text: str, by: str = "") -> str:
        """Return the option `--take` for the value of an element that `conflicts` shows with this text."""
        lines = self.run(f"conflicts {record}", by)[1].splitlines()
        [line] = [line for line in lines if f"{element}=" in line and text in line]
        return f"--take {shlex.quote(line.split(':')[0].strip())}"


def _copy_new_entries(source: str, target: str) -> None:
    """Give one home the entries that it lacks of another's. That is quicker than a bundle of all of them."""
    with closing(open_home(Path(source)).open_store()) as ours, closing(open_home(Path(target)).open_store()) as theirs:
        sender, receiver = load(ours), load(theirs)
        roots = [act.key for act in sender.acts]  # first, since they certify the others
        for key in dict.fromkeys([*roots, *sender.authority.standings]):
            while (size := receiver.heads.get(key).size) < sender.heads.get(key).size:
                result = receiver.commit([(sender.run(key, size, sender.heads.get(key).size),)])
                assert result.outcomes[0].refused is None
                receiver.apply(result)
                assert receiver.heads.get(key).size > size
