"""The course of a visit (SPEC.md 19.3), for `visit.json`. No code decides the outcomes."""

from collections.abc import Iterator
from hashlib import sha256
from typing import Final

from keys.sealing import derived, encrypt
from protocol.card import encode_card_file
from protocol.charter import SignedCharter, encode_charter_file, sign_charter
from protocol.codec import encode
from protocol.invitation import Invitation, encode_invitation
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import CARDS, NODE, ROOTS, Case, filler, founded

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


def _question(guest: str, file: bytes | None = None, secret: bytes = _SECRET, **more: object) -> bytes:
    text = encode({"file": file, "guest": filler(guest, 16), **more})
    return _NONCE + encrypt(derived(secret, _ASKS), _NONCE, _ASKS, text)


def _asks(question: bytes, answer: Case | str | None, at_ms: int = 0) -> Case:
    return {"at_ms": at_ms, "question": question.hex(), "answer": answer}


def _told(state: str, file: bytes | None = b"invitation", node: bytes | None = NODE.public) -> Case:
    return {"state": state, "file": file and file.hex(), "node": node and node.hex()}


def _decides(state: str, file: bytes = b"invitation", at_ms: int = 0) -> Case:
    return {"at_ms": at_ms, "decides": state, "file": file.hex()}


def _course(name: str, *steps: Case, brought: tuple[bytes, ...] = (), founders: int = 0) -> Case:
    return {
        "name": name,
        "is": "course",
        "secret": _SECRET.hex(),
        "node": None if founders else NODE.public.hex(),
        "places": founders or 1,
        "steps": [_decides("open"), *steps],
        "brought": sorted(map(bytes.hex, brought)),
    }


def courses() -> Iterator[Case]:
    """Scenes of a host and its guests."""
    waiting, taken, card = _told("open"), _told("taken", None, None), (b"card",)
    looks, brings, other = _question("ali"), _question("ali", b"card"), _question("bek", b"another card")
    yield _course("looking takes no place", _asks(_question("bek"), waiting), _asks(brings, waiting), brought=card)
    late = _asks(other, taken), _asks(_question("bek"), taken), _asks(looks, waiting)
    yield _course("a file takes the place: others are told `taken`", _asks(brings, waiting), *late, brought=card)
    again = _asks(_question("ali", b"draft"), waiting), _asks(brings, waiting)
    yield _course("a guest's later file replaces the earlier", *again, brought=card)
    wrong = _asks(_question("bek", b"another card", filler("a guess")[:10]), "")
    yield _course("a wrong secret spoils nothing", wrong, wrong, wrong, _asks(brings, waiting), brought=card)
    yield _course("a question with a field more is not answered", _asks(_question("ali", b"card", zone=5), ""))
    ends = _asks(looks, waiting, 10 * _MINUTE_MS - 1), _asks(looks, None, 10 * _MINUTE_MS)
    yield _course("a secret is good for ten minutes, whoever asks", _asks(brings, waiting), *ends, brought=card)
    for state in ("done", "refused", "waits"):
        told, end_ms = _told(state, b"later"), (10 if state == "waits" else 6) * _MINUTE_MS
        steps = _asks(other, taken, _MINUTE_MS), _asks(looks, told, end_ms - 1), _asks(looks, None, end_ms)
        decided = _decides(state, b"later", _MINUTE_MS)
        yield _course(f"the guest hears `{state}`, and how long", _asks(brings, waiting), decided, *steps, brought=card)
    yield _course("a late decision adds no time", _decides("done", at_ms=9 * _MINUTE_MS), ends[1])
    met, third = _told("open", node=None), _asks(_question("dilya", b"a third"), taken, 60 * _MINUTE_MS)
    founders = _asks(brings, met), _asks(brings, met), _asks(other, met, 60 * _MINUTE_MS), third
    yield _course("two founders have two places, and time", *founders, brought=(b"card", b"another card"), founders=2)
    opening = b"\x13/multistream/1.0.0\n\x10/hamkor/visit/1\n".hex()
    for size, hears in ((131_072, opening + "00000000"), (131_073, "")):
        sends = [opening + size.to_bytes(4, "big").hex(), size]
        yield {"name": f"a question of {size:,} bytes", "is": "wire", "sends": sends, "hears": hears}


def foundings() -> Iterator[Case]:
    """Mia gathers ncdc and scc."""
    draft, complete = SignedCharter(founded().charter, {}), encode_charter_file(founded())
    steps: list[Case] = []
    heard: list[object] = ["open", None, [], [], False]
    for kind, then in (
        ("card", ["open", "charter", [], [], False]),
        ("charter", ["open", "invitation", [*ROOTS], ["mia"], True]),
        ("invitation", ["done", "invitation", [*ROOTS], [*ROOTS], True]),
    ):
        for card, hears in zip(CARDS[1:], (heard, then), strict=True):
            story, root = Story(), ROOTS[card.agency]
            story.hire(card.agency, f"node of {card.agency}", "node", card.agency)
            files = {
                "card": encode_card_file(card, root),
                "charter": encode_charter_file(sign_charter(draft, root)),
                "invitation": encode_invitation(Invitation(complete, bytes.fromhex(str(story.bundle("")["hex"])), ())),
            }
            steps.append({"guest": card.agency, "brings": files[kind].hex(), "hears": hears})
        heard = [*then]
    case: Case = {"is": "founding", "seed": ROOTS["mia"].seed.hex()}
    yield {"name": "a founding in three rounds", **case, "steps": steps}
    no = {"guest": "scc", "brings": "", "hears": ["refused", "charter", [], [], False]}
    yield {"name": "a founder who sees other words", **case, "steps": [*steps[:3], no]}


def wrong_answers() -> Iterator[Case]:
    """Answers that a guest refuses."""
    asked, right = _question("ali"), {"file": None, "node": None, "state": "open"}
    changes: dict[str, tuple[bytes, bytes, dict[str, object]]] = {
        "to another question": (_ANSWERS, _question("bek"), {}),
        "under the key for questions": (_ASKS, asked, {}),
        "with an unknown state": (_ANSWERS, asked, {"state": "soon"}),
        "with a field more": (_ANSWERS, asked, {"zone": 5}),
        "with a node of 31 bytes": (_ANSWERS, asked, {"node": NODE.public[1:]}),
    }
    for name, (purpose, question, change) in changes.items():
        answer = _NONCE + encrypt(derived(_SECRET, purpose), _NONCE, sha256(question).digest(), encode(right | change))
        yield {"name": f"an answer {name}", "secret": _SECRET.hex(), "question": asked.hex(), "answer": answer.hex()}
