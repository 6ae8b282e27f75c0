"""Makes `protocol/vectors/desk.json` from what hamkor's desks do: `python -m tests.conformance.desk_vectors`.

It stands here because nothing in `protocol` may import `ledger`. The scenes go to the edges of SPEC.md 20.4.
"""

import re
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from functools import partial
from random import Random
from typing import cast

from phonenumbers import parse

from keys.errors import UsageError
from keys.sealing import Secret
from ledger.hits.desks import build_desk
from ledger.hits.forms import read_selector, read_target
from ledger.hits.letters import round_bytes
from ledger.hits.papers import Circles, HitMessage
from ledger.hits.turns import DeskTurn
from ledger.search.language.labels import split_label
from ledger.search.language.person_names import list_passport_sounds, rank_sounds
from ledger.search.language.plate_numbers import read_plate
from protocol.desk import DeskBody
from protocol.entry import EntryId
from protocol.hit import (
    KEEP,
    ONCE,
    SILENT,
    AnswerBody,
    DeskReply,
    Evaluation,
    HeardBody,
    HitBody,
    NamingBody,
    OrderBody,
    Progress,
    TargetBody,
    TargetQuestion,
    parse_hit,
)
from protocol.question import proof_of_hit
from tests.support.hit_world import AGENCIES, DAY_MS, Desks, key
from tests.vectors import make_vectors
from tests.vectors.fixtures.vector_cast import Case

FILE = make_vectors.FOLDER / "desk.json"
ABOUT = (
    "SPEC.md 20.3, 20.4. A case that `is` a phone, number or person has the `forms` that what was `typed` must have, "
    "none if refused, and `more` that it may have. What SPEC.md leaves open is given: the `value` without its label, "
    "the `countries` in which a national number is valid, the `plate` that is meant, and the `sounds` of both names. "
    "With their `passport_sounds`, a person has `further` selectors for what is neither in `forms` nor in `more`. "
    "In a scene, `desks` and `people` hold from their step on. An entry is `given` or `erased`. At a `turn` "
    "that agency's desk holds all entries so far, and `writes` these, in any order and with their rows in any order; "
    "with `lacks_entries` it knows of more (rule 3); "
    "ids and a naming's secret are drawn. A `node` looks when its clock shows `clock_ms`; if something `is_due`, it "
    "`waits_ms` more before it writes. Entries are opened: `readers` are units, and `body` is joined from hexadecimal "
    "texts and numbers, each for so many zeros. A `round` for a unit that has so many `kept` targets has `bytes`."
)
ROUND_MS = 3_600_000
NAMES = {key(name): name for code in AGENCIES for own in (*"12345ab", "duty") for name in [f"{code}-{own}"]}
A, B, C = "01A777BC", "+998901234567", "AB1234567"
TYPED = {
    "phone": ("+998 90 123-45-67", "90 123 45 67", "8 (90) 123-45-67", "998901234567", "+7 912 345-67-89",
              "00 992 93 123 4567", "8 10 996 555 123456", "+93 (0) 70 123 4567", "8 701 234 56 78",
              "tel: 0555 123 456", "тел. 8 65 123456", "+۹۳۷۰۱۲۳۴۵۶۷"),
    "number": ("01 a 777 bc", "01 а 777 вс", "АВЕ 1 КМН", "орс 1 тух", "№ AB-123/4567", "ＡＢ１２", "A12", "ABCD",
               "A1" * 12, "A1" * 12 + "B", "01 Ж 777", "AB № 1234567", "IMEI 35-209900-176148-1", "O1A777BC",
               "01 KG 123 ABC", "AB№1234567",
               "01 123 ABC", "10 123 ABC", "2. AB7654321", "2) XY-1234", "17 AB 7654321", "UZB FA1234567",
               "FA 1234567 UZB", "KG 1234567"),
    "person": ("Karimov Olim", "Олим Каримов", "Каримов Алим Рустамович", "Xo‘jayev Jo‘ra", "Ходжаев Джура",
               "Khodzhaev Dzhura", "Qodirov G‘ulom", "Кадыров Гулям", "Семёнов Пётр", "Mahmoud Ahmed",
               "Yo‘ldoshev Elyor", "Шукуров Чори", "Цой Виктор", "Urinov Murod", "Abdullayeva Nodira",
               "Зелинский Евгений", "Şahin Cemal", "Toshpo‘latov Soxibjon", "Ali Ali-Zade",
               "Olim Akmal o‘g‘li Karimov", "гражданин Таджикистана Сафаров Умед", "Asan uulu Bakyt",
               "Ahmad Shah Noorzai", "Toshpolatov Ali", "Фёдоров Олег", "Федоров Олег", "GULIAMOV SARDOR",
               "SHCHERBAKOVA NATALIA", "Ахметов Максат", "AKHMETOV MAXAT", "Воробьёв Фёдор", "Саъдиев Бахтиёр",
               "Cаидов Рустам"),
}  # fmt: skip


