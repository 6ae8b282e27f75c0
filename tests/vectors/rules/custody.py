"""Generate `custody.json`: which handovers of an exhibit are complete, and who holds it (SPEC.md 11.4).

The expected values are written out here, not computed.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from protocol.acts import Revoke
from protocol.body import encode_record, encode_step
from protocol.entry import EntryId
from protocol.team import encode_team, team
from tests.vectors.fixtures.record_story import RecordStory
from tests.vectors.fixtures.vector_cast import ROOTS, Case
from tests.vectors.rules.remains import make_erased_exhibit_cases

_POLICE: Final = "mia/mia-hq officer"
_CUSTOMS: Final = "scc/scc-hq officer"
_CENTRE: Final = "ncdc/ncdc-hq officer"
_AS_REGISTERED: Final = {"seal_no": "A 004411", "net_mass_g": "100"}


class _CustodyStory(RecordStory):
    """The story of one exhibit, which `registrar` has registered. Each step is an hour after the one before."""

    def __init__(self, registrar: str = _POLICE, *, is_weighed: bool = True) -> None:
        super().__init__()
        for who in (_POLICE, _CUSTOMS, _CENTRE):
            self.ensure_certified(who)
        condition = _AS_REGISTERED if is_weighed else {}
        self.exhibit = self.at(1).record(registrar, "evidence", exhibit_no="1", object="a bag", **condition)
        self.hours = 1
        self.takes: dict[EntryId, EntryId | None] = {}  # each `give` -> the `take` that is expected to complete it

    def add_officer(self, name: str, agency: str, unit: str, *roles: str) -> str:
        """Certify an officer with a name of their own, and return what to call them in this story."""
        self.entries[name] = []
        self.hire(agency, name, "officer", agency, *roles, unit=unit)
        return name

    def ensure_certified(self, who: str) -> str:
        return who if who in self.entries else super().ensure_certified(who)

    def give(self, who: str, to: str, **fields: str) -> EntryId:
        self.hours += 1
        give = self.at(self.hours).step(who, self.exhibit, "give", (), to=to, **_AS_REGISTERED | fields)
        self.takes[give] = None
        return give

    def take(self, who: str, give: EntryId, *, completes: bool = True, **fields: str) -> EntryId:
        self.hours += 1
        take = self.at(self.hours).step(who, self.exhibit, "take", [give], give=give.hex(), **_AS_REGISTERED | fields)
        if completes:
            self.takes[give] = take
        return take

    def reclaim(self, who: str, give: EntryId) -> None:
        self.step(who, self.exhibit, "reclaim", [give], give=give.hex(), **_AS_REGISTERED)

    def call_off(self, who: str, give: EntryId, name: str) -> EntryId:
        return self.step(who, self.exhibit, name, [give], give=give.hex(), reason="a mistake")

    def report(self, who: str, *named: EntryId) -> EntryId:
        """Write a laboratory's result that names these steps."""
        fields = {"substance": "heroin", "net_mass_g": "95", "used_g": "5", "report_no": "X-1"}
        return self.step(who, self.exhibit, "result", named, **fields)

    def account(self, who: str, what: str, *named: EntryId, **fields: str) -> EntryId:
        return self.step(who, self.exhibit, "account", named, what=what, **_AS_REGISTERED | fields)

    def withdraw(self, who: str, statement: EntryId) -> None:
        self.step(who, self.exhibit, "withdraw", [statement], comment=statement.hex(), kind="account", reason="a slip")

    def correct(self, who: str, **fields: str) -> EntryId:
        return self.step(who, self.exhibit, "amend", set=fields)

    def give_after(self, *corrections: EntryId, **fields: str) -> EntryId:
        """Let the registrar write a `give` that says what it saw: these corrections, and no others."""
        body = encode_step(self.exhibit, "give", {"to": "scc-hq", **_AS_REGISTERED, **fields}, {})
        give = self.write(_POLICE, "step", body, [self.exhibit, *corrections]).id
        self.takes[give] = None
        return give

    def expect(
        self,
        name: str,
        *holders: str,
        doubts: Mapping[EntryId, str] | None = None,
        differing: Sequence[EntryId] = (),
        changed: Sequence[EntryId] = (),
        unordered: Sequence[EntryId] = (),
        called_off: Sequence[EntryId] = (),
        open_order: Sequence[EntryId] = (),
    ) -> Case:
        """Return a case of all that was signed so far."""
        handovers = {give.hex(): take and take.hex() for give, take in self.takes.items()}
        return self.bundle(name) | {
            "record": self.exhibit.hex(),
            "handovers": handovers,
            "holders": sorted(holders),
            "doubts": {give.hex(): doubt for give, doubt in (doubts or {}).items()},
            "differing": sorted(map(bytes.hex, differing)),
            "changed": sorted(map(bytes.hex, changed)),
            "unordered": sorted(map(bytes.hex, unordered)),
            "open": sorted(map(bytes.hex, open_order)),
            "called_off": sorted(map(bytes.hex, called_off)),
        }


