"""Cases for `visit.json` that follow a visit step by step (SPEC.md 19.3).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator
from hashlib import sha256
from typing import Final

from keys.sealing import derived, encrypt
from protocol.card import encode_card_file
from protocol.charter import SignedCharter, encode_charter_file, sign_charter
from protocol.codec import encode
from protocol.invitation import Invitation, encode_invitation
from tests.vectors.fixtures.story import Story
from tests.vectors.fixtures.vector_cast import CARDS, NODE, ROOTS, Case, filler, founded

ABOUT: Final = (
    " `is` course: the host `node` has made the `secret` at 0 ms, for so many `places`; `node` null: founders meet. In"
    " each of the `steps` the host's person `decides` on a state and a file; or a `question` comes, and the `answer` is"
    ' this, or "" for a length of 0, or null: no visit is offered. In the end the host was `brought` these files. `is`'
    " wire: a guest `sends` these bytes (a number: so many zeros) to a host whose secret does not open them, and"
    " `hears` these. `is` founding: mia, whose root key has this `seed`, gathers the founders of charter.json. In"
    " each of the `steps` a `guest` `brings` a file, and then `hears` [state, kind of file, agencies that have signed"
    " the charter, agencies whose certificates it holds, whether a node is named]. A guest refuses the `answer` of each"
    " refused case."
)
_SECRET, _NONCE = filler("secret")[:10], filler("nonce")[:24]
_ASKS, _ANSWERS = b"hamkor/visit/asks/1\x00", b"hamkor/visit/answers/1\x00"
_MINUTE_MS: Final = 60_000


def _make_question(guest: str, file: bytes | None = None, secret: bytes = _SECRET, **more: object) -> bytes:
    """Return the encrypted question of `guest`, who brings `file`. `more` adds fields."""
    text = encode({"file": file, "guest": filler(guest, 16), **more})
    return _NONCE + encrypt(derived(secret, _ASKS), _NONCE, _ASKS, text)


def _make_question_step(question: bytes, answer: Case | str | None, at_ms: int = 0) -> Case:
    """Return a step in which `question` arrives and gets `answer`: "" for an empty one, None if no visit is open."""
    return {"at_ms": at_ms, "question": question.hex(), "answer": answer}


def _make_answer(state: str, file: bytes | None = b"invitation", node: bytes | None = NODE.public) -> Case:
    """Return the answer that a guest is expected to get, as JSON values."""
    return {"state": state, "file": file and file.hex(), "node": node and node.hex()}


def _make_decision_step(state: str, file: bytes = b"invitation", at_ms: int = 0) -> Case:
    """Return a step in which the host's operator decides on a state and a file."""
    return {"at_ms": at_ms, "decides": state, "file": file.hex()}


def _make_course_case(name: str, *steps: Case, brought: tuple[bytes, ...] = (), founders: int = 0) -> Case:
    """Return a case in which the host opens a visit, `steps` follow, and it ends up with the files in `brought`.

    `founders` is the number of places at a meeting of founders, or 0 for an ordinary visit.
    """
    return {
        "name": name,
        "is": "course",
        "secret": _SECRET.hex(),
        "node": None if founders else NODE.public.hex(),
        "places": founders or 1,
        "steps": [_make_decision_step("open"), *steps],
        "brought": sorted(map(bytes.hex, brought)),
    }


