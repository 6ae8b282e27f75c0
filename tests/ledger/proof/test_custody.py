"""On random histories with wrong clocks, a proof of all steps has the flags of the list, or says that it cannot tell.

The list itself is compared with what really happened, for the histories in which everybody keeps to the rules.
"""

from collections import Counter
from contextlib import closing
from decimal import Decimal
from random import Random

import pytest

from ledger.proof.build import build_proof
from ledger.proof.summary import proof_view
from ledger.proof.verdict import verify_proof
from node.home.derived import build_index
from node.reports.custody import describe_limits, list_chain
from node.requests.router import RequestRouter
from protocol.body import encode_record, encode_step, with_acts
from protocol.team import encode_team, team
from tests.support.exhibit_world import ExhibitWorld

UNITS = ("mia-hq", "mia-lab", "scc-hq", "scc-lab")
HOUR_MS = 3_600_000


class History:
    """What people do with one exhibit. Careless ones also give what they do not have, and sign what is not for them."""

    def __init__(self, world, random, number, *, is_careless):
        self.world, self.random, self.is_careless = world, random, is_careless
        self.posts = {f"{unit}{number}x{copy}".replace("-", ""): unit for unit in UNITS for copy in range(2)}
        self.agencies = {name: unit[:3] for name, unit in self.posts.items()}
        if is_careless and random.random() < 0.3:
            self.posts |= dict.fromkeys(random.sample(sorted(self.posts), 2), "imt-4")
        self.start_ms = world.now_ms
        self.certificates = {name: world.hire(name, self.agencies[name], unit) for name, unit in self.posts.items()}
        self.offsets_ms = {name: random.randrange(HOUR_MS, 9 * HOUR_MS) for name in self.posts}
        self.steps, self.gives, self.changed_ids, self.mass = [], [], set(), 1000
        registrar = random.choice(sorted(self.posts))
        self.holder = self.posts[registrar]
        self.id = self._write(registrar, "record", encode_record("evidence", self._state()), [])
        for _move in range(random.randrange(1, 5)):
            self._hand_over()
        world.now_ms = self.start_ms + 10 * HOUR_MS

    def _write(self, name, kind, body, refs):
        self.world.now_ms = self.start_ms + self.offsets_ms[name] + 60_000 * len(self.steps)
        return self.world.write(self.world.key(name), [(kind, body, sorted([*refs, self.certificates[name]]))])[0]

    def _step(self, name, step, **fields):
        body = with_acts(encode_step(self.id, step, fields), [self.certificates[name]])
        self.steps.append(self._write(name, "step", body, [self.id]))
        return self.steps[-1].hex()

    def _state(self):
        return {"seal_no": "A1", "net_mass_g": str(self.mass)}

    def _weigh(self, name, step, **fields):
        loss = self.random.choice((0, 0, 0, 7))
        self.mass -= loss
        step_id = self._step(name, step, **fields, **self._state())
        self.changed_ids.update([step_id] if loss else [])
        return step_id

    def _errs(self, chance=0.12):
        return self.is_careless and self.random.random() < chance

    def _choose(self, unit, but=""):
        others = [name for name in self.posts if name != but]
        colleagues = [name for name in others if self.posts[name] == unit]
        return self.random.choice(others if self._errs() or not colleagues else colleagues)

    def _hand_over(self):
        random, giver = self.random, self._choose(self.holder)
        if self._errs(0.05):
            self.posts[giver] = self.agencies[giver] + random.choice(("-hq", "-lab"))
            self.world.now_ms = self.start_ms + 10 * HOUR_MS - 60_000 + 2000 * len(self.steps)
            self.certificates[giver] = self.world.hire(giver, self.agencies[giver], self.posts[giver])
        unit = random.choice(sorted(set(self.posts.values())))
        taker = self._choose(unit, but=giver)
        to = "State laboratory" if self._errs(0.05) else random.choice((unit, unit, taker))
        give = self._weigh(giver, "give", to=to)
        self.gives.append(give)
        if random.random() < 0.2:
            self._step(*random.choice(((self._choose(self.holder), "recall"), (taker, "reject"))), give=give)
            if not self._errs(0.5):
                return
        if not self._errs():
            self._weigh(taker, "take", give=give)
            self.holder = self.holder if self._errs() else self.posts[taker]


