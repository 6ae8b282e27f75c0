"""Cases about hit desks in complete ledgers, for `hit.json` and `opened.json` (SPEC.md 20.1, 20.3, 20.5).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator

from keys.sealing import Secret
from protocol.codec import encode
from protocol.compartment import Definition, definition
from protocol.desk import DeskBody, encode_desk
from protocol.entry import EntryId
from protocol.hit import (
    KEEP,
    ONCE,
    AnswerBody,
    DeskReply,
    Evaluation,
    HeardBody,
    HitBody,
    Inquirer,
    NamingBody,
    Progress,
    QuestionBody,
    Response,
    Selector,
    TargetBody,
    encode_hit,
    kind_of,
)
from protocol.question import DeskKey, proof_of_hit
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.sealed_story import MIA_HQ, SCC_HQ, SealedStory
from protocol.vectors.story import Story, admission
from protocol.vectors.vector_cast import NETWORK, T0, Case, filler

ABOUT = (
    " `is` desks: `hex` is a bundle of the network in charter.json, and `desks` has each agency's desk, its `members`,"
    " and the `nodes` whose entries are the desk's."
)


class _AgencyStory(Story):
    """A story in which mia has the admin "chief" and the officer "ali"."""

    def __init__(self, *more: str) -> None:
        super().__init__(*more)
        self.hire("mia", "chief", "admin", "mia")
        self.hire("mia", "ali", "officer", "mia")

    def write_desk(self, who: str, unit: str, number: int, phone: str = "102", space: bytes | None = None) -> EntryId:
        """Let `who` write a `desk` entry that makes `unit` the agency's desk, and return its id."""
        body = encode({"number": number, "phone": phone, "round_ms": 60_000, "unit": unit})
        return self.write(who, "desk", body, space=space).id

    def desk_case(self, name: str, unit: str = "", phone: str = "102", members: str = "", nodes: str = "") -> Case:
        """Return a case in which mia's desk is `unit` (none if empty) and no other agency has one.

        `members` and `nodes` are key names separated by spaces.
        """
        keys = [sorted(signer(who).public.hex() for who in names.split()) for names in (members, nodes)]
        desk = {"unit": unit, "phone": phone, "members": keys[0], "nodes": keys[1]}
        return self.bundle(f"desks: {name}") | {"is": "desks", "desks": {"mia": desk} if unit else {}}


def desk_choices() -> Iterator[Case]:
    """Yield cases about which of an agency's `desk` entries is in force."""
    story = _AgencyStory()
    story.write_desk("ali", "mia-desk", 1)
    story.write_desk("mia", "imt-4", 2)
    story.write_desk("mia", "scc-desk", 3)
    story.write_desk("mia", "mia-desk", 4, space=filler("a compartment"))
    story.write_desk("mia", "mia-desk", 5, phone="")
    yield story.desk_case("not an officer's, a joint team, another agency's unit, one with a space or a malformed one")
    story.write_desk("chief", "mia-duty", 0)
    yield story.desk_case("these do not hide one with a smaller number", "mia-duty")

    story = _AgencyStory()
    story.write_desk("chief", "mia-duty", 2)
    story.write_desk("chief", "mia-late", 1)
    story.write_desk("mia", "mia-root", 1)
    yield story.desk_case("the greatest number, whoever signed it and when", "mia-duty")
    phones = {
        story.write_desk(who, "mia-duty", 3, f"10{index}"): f"10{index}"
        for index, who in enumerate(("mia", "chief") * 4)
    }
    yield story.desk_case("of one number the greatest id", "mia-duty", phones[max(phones)])

    story = _AgencyStory()
    story.write_desk("chief", "mia-duty", 1)
    story.write_desk("chief", "mia-void", 2)
    story.revoke("mia", "chief", 1)
    yield story.desk_case("what counts of a revoked admin holds, and a void entry does not", "mia-duty")
    for who in ("duty", "one", "lost", "moved"):
        story.hire("mia", who, "officer" if who == "duty" else "node", "mia", unit="mia-duty")
    story.hire("scc", "guest", "node", "scc", unit="mia-duty")
    story.revoke("mia", "lost", 0)
    story.hire("mia", "moved", "node", "mia", unit="mia-hq")
    yield story.desk_case(
        "nodes that are or were certified for it", "mia-duty", members="duty one", nodes="one lost moved"
    )

    story = _AgencyStory("sss")
    story.write_desk("sss", "sss-desk", 1)
    story.pass_(story.removal("sss", {"sss": 1}), "mia", "scc", "ncdc")
    yield story.desk_case("an agency that has left the council has none")
    story.pass_(admission("sss", "sss again"), "mia", "scc", "ncdc")
    yield story.desk_case("nor does it pass to another agency under its code")


_NOW_MS = T0 + 3_600_000
_NONCE = b"hamkor/hit/1" + bytes(4)
_MIA_SPACE, _SHARED_SPACE = definition([MIA_HQ], None, _NONCE), definition([MIA_HQ, SCC_HQ], None, _NONCE)
_SECRET, _FORM = Secret(filler("secret of mia's desk")), "1 number A123"
_MIA_KEY, _SCC_KEY = DeskKey(_SECRET), DeskKey(Secret(filler("secret of scc's desk")))


