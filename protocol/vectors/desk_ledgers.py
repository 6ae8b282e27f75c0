"""Desks in whole ledgers (SPEC.md 20.1, 20.3, 20.5), for `hit.json` and `opened.json`. No code decides the outcomes."""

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


class _Agency(Story):
    """mia has the admin "chief" and the officer "ali"."""

    def __init__(self, *more: str) -> None:
        super().__init__(*more)
        self.hire("mia", "chief", "admin", "mia")
        self.hire("mia", "ali", "officer", "mia")

    def names(self, who: str, unit: str, number: int, phone: str = "102", space: bytes | None = None) -> EntryId:
        """Name a desk."""
        body = encode({"number": number, "phone": phone, "round_ms": 60_000, "unit": unit})
        return self.write(who, "desk", body, space=space).id

    def holds(self, name: str, unit: str = "", phone: str = "102", members: str = "", nodes: str = "") -> Case:
        """The case: mia has this desk, or none; no other agency has one."""
        keys = [sorted(signer(who).public.hex() for who in names.split()) for names in (members, nodes)]
        desk = {"unit": unit, "phone": phone, "members": keys[0], "nodes": keys[1]}
        return self.bundle(f"desks: {name}") | {"is": "desks", "desks": {"mia": desk} if unit else {}}


def desk_choices() -> Iterator[Case]:
    """Ledgers with `desk` entries."""
    one = _Agency()
    one.names("ali", "mia-desk", 1)
    one.names("mia", "imt-4", 2)
    one.names("mia", "scc-desk", 3)
    one.names("mia", "mia-desk", 4, space=filler("a compartment"))
    one.names("mia", "mia-desk", 5, phone="")
    yield one.holds("not an officer's, a joint team, another agency's unit, one with a space or a malformed one")
    one.names("chief", "mia-duty", 0)
    yield one.holds("these do not hide one with a smaller number", "mia-duty")

    one = _Agency()
    one.names("chief", "mia-duty", 2)
    one.names("chief", "mia-late", 1)
    one.names("mia", "mia-root", 1)
    yield one.holds("the greatest number, whoever signed it and when", "mia-duty")
    phones = {one.names(who, "mia-duty", 3, f"10{at}"): f"10{at}" for at, who in enumerate(("mia", "chief") * 4)}
    yield one.holds("of one number the greatest id", "mia-duty", phones[max(phones)])

    one = _Agency()
    one.names("chief", "mia-duty", 1)
    one.names("chief", "mia-void", 2)
    one.revoke("mia", "chief", 1)
    yield one.holds("what counts of a revoked admin holds, and a void entry does not", "mia-duty")
    for who in ("duty", "one", "lost", "moved"):
        one.hire("mia", who, "officer" if who == "duty" else "node", "mia", unit="mia-duty")
    one.hire("scc", "guest", "node", "scc", unit="mia-duty")
    one.revoke("mia", "lost", 0)
    one.hire("mia", "moved", "node", "mia", unit="mia-hq")
    yield one.holds("nodes that are or were certified for it", "mia-duty", members="duty one", nodes="one lost moved")

    one = _Agency("sss")
    one.names("sss", "sss-desk", 1)
    one.pass_(one.removal("sss", {"sss": 1}), "mia", "scc", "ncdc")
    yield one.holds("an agency that has left the council has none")
    one.pass_(admission("sss", "sss again"), "mia", "scc", "ncdc")
    yield one.holds("nor does it pass to another agency under its code")


_NOW_MS = T0 + 3_600_000
_NONCE = b"hamkor/hit/1" + bytes(4)
_OWN, _SHARED = definition([MIA_HQ], None, _NONCE), definition([MIA_HQ, SCC_HQ], None, _NONCE)
_SECRET, _FORM = Secret(filler("secret of mia's desk")), "1 number A123"
_OURS, _THEIRS = DeskKey(_SECRET), DeskKey(Secret(filler("secret of scc's desk")))