def _make_addressee_cases() -> Iterator[Case]:
    """Yield cases about whose `take` completes a handover."""
    story = _CustodyStory()
    yield story.expect("the unit that registers an exhibit holds it", "mia-hq")
    give = story.give(_POLICE, "scc-hq")
    for who in (_POLICE, _CENTRE, "scc/scc-south officer", "ncdc/scc-hq officer", "scc/scc-hq node"):
        story.take(who, give, completes=False)
    yield story.expect("neither the giver, nor another unit or agency, nor a node takes it", "mia-hq")
    story.take(_CUSTOMS, give)
    story.take("scc officer", give, completes=False)
    yield story.expect("the first take by the addressee completes a handover", "scc-hq")
    story.revoke("scc", _CUSTOMS, 0)
    story.takes[give] = story.entries["scc officer"][-1][0].id
    yield story.expect("a void take completes nothing, and an officer without a unit takes for the agency", "scc")

    story = _CustodyStory()
    story.take(_CUSTOMS, story.give(_POLICE, " SCC "))
    yield story.expect("any officer takes what is given to the agency", "scc-hq")

    story = _CustodyStory()
    give = story.give(_POLICE, "mia-hq")
    story.take(_POLICE, give, completes=False)
    yield story.expect("the giver does not take it even for the unit to which it is given", "mia-hq")

    story = _CustodyStory()
    addressee, other = story.add_officer("Z. Yo‘ldosheva", "scc", "imt-4"), story.add_officer("Z. Yo", "scc", "imt-5")
    give = story.give(_POLICE, "ЙЎЛДОШЕВА")
    story.take(other, give, completes=False)
    story.take(addressee, give)
    yield story.expect("an officer is named by whole words, in either alphabet", "imt-4")

    story = _CustodyStory()
    addressee, other = story.add_officer("Z. Sobirova", "scc", "imt-4"), story.add_officer("Z. Yo", "scc", "imt-5")
    give = story.give(_POLICE, "\N{LATIN CAPITAL LETTER C}обирова")
    story.take(other, give, completes=False)
    story.take(addressee, give)
    yield story.expect("a stray letter of the other alphabet is read as the one that it looks like", "imt-4")

    story = _CustodyStory()
    give = story.give(_POLICE, "Central laboratory")
    story.take(story.add_officer("A. Colleague", "mia", "mia-hq"), give, completes=False)
    story.take(_CENTRE, give)
    yield story.expect("any other unit signs for somebody outside the network", "ncdc-hq")
    story.add_officer("Central Laboratory", "scc", "scc-hq")
    yield story.expect("a namesake who is certified later reopens nothing", "ncdc-hq")

    story = _CustodyStory()
    give = story.give(_POLICE, "scc-lab")
    story.take(_CENTRE, give, completes=False)
    story.take(_CUSTOMS, give)
    yield story.expect("only its agency signs for an unknown unit of that agency", "scc-hq")

    story = _CustodyStory()
    story.write("mia", "team", encode_team(team("imt-4", [ROOTS["mia"].public, ROOTS["scc"].public])))
    give = story.give(_POLICE, "imt-4")
    story.take("ncdc/imt-4 officer", give, completes=False)
    yield story.expect("only agencies that the giver means take for a team", "mia-hq")


