"""What follows from sealed records for whoever opens them (SPEC.md 13.7, 13.8, 13.10, 14.2), for `opened.json`.

No code decides the outcomes.
"""

from collections.abc import Iterator
from hashlib import sha256

from protocol.compartment import Definition, definition
from protocol.entry import EntryId
from protocol.hit import ONCE, AskedAs, HeardBody, Selector, TargetBody, encode_hit
from protocol.vectors.desk_ledgers import desk_ledgers
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.sealed_story import AWAY, BOTH, HOME, SCC_HQ, SealedStory, circle_key
from protocol.vectors.vector_cast import NETWORK, Case, filler

_H2 = {"codes": ["H2"], "tlp": "AMBER"}


def _ids(*ids: EntryId) -> list[str]:
    return sorted(map(bytes.hex, ids))


def _space(where: Definition | None) -> str | None:
    return None if where is None else where.space(NETWORK).hex()


class _Told(SealedStory):
    """ali has sealed an alert for mia-hq, and told it to scc-hq."""

    def __init__(self, to: Definition = AWAY, *, states: bool = True, **fields: object) -> None:
        super().__init__()
        self.record = self.report("alert", HOME, "ali", kind="lookout", headline="A white van", to=["scc-hq"], **fields)
        self.tell = self.grant(self.record, self.record, to=to, states=states)

    def sequel(self, earlier: EntryId, relation: str, where: Definition = HOME, **fields: object) -> EntryId:
        """An alert that links to another."""
        return self.report("alert", where, links=[{"relation": relation, "to": earlier.hex()}], who="ali", **fields)

    def hands(self, name: str, *entries: EntryId, node: str = "post") -> Case:
        """The case: a node hands these to scc-hq, in its turn among the nodes of both circles."""
        line = sorted(("post", "depot", "gate"), key=lambda who: sha256(self.tell + signer(who).public).digest())
        grant = {
            "after_ms": 10_000 + 60_000 * line.index(node),
            "space": _space(AWAY),
            "record": self.record.hex(),
            "tell": self.tell.hex(),
            "entries": _ids(*entries),
            "to": [circle_key(SCC_HQ).hex()],
        }
        return self.at(name, node) | {"is": "hands", "hands": grant if entries else None}


def _making_up() -> Iterator[Case]:
    one = _Told()
    yield one.hands("an audience that has all gets nothing")
    step = one.step(one.record, "comment", text="seen")
    for node in ("post", "depot"):
        yield one.hands(f"a step that nobody handed on: the turn of {node}", step, node=node)
    one.hire("ncdc", "stranger", "officer", "ncdc")
    one.grant(one.record, step, who="stranger", tell=one.tell)
    yield one.hands("an outsider's grant does not do for an insider's", step)
    one.grant(one.record, step, to=BOTH, tell=one.tell)
    yield one.hands("nor does a grant to another compartment", step)
    one.grant(one.record, step, who="depot", tell=one.tell)
    yield one.hands("what another node has handed on is not handed again")

    one = _Told()
    one.step(one.record, "comment", BOTH, text="elsewhere")
    one.step(one.record, "comment", None, text="in plain")
    one.seal("post", HOME, "consultation", b"\x80", [one.record])
    one.hire("ncdc", "thief", "officer", "ncdc")
    one.step(one.record, "comment", who="thief", text="void")
    one.revoke("ncdc", "thief", 0)
    yield one.hands("not a step elsewhere, a void one or a consultation")

    one = _Told()
    update = one.sequel(one.record, "updates")
    cancel = one.sequel(update, "cancels")
    step = one.step(cancel, "comment", text="found")
    one.sequel(one.record, "related")
    one.sequel(one.record, "cancels", BOTH)
    yield one.hands("alerts in the home that update or cancel it, with their steps", update, cancel, step)

    one = _Told()
    yield one.hands("a marked update goes to whom its own agency told", one.sequel(one.record, "updates", handling=_H2))
    one = _Told()
    link = {"relation": "updates", "to": one.record.hex()}
    one.report("alert", who="dilya", links=[link], handling=_H2)
    yield one.hands("an update whose mark forbids it to the teller stays")

    one = _Told()
    one.step(one.record, "comment", text="seen")
    one.sequel(one.record, "updates")
    withdrawal = one.step(one.record, "retract", reason="wrong van", hide=True)
    yield one.hands("of a withdrawn record only its retractions", withdrawal)

    one = _Told(states=False)
    one.step(one.record, "comment", text="seen")
    yield one.hands("no tell holds whose audience is not defined")
    one = _Told(definition([SCC_HQ], signer("ncdc").public))
    one.step(one.record, "comment", text="seen")
    one.pass_(one.removal("ncdc", {}), "mia", "scc")
    yield one.hands("nor one whose audience's owner has left the council")


def _officers() -> Iterator[Case]:
    one, home, away = _Told(), _space(HOME), _space(AWAY)
    case: Case = {"is": "writes", "record": one.record.hex(), "opened_by": signer("post").seed.hex()}
    comments = {"does": "comment", "writes": [["comment", home], ["grant", away]]}
    yield one.at("a guest's step is sealed in the home, and handed to the audience", "erkin") | case | comments
    reads = {"does": "read", "writes": [["consultation", home]]}
    yield one.at("an officer whose own key opens a record writes the consultation", "erkin") | case | reads
    new = SealedStory()
    case |= {"record": new.report("case", title="first").hex(), "does": "tell", "audience": away}
    written = {"writes": [["grant", away], ["readers", None], ["tell", home]]}
    yield new.at("who tells states the audience, and writes a step", "bobur") | case | written