def list_flags_of_list(moves):
    flags = []
    for move in moves:
        give, take = move["give"]["id"], move["take"] and move["take"]["id"]
        flags += [(give, move["doubt"])] if move["doubt"] else []
        flags += [(give, "open")] if move["is_order_open"] else []
        flags += [(give, "differs")] if move["last_recorded"] else []
        flags += [(give, "may differ")] if move["maybe_recorded"] and not move["last_recorded"] else []
        flags += [(take, "differs")] if Decimal(move["difference_g"] or 0) else []
        flags += [(step["short"][:7], "no effect") for step in move["others"]]
    return sorted((step_id[:7], flag) for step_id, flag in flags)


def list_flags_of_proof(rows):
    flags = []
    for row in rows:
        flags += [(row["id"], row["doubt"])] if row.get("doubt") else []
        flags += [(row["id"], "open")] if row.get("is_order_open") else []
        flags += [(row["id"], "differs")] if row.get("differences") else []
        flags += [(row["id"], "may differ")] if row.get("alternatives") else []
        flags += [(row["id"], "no effect")] if row.get("has_no_effect") and row["step"] == "take" else []
    return sorted((step_id[:7], flag) for step_id, flag in flags)


def check_against_truth(history, moves, flags):
    """No innocent step is blamed. Unless the order is open, it is the true one, and each loss is found."""
    differing, changed = {step for step, flag in flags if flag == "differs"}, {step[:7] for step in history.changed_ids}
    if not any(move["is_order_open"] for move in moves):
        assert ([move["give"]["id"] for move in moves], differing) == (history.gives, changed)
    elif not any(move["called_off"] for move in moves):  # those are compared with each other in the order shown
        assert differing <= changed


def play(seed, count, folder):
    """Check some histories, and return how often each flag and each outcome occurred."""
    random, world, seen = Random(seed), ExhibitWorld(), Counter()
    nodes = [world.certify(world.key(agency), "node", agency) for agency in ("mia", "scc", "sss")]
    world.write(world.key("mia"), [("team", encode_team(team("imt-4", [world.key("mia").public])), ())])
    histories = [History(world, random, number, is_careless=number % 3 > 0) for number in range(count)]
    for node in nodes:
        world.checkpoint(node)
    for history in histories[::4]:  # their last handover is not attested
        history.start_ms = world.now_ms
        history._hand_over()
    with closing(build_index(folder / "search.db", world.ledger, lambda *_: None)) as index:
        for history in histories:
            moves = RequestRouter(world.ledger, index).answer({"op": "moves", "record": history.id})
            verdict = verify_proof(build_proof(world.ledger, history.id, history.steps), world.charter)
            view, flags = proof_view(verdict, world.charter), list_flags_of_list(moves)
            seen.update(flag for _step, flag in flags)
            if not history.is_careless:
                check_against_truth(history, moves, flags)
            if any(row.get("gap") for row in view["custody"]):
                assert history.is_careless
                assert any("This proof cannot show" in line for line in describe_limits(view, str))
                seen["cannot tell"] += 1
                continue
            assert list_flags_of_proof(view["custody"]) == flags
            alarms = [alarm for row in list_chain(view, str) for alarm in row.alarms if alarm.startswith("THE MASS")]
            assert len(alarms) == sum(flag == "differs" for _step, flag in flags)
            if not verdict.list_unattested():
                gives = [row["id"] for row in view["custody"] if row["step"] == "give"]
                assert gives == [move["give"]["id"] for move in moves]
            seen["same"] += 1
    return seen


def test_proof_has_the_flags_of_the_list_or_cannot_tell(tmp_path):
    seen = play(0, 30, tmp_path)
    assert seen.keys() >= {"differs", "given_twice", "not_held", "no effect", "cannot tell"}
    assert seen["same"] > 2 * seen["cannot tell"]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 7))
def test_proof_has_the_flags_of_the_list_in_many_histories(seed, tmp_path):
    seen = play(seed, 50, tmp_path)
    assert seen["same"] > 2 * seen["cannot tell"]