def _make_target(mode: str = ONCE, form: str = _FORM) -> TargetBody:
    return TargetBody((Selector("A123", (form,)),), mode, "a stop")


def _make_question(key: DeskKey, target_id: EntryId, target: TargetBody) -> QuestionBody:
    """Return the question that the desk with `key` asks about `target` on behalf of the officer ali."""
    tag = key.tag(target_id)
    return key.question(target, Inquirer("ali", "mia-hq", "", target.why, key.words(tag)), tag, bytes(16), _NOW_MS)


class _DeskStory(SealedStory):
    """A story in which the units mia-hq and scc-hq are their agencies' desks."""

    def __init__(self) -> None:
        super().__init__()
        self.now_ms = _NOW_MS
        for agency in ("mia", "scc"):
            self.write(agency, "desk", encode_desk(DeskBody(f"{agency}-hq", "102")))

    def seal_hit(self, who: str, body: HitBody, where: Definition = _MIA_SPACE) -> EntryId:
        """Let `who` write `body` as a sealed entry in the compartment `where`, and return its id."""
        return self.seal(who, where, kind_of(body), encode_hit(body))

    def ask(self, mode: str, form: str = _FORM) -> tuple[EntryId, EntryId, QuestionBody]:
        """Let the officer ali write a target, and the node post a question about `form`.

        Return the target's id, the question's id and the question's body.
        """
        self.seal_hit("post", NamingBody(_SECRET, bytes(32)))
        target = self.seal_hit("ali", _make_target(mode))
        question = _make_question(_MIA_KEY, target, _make_target(mode, form))
        return target, self.seal_hit("post", question, _SHARED_SPACE), question

    def audit_case(self, name: str, *faults: EntryId) -> Case:
        """Return a case in which an audit with ali's key reports these entries as faults."""
        return self.at(f"audit: {name}", "ali") | {"is": "audits", "faults": [entry_id.hex() for entry_id in faults]}


def desk_ledgers() -> Iterator[Case]:
    """Yield cases about which targets a desk acts on, and which faults its auditor finds."""
    story = _DeskStory()
    accepted_targets = (
        story.seal_hit("ali", _make_target()),
        story.seal_hit("ali", _make_target(), definition([MIA_HQ])),
    )
    story.seal_hit("ali", _make_target(), definition([MIA_HQ], MIA_HQ.agency, _NONCE))
    story.seal("ali", None, "target", encode_hit(_make_target()))
    story.hire("mia", "thief", "officer", "mia")
    story.seal_hit("thief", _make_target())
    story.revoke("mia", "thief", 0)
    case = story.at("a desk heeds no target that is plain, void, or in a compartment with an owner", "post")
    yield case | {
        "is": "desk",
        "targets": sorted(map(bytes.hex, accepted_targets)),
        "space": _MIA_SPACE.space(NETWORK).hex(),
    }

    story = _DeskStory()
    yield story.audit_case("a question that is not its target's", story.ask(ONCE, "1 number B456")[1])
    for name, mask in (("a response with the hit that was proved", b"\1"), ("a response without it", b"\0")):
        story = _DeskStory()
        target, question_id, question = story.ask(ONCE)
        proof = proof_of_hit(_MIA_KEY.code_name(_FORM), question.tag)
        story.seal_hit("gate", AnswerBody((DeskReply(question_id, Progress.DONE, proof),)), _SHARED_SPACE)
        heard_id = story.seal_hit("post", HeardBody((), (Response(target, "scc", Progress.DONE, mask, bytes(4)),)))
        faults = [heard_id] if mask == b"\0" else []
        yield story.audit_case(name, *faults)
    for name, who, proves, after_ms, is_fault in (
        ("a reply with the proof", "post", True, 0, False),
        ("a reply without the proof, at the end of 28 days", "post", False, 29 * 86_400_000 - 1, True),
        ("a reply without the proof, after 28 days", "post", False, 29 * 86_400_000, False),
        ("a reply by a node that knew no question of the target", "depot", False, 0, False),
    ):
        story = _DeskStory()
        _, question_id, question = story.ask(KEEP)
        story.seal_hit(
            "gate",
            AnswerBody((), (Evaluation(question_id, _SCC_KEY.name, _SCC_KEY.evaluate(question)),)),
            _SHARED_SPACE,
        )
        scc_question = _make_question(_SCC_KEY, EntryId(filler("their target")), _make_target())
        proof = proof_of_hit(_SCC_KEY.code_name(_FORM), scc_question.tag) if proves else bytes(4)
        reply = DeskReply(story.seal_hit("gate", scc_question, _SHARED_SPACE), Progress.DONE, proof)
        story.now_ms = _NOW_MS + after_ms
        reply_id = story.seal_hit(who, AnswerBody((reply,)), _SHARED_SPACE)
        faults = [reply_id] if is_fault else []
        yield story.audit_case(name, *faults)
