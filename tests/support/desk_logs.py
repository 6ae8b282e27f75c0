"""The desks of three agencies, whose entries a test writes one by one, honestly or not (SPEC.md 20.3)."""

from keys.sealing import Secret
from protocol.compartment import definition
from protocol.desk import DeskBody, encode_desk
from protocol.hit import (
    KEEP,
    ONCE,
    AnswerBody,
    DeskReply,
    Evaluation,
    HeardBody,
    Inquirer,
    NamingBody,
    Progress,
    Response,
    Selector,
    TargetBody,
    encode_hit,
    hit_kind_of,
)
from protocol.question import DeskKey, proof_of_hit
from tests.support.signed_logs import AGENCIES, NETWORK, SignedLogs, circle, secret_of

DESKS = {code: circle(code, f"{code}-desk") for code in AGENCIES}
DESK_KEYS = {code: DeskKey(Secret(secret_of(code))) for code in AGENCIES}
DESK, UNIT = DESKS["mia"], circle("mia", "mia-1")


class DeskLogs(SignedLogs):
    """mia is the agency that is audited. Each desk has a node such as "mia node".

    mia's desk also has the officer "mia duty", and "mia officer" serves in UNIT. Only these two are given keys.
    """

    def __init__(self):
        super().__init__()
        self.bodies, self._spaces = {}, set()
        for code in AGENCIES:
            self.certify(code, f"{code} node", "node", unit=f"{code}-desk")
            self.write(code, "desk", encode_desk(DeskBody(f"{code}-desk", "102")))
        self.certify("mia", "mia duty", unit=DESK.unit)
        self.certify("mia", "mia officer", unit=UNIT.unit)
        self.put("mia node", [DESK], NamingBody(Secret(secret_of("mia")), bytes(32)))

    def open(self, readers, owner=None):
        """Return the space of a compartment with a key called "hits"."""
        space = definition(readers).space(NETWORK)
        if owner or space not in self._spaces:
            space = self.define("mia duty", *readers, owner=owner)
            people = [name for name, unit in (("mia duty", DESK), ("mia officer", UNIT)) if unit in readers]
            self.give(people[0], space, "hits", people)
            self._spaces.add(space)
        return space

    def put(self, author, readers, body, owner=None):
        entry_id = self.seal(author, self.open(readers, owner), "hits", hit_kind_of(body), encode_hit(body))
        self.bodies[entry_id] = body
        return entry_id

    def target(self, *forms, mode=ONCE, author="mia officer"):
        return self.put(author, [DESK, UNIT], make_target(*forms, mode=mode))

    def ask(self, target_id, node="mia node", key_of="mia"):
        """Write the question of mia's desk about a target."""
        question = _make_question(key_of, "mia officer", target_id, self.bodies[target_id], self.time_of(target_id))
        return self.put(node, DESKS.values(), question)

    def send_points(self, agency, question_id, key_of=None):
        """Let another desk evaluate the blinds of mia's question, with its own key unless `key_of` names another."""
        points = DESK_KEYS[key_of or agency].evaluate(self.bodies[question_id])
        evaluation = Evaluation(question_id, DESK_KEYS[agency].name, points)
        self.put(f"{agency} node", [DESK, DESKS[agency]], AnswerBody(points=(evaluation,)))

    def keep(self, *forms, mode=KEEP):
        """Return the id of a kept target for which mia's desk has scc's code names."""
        target_id = self.target(*forms, mode=mode)
        self.send_points("scc", self.ask(target_id))
        return target_id

    def be_asked(self, *forms, asker="Saidova", mode=ONCE, agency="scc"):
        """Write a question of another agency's desk."""
        target_id = self.now_ms.to_bytes(32, "big")
        question = _make_question(agency, asker, target_id, make_target(*forms, mode=mode), self.now_ms)
        return self.put(f"{agency} node", DESKS.values(), question)

    def reply(self, node, question_id, *forms, progress=Progress.DONE, readers=(DESK, DESKS["scc"])):
        """Write a reply that proves a hit on each of `forms`."""
        question = self.bodies[question_id]
        (desk_key,) = (desk_key for desk_key in DESK_KEYS.values() if desk_key.name == question.key)
        proofs = b"".join(proof_of_hit(desk_key.code_name(form), question.tag) for form in forms)
        return self.put(node, readers, AnswerBody((DeskReply(question_id, progress, proofs or bytes(4)),)))

    def respond(self, target_id, agency, mask, progress=Progress.DONE, node="mia node"):
        """Tell the unit for which selectors of its target it should call `agency`."""
        response = Response(target_id, agency, progress, bytes([mask]), bytes(4))
        return self.put(node, [DESK, UNIT], HeardBody(responses=(response,)))

    def time_of(self, entry_id):
        return self.entries[entry_id].time_ms


def make_target(*forms, mode=ONCE):
    return TargetBody(tuple(Selector(form, (form,)) for form in forms), mode, "a case")


def _make_question(agency, asker, target_id, target, from_ms):
    desk_key = DESK_KEYS[agency]
    tag = desk_key.tag(target_id)
    inquirer = Inquirer(asker, "", target.phone, target.why, desk_key.words(tag))
    return desk_key.question(target, inquirer, tag, desk_key.salt(0, 0), from_ms)