def _make_holder_cases() -> Iterator[Case]:
    """Yield cases about counting handovers."""
    story = _CustodyStory()
    story.hours = 20
    story.take(_CUSTOMS, story.give(_POLICE, "scc-hq"))
    story.hours = 2
    story.take(_CENTRE, story.give(story.add_officer("A. Early", "scc", "scc-hq"), "ncdc-hq"))
    yield story.expect("clocks do not decide who holds it", "ncdc-hq")
    story.hours = 30
    story.take(_POLICE, story.give(_CENTRE, "mia-hq"))
    story.give(_POLICE, "scc-hq")
    yield story.expect("it comes back, and a pending handover leaves it with the giver", "mia-hq")

    story = _CustodyStory()
    first, second = story.give(_POLICE, "scc-hq"), story.give(_POLICE, "ncdc-hq")
    doubts = dict.fromkeys((first, second), "given_twice")
    yield story.expect("pending handovers are in doubt too", "mia-hq", doubts=doubts)
    story.take(_CUSTOMS, first)
    story.take(_CENTRE, second)
    yield story.expect("an exhibit that was given twice has two holders", "ncdc-hq", "scc-hq", doubts=doubts)

    story = _CustodyStory()
    give = story.give(_CUSTOMS, "ncdc-hq")
    story.take(_CENTRE, give)
    yield story.expect("a unit that never held it moves nothing", "mia-hq", doubts={give: "not_held"})

    story = _CustodyStory("ncdc/mia-hq officer")
    yield story.expect("who claims another agency's unit holds it for their own agency", "ncdc")


def _make_condition_cases() -> Iterator[Case]:
    """Yield cases about seals and masses."""
    story = _CustodyStory()
    story.take(_CUSTOMS, story.give(_POLICE, "scc-hq"), seal_no="а-004411", net_mass_g="100.0")
    yield story.expect("seals and masses are compared by value", "scc-hq")
    lighter = story.give(_CUSTOMS, "ncdc-hq")
    story.take(_CENTRE, lighter, net_mass_g="99.5")
    resealed = story.give(_CENTRE, "mia-hq", net_mass_g="99.5")
    story.take(_POLICE, resealed, net_mass_g="99.5", seal_no="B 1")
    yield story.expect("a handover whose sides differ is complete", "mia-hq", differing=[lighter, resealed])
    changed = story.give(_POLICE, "scc-hq")
    name = "a give is compared with its unit's latest take"
    yield story.expect(name, "mia-hq", differing=[lighter, resealed], changed=[changed])

    story = _CustodyStory()
    lost = story.give(_POLICE, "scc-hq")
    story.take(_CUSTOMS, lost, seal_no="")
    yield story.expect("a take without the seal differs", "scc-hq", differing=[lost])
    story.take(_CENTRE, story.give(_CUSTOMS, "ncdc-hq"))
    yield story.expect("a give may state a seal where none was recorded", "ncdc-hq", differing=[lost])

    story = _CustodyStory()
    unsealed = story.give(_POLICE, "scc-hq", seal_no="")
    story.take(_CUSTOMS, unsealed)
    name = "a give without the recorded seal differs, and so does a take that states one again"
    yield story.expect(name, "scc-hq", differing=[unsealed], changed=[unsealed])


def _make_order_cases() -> Iterator[Case]:
    """Yield cases about the order of handovers."""
    story = _CustodyStory()
    story.hours = 20
    story.take(_CUSTOMS, story.give(_POLICE, "scc-hq"))
    back = story.give(_CUSTOMS, "mia-hq", net_mass_g="70")
    story.take(story.add_officer("A. Late", "mia", "mia-hq"), back, net_mass_g="70")
    story.hours = 2
    story.take(
        _CENTRE, story.give(story.add_officer("B. Early", "mia", "mia-hq"), "ncdc-hq", net_mass_g="70"), net_mass_g="70"
    )
    yield story.expect("a round trip comes first, whatever the clocks say", "ncdc-hq", changed=[back])

    for name, second_giver in (("a log orders two round trips", _POLICE), ("or else their order is open", "B. Second")):
        story = _CustodyStory()
        for officer in ("A. First", "B. Second", "C. Third"):
            story.add_officer(officer, "mia", "mia-hq")
        first = story.give(_POLICE, "scc-hq")
        story.take(_CUSTOMS, first)
        story.take("A. First", story.give(_CUSTOMS, "mia-hq"))
        second = story.give(second_giver, "ncdc-hq")
        story.take(_CENTRE, second)
        story.take("C. Third", lighter := story.give(_CENTRE, "mia-hq"), net_mass_g="70")
        open_order = [] if second_giver == _POLICE else [first, second]
        yield story.expect(name, "mia-hq", differing=[lighter], unordered=open_order[:1], open_order=open_order)

    story = _CustodyStory()
    story.take(_CENTRE, story.give(_POLICE, "ncdc-hq"))
    story.take(_CUSTOMS, story.give(_POLICE, "scc-hq"))
    story.take(_POLICE, story.give(_CUSTOMS, "mia-hq"))
    yield story.expect("if no order is possible, all are open", "ncdc-hq", open_order=[*story.takes])

    story = _CustodyStory()
    first = story.give(_POLICE, "ncdc-hq", net_mass_g="70")
    recall = story.call_off(_POLICE, first, "recall")
    story.give(_POLICE, "scc-hq", net_mass_g="70")
    yield story.expect("a loss is shown once", "mia-hq", changed=[first], called_off=[recall])


