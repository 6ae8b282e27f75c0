"""Generate `opened.json`: what follows from sealed records for those who can decrypt them.

See SPEC.md 13.7, 13.8, 13.10 and 14.2. The expected results are written out here, not computed.
"""

from collections.abc import Iterator
from hashlib import sha256

from protocol.compartment import Definition, definition
from protocol.entry import EntryId
from protocol.hit import ONCE, HeardBody, Selector, TargetBody, TargetQuestion, encode_hit
from tests.vectors.fixtures.desk_ledgers import desk_ledgers
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.sealed_story import AWAY, BOTH, HOME, SCC_HQ, SealedStory, circle_key
from tests.vectors.fixtures.vector_cast import NETWORK, Case, filler

_H2 = {"codes": ["H2"], "tlp": "AMBER"}


def _to_sorted_hex(*ids: EntryId) -> list[str]:
    return sorted(map(bytes.hex, ids))


def _to_space_hex(where: Definition | None) -> str | None:
    """Return the compartment's id in hexadecimal, or None for an unencrypted entry."""
    return None if where is None else where.space(NETWORK).hex()


class _SharedAlertStory(SealedStory):
    """A story in which ali has sealed an alert for mia-hq, and shared it with `to` (by default scc-hq) in a tell."""

    def __init__(self, to: Definition = AWAY, *, states: bool = True, **fields: object) -> None:
        super().__init__()
        self.record = self.report("alert", HOME, "ali", kind="lookout", headline="A white van", to=["scc-hq"], **fields)
        self.tell = self.grant(self.record, self.record, to=to, states=states)

    def follow_up(self, earlier: EntryId, relation: str, where: Definition = HOME, **fields: object) -> EntryId:
        """Let ali write an alert that links to `earlier` with `relation`, and return its id."""
        return self.report("alert", where, links=[{"relation": relation, "to": earlier.hex()}], who="ali", **fields)

    def grant_case(self, name: str, *entries: EntryId, node: str = "post") -> Case:
        """Return a case in which `node` grants scc-hq the keys of `entries`, in its turn among the three nodes."""
        turn_order = sorted(("post", "depot", "gate"), key=lambda who: sha256(self.tell + signer(who).public).digest())
        grant = {
            "after_ms": 10_000 + 60_000 * turn_order.index(node),
            "space": _to_space_hex(AWAY),
            "record": self.record.hex(),
            "tell": self.tell.hex(),
            "entries": _to_sorted_hex(*entries),
            "to": [circle_key(SCC_HQ).hex()],
        }
        return self.at(name, node) | {"is": "hands", "hands": grant if entries else None}


def _make_follow_up_grant_cases() -> Iterator[Case]:
    """Yield cases about which later entries a node must grant to the audience of a tell."""
    story = _SharedAlertStory()
    yield story.grant_case("an audience that has all gets nothing")
    step = story.step(story.record, "comment", text="seen")
    for node in ("post", "depot"):
        yield story.grant_case(f"a step that nobody handed on: the turn of {node}", step, node=node)
    story.hire("ncdc", "stranger", "officer", "ncdc")
    story.grant(story.record, step, who="stranger", tell=story.tell)
    yield story.grant_case("an outsider's grant does not do for an insider's", step)
    story.grant(story.record, step, to=BOTH, tell=story.tell)
    yield story.grant_case("nor does a grant to another compartment", step)
    story.grant(story.record, step, who="depot", tell=story.tell)
    yield story.grant_case("what another node has handed on is not handed again")

    story = _SharedAlertStory()
    story.step(story.record, "comment", BOTH, text="elsewhere")
    story.step(story.record, "comment", None, text="in plain")
    story.seal("post", HOME, "consultation", b"\x80", [story.record])
    story.hire("ncdc", "thief", "officer", "ncdc")
    story.step(story.record, "comment", who="thief", text="void")
    story.revoke("ncdc", "thief", 0)
    yield story.grant_case("not a step elsewhere, a void one or a consultation")

    story = _SharedAlertStory()
    update = story.follow_up(story.record, "updates")
    cancel = story.follow_up(update, "cancels")
    step = story.step(cancel, "comment", text="found")
    story.follow_up(story.record, "related")
    story.follow_up(story.record, "cancels", BOTH)
    yield story.grant_case("alerts in the home that update or cancel it, with their steps", update, cancel, step)

    story = _SharedAlertStory()
    yield story.grant_case(
        "a marked update goes to whom its own agency told", story.follow_up(story.record, "updates", handling=_H2)
    )
    story = _SharedAlertStory()
    link = {"relation": "updates", "to": story.record.hex()}
    story.report("alert", who="dilya", links=[link], handling=_H2)
    yield story.grant_case("an update whose mark forbids it to the teller stays")

    story = _SharedAlertStory()
    story.step(story.record, "comment", text="seen")
    story.follow_up(story.record, "updates")
    withdrawal = story.step(story.record, "retract", reason="wrong van", hide=True)
    yield story.grant_case("of a withdrawn record only its retractions", withdrawal)

    story = _SharedAlertStory(states=False)
    story.step(story.record, "comment", text="seen")
    yield story.grant_case("no tell holds whose audience is not defined")
    story = _SharedAlertStory(definition([SCC_HQ], signer("ncdc").public))
    story.step(story.record, "comment", text="seen")
    story.pass_(story.removal("ncdc", {}), "mia", "scc")
    yield story.grant_case("nor one whose audience's owner has left the council")