def _shows(one: SealedStory, name: str, node: str, record: EntryId, fields: Case | None, *steps: EntryId) -> Case:
    return one.at(name, node) | {"is": "shows", "record": record.hex(), "fields": fields, "steps": _ids(*steps)}


def _showing() -> Iterator[Case]:
    one = SealedStory()
    record = one.report("case", title="first", place="first", note="first")
    steps = [one.step(record, "amend", set={"title": "second"})]
    steps += [one.step(record, "amend", BOTH, set={"place": "second"})]
    one.step(record, "amend", None, set={"note": "second"})
    fields: Case = {"title": "second", "place": "first", "note": "first"}
    yield _shows(one, "only a step in the record's compartment changes it", "post", record, fields, *steps)

    told = _Told(handling={"tlp": "GREEN", "recipients": ["scc-hq"]})
    record, comment = told.record, told.step(told.record, "comment", text="seen")
    fields = {"kind": "lookout", "headline": "A white van", "to": ["scc-hq"]}
    fields["handling"] = {"tlp": "GREEN", "recipients": ["scc-hq"]}
    yield _shows(told, "an audience opens what was handed to it, and no other body", "gate", record, fields)
    withdrawal = told.step(record, "retract", reason="wrong van", hide=True)
    told.grant(record, comment, withdrawal, tell=told.tell)
    left: Case = {"to": ["scc-hq"], "handling": {"tlp": "GREEN"}}
    yield _shows(told, "another agency sees little of a withdrawn record", "gate", record, left, withdrawal)
    yield _shows(told, "its own agency sees all of a withdrawn record", "post", record, fields, comment, withdrawal)

    one = SealedStory()
    record = one.report("case", title="first")
    right, one.body_keys[record] = one.body_keys[record], filler("another key")
    one.grant(record, record)
    yield _shows(one, "a handed key to which the body does not commit opens nothing", "gate", record, None)
    one.body_keys[record] = right
    one.grant(record, record)
    yield _shows(one, "nor does it hide the right one", "gate", record, {"title": "first"})


def _own_entries() -> Iterator[Case]:
    one = SealedStory()
    ours, shared = (one.report("rfi", where, to=["mia-hq"], question="Who?") for where in (HOME, BOTH))
    one.report("rfi", AWAY, "dilya", to=["mia-hq"], question="Closed to them")
    receipts = {ours.hex(): _space(HOME), shared.hex(): _space(BOTH)}
    yield one.at("receipts are sealed for the readers of their records", "post") | {"is": "receipts", "for": receipts}
    more, plain = one.report("case", title="more"), one.report("case", None, title="plain")
    read = ours, more, shared, plain
    consultations = sorted([(_ids(ours, more), _space(HOME)), (_ids(shared), _space(BOTH)), (_ids(plain), None)])
    case = one.at("one consultation for each compartment; a search is for the node's circle", "post")
    yield case | {"is": "consults", "read": _ids(*read), "consultations": consultations, "search": _space(HOME)}

    one = SealedStory()
    plain = one.report("seizure", None, substance="heroin")
    links = [{"relation": "same_event", "to": plain.hex()}]
    twice = [one.report("seizure", substance="heroin", links=links, number=number) for number in range(4)]
    assert min(twice) < plain
    one.report("seizure", substance="opium")
    yield one.at("of one event the plain record counts", "post") | {"is": "counts", "uncounted": _ids(*twice)}


def _erasing() -> Iterator[Case]:
    one = SealedStory()
    record, other = one.report("case", BOTH, title="first"), one.report("case", BOTH, title="other")
    ours = [one.step(record, "comment", where, text="ours") for where in (BOTH, HOME)]
    one.step(record, "comment", BOTH, "dilya", text="theirs")
    one.step(other, "comment", BOTH, text="on another")
    case: Case = {"is": "erases", "record": record.hex()}
    yield one.at("an order names the sealed steps of its own agency", "ali") | case | {"names": _ids(record, *ours)}
    selectors = (Selector("A123", ("1 number A123",)),)
    bodies = [encode_hit(TargetBody(selectors, ONCE, "", "", known)) for known in (record, other)]
    target, stays = (one.seal("ali", HOME, "target", body) for body in bodies)
    questions = [one.seal("post", HOME, "question", bytes([number])) for number in range(3)]
    heard = HeardBody((AskedAs(target, questions[0]), AskedAs(stays, questions[1])))
    one.seal("post", HOME, "heard", encode_hit(heard))
    one.seal("ali", HOME, "heard", encode_hit(HeardBody((AskedAs(target, questions[2]),))))
    names = _ids(record, *ours, target, questions[0])
    yield one.at("and its targets, with the questions that a node's `heard` gives", "ali") | case | {"names": names}


def openings() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 13.7, 13.8, 13.10, 14.2, 20."""
    about = (
        "SPEC.md 13.7, 13.8, 13.10, 14.2, 20. The holder of `key`, which has this `seed`, has the bundle `hex` of the"
        " network in charter.json. By what the case `is`: a node `hands` an audience a grant with these fields, or"
        " none, `after_ms`, under an epoch that it seals `to` these keys. An officer who `does` this with `record`"
        " `writes` these [kind or step, space], beside `keys` entries, as `opened_by` that seed; their headers name"
        " only acts. A node shows `record` with these `fields` (null: not at all) and"
        " sealed `steps`. It seals its receipts `for` these records in these spaces. When the records in `read` are"
        " read at once, it writes these `consultations` [records, space], and it seals a `search` in that space. It"
        " leaves the sealed records in `uncounted` out of its figures. An order to erase `record` `names` these."
        " A `desk` heeds these `targets`, and writes its naming in `space`. An audit finds `faults` of kind `hit`."
    )
    return about, [*_making_up(), *_officers(), *_showing(), *_own_entries(), *_erasing(), *desk_ledgers()], []