def _make_correction_cases() -> Iterator[Case]:
    """Yield cases about which corrections came before a handover."""
    colleague = "mia/mia-south officer"
    story = _CustodyStory()
    give = story.give(_POLICE, "scc-hq", net_mass_g="90")
    story.correct(_POLICE, net_mass_g="90")
    yield story.expect("a later correction in the giver's log hides nothing", "mia-hq", changed=[give])

    story = _CustodyStory()
    story.correct(_POLICE, net_mass_g="90")
    story.correct(_CUSTOMS, seal_no="B 1")
    story.give_after(net_mass_g="90")
    yield story.expect("an earlier one counts, and a proposal does not", "mia-hq")

    story = _CustodyStory()
    story.give_after(story.correct(colleague, net_mass_g="90"), net_mass_g="90")
    story.correct(colleague, seal_no="B 1")
    yield story.expect("a correction that a give names counts, and another creates no difference", "mia-hq")

    story = _CustodyStory()
    story.correct(colleague, net_mass_g="90")
    give = story.give_after(net_mass_g="90")
    yield story.expect("a correction that it did not see hides nothing, whatever its date", "mia-hq", changed=[give])

    story = _CustodyStory()
    give = story.give(_POLICE, "scc-hq", net_mass_g="90")
    story.correct(colleague, net_mass_g="90")
    yield story.expect("the order is unknown if a give does not say what it saw", "mia-hq", unordered=[give])

    story = _CustodyStory()
    give = story.give(_POLICE, "mia-south", net_mass_g="90")
    story.take(colleague, give, net_mass_g="90")
    story.correct(colleague, net_mass_g="90")
    yield story.expect("a correction is later if its writer has answered the give", "mia-south", changed=[give])

    story = _CustodyStory()
    other = story.add_officer("A. Colleague", "mia", "mia-hq")
    story.hours = 9
    give = story.give(_POLICE, "Colleague", net_mass_g="90")
    story.hours = 2
    story.take(other, give, net_mass_g="90")
    yield story.expect("a give is never compared with its own take", "mia-hq", changed=[give])


def _make_calling_off_cases() -> Iterator[Case]:
    """Yield cases about handovers that are withdrawn or declined."""
    story = _CustodyStory()
    first, second = story.give(_POLICE, "ncdc-hq"), story.give(_POLICE, "scc-hq")
    story.entries["Post"] = []
    story.hire("mia", "Post", "node", "mia", unit="mia-hq")
    for who in (_CENTRE, "mia/mia-south officer", "Post"):
        story.call_off(who, first, "recall")
    for who in (_POLICE, _CUSTOMS):
        story.call_off(who, first, "reject")
    doubts = dict.fromkeys((first, second), "given_twice")
    yield story.expect("only the giver withdraws, and only the receiver declines", "mia-hq", doubts=doubts)
    recall = story.call_off(story.add_officer("A. Colleague", "mia", "mia-hq"), first, "recall")
    story.take(_CUSTOMS, second)
    yield story.expect("a withdrawn handover is not counted", "scc-hq", called_off=[recall])
    story.take(_CENTRE, first)
    yield story.expect("a take completes it all the same", "ncdc-hq", "scc-hq", doubts=doubts, called_off=[recall])

    story = _CustodyStory()
    reject = story.call_off(_CUSTOMS, story.give(_POLICE, "scc-hq"), "reject")
    story.give(_POLICE, "ncdc-hq")
    yield story.expect("a declined handover is not counted", "mia-hq", called_off=[reject])