def _make_officer_cases() -> Iterator[Case]:
    """Yield cases about which entries an officer writes to comment on, read or share a sealed record."""
    story = _SharedAlertStory()
    home = _to_space_hex(HOME)
    away = _to_space_hex(AWAY)
    case: Case = {"is": "writes", "record": story.record.hex(), "opened_by": signer("post").seed.hex()}
    comments = {"does": "comment", "writes": [["comment", home], ["grant", away]]}
    yield story.at("a guest's step is sealed in the home, and handed to the audience", "erkin") | case | comments
    reads = {"does": "read", "writes": [["consultation", home]]}
    yield story.at("an officer whose own key opens a record writes the consultation", "erkin") | case | reads
    unshared_story = SealedStory()
    case |= {"record": unshared_story.report("case", title="first").hex(), "does": "tell", "audience": away}
    written = {"writes": [["grant", away], ["readers", None], ["tell", home]]}
    yield unshared_story.at("who tells states the audience, and writes a step", "bobur") | case | written


def _make_view_case(
    story: SealedStory, name: str, node: str, record: EntryId, fields: Case | None, *steps: EntryId
) -> Case:
    """Return a case in which `node` shows `record` with these fields (None: not at all) and sealed steps."""
    return story.at(name, node) | {
        "is": "shows",
        "record": record.hex(),
        "fields": fields,
        "steps": _to_sorted_hex(*steps),
    }


def _make_visibility_cases() -> Iterator[Case]:
    """Yield cases about how much of a sealed record a node shows."""
    story = SealedStory()
    record = story.report("case", title="first", place="first", note="first")
    steps = [story.step(record, "amend", set={"title": "second"})]
    steps += [story.step(record, "amend", BOTH, set={"place": "second"})]
    story.step(record, "amend", None, set={"note": "second"})
    fields: Case = {"title": "second", "place": "first", "note": "first"}
    yield _make_view_case(story, "only a step in the record's compartment changes it", "post", record, fields, *steps)

    shared_story = _SharedAlertStory(handling={"tlp": "GREEN", "recipients": ["scc-hq"]})
    record = shared_story.record
    comment = shared_story.step(shared_story.record, "comment", text="seen")
    fields = {"kind": "lookout", "headline": "A white van", "to": ["scc-hq"]}
    fields["handling"] = {"tlp": "GREEN", "recipients": ["scc-hq"]}
    yield _make_view_case(
        shared_story, "an audience opens what was handed to it, and no other body", "gate", record, fields
    )
    withdrawal = shared_story.step(record, "retract", reason="wrong van", hide=True)
    shared_story.grant(record, comment, withdrawal, tell=shared_story.tell)
    remaining_fields: Case = {"to": ["scc-hq"], "handling": {"tlp": "GREEN"}}
    yield _make_view_case(
        shared_story, "another agency sees little of a withdrawn record", "gate", record, remaining_fields, withdrawal
    )
    yield _make_view_case(
        shared_story, "its own agency sees all of a withdrawn record", "post", record, fields, comment, withdrawal
    )

    story = SealedStory()
    record = story.report("case", title="first")
    right_key, story.body_keys[record] = story.body_keys[record], filler("another key")
    story.grant(record, record)
    yield _make_view_case(story, "a handed key to which the body does not commit opens nothing", "gate", record, None)
    story.body_keys[record] = right_key
    story.grant(record, record)
    yield _make_view_case(story, "nor does it hide the right one", "gate", record, {"title": "first"})


