"""One exhibit in a `Town`, and the alarms that its list and its proof raise."""

import html
import re
from pathlib import Path
from unittest.mock import patch

from node.cli.terminal import row_lines


class Bag:
    """An exhibit of 1,000 g under the seal A1. Everybody writes at one node."""

    def __init__(self, town, registrar="Karimov", more="", condition="seal_no=A1 net_mass_g=1000"):
        self.town = town
        self.id = self.write(registrar, f"add evidence exhibit_no=E1 object=powder {condition} {more}")

    def write(self, who, line):
        return self.town.json(line, who)["ids"][0]

    def do(self, who, command, options):
        return self.write(who, f"evidence {command} {self.id} {options}")

    def refuse(self, who, command, options):
        return self.town.refused(f"evidence {command} {self.id} {options}", who)

    def move(self, giver, to, taker, condition="--seal A1 --mass 1000"):
        """Return the ids of the `give` and the `take`."""
        return self.do(giver, "give", f"--to {to} {condition}"), self.do(taker, "take", condition)

    def row(self):
        return next(row for row in self.town.json("evidence list --all")["rows"] if row["id"] == self.id)

    def listed(self):
        return " ".join(self.town.ok("evidence list --all").split())

    def list_alarms(self):
        """Return the lines that the list prints in red."""
        alarms = []

        def collect(warnings, indent):
            alarms.extend(warnings)
            return row_lines.warning_lines(warnings, indent)

        folder = "node.cli.commands.exhibits"
        with (
            patch(f"{folder}.evidence.warning_lines", collect),
            patch(f"{folder}.exhibit_results.warning_lines", collect),
        ):
            self.listed()
        return alarms

    def prove(self, options="", record="", *, is_whole=False):
        """Return the first page of a proof as (is it an alarm, sentence), without what it says of attestations."""
        self.town.ok(f"prove {record or self.id} --partial --force -o proof.html {options}")
        page = Path("proof.html").read_text().split("How to check this" if is_whole else "<h2")[0]
        found = re.findall(r'<p( class="alarm")?><bdi>(.*?)</bdi>', page)
        sentences = [(bool(alarm), html.unescape(text).split(" [rests on")[0]) for alarm, text in found]
        return [
            (is_alarm, text) for is_alarm, text in sentences if "Not proven" not in text and "Later entries" not in text
        ]

    def proof_alarms(self, options=""):
        return [text for is_alarm, text in self.prove(options) if is_alarm]

    def first_page(self, options="", record=""):
        return "\n".join(text for _is_alarm, text in self.prove(options, record, is_whole=True))

    def verified(self):
        return self.town.run("verify proof.html --charter charter")[1]