def make_course_cases() -> Iterator[Case]:
    """Yield cases of a host that answers its guests."""
    waiting, place_taken, card = _make_answer("open"), _make_answer("taken", None, None), (b"card",)
    looks = _make_question("ali")
    brings = _make_question("ali", b"card")
    other = _make_question("bek", b"another card")
    yield _make_course_case(
        "looking takes no place",
        _make_question_step(_make_question("bek"), waiting),
        _make_question_step(brings, waiting),
        brought=card,
    )
    late = (
        _make_question_step(other, place_taken),
        _make_question_step(_make_question("bek"), place_taken),
        _make_question_step(looks, waiting),
    )
    yield _make_course_case(
        "a file takes the place: others are told `taken`", _make_question_step(brings, waiting), *late, brought=card
    )
    again = _make_question_step(_make_question("ali", b"draft"), waiting), _make_question_step(brings, waiting)
    yield _make_course_case("a guest's later file replaces the earlier", *again, brought=card)
    wrong = _make_question_step(_make_question("bek", b"another card", filler("a guess")[:10]), "")
    yield _make_course_case(
        "a wrong secret spoils nothing", wrong, wrong, wrong, _make_question_step(brings, waiting), brought=card
    )
    yield _make_course_case(
        "a question with a field more is not answered", _make_question_step(_make_question("ali", b"card", zone=5), "")
    )
    ends = _make_question_step(looks, waiting, 10 * _MINUTE_MS - 1), _make_question_step(looks, None, 10 * _MINUTE_MS)
    yield _make_course_case(
        "a secret is good for ten minutes, whoever asks", _make_question_step(brings, waiting), *ends, brought=card
    )
    for state in ("done", "refused", "waits"):
        answer, end_ms = _make_answer(state, b"later"), (10 if state == "waits" else 6) * _MINUTE_MS
        steps = (
            _make_question_step(other, place_taken, _MINUTE_MS),
            _make_question_step(looks, answer, end_ms - 1),
            _make_question_step(looks, None, end_ms),
        )
        decision = _make_decision_step(state, b"later", _MINUTE_MS)
        yield _make_course_case(
            f"the guest hears `{state}`, and how long",
            _make_question_step(brings, waiting),
            decision,
            *steps,
            brought=card,
        )
    yield _make_course_case("a late decision adds no time", _make_decision_step("done", at_ms=9 * _MINUTE_MS), ends[1])
    founders_answer = _make_answer("open", node=None)
    third = _make_question_step(_make_question("dilya", b"a third"), place_taken, 60 * _MINUTE_MS)
    founders = (
        _make_question_step(brings, founders_answer),
        _make_question_step(brings, founders_answer),
        _make_question_step(other, founders_answer, 60 * _MINUTE_MS),
        third,
    )
    yield _make_course_case(
        "two founders have two places, and time", *founders, brought=(b"card", b"another card"), founders=2
    )
    opening = b"\x13/multistream/1.0.0\n\x10/hamkor/visit/1\n".hex()
    for size, hears in ((131_072, opening + "00000000"), (131_073, "")):
        sends = [opening + size.to_bytes(4, "big").hex(), size]
        yield {"name": f"a question of {size:,} bytes", "is": "wire", "sends": sends, "hears": hears}


def make_founding_cases() -> Iterator[Case]:
    """Yield cases in which mia founds the network with ncdc and scc as its guests."""
    draft = SignedCharter(founded().charter, {})
    complete = encode_charter_file(founded())
    steps: list[Case] = []
    previous_answer: list[object] = ["open", None, [], [], False]
    for kind, next_answer in (
        ("card", ["open", "charter", [], [], False]),
        ("charter", ["open", "invitation", [*ROOTS], ["mia"], True]),
        ("invitation", ["done", "invitation", [*ROOTS], [*ROOTS], True]),
    ):
        for card, hears in zip(CARDS[1:], (previous_answer, next_answer), strict=True):
            story = Story()
            root = ROOTS[card.agency]
            story.hire(card.agency, f"node of {card.agency}", "node", card.agency)
            files = {
                "card": encode_card_file(card, root),
                "charter": encode_charter_file(sign_charter(draft, root)),
                "invitation": encode_invitation(Invitation(complete, bytes.fromhex(str(story.bundle("")["hex"])), ())),
            }
            steps.append({"guest": card.agency, "brings": files[kind].hex(), "hears": hears})
        previous_answer = [*next_answer]
    case: Case = {"is": "founding", "seed": ROOTS["mia"].seed.hex()}
    yield {"name": "a founding in three rounds", **case, "steps": steps}
    refusal = {"guest": "scc", "brings": "", "hears": ["refused", "charter", [], [], False]}
    yield {"name": "a founder who sees other words", **case, "steps": [*steps[:3], refusal]}


def make_refused_answer_cases() -> Iterator[Case]:
    """Yield cases of answers that a guest must refuse."""
    own_question, fields = _make_question("ali"), {"file": None, "node": None, "state": "open"}
    changes: dict[str, tuple[bytes, bytes, dict[str, object]]] = {
        "to another question": (_ANSWERS, _make_question("bek"), {}),
        "under the key for questions": (_ASKS, own_question, {}),
        "with an unknown state": (_ANSWERS, own_question, {"state": "soon"}),
        "with a field more": (_ANSWERS, own_question, {"zone": 5}),
        "with a node of 31 bytes": (_ANSWERS, own_question, {"node": NODE.public[1:]}),
    }
    for name, (purpose, question, change) in changes.items():
        answer = _NONCE + encrypt(derived(_SECRET, purpose), _NONCE, sha256(question).digest(), encode(fields | change))
        yield {
            "name": f"an answer {name}",
            "secret": _SECRET.hex(),
            "question": own_question.hex(),
            "answer": answer.hex(),
        }