def _make_node_entry_cases() -> Iterator[Case]:
    """Yield cases about the receipts and consultations that a node writes, and how it counts sealed duplicates."""
    story = SealedStory()
    home_request, shared = (story.report("rfi", where, to=["mia-hq"], question="Who?") for where in (HOME, BOTH))
    story.report("rfi", AWAY, "dilya", to=["mia-hq"], question="Closed to them")
    receipts = {home_request.hex(): _to_space_hex(HOME), shared.hex(): _to_space_hex(BOTH)}
    yield story.at("receipts are sealed for the readers of their records", "post") | {"is": "receipts", "for": receipts}
    home_case, plain = story.report("case", title="more"), story.report("case", None, title="plain")
    read = home_request, home_case, shared, plain
    consultations = sorted(
        [
            (_to_sorted_hex(home_request, home_case), _to_space_hex(HOME)),
            (_to_sorted_hex(shared), _to_space_hex(BOTH)),
            (_to_sorted_hex(plain), None),
        ]
    )
    case = story.at("one consultation for each compartment; a search is for the node's circle", "post")
    yield case | {
        "is": "consults",
        "read": _to_sorted_hex(*read),
        "consultations": consultations,
        "search": _to_space_hex(HOME),
    }

    story = SealedStory()
    plain = story.report("seizure", None, substance="heroin")
    links = [{"relation": "same_event", "to": plain.hex()}]
    duplicates = [story.report("seizure", substance="heroin", links=links, number=number) for number in range(4)]
    assert min(duplicates) < plain
    story.report("seizure", substance="opium")
    yield story.at("of one event the plain record counts", "post") | {
        "is": "counts",
        "uncounted": _to_sorted_hex(*duplicates),
    }


def _make_erasure_cases() -> Iterator[Case]:
    """Yield cases about which sealed entries an order to erase a record must name as well."""
    story = SealedStory()
    record = story.report("case", BOTH, title="first")
    other = story.report("case", BOTH, title="other")
    own_steps = [story.step(record, "comment", where, text="ours") for where in (BOTH, HOME)]
    story.step(record, "comment", BOTH, "dilya", text="theirs")
    story.step(other, "comment", BOTH, text="on another")
    story.step(record, "end", BOTH, cause="cancelled")  # it has no text, and stays
    case: Case = {"is": "erases", "record": record.hex()}
    yield (
        story.at("an order names the sealed steps of its own agency", "ali")
        | case
        | {"names": _to_sorted_hex(record, *own_steps)}
    )
    selectors = (Selector("A123", ("1 number A123",)),)
    bodies = [encode_hit(TargetBody(selectors, ONCE, "", "", record_id)) for record_id in (record, other)]
    target, other_target = (story.seal("ali", HOME, "target", body) for body in bodies)
    questions = [story.seal("post", HOME, "question", bytes([number])) for number in range(3)]
    heard_body = HeardBody((TargetQuestion(target, questions[0]), TargetQuestion(other_target, questions[1])))
    story.seal("post", HOME, "heard", encode_hit(heard_body))
    story.seal("ali", HOME, "heard", encode_hit(HeardBody((TargetQuestion(target, questions[2]),))))
    names = _to_sorted_hex(record, *own_steps, target, questions[0])
    yield story.at("and its targets, with the questions that a node's `heard` gives", "ali") | case | {"names": names}


def make_opened_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `opened.json` (SPEC.md 13.7, 13.8, 13.10, 14.2, 20)."""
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
    return (
        about,
        [
            *_make_follow_up_grant_cases(),
            *_make_officer_cases(),
            *_make_visibility_cases(),
            *_make_node_entry_cases(),
            *_make_erasure_cases(),
            *desk_ledgers(),
        ],
        [],
    )
