"""Vectors of hits: what libsodium does, code names, questions, a desk's proofs, and all bodies (SPEC.md 20)."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

from nacl.bindings import crypto_core_ed25519_add, crypto_core_ed25519_from_uniform

from keys.code_names import point_of
from keys.sealing import Secret
from protocol.codec import decode, encode
from protocol.entry import EntryId
from protocol.hit import KEEP, ONCE, SILENT, Inquirer, QuestionBody, Selector, TargetBody, encode_hit
from protocol.limits import ASKED_MS, BODY_BYTES_MAX, KEPT_MS
from protocol.question import DeskKey, proof_of_hit
from protocol.vectors.desk_ledgers import ABOUT, desk_choices
from protocol.vectors.vector_cast import T0, Case, bad, filler

_FIELD: Final = 2**255 - 19
_ORDER_8: Final = bytes.fromhex("26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05")
_ASKING, _HOLDING = Secret(filler("asking desk")), Secret(filler("holding desk"))
_PLATE: Final = Selector("01 а 777 вс", ("1 number 01A777BC",))
_PHONE: Final = Selector("8 (90) 123-45-67", ("1 phone +998901234567",))
_PERSON: Final = Selector("Каримов Олим 1985", ("1 person alim karimau 1985", "1 person alim karimaf 1985"))
_ID: Final = filler("a target")  # its tag does not begin with the first salt
_CALLER: Final = ["Tosheva", "imt-4", "+998 90 123 45 67", "a stop", b"word"]


def hits() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 20."""
    about = "SPEC.md 20. `is` says what a case shows. All bytes are hexadecimal; `hex` is the result or the body."
    valid = [*_group(), *_questions(), *_replies(), *_valid_bodies(), *desk_choices()]
    return about + ABOUT, valid, [*_refused_bodies()]


def _group() -> Iterator[Case]:
    inputs = {f"some bytes {n}": filler(f"uniform {n}") for n in range(6)}
    inputs |= {"zeros": bytes(32), "only the top bit": bytes(31) + b"\x80", "beyond the field": b"\xff" * 32}
    for name, raw in inputs.items():
        mapped = crypto_core_ed25519_from_uniform(raw)
        yield {"name": f"map of {name}", "is": "map", "of": raw.hex(), "hex": mapped.hex()}
    key = DeskKey(_ASKING)
    for name, form in (("a plate", _PLATE.forms[0]), ("letters of two bytes", "9 слово"), ("a long form", "9" * 100)):
        yield {
            "name": f"code name of {name}",
            "is": "code name",
            "secret": _ASKING.hex(),
            "form": form,
            "point": point_of(form.encode()).hex(),
            "hex": key.code_name(form).hex(),
        }
    good, question = point_of(b"good"), _question(_ASKING, TargetBody((_PLATE,), KEEP, "why"))
    for name, point in {
        "a point of the group": good,
        "the identity": (1).to_bytes(32, "little"),
        "a point of order 8": _ORDER_8,
        "a point of mixed order": crypto_core_ed25519_add(good, _ORDER_8),
        "zeros": bytes(32),
        "no point at all": (2).to_bytes(32, "little"),
        "a y beyond the field": (_FIELD + 3).to_bytes(32, "little"),
    }.items():
        points = key.evaluate(replace(question, blinds=(point,))).hex()
        yield {"name": f"blind: {name}", "is": "points", "secret": _ASKING.hex(), "of": point.hex(), "hex": points}


