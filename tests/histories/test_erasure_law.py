"""Law 2 for alerts and exhibits: an erasure changes no other state, even if a node was offline meanwhile.

Officers write at mia-hq and at imt-4, which hear of each other only now and then. The node scc-hq only listens. It
hears everything before the erasure, and says what must hold after it.
"""

import random
from contextlib import chdir
from pathlib import Path

import pytest

from node.api.row_duties import holding_units
from tests.support.paths import ROOT
from tests.support.planting import expect_failure, plant
from tests.support.sealed_town import Town

NODES = ("mia-hq", "imt-4")
ERASE = "--reason order --ground court --yes --allow custody --allow not-wanted"
CONDITION = "--seal A1 --mass 10"
LONG_RUN_SEEDS = range(1, 9)
FAULTS = {
    "a chain skips an erased alert": (
        "ledger/search/alert_chain.py",
        "if alert is None and (alert := load_gone_alert(",
        "if False and (alert := load_gone_alert(",
    ),
    "an order is believed whatever it saw": (
        "ledger/search/erased_holdings.py",
        "steps[:seen_count]) == sight",
        "steps[:seen_count])",
    ),
}


class ErasureHistory:
    def __init__(self, seed: int) -> None:
        self.draw, self.town = random.Random(seed), Town()
        self.town.found()
        self.town.carry("mia-hq", "imt-4", "scc-hq")

    def write(self, line: str, by: str, at: str) -> list[str]:
        """Run a careless command, which may be refused, and return the ids that it printed."""
        status, out, err = self.town.run(line, by, at)
        assert "unrecognized" not in err, f"mistyped: {line}"
        return out.split()[:1] if status == 0 else []

    def maybe_connect(self) -> None:
        if self.draw.random() < 0.35:
            self.town.carry(*self.draw.sample(NODES, 2))

    def tell_listener(self) -> None:
        for node in NODES:
            self.town.carry(node, "scc-hq")

    def erase(self, record: str) -> bool:
        """Erase a record at mia-hq, which may hear from imt-4 between the two keys. Return whether it did then."""
        self.town.ok(f"erase {record} {ERASE}", "Karimov")
        is_informed = self.draw.random() < 0.5
        if is_informed:
            self.town.carry("imt-4", "mia-hq")
        self.town.ok(f"erase {record} {ERASE}", "mia")
        self.town.carry("imt-4", "mia-hq")
        self.town.carry("mia-hq", "imt-4", "scc-hq")
        return is_informed

    def read_wanted(self, node: str) -> set[str]:
        return {target["alert"][:7] for target in self.town.json("wanted", at=node)["targets"]}

    def play_alert(self, number: int) -> None:
        officers = {"mia-hq": "Karimov", "imt-4": "Yusupov"}
        seal = "--sealed" if number % 2 else ""
        line = f"alert send --to scc-hq,imt-4 --target 01A{number:03}AA Stop {seal} --yes"
        chain = self.write(line, "Karimov", "mia-hq")
        for _ in range(self.draw.randrange(3)):
            chain += self.write(f"alert send --update {chain[-1]} Armed", "Karimov", "mia-hq")
        self.town.carry("mia-hq", "imt-4")
        known = [*chain]
        for node in self.draw.choices(NODES, [1, 3], k=2):
            written = self.write(f"alert send --update {chain[0]} Again", officers[node], node)
            known += written if node == "mia-hq" else []
        self.maybe_connect()
        self.write(f"alert cancel {chain[0]} Found", "Karimov", "mia-hq")
        if self.draw.random() < 0.6:  # imt-4 has not heard of that, and only the ends reach so late an update
            self.write(f"alert send --update {chain[0]} Later", "Yusupov", "imt-4")
        if self.draw.random() < 0.2:
            self.write(f"alert cancel {chain[0]} --undo", "Karimov", "mia-hq")
        self.tell_listener()
        expected = self.read_wanted("scc-hq")
        for alert in self.draw.sample(known, self.draw.randint(1, len(known))):
            expected -= {alert[:7]}
            self.erase(alert)
            for node in ("scc-hq", "mia-hq"):
                assert self.read_wanted(node) == expected, f"law 2: erasing {alert} changed what is wanted at {node}"

    def play_exhibit(self, number: int) -> None:
        officers = {"mia-hq": "Karimov", "imt-4": self.draw.choice(["Aliyev", "Yusupov"])}
        readers = "--to mia,scc,imt-4 --yes" if number % 2 else ""
        (exhibit,) = self.write(f"add evidence exhibit_no=E{number} object=bag {readers}", "Karimov", "mia-hq")
        self.write(f"evidence give {exhibit} --to imt-4 {CONDITION}", "Karimov", "mia-hq")
        self.town.carry("mia-hq", "imt-4")
        for node in self.draw.choices(NODES, [1, 2], k=self.draw.randint(1, 4)):
            (other,) = set(NODES) - {node}
            verbs = [f"take {CONDITION}", f"give --to {other} {CONDITION}", "withdraw --reason x", "decline --reason x"]
            self.write(f"evidence {self.draw.choices(verbs, [6, 2, 1, 1])[0]} {exhibit}", officers[node], node)
            self.maybe_connect()
        self.tell_listener()
        holders = set(holding_units(self.read_exhibit(exhibit, "scc-hq")))
        is_informed = self.erase(exhibit)
        for node in ("scc-hq", "mia-hq"):
            row = self.read_exhibit(exhibit, node)
            if "maybe_held_by" in row:
                assert holders <= set(row["maybe_held_by"]), "law 2: the holder has lost its exhibit"
                assert readers or not is_informed, "the second key saw every step"
            else:  # an exhibit that rests with its registrar leaves the lists
                assert set(row.get("held_by", ["mia-hq"])) == holders, "law 2: an erasure changed the holder"

    def read_exhibit(self, exhibit: str, node: str) -> dict:
        return next(
            (row for row in self.town.json("evidence list", at=node)["rows"] if row["id"].startswith(exhibit)), {}
        )


def play_erasures(seed: int, folder: Path, rounds: int = 4) -> None:
    (folder / str(seed)).mkdir()
    with chdir(folder / str(seed)):
        history = ErasureHistory(seed)
        for number in range(rounds):
            history.play_alert(number)
            history.play_exhibit(number)


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=[pytest.mark.medium] * (seed == 1)) for seed in LONG_RUN_SEEDS]
)
def test_an_erasure_changes_no_other_state(seed: int, tmp_path: Path) -> None:
    play_erasures(seed, tmp_path)


@pytest.mark.parametrize("fault", FAULTS)
def test_the_fault_quotes_a_line_that_exists(fault: str) -> None:
    file, right, _wrong = FAULTS[fault]
    assert right in (ROOT / file).read_text()


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize("fault", FAULTS)
def test_the_history_finds_the_fault(fault: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    plant(*FAULTS[fault], monkeypatch)
    failure = expect_failure(lambda seed: play_erasures(seed, tmp_path), 1, LONG_RUN_SEEDS)
    assert "law 2" in str(failure.value)