def selectors() -> Iterator[Case]:
    for kind, texts in TYPED.items():
        for text in texts:
            typed = f"{text} 1985" if kind == "person" else text
            value = split_label(typed).value
            case: Case = {"name": f"forms of {typed}", "is": kind, "typed": typed, "value": value, "forms": []}
            with suppress(UsageError):
                reading = read_target(typed)
                case |= {"forms": list(reading.needed), "more": list(reading.selector().forms[len(reading.needed) :])}
                if kind == "person":
                    case |= {"sounds": [rank_sounds(word) for word in reading.person.pairs[0]], "year": 1985}
                    case["passport_sounds"] = [list_passport_sounds(word) for word in reading.person.pairs[0]]
                    case["further"] = [list(selector.forms) for selector in reading.selectors()[1:]]
                elif kind == "phone":
                    case["countries"] = [str(parse(one.value).country_code) for one in reading.compared]
                else:
                    case["plate"] = read_plate(typed)
            yield case


class Scene(Desks):
    """Desks whose steps are written down. At each turn a node starts anew, and gets the entries in another order."""

    def __init__(self) -> None:
        self.steps: list[Case] = []
        self.order = Random(0)
        self.turns: dict[str, DeskTurn] = {}
        super().__init__(agencies=("mia", "scc"))
        self.settle()

    def set_up(self, agencies: Collection[str]) -> None:
        super().set_up(agencies)
        said = {code: DeskBody(f"{code}-desk", "+998 71 000", round_ms=ROUND_MS) for code in self.desks}
        self.desks = {code: build_desk(self.who, code, body) for code, body in said.items()}
        people = [
            {"name": one.name, "agency": code, "rank": one.rank, "unit": one.unit, "key": public.hex(),
             "member": one.unit != said[code].unit or public in self.desks[code].members}
            for code in said for public in NAMES
            if (one := self.who.authority.of(public)) is not None and one.agency == code
        ]  # fmt: skip
        desks = {code: {"unit": body.unit, "round_ms": body.round_ms} for code, body in said.items()}
        self.steps.append({"desks": desks, "people": people})

    def entry(self, paper: HitMessage) -> Case:
        parts = re.split(rb"(\x00{33,})", paper.body)
        return {
            "id": paper.id.hex(), "kind": paper.kind, "author": NAMES[paper.author], "time_ms": paper.time_ms,
            "readers": sorted(one.unit for one in paper.readers),
            "body": [len(part) if at % 2 else part.hex() for at, part in enumerate(parts) if part],
        }  # fmt: skip

    def write(self, author: str, readers: Circles, body: HitBody) -> EntryId:
        known = super().write(author, readers, body)
        self.steps.append({"given": self.entry(self.papers[-1])})
        return known

    def turn(self, code: str) -> int:
        self.clerks[code], before = self.clerk(code, self.order.sample(self.papers, len(self.papers))), len(self.steps)
        count = super().turn(code)
        writes = [step["given"] for step in self.steps[before:]]
        lacks: Case = {"lacks_entries": True} if code in self.lacking_entries else {}
        self.steps[before:] = [{"turn": code, "now_ms": self.now_ms, "writes": writes, **lacks}]
        return count

    def run(self, now_ms: int = 0, only: str = "") -> None:
        """At that time the desks, or one of them, work until nothing is due."""
        self.now_ms = now_ms or self.now_ms
        while sum(self.turn(code) for code in self.desks if only in ("", code)):
            continue

    def peek(self, now_ms: int, code: str) -> None:
        """What a desk would write first at that time; it is then erased, and the clock put back."""
        before_ms, self.now_ms = self.now_ms, now_ms
        for _ in range(self.turn(code)):
            self.erase(self.papers[-1].id)
        self.now_ms = before_ms

    def edge(self, now_ms: int, code: str) -> None:
        self.peek(now_ms - 1, code)
        self.peek(now_ms, code)

    def erase(self, known: EntryId) -> None:
        self.papers = [one for one in self.papers if one.id != known]
        self.steps.append({"erased": known.hex()})

    def waits(self, *nodes: str, clock_ms: int = 0, is_due: bool = True) -> list[int]:
        for node in nodes:
            papers = self.clerk(node.partition("-")[0], self.papers).papers
            wait_ms = self.turns.setdefault(node, DeskTurn(key(node))).wait_ms(papers, clock_ms, is_due=is_due)
            self.steps.append({"node": node, "clock_ms": clock_ms, "is_due": is_due, "waits_ms": wait_ms})
        return [cast("int", step["waits_ms"]) for step in self.steps[-len(nodes) :]]

    def last(self, kind: str) -> EntryId:
        return next(one.id for one in reversed(self.papers) if one.kind == kind)

    def circles(self, *codes: str) -> Circles:
        return tuple(sorted(self.desks[code].circle for code in codes))

    def next(self, period_ms: int) -> int:
        return (self.now_ms // period_ms + 1) * period_ms

    def drop(self, officer: str, target: EntryId, readers_of: str = "") -> None:
        self.write(officer, self.readers(readers_of or officer), OrderBody(drop=(target,)))

    def leave(self, name: str) -> None:
        self.world.revoke(name.partition("-")[0], key(name), 0)
        self.set_up(tuple(self.desks))


def keys(scene: Scene) -> None:
    """rule 1: the smallest id, a year, those who left"""
    desk, begin_ms = scene.circles("mia"), scene.now_ms - 2000
    scene.edge(begin_ms + 365 * DAY_MS, "mia")
    scene.edge(begin_ms - 365 * DAY_MS + 1, "mia")
    for number in range(3):
        scene.write("mia-2", desk, NamingBody(Secret(bytes([number + 1]) * 32), scene.desks["mia"].without))
    scene.ask("mia-a", A)
    scene.peek(scene.now_ms, "mia")
    scene.leave("mia-1")
    naming = NamingBody(Secret(b"\x09" * 32), scene.desks["mia"].without)
    scene.write("mia-1", desk, naming)
    scene.write("mia-duty", desk, naming)
    scene.write("mia-2", scene.readers("mia-a"), naming)
    scene.run()
    scene.leave("mia-duty")
    scene.run()


def salts(scene: Scene) -> None:
    """a form under six salts, and the salt of the next day"""
    for other in (B, C, A, A, A, A):
        scene.ask("mia-a", A, other)
        if other == C:
            scene.run(only="mia")
    scene.ask("mia-a", "01B111BB")
    scene.turn("mia")
    scene.ask("mia-a", A)
    scene.peek(scene.next(DAY_MS), "mia")


def late_hit(scene: Scene) -> None:
    """rules 2, 3, 6, 7: partly, done, and a hit that waits for the rounds"""
    scene.ask("scc-a", A, mode=KEEP)
    scene.run(only="scc")
    scene.ask("mia-a", C, A, *[C] * 6, B)
    scene.turn("mia")
    scene.edge(scene.now_ms + 1500, "mia")
    scene.turn("scc")
    scene.run()
    scene.ask("scc-b", B, mode=KEEP)
    scene.run()
    scene.edge(scene.next(ROUND_MS), "scc")
    scene.run(scene.next(ROUND_MS))
    scene.run(scene.next(ROUND_MS))


def wrong_proof(scene: Scene) -> None:
    """rule 6: a wrong proof, replies of those who are no desk, and a proof for a silent target"""
    scene.ask("mia-a", A)
    scene.turn("mia")
    reply = AnswerBody((DeskReply(scene.last("question"), Progress.DONE, b"call"),))
    scene.write("scc-duty", scene.circles("mia", "scc"), reply)
    scene.write("scc-1", scene.circles("mia"), reply)
    scene.ask("scc-a", B)
    scene.peek(scene.now_ms - 1, "mia")
    scene.turn("mia")
    scene.write("scc-1", scene.circles("mia", "scc"), reply)
    scene.turn("mia")
    scene.agree("mia-duty", scene.ask("mia-a", A, mode=SILENT))
    scene.turn("mia")
    papers, asked = scene.clerk("mia", scene.papers).papers, scene.last("question")
    body = papers.questions[asked].body
    proof = proof_of_hit(papers.keys[body.key].code_name(f"1 number {A}"), body.tag)
    scene.write("scc-1", scene.circles("mia", "scc"), AnswerBody((DeskReply(asked, Progress.DONE, proof),)))
    scene.turn("mia")


def own_agency(scene: Scene) -> None:
    """rules 2, 5: one agency's targets, silent ones, and who can agree"""
    scene.ask("mia-a", A, mode=KEEP)
    silent = scene.ask("mia-duty", A, B, mode=SILENT)
    scene.agree("mia-duty", silent)
    scene.agree("mia-a", silent)
    scene.run()
    scene.drop("mia-duty", silent)
    scene.agree("mia-duty", scene.ask("mia-b", A, B, mode=SILENT))
    scene.run()
    scene.ask("mia-a", A, B)
    scene.ask("mia-duty", B, A)
    scene.ask("scc-a", B)
    scene.run()
    scene.run(scene.next(ROUND_MS))


def officers_measure(scene: Scene) -> None:
    """rule 5: an officer's 200 selectors"""
    scene.agree("mia-duty", scene.ask("mia-a", B))
    scene.run(only="mia")
    for officer, count in (("mia-a", 198), ("mia-a", 3), ("mia-a", 2), ("mia-b", 1)):
        scene.now_ms += 1
        scene.ask(officer, *["A001"] * count)
    scene.run(only="mia")
    scene.ask("mia-a", C)
    end_ms = scene.now_ms + DAY_MS
    scene.run(scene.now_ms + 1500, "mia")
    scene.edge(scene.next(DAY_MS), "mia")
    scene.edge(end_ms, "mia")
    scene.drop("mia-b", scene.ask("mia-b", B))
    scene.drop("mia-b", scene.ask("mia-a", B))
    scene.drop("mia-b", scene.ask("mia-a", A), readers_of="mia-a")
    scene.peek(end_ms + DAY_MS, "mia")


def desks_measure(scene: Scene) -> None:
    """rule 5: an agency's 2,000 and 500 items, most of them in questions that were erased"""
    ids = [EntryId(bytes([number + 1]) * 32) for number in range(5)]
    sizes = zip(ids, (500, 500, 500, 497, 498), strict=True)
    replies = tuple(DeskReply(known, Progress.DONE, bytes(4 * size)) for known, size in sizes)
    scene.write("scc-1", scene.circles("mia", "scc"), AnswerBody(replies, (Evaluation(ids[4], bytes(16), b""),)))
    scene.ask("mia-a", B)
    scene.turn("mia")
    scene.agree("scc-duty", scene.last("question"))
    for texts, mode in (((A, B), ONCE), ((A, C), ONCE), ((C,), ONCE), ((A, B), KEEP), ((C,), KEEP)):
        scene.now_ms += 1
        scene.ask("mia-a", *texts, mode=mode)
        if texts == (A, C):
            end_ms = scene.now_ms + DAY_MS
        if texts == (A, B) and mode == ONCE:
            scene.run()
    scene.run()
    scene.edge(scene.next(DAY_MS), "scc")
    scene.edge(end_ms, "scc")
    for question in [one.id for one in scene.papers if one.kind == "question"]:
        scene.agree("scc-duty", question)
    scene.peek(end_ms, "scc")


def ends(scene: Scene) -> None:
    """rule 7: 28 and 30 days after the end"""
    scene.now_ms = scene.next(ROUND_MS)
    kept = scene.ask("scc-a", A, mode=KEEP)
    scene.ask("scc-a", C, mode=KEEP)
    scene.run()
    scene.ask("mia-a", A)
    begin_ms = scene.now_ms
    scene.run(only="mia")
    scene.edge(begin_ms + 29 * DAY_MS, "scc")
    scene.now_ms += ROUND_MS
    scene.drop("scc-a", kept)
    scene.edge(scene.now_ms + 28 * DAY_MS, "scc")
    scene.edge(begin_ms + 31 * DAY_MS, "scc")
    scene.now_ms -= 1
    scene.run()
    scene.edge(begin_ms + ROUND_MS + 30 * DAY_MS, "scc")
    scene.edge(begin_ms + 31 * DAY_MS, "mia")
    scene.edge(begin_ms + 210 * DAY_MS, "scc")


def full_round(scene: Scene) -> None:
    """rule 7: more inquiries than a round has room for"""
    scene.ask("mia-a", A, mode=KEEP)
    for size in (*[200] * 5, 198, *[200] * 5, 199):  # six rows fill the room exactly; the next six have a byte more
        scene.now_ms += 1
        scene.ask("mia-b", A, why="y" * size)
    scene.run(only="mia")
    for _ in range(2):
        scene.run(scene.next(ROUND_MS), "mia")


def new_key(scene: Scene) -> None:
    """rule 4: points under an older key and under a new one"""
    scene.ask("scc-a", A)
    scene.ask("mia-a", B, mode=KEEP)
    scene.run()
    scene.leave("scc-duty")
    scene.run()
    scene.ask("mia-a", A, mode=KEEP)
    scene.run()
    scene.now_ms += DAY_MS
    scene.ask("mia-a", C, mode=KEEP)
    scene.run()


def new_desk(scene: Scene) -> None:
    """rule 8: a new desk, a target that has ended, and an erased question"""
    ended = scene.ask("mia-a", C, mode=KEEP)
    scene.ask("mia-a", A, mode=KEEP)
    scene.run()
    scene.ask("mia-a", B)
    scene.run()
    scene.erase(scene.last("question"))
    scene.now_ms += 10
    scene.drop("mia-a", ended)
    scene.set_up(AGENCIES)
    [new] = set(AGENCIES) - {"mia", "scc"}
    scene.now_ms -= 5
    scene.ask(f"{new}-a", A, C)
    scene.now_ms += 5
    scene.run(only=new)
    scene.run()


def nodes(scene: Scene) -> None:
    """rule 9: which node writes"""
    names = [f"mia-{number}" for number in range(1, 6)]
    for name in names[2:]:
        scene.world.certify("mia", key(name), "node", name, "mia-desk")
    scene.set_up(("mia", "scc"))
    scene.waits(*names)
    for name in sorted(names[1:4], key=key, reverse=True):
        scene.write(name, scene.circles("mia", "scc"), AnswerBody())
    scene.waits(*names)
    scene.now_ms += 1
    scene.write("mia-5", scene.circles("mia", "scc"), AnswerBody())
    scene.leave("mia-5")
    scene.waits(*names[:4])


def waiting_anew(scene: Scene) -> None:
    """rule 9: a node waits from when it finds something due, and anew after a later entry of the desk"""
    answer = partial(scene.write, readers=scene.circles("mia", "scc"), body=AnswerBody())
    assert scene.waits("mia-2", clock_ms=1000) + scene.waits("mia-2", clock_ms=5000) == [10_000, 6000]
    answer("mia-1")
    assert scene.waits("mia-2", clock_ms=6000) + scene.waits("mia-2", clock_ms=7000) == [10_000, 9000]
    scene.now_ms -= 1
    answer("mia-1")  # an earlier one
    scene.now_ms += 2
    answer("scc-1")  # another desk's
    scene.ask("mia-duty", A)  # an officer's
    assert scene.waits("mia-2", clock_ms=15_999) + scene.waits("mia-2", clock_ms=17_000) == [1, 0]
    scene.waits("mia-2", clock_ms=18_000, is_due=False)
    assert scene.waits("mia-2", clock_ms=19_000) == [10_000]


def many_late_proofs(scene: Scene) -> None:
    """rule 7: 33 late proofs for one question are two rows of a round, ascending"""
    numbers = [f"A{number:03}" for number in range(33)]
    scene.ask("mia-a", *numbers)
    scene.run()
    scene.ask("scc-a", *numbers, mode=KEEP)
    scene.run()
    scene.run(scene.next(ROUND_MS), "scc")
    written = next(one for one in reversed(scene.papers) if one.kind == "answer")
    rows = [row.proofs for row in cast("AnswerBody", parse_hit("answer", written.body)).replies]
    proofs = re.findall(rb"(?s).{4}", b"".join(rows))
    assert ([len(row) // 4 for row in rows], proofs) == ([32, 1], sorted(proofs))


def impostors(scene: Scene) -> None:
    """20.3: a target by a node or a stranger, and a question or `heard` by an officer, say nothing"""
    target = TargetBody((read_selector(A),), ONCE, "a stop")
    for author in ("mia-2", "scc-a"):
        scene.write(author, scene.readers("mia-a"), target)
    assert scene.turn("mia") == 0
    asked = scene.ask("mia-a", B)
    scene.write("mia-duty", scene.readers("mia-a"), HeardBody((TargetQuestion(asked, EntryId(bytes(32))),)))
    assert scene.turn("mia") == 1
    question = parse_hit("question", scene.papers[-1].body)
    scene.erase(scene.last("question"))
    scene.write("mia-duty", scene.circles("mia", "scc"), question)
    assert scene.turn("scc") == 0


def last_heard(scene: Scene, officer: str) -> HeardBody:
    last = next(one for one in reversed(scene.papers) if one.kind == "heard" and one.readers == scene.readers(officer))
    return cast("HeardBody", parse_hit("heard", last.body))


def order_in_a_round(scene: Scene) -> None:
    """rule 7: responses go before inquiries, and no row passes one that does not fit"""
    scene.ask("mia-a", A, mode=KEEP)
    scene.ask("mia-a", B)
    scene.run(only="mia")
    scene.run(scene.now_ms + 1500, "mia")
    for size in (*[200] * 5, 198, 1):  # the first six would fill the room exactly
        scene.now_ms += 1
        scene.ask("mia-b", A, why="y" * size)
    scene.ask("mia-duty", B, mode=KEEP)
    scene.run(only="mia")
    scene.run(scene.next(ROUND_MS), "mia")
    heard = last_heard(scene, "mia-a")
    assert (len(heard.responses), len(heard.inquiries), heard.more) == (1, 5, 2)


def two_keys(scene: Scene) -> None:
    """rule 6: a target that was hit under two keys is told the least words first"""
    scene.ask("mia-b", A, mode=KEEP)
    target = scene.ask("mia-a", A)
    scene.turn("mia")
    scene.world.revoke("mia", key("mia-duty"), 0)
    scene.set_up(AGENCIES)
    scene.run(scene.now_ms + 1500, "mia")
    words = [one.words(one.tag(target)) for one in scene.clerk("mia", scene.papers).papers.keys.values()]
    assert (len(words), [row.words for row in last_heard(scene, "mia-a").responses]) == (2, [min(words)])


def own_progress(scene: Scene, officer: str, target: EntryId) -> list[int]:
    return [*scene.standing(officer, target).progress.values()]


def lacking_entries(scene: Scene) -> None:
    """rules 3 and 6: a node that cannot open all its agency's entries is done with nothing"""
    scene.lacking_entries.add("scc")
    targets = {officer: scene.ask(officer, A) for officer in ("mia-a", "scc-a")}
    for progress in (Progress.PARTLY, Progress.DONE):
        scene.run()
        assert [own_progress(scene, *pair) for pair in targets.items()] == [[Progress.DONE, progress]] * 2
        scene.lacking_entries.clear()


def lost_secret(scene: Scene) -> None:
    """rule 3: a desk is not done while a kept target waits to be asked about again"""
    for _ in range(2):
        scene.ask("scc-a", *[B] * 101, mode=KEEP)
        scene.run()
        scene.now_ms += DAY_MS
    scene.erase(next(one.id for one in scene.papers if one.kind == "naming" and one.author == key("scc-1")))
    target = scene.ask("mia-a", A)
    scene.run()
    assert own_progress(scene, "mia-a", target) == [Progress.DONE, Progress.PARTLY]


def waiting_question(scene: Scene) -> None:
    """rule 2: a question that waits is not compared, so the holder hears nothing of it until it passes"""
    kept = scene.ask("scc-a", A, mode=KEEP)
    scene.run()
    full = tuple(DeskReply(EntryId(bytes([n]) * 32), Progress.DONE, bytes(2000)) for n in range(4))
    scene.write("scc-1", scene.circles("mia", "scc"), AnswerBody(full))
    scene.ask("mia-a", A)
    scene.run()
    scene.run(scene.next(ROUND_MS))
    assert not scene.standing("scc-a", kept).askers
    scene.agree("scc-duty", scene.last("question"))
    scene.run(scene.next(ROUND_MS))
    assert scene.standing("scc-a", kept).askers


def rounds() -> Iterator[Case]:
    for kept, size in ((0, 2048), (447, 16_352), (448, 16_384), (449, 16_384)):
        assert round_bytes(kept) == size
        yield {"name": f"rule 7: the size of a round with {kept} kept", "is": "round", "kept": kept, "bytes": size}


SCENES: tuple[Callable[[Scene], None], ...] = (
    keys, salts, late_hit, wrong_proof, own_agency, officers_measure, desks_measure, ends, full_round, new_key,
    new_desk, nodes, waiting_anew, many_late_proofs, impostors, order_in_a_round, two_keys,
    lacking_entries, lost_secret, waiting_question,
)  # fmt: skip


def played(story: Callable[[Scene], None]) -> Case:
    story(scene := Scene())
    return {"name": story.__doc__, "is": "scene", "steps": scene.steps}


def made() -> str:
    return make_vectors.render(ABOUT, [*selectors(), *rounds(), *map(played, SCENES)], [])


if __name__ == "__main__":
    FILE.write_text(made())