def _make_departure_cases() -> Iterator[Case]:
    """Yield cases about an exhibit whose custodian has moved or left."""
    story = _CustodyStory()
    colleague = story.add_officer("Colleague", "mia", "mia-south", "coordinator")
    early = story.give(colleague, "scc-hq", for_unit="mia-hq")
    yield story.expect("nobody hands on for a custodian who is still there", "mia-hq", doubts={early: "not_held"})

    story = _CustodyStory()
    story.at(1).hire("mia", _POLICE, "officer", "mia", unit="mia-south")
    yield story.expect("an exhibit stays with its unit when its custodian moves", "mia-hq")
    foreign = story.give(story.add_officer("Stranger", "ncdc", "ncdc-hq", "coordinator"), "scc-hq", for_unit="mia-hq")
    yield story.expect("another agency does not hand on for a dissolved unit", "mia-hq", doubts={foreign: "not_held"})
    story.take(
        _CUSTOMS,
        story.give(story.add_officer("Colleague", "mia", "mia-north", "coordinator"), "scc-hq", for_unit="mia-hq"),
    )
    yield story.expect("an agency hands on for its dissolved unit", "scc-hq", doubts={foreign: "not_held"})

    story = _CustodyStory()
    story.revoke("mia", _POLICE, 1)
    story.take(
        _CUSTOMS,
        story.give(story.add_officer("Colleague", "mia", "mia-north", "coordinator"), "scc-hq", for_unit="mia-hq"),
    )
    yield story.expect("an agency hands on for a custodian who was revoked", "scc-hq")


def _make_vacancy_cases() -> Iterator[Case]:
    """Yield cases about whether a coordinator can have seen a team without officers, and about its answer."""
    first, second = "mia/imt-4 officer", "scc/imt-4 officer"

    def begin() -> _CustodyStory:
        story = _CustodyStory(first)
        story.add_officer("Chief", "mia", "mia-hq", "coordinator")
        return story

    def move_out(story: _CustodyStory) -> EntryId:
        return story.hire("mia", first, "officer", "mia", unit="mia-south")

    def hand_on(story: _CustodyStory, who: str = "Chief") -> EntryId:
        give = story.give(who, "scc-hq", for_unit="imt-4")
        story.take(_CUSTOMS, give)
        return give

    story = begin()
    move_out(story)
    yield story.expect("only a coordinator hands on", "imt-4", doubts={hand_on(story, _POLICE): "not_held"})

    story = begin()
    doubts = {hand_on(story): "not_held"}
    story.at(9)
    move_out(story)
    yield story.expect("a later departure does not make a handover count", "imt-4", doubts=doubts)

    story = begin()
    story.add_officer("Second", "mia", "imt-4")
    move_out(story)
    name = "whoever knew of a departure knew the certificates before it"
    yield story.expect(name, "imt-4", doubts={hand_on(story): "not_held"})

    story = begin()
    story.ensure_certified(second)
    cutoff = story.cutoff(first, 1)
    story.act("mia", Revoke(cutoff.key, cutoff.seq, cutoff.id, "left"), [story.entries["scc"][-1][0].id])
    yield story.expect("and those that it names", "imt-4", doubts={hand_on(story): "not_held"})

    story = begin()
    move_out(story)
    story.write(
        "Chief", "record", encode_record("sitrep", {}), [story.hire("scc", "Next", "officer", "scc", unit="imt-4")]
    )
    name = "a writer knew what an earlier entry of their log names"
    yield story.expect(name, "imt-4", doubts={hand_on(story): "not_held"})

    story = begin()
    story.at(9)
    departure = move_out(story)
    story.at(1).write("Chief", "record", encode_record("sitrep", {}), [departure])
    hand_on(story)
    yield story.expect("a departure that the writer names may be dated later", "scc-hq")

    story = begin()
    move_out(story)
    story.write("mia", "team", encode_team(team("imt-4", [ROOTS["mia"].public, ROOTS["scc"].public])))
    story.ensure_certified(second)
    give = hand_on(story)
    for who in (_CENTRE, _POLICE, "ncdc/imt-4 officer", "scc/imt-4 node"):
        story.reclaim(who, give)
    yield story.expect("a handover by a writer who can have missed a new officer counts", "scc-hq")
    onward = story.give(_CUSTOMS, "ncdc-hq")
    story.reclaim(second, give)
    name = "only an officer of the unit reclaims it"
    yield story.expect(name, "imt-4", doubts={give: "reclaimed", onward: "not_held"})


