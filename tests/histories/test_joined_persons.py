"""Laws 1 to 4 for joined persons. Careless officers answer, retract and erase at two nodes that seldom connect.

`test_sealing_law.py` has joined persons too, for laws 5 and 6.
"""

import random
from contextlib import chdir

import pytest

from tests.support.persons import PersonTown

HOME = {"Karimov": "mia-hq", "Umarov": "mia-hq", "Tosheva": "imt-4", "Yusupov": "imt-4"}
AGENCY = {"Karimov": "mia", "Umarov": "sss", "Tosheva": "scc", "Yusupov": "mia"}


class PersonHistory:
    def __init__(self, seed):
        self.draw, self.town = random.Random(seed), PersonTown()
        self.town.found()
        self.names, self.owners = {}, {}
        for name, owner in zip(self.town.names(4), ("Karimov", "Karimov", "Tosheva", "Tosheva"), strict=True):
            self.heal()
            record = self.town.json(f"add person 'names={name}' date_of_birth=1979", owner, HOME[owner])["ids"][0]
            self.names[record], self.owners[record] = name, owner
        self.heal()

    def heal(self):
        self.town.carry("mia-hq", "imt-4")
        self.town.carry("imt-4", "mia-hq")

    def look_up(self, record, node):
        return self.town.json(f"find {self.names[record]} 1979", at=node).get("followed", {"names": [], "ties": []})

    def read_words(self, node):
        """Return (pair of records, agency, whether it says yes) for all that is said of stated ties."""
        ties = [tie for record in self.names for tie in self.look_up(record, node)["ties"]]
        return {
            (frozenset(tie["records"]), agency, key == "according_to")
            for tie in ties
            for key in ("according_to", "denied_by")
            for agency in tie[key]
        }

    def answer(self):
        officer, pair = self.draw.choice([*HOME]), self.draw.sample([*self.names], 2)
        how, node = self.draw.choice(["", "", "", "--no", "--remove"]), HOME[officer]
        before = self.read_words(node)
        status = self.town.run(f"same {' '.join(pair)} {how}", officer, node)[0]
        after, own_words = self.read_words(node), (frozenset(pair), AGENCY[officer])
        changed = {word for word in before ^ after if word[2] or word[0] != own_words[0]}  # a lone no is not shown
        assert all(word[:2] == own_words for word in changed), "law 3: it changed somebody else's word"
        if status == 0:
            assert ((*own_words, True) in after) == (not how), "law 3: the agency's word is not its latest"
        else:
            assert after == before

    def take_away(self, line, record):
        owner = self.owners[record]
        before = self.read_words(HOME[owner])
        said = self.town.ok(f"{line} --allow ended-tie", owner, HOME[owner])
        after = self.read_words(HOME[owner])
        assert after == {word for word in before if record not in word[0]}, f"law 2: {line} changed another tie"
        ended = {other for pair, _agency, _is_yes in before - after for other in pair}
        assert [other for other in ended if other[:7] not in said] == [], "law 3: a tie ended unannounced"
        return before

    def retract_and_restore(self):
        record = self.draw.choice([*self.names])
        owner = self.owners[record]
        before = self.take_away(f"retract {record} mistaken", record)
        self.town.ok(f"retract {record} --undo", owner, HOME[owner])
        assert self.read_words(HOME[owner]) == before

    def check_same_answers(self):
        self.heal()
        for record in self.names:
            here, there = (self.look_up(record, node) for node in ("mia-hq", "imt-4"))
            assert (here["names"], here["ties"]) == (there["names"], there["ties"]), "law 4"


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize("seed", range(1, 7))
def test_joined_persons_keep_the_laws(seed, tmp_path):
    with chdir(tmp_path):
        history = PersonHistory(seed)
        actions = [history.answer, history.retract_and_restore, history.check_same_answers]
        for act in history.draw.choices(actions, [8, 1, 1], k=14):
            act()
        history.check_same_answers()
        words = history.read_words("mia-hq")
        assert words, "the history is too dull"
        history.town.ok("revoke Yusupov --reason left --yes --allow void", "mia")
        history.town.ok("reindex")
        assert history.read_words("mia-hq") == words, "law 1: an agency's word went with its officer"
        record = next(iter(history.names))
        history.take_away(f"erase {record} --reason order --ground court --yes", record)
        history.check_same_answers()
