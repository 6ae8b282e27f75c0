"""Two officers of one agency who correct the same seizure at nodes that are apart."""

import shlex
from typing import Any

from tests.support.sealed_town import Town

ITEMS = "items='geroin 2 kg kukun; opiy 250 g kukun; gashish 1 kg kukun'"
HERE, THERE = ("Karimov", "mia-hq"), ("Saidov", "imt-4")  # an officer of mia, and the node at which they work
OTHER_AGENCY = ("Tosheva", "mia-hq")


class Correctors(Town):
    def new_seizure(self, words: str = f"{ITEMS} suspects=Aliev") -> str:
        return str(self.json(f"add seizure seized_at='2026-03-14 22:40' region=Buxoro --yes {words}", *HERE)["ids"][0])

    def fix_apart(self, here: str, there: str, record: str = "") -> str:
        """Return a seizure that each officer has corrected without seeing the other. Only mia-hq has both steps."""
        record = record or self.new_seizure()
        self.carry("mia-hq", "imt-4")
        self.ok(f"fix {record} {here}", *HERE)
        self.ok(f"fix {record} {there}", *THERE)
        self.carry("imt-4", "mia-hq")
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