def _make_result_cases() -> Iterator[Case]:
    """Yield cases about where a laboratory's result stands."""

    def begin() -> tuple[_CustodyStory, str]:
        story = _CustodyStory()
        story.take(_CUSTOMS, story.give(_POLICE, "scc-hq"))
        return story, story.add_officer("Chemist", "scc", "scc-hq")

    def place(result: EntryId, timing: str = "", give: EntryId | None = None, *, has_held: bool = True) -> Case:
        return {result.hex(): {"has_held": has_held, "give": give.hex() if give else "", "timing": timing}}

    story, chemist = begin()
    results = place(story.report(chemist)) | place(story.report(_CENTRE), has_held=False)
    yield story.expect("anybody states a result, and it moves nothing", "scc-hq") | {"results": results}

    story, chemist = begin()
    early, unnamed = story.report(_CUSTOMS), story.report(chemist)
    give = story.give(_CUSTOMS, "mia-hq", net_mass_g="95")
    results = place(early, "before", give) | place(unnamed, "unknown", give)
    results |= place(story.report(chemist, give), "later", give)
    yield story.expect("logs and names order a result, which accounts for its sample", "scc-hq") | {"results": results}

    story, chemist = begin()
    story.take(_POLICE, story.give(_CUSTOMS, "mia-hq"))
    story.take(_CUSTOMS, story.give(_POLICE, "scc-hq"))
    second = story.report(_CUSTOMS)
    results = place(second, "before", story.give(_CUSTOMS, "ncdc-hq", net_mass_g="95"))
    yield story.expect("a result belongs to the last receipt that it follows", "scc-hq") | {"results": results}

    story, chemist = begin()
    recall = story.call_off(_CUSTOMS, story.give(_CUSTOMS, "ncdc-hq"), "recall")
    results = place(story.report(_CUSTOMS))
    name = "a result is not compared with a handover that was called off"
    yield story.expect(name, "scc-hq", called_off=[recall]) | {"results": results}

    story, chemist = begin()
    give = story.give(_CUSTOMS, "ncdc-hq", net_mass_g="95")
    recall = story.call_off(_CUSTOMS, give, "recall")
    results = place(story.report(_CUSTOMS))
    name = "a result removes no earlier difference"
    yield story.expect(name, "scc-hq", changed=[give], called_off=[recall]) | {"results": results}