def _question(
    secret: Secret, target: TargetBody, known: bytes = _ID, *, time_ms: int = T0, name: str = "Tosheva", taken: int = 0
) -> QuestionBody:
    """taken: under so many salts, in the order in which they are tried, one of its forms stands already."""
    key = DeskKey(secret)
    tag = key.tag(EntryId(known))
    salt = key.salt(time_ms // ASKED_MS, (tag[0] + taken) % 4 if taken < 4 else taken)
    return key.question(target, Inquirer(name, "imt-4", target.phone, target.why, key.words(tag)), tag, salt, time_ms)


def _questions() -> Iterator[Case]:
    once = TargetBody((_PLATE,), ONCE, "a stop at Sariosiyo", "+998 90 123 45 67")
    cases: dict[str, tuple[TargetBody, str, int]] = {
        "asked once": (once, "Tosheva", 0),
        "kept, a form twice": (replace(once, selectors=(_PHONE, _PERSON, _PHONE, _PLATE), mode=KEEP), "Tosheva", 0),
        "silent": (replace(once, selectors=(_PLATE, _PHONE), mode=SILENT), "Tosheva", 0),
        "of a name that is cut inside a letter": (once, "T" + "ш" * 45, 0),
        "under the last of four salts": (once, "Tosheva", 3),
        "under the fifth salt": (once, "Tosheva", 4),
    }
    for title, (target, name, taken) in cases.items():
        made = _question(_ASKING, target, name=name.encode()[:80].decode(errors="ignore"), taken=taken)
        before = [_question(_ASKING, target, taken=n).salt.hex() for n in range(taken)]
        yield {
            "name": f"question {title}",
            "is": "question",
            "secret": _ASKING.hex(),
            "id": _ID.hex(),
            "time_ms": T0,
            "target": encode_hit(target).hex(),
            "officer": [name, "imt-4"],
            "salts_taken": before,
            "hex": encode_hit(made).hex(),
        }


def _replies() -> Iterator[Case]:
    """A desk keeps one target, and has the other desk's points for it. hit: the items for which it gives proofs."""
    asked = TargetBody((_PHONE, _PERSON, _PLATE), ONCE, "a stop")
    kept, forms = TargetBody((_PLATE, _PHONE), KEEP, "a case"), list(asked.masks())
    question = _question(_ASKING, asked)
    turned = replace(question, items=question.items[::-1])
    cases: dict[str, tuple[TargetBody, int, QuestionBody, tuple[int, ...]]] = {
        "two hits": (kept, T0, question, (0, 3)),
        "the same with the items turned round": (kept, T0, turned, (0, 3)),
        "a silent target": (replace(kept, mode=SILENT), T0, question, ()),
        "a silent question": (kept, T0, _question(_ASKING, replace(asked, mode=SILENT)), ()),
        "a box that does not open": (kept, T0, replace(question, box=bytes(len(question.box))), ()),
        "a target in its last millisecond": (kept, T0 - KEPT_MS + 1, question, (0, 3)),
        "a target that has just ended": (kept, T0 - KEPT_MS, question, ()),
        "a question in its last millisecond": (kept, T0 + ASKED_MS - 1, question, (0, 3)),
        "a question that has just ended": (kept, T0 + ASKED_MS, question, ()),
        "a kept question, days later": (kept, T0 + 9 * ASKED_MS, _question(_ASKING, replace(asked, mode=KEEP)), (0, 3)),
    }
    other, own = DeskKey(_ASKING), filler("a kept target")
    for name, (target, time_ms, body, hit) in cases.items():
        proofs = b"".join(sorted(proof_of_hit(other.code_name(forms[at]), body.tag) for at in hit))
        yield {
            "name": f"reply to {name}",
            "is": "reply",
            "secret": _HOLDING.hex(),
            "id": own.hex(),
            "time_ms": time_ms,
            "target": encode_hit(target).hex(),
            "points": other.evaluate(_question(_HOLDING, target, own)).hex(),
            "question": encode_hit(body).hex(),
            "hex": proofs.ljust(4 * len(forms), b"\x00").hex(),
        }


def _samples() -> dict[str, dict[str, Any]]:
    question = decode(encode_hit(_question(_ASKING, TargetBody((_PLATE,), KEEP, "why"))), size_max=BODY_BYTES_MAX)
    assert isinstance(question, dict)
    return {
        "desk": {"number": 0, "phone": "+998 71 120 76 00", "round_ms": 86_400_000, "unit": "scc-desk"},
        "target": {"selectors": [["a", ["1 number A123"]]], "mode": ONCE, "why": "w", "phone": "", "record": None},
        "order": {"agree": [bytes(32), _ID], "drop": []},
        "naming": {"secret": _ASKING, "without": _ID},
        "question": question,
        "answer": {"replies": [[_ID, 3, b"four"]], "points": [[_ID, bytes(16), _ID]], "fill": None},
        "heard": {
            "questions": [[_ID, _ID]],
            "responses": [[_ID, "scc", 3, b"\x01", b"word"]],
            "inquiries": [[_ID, "mia", b"\x01", T0, 0, _CALLER]],
            "more": 0,
            "fill": None,
        },
    }


def _selectors(count: int, forms: int = 1) -> list[object]:
    return [["a", [f"{n * forms + at:x}" for at in range(forms)]] for n in range(count)]


def _valid_bodies() -> Iterator[Case]:
    changes: list[tuple[str, str, Mapping[str, object]]] = [
        *((kind, "as it is written", {}) for kind in _samples()),
        ("desk", "with the shortest rounds", {"round_ms": 1000}),
        ("target", "of a record, without a reason", {"why": "", "record": _ID, "mode": SILENT}),
        ("target", "at its limits", {"why": "ш" * 120, "phone": "1" * 32, "selectors": [["a", ["9" * 100]]]}),
        ("target", "of 200 selectors", {"selectors": _selectors(200)}),
        ("target", "of 500 forms, some twice", {"selectors": [*_selectors(125, 4), *_selectors(1, 4)]}),
        ("question", "without blinds", {"blinds": b""}),
        ("answer", "that is a round", {"replies": [[_ID, 0, b""]], "points": [], "fill": bytes(9)}),
        ("answer", "of 501 rows", {"replies": [[_ID, 1, b""]] * 501}),
        ("answer", "with 500 proofs in a row", {"replies": [[_ID, 3, bytes(4 * 500)]]}),
        ("heard", "that is a round", {"more": 7, "fill": bytes(9)}),
    ]
    samples = _samples()
    for kind, name, change in changes:
        yield {"name": f"{kind} {name}", "is": "body", "kind": kind, "hex": encode({**samples[kind], **change}).hex()}


def _refused_bodies() -> Iterator[Case]:
    samples = _samples()
    changes: list[tuple[str, str, Mapping[str, object]]] = [
        *((kind, "a field more", {"zzz": 1}) for kind in samples),
        ("desk", "rounds of 999 ms", {"round_ms": 999}),
        ("desk", "rounds of more than a day", {"round_ms": 86_400_001}),
        ("desk", "a unit that is no code", {"unit": "SCC"}),
        ("desk", "no phone", {"phone": ""}),
        ("target", "no selector", {"selectors": []}),
        ("target", "201 selectors", {"selectors": _selectors(201)}),
        ("target", "a selector of five forms", {"selectors": _selectors(1, 5)}),
        ("target", "a selector without a form", {"selectors": [*_selectors(1), ["b", []]]}),
        ("target", "a form of 101 bytes", {"selectors": [["a", ["9" * 101]]]}),
        ("target", "501 forms", {"selectors": [*_selectors(125, 4), ["a", ["more"]]]}),
        ("target", "another mode", {"mode": "silent"}),
        ("target", "neither reason nor record", {"why": ""}),
        ("target", "a reason of 241 bytes", {"why": "ш" * 120 + "."}),
        ("target", "a reason that moves the cursor", {"why": "\x1b[2J"}),
        ("target", "a phone of 33 bytes", {"phone": "1" * 33}),
        ("order", "an id twice", {"drop": [_ID, _ID]}),
        ("naming", "a short secret", {"secret": bytes(31)}),
        ("question", "no item", {"items": b"", "blinds": b""}),
        ("question", "half an item", {"items": bytes(72), "blinds": b""}),
        ("question", "more blinds than items", {"blinds": bytes(64)}),
        ("question", "a short box", {"box": bytes(415)}),
        ("answer", "a fifth progress", {"replies": [[_ID, 4, b""]]}),
        ("answer", "half a proof", {"replies": [[_ID, 3, bytes(6)]]}),
        ("answer", "501 proofs in a row", {"replies": [[_ID, 3, bytes(4 * 501)]]}),
        ("answer", "half a point", {"points": [[_ID, bytes(16), bytes(48)]]}),
        ("answer", "a longer row", {"replies": [[_ID, 3, b"", 0]]}),
        ("heard", "an empty mask", {"responses": [[_ID, "scc", 3, b"", b"word"]]}),
        ("heard", "a mask for 208 selectors", {"responses": [[_ID, "scc", 3, bytes(26), b"word"]]}),
        ("heard", "true for kept", {"inquiries": [[_ID, "mia", b"\x01", T0, True, _CALLER]]}),
        ("heard", "a caller without a name", {"inquiries": [[_ID, "mia", b"\x01", T0, 1, ["", *_CALLER[1:]]]]}),
    ]
    for kind, reason, change in changes:
        yield bad(f"{kind} with {reason}", encode({**samples[kind], **change}), reason, kind=kind) | {"is": "body"}
