"""An honest chain of custody raises no alarm, in the list or in the proof. One planted fault raises exactly one."""

import random

import pytest

from tests.support.custody_desk import Bag
from tests.support.sealed_town import OFFICERS
from tests.support.sealed_town import town as town

COLLEAGUES = {"Rahimov": ("mia", "mia-hq"), "Nazarova": ("mia", "mia-lab"), "Boboev": ("mia", "mia-lab")}
UNITS = {"mia": ("mia-hq", "mia-lab", "imt-4"), "scc": ("scc-hq", "imt-4"), "sss": ("sss-hq",)}


class Story:
    """Random honest events. `fault` is "loss", "seal" or ""; it happens unnoticed before one of the statements."""

    def __init__(self, town, seed, fault, length):
        self.town, self.rng, self.fault = town, random.Random(seed), fault
        self.people = {name: (agency, unit) for agency, staff in OFFICERS.items() for name, unit in staff.items()}
        for name, (agency, unit) in COLLEAGUES.items():
            town.hire(name, agency, unit)
        self.people |= COLLEAGUES
        self.holder, self.seal, self.mass, self.used = self.rng.choice(("mia-hq", "imt-4")), 1, 1000, 0
        self.bag = Bag(town, self.staff(self.holder))
        self.statements_until_fault = self.rng.randrange(length // 2)
        events = [self.hand_over] * 4 + [self.transfer] * 3 + [self.examine] * 2
        events += [self.promote, self.sample, self.reseal, self.weigh, self.send_outside, self.change_mind]
        events += [self.dry, self.give_dried, self.pass_through_laboratory]
        for _ in range(length):
            self.rng.choice(events)()
        if self.fault or self.rng.random() < 0.5:
            self.statements_until_fault = 0
            self.record("destroyed")

    def staff(self, unit, but=""):
        return self.rng.choice([name for name, (_agency, own) in self.people.items() if own == unit and name != but])

    def look(self, *, is_opened=False):
        """Return the seal and mass for the next statement. Whoever opens the exhibit states no old seal."""
        if self.fault and self.statements_until_fault <= 0 and not (is_opened and self.fault == "seal"):
            self.mass -= 77 * (self.fault == "loss")
            self.seal += 100 * (self.fault == "seal")
            self.fault = ""
        self.statements_until_fault -= 1
        self.seal += is_opened
        return f"--seal A{self.seal} --mass {self.mass}"

    def use(self):
        grams = self.rng.randint(1, 9)
        self.mass, self.used = self.mass - grams, self.used + grams
        return f"--used {grams} {self.look(is_opened=True)}"

    def hand_over(self):
        unit = self.rng.choice(sorted({unit for _agency, unit in self.people.values()} - {self.holder}))
        taker = self.staff(unit)
        self.bag.do(self.staff(self.holder), "give", f"--to {self.rng.choice((unit, unit, taker))} {self.look()}")
        self.bag.do(taker, "take", self.look())
        self.holder = unit

    def change_mind(self):
        to = "scc-hq" if self.holder != "scc-hq" else "mia-hq"
        self.bag.do(self.staff(self.holder), "give", f"--to {to} --seal A{self.seal} --mass {self.mass}")
        self.bag.do(self.staff(self.holder), "withdraw", "--reason mistake")

    def transfer(self):
        name = self.rng.choice(sorted(self.people))
        agency, unit = self.people[name]
        new_unit = self.rng.choice(UNITS[agency])
        if new_unit != unit and sum(own == unit for _agency, own in self.people.values()) > 1:
            self.town.ok(f"certify {name} --unit {new_unit}", agency)
            self.people[name] = agency, new_unit

    def promote(self):
        name = self.staff(self.holder)
        self.town.ok(f"certify {name} --role coordinator", self.people[name][0])

    def examine(self):
        figures = self.use().replace("--mass", "--left")
        self.bag.do(self.staff(self.holder), "result", f"--substance heroin --report X-{self.mass} {figures}")

    def record(self, what, figures=""):
        text = f"--text {self.rng.random()}"  # so that no two are the same
        self.bag.do(self.staff(self.holder), "record", f"--what {what} {figures or self.look()} {text}")

    def sample(self):
        self.record("sampled", self.use())

    def reseal(self):
        self.record("resealed", self.look(is_opened=True))

    def weigh(self):
        self.record("weighed")

    def dry(self):
        self.record("dried", self.use().replace("--used", "--dried"))

    def give_dried(self):
        unit = "scc-hq" if self.holder != "scc-hq" else "sss-hq"
        if any(own == unit for _agency, own in self.people.values()):
            self.bag.do(self.staff(self.holder), "give", f"--to {unit} {self.use().replace('--used', '--dried')}")
            self.bag.do(self.staff(unit), "take", self.look())
            self.holder = unit

    def pass_through_laboratory(self):
        """Another unit takes the exhibit from outside, and then copies the report."""
        unit = self.rng.choice(sorted({unit for _agency, unit in self.people.values()} - {self.holder}))
        self.bag.do(self.staff(self.holder), "give", f"--to 'Forensic Centre' --allow addressee {self.look()}")
        figures = self.use()
        self.bag.do(self.staff(unit), "take", figures.replace("--used", "--analysed"))
        self.holder = unit
        self.bag.do(self.staff(unit), "result", f"--substance heroin --report Y {figures.replace('--mass', '--left')}")

    def send_outside(self):
        self.bag.do(self.staff(self.holder), "give", f"--to 'Forensic Centre' --allow addressee {self.look()}")
        self.record("came_back", self.use())


def list_differences(alarms):
    """Withdrawing a handover is in red on the list, so that its receiver sees it. A second line names the signers."""
    return [line for line in alarms if not line.startswith(("WITHDRAWN by", "both stated by", "stated first by"))]


def check(town, seed, fault, length):
    story = Story(town, seed, fault, length)
    listed, proved = list_differences(story.bag.list_alarms()), story.bag.proof_alarms()
    assert (len(listed), len(proved)) == (bool(fault), bool(fault)), (listed, proved)
    if fault == "loss":
        assert proved[0].startswith("THE MASS IS 77 g LESS")
        assert "77 g" in listed[0] or "g LESS" in listed[0] or "the mass differs" in listed[0]
    elif fault:
        assert proved[0].startswith("THE SEAL DIFFERS")
        assert listed[0].startswith("the seal differs")
    assert ("declared as" in story.bag.first_page()) == bool(story.used)


@pytest.mark.parametrize(("seed", "fault"), [(1, ""), (2, "loss"), (3, "seal")])
@pytest.mark.medium
def test_chain_has_exactly_the_alarms_that_were_planted(town, seed, fault):
    check(town, seed, fault, length=10)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["", "loss", "seal"])
@pytest.mark.parametrize("seed", range(10, 30))
def test_long_chain_has_exactly_the_alarms_that_were_planted(town, seed, fault):
    check(town, seed, fault, length=24)