def _make_account_cases() -> Iterator[Case]:
    """Yield cases about what a holder's account explains."""
    story = _CustodyStory()
    story.account(_POLICE, "sampled", seal_no="B 1", net_mass_g="95", used_g="5")
    story.account(_POLICE, "sampled", seal_no="B 1", net_mass_g="95", used_g="5")
    story.account(_POLICE, "resealed", seal_no="B 2", net_mass_g="95")
    story.give(_POLICE, "scc-hq", seal_no="B 2", net_mass_g="95")
    yield story.expect("a sample counts once, and a new seal is no difference", "mia-hq")

    story = _CustodyStory()
    lighter = story.account(_POLICE, "resealed", net_mass_g="70", used_g="30")
    other_seal = story.account(_POLICE, "weighed", seal_no="B 1", net_mass_g="70")
    story.give(_POLICE, "scc-hq", seal_no="B 1", net_mass_g="70")
    yield story.expect("resealing or weighing explains nothing", "mia-hq", changed=[lighter, other_seal])

    story = _CustodyStory()
    short = story.account(_POLICE, "sampled", net_mass_g="70", used_g="5")
    story.withdraw(_POLICE, short)
    give = story.give(_POLICE, "scc-hq", net_mass_g="70")
    yield story.expect("a withdrawn account keeps its difference, and explains none", "mia-hq", changed=[short, give])

    story = _CustodyStory()
    story.account(_CUSTOMS, "sampled", net_mass_g="60", used_g="30")
    give = story.give(_POLICE, "scc-hq", net_mass_g="70")
    story.account(_POLICE, "sampled", net_mass_g="70", used_g="5")
    story.account(_POLICE, "destroyed")
    yield story.expect("an outsider's or a late account explains and ends nothing", "mia-hq", changed=[give])

    story = _CustodyStory()
    second = story.account(story.add_officer("Colleague", "mia", "mia-hq"), "sampled", net_mass_g="90", used_g="5")
    first = story.account(_POLICE, "sampled", net_mass_g="95", used_g="5")
    story.account(_POLICE, "destroyed", first, second, net_mass_g="90")
    yield story.expect("of two accounts without an order, the heavier is first", "mia-hq") | {"gone": "destroyed"}

    story = _CustodyStory()
    story.account(story.add_officer("Colleague", "mia", "mia-hq"), "weighed", net_mass_g="100")
    heavier = story.account(_POLICE, "destroyed", net_mass_g="110")
    name = "of two accounts without an order, the exhibit's end is last"
    yield story.expect(name, "mia-hq", changed=[heavier]) | {"gone": "destroyed"}

    story = _CustodyStory()
    colleague, give = story.add_officer("Colleague", "scc", "scc-hq"), story.give(_POLICE, "scc-hq")
    story.take(_CUSTOMS, give)
    story.take(colleague, give, completes=False)
    lighter = story.account(colleague, "weighed", net_mass_g="70")
    yield story.expect("an account after a colleague's second take has its receipt", "scc-hq", changed=[lighter])

    story = _CustodyStory()
    trip = story.give(_POLICE, "Forensic centre")
    recall = story.call_off(_POLICE, trip, "recall")
    story.account(_POLICE, "came_back", give=trip.hex(), seal_no="F 1", net_mass_g="50", used_g="50")
    story.give(_POLICE, "scc-hq", seal_no="F 1", net_mass_g="50")
    yield story.expect("an exhibit comes back from outside", "mia-hq", called_off=[recall])


def _make_first_and_last_mass_cases() -> Iterator[Case]:
    story = _CustodyStory(is_weighed=False)
    trip = story.give(_POLICE, "Forensic centre")
    recall = story.call_off(_POLICE, trip, "recall")
    lighter = story.account(_POLICE, "came_back", give=trip.hex(), net_mass_g="70", used_g="5")
    name = "the first give stands for a registration without a mass"
    yield story.expect(name, "mia-hq", called_off=[recall], changed=[lighter])

    story = _CustodyStory()
    story.account(_POLICE, "destroyed", net_mass_g="100")
    sample = story.account(_POLICE, "sampled", net_mass_g="70", used_g="30")
    name = "nothing is used up of an exhibit that is gone"
    yield story.expect(name, "mia-hq", changed=[sample]) | {"gone": "destroyed"}


def make_custody_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `custody.json`."""
    about = (
        "SPEC.md 11.4. Bundles of the network in charter.json, each with the exhibit `record`. `handovers`: for each"
        " `give` the `take` that completes it, or null; `holders`; `doubts` by `give`; `differing`: the `give`s whose"
        " `take` states another seal or mass; `changed`: the `give`s, results and accounts that state another than"
        " their unit had recorded; `gone`, if the exhibit is: how;"
        " `unordered`: those for which it is unknown what that was; `open`: those whose position is open;"
        " `called_off`: the steps that validly withdraw or decline; `results`, if there are any: for each,"
        " whether its place `has_held` the exhibit, its `give`, and whether it was signed `before` that, `later`, or"
        " the `timing` is `unknown`."
        " Or `erased`: how the exhibit is listed without its text, by the bundle or by one `order`."
    )
    cases = [*_make_addressee_cases(), *_make_holder_cases(), *_make_condition_cases(), *_make_departure_cases()]
    cases += [*_make_vacancy_cases(), *_make_correction_cases(), *_make_calling_off_cases(), *_make_order_cases()]
    cases += [*make_erased_exhibit_cases(), *_make_result_cases(), *_make_account_cases()]
    return about, [*cases, *_make_first_and_last_mass_cases()], []