def _target(mode: str = ONCE, form: str = _FORM) -> TargetBody:
    return TargetBody((Selector("A123", (form,)),), mode, "a stop")


def _question(key: DeskKey, known: EntryId, target: TargetBody) -> QuestionBody:
    tag = key.tag(known)
    return key.question(target, Inquirer("ali", "mia-hq", "", target.why, key.words(tag)), tag, bytes(16), _NOW_MS)


class _Desks(SealedStory):
    """mia-hq and scc-hq are desks."""

    def __init__(self) -> None:
        super().__init__()
        self.now_ms = _NOW_MS
        for agency in ("mia", "scc"):
            self.write(agency, "desk", encode_desk(DeskBody(f"{agency}-hq", "102")))

    def says(self, who: str, body: HitBody, where: Definition = _OWN) -> EntryId:
        """Seal an entry about hits."""
        return self.seal(who, where, kind_of(body), encode_hit(body))

    def asks(self, mode: str, form: str = _FORM) -> tuple[EntryId, EntryId, QuestionBody]:
        """The officer ali names a target, and post makes a question of this form."""
        self.says("post", NamingBody(_SECRET, bytes(32)))
        target = self.says("ali", _target(mode))
        question = _question(_OURS, target, _target(mode, form))
        return target, self.says("post", question, _SHARED), question

    def audit(self, name: str, *faults: EntryId) -> Case:
        """The case: what ali's key finds."""
        return self.at(f"audit: {name}", "ali") | {"is": "audits", "faults": [known.hex() for known in faults]}


def desk_ledgers() -> Iterator[Case]:
    """What a desk heeds, and what its auditor finds."""
    one = _Desks()
    heeded = one.says("ali", _target()), one.says("ali", _target(), definition([MIA_HQ]))
    one.says("ali", _target(), definition([MIA_HQ], MIA_HQ.agency, _NONCE))
    one.seal("ali", None, "target", encode_hit(_target()))
    one.hire("mia", "thief", "officer", "mia")
    one.says("thief", _target())
    one.revoke("mia", "thief", 0)
    case = one.at("a desk heeds no target that is plain, void, or in a compartment with an owner", "post")
    yield case | {"is": "desk", "targets": sorted(map(bytes.hex, heeded)), "space": _OWN.space(NETWORK).hex()}

    one = _Desks()
    yield one.audit("a question that is not its target's", one.asks(ONCE, "1 number B456")[1])
    for name, mask in (("a response with the hit that was proved", b"\1"), ("a response without it", b"\0")):
        one = _Desks()
        target, asked, question = one.asks(ONCE)
        proof = proof_of_hit(_OURS.code_name(_FORM), question.tag)
        one.says("gate", AnswerBody((DeskReply(asked, Progress.DONE, proof),)), _SHARED)
        heard = one.says("post", HeardBody((), (Response(target, "scc", Progress.DONE, mask, bytes(4)),)))
        yield one.audit(name, *[heard] * (mask == b"\0"))
    for name, who, proves, after_ms, is_fault in (
        ("a reply with the proof", "post", True, 0, False),
        ("a reply without the proof, at the end of 28 days", "post", False, 29 * 86_400_000 - 1, True),
        ("a reply without the proof, after 28 days", "post", False, 29 * 86_400_000, False),
        ("a reply by a node that knew no question of the target", "depot", False, 0, False),
    ):
        one = _Desks()
        _, asked, question = one.asks(KEEP)
        one.says("gate", AnswerBody((), (Evaluation(asked, _THEIRS.name, _THEIRS.evaluate(question)),)), _SHARED)
        theirs = _question(_THEIRS, EntryId(filler("their target")), _target())
        proof = proof_of_hit(_THEIRS.code_name(_FORM), theirs.tag) if proves else bytes(4)
        reply = DeskReply(one.says("gate", theirs, _SHARED), Progress.DONE, proof)
        one.now_ms = _NOW_MS + after_ms
        replied = one.says(who, AnswerBody((reply,)), _SHARED)
        yield one.audit(name, *[replied] * is_fault)
