"""Generate `hit.json`: group operations, code names, questions, a desk's proofs, and all hit bodies (SPEC.md 20)."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

from nacl.bindings import crypto_core_ed25519_add, crypto_core_ed25519_from_uniform

from keys.code_names import hash_to_point
from keys.sealing import Secret
from protocol.codec import decode, encode
from protocol.entry import EntryId
from protocol.hit import KEEP, ONCE, SILENT, Inquirer, QuestionBody, Selector, TargetBody, encode_hit
from protocol.limits import ASKED_MS, BODY_BYTES_MAX, KEPT_MS
from protocol.question import DeskKey, proof_of_hit
from tests.vectors.fixtures.desk_ledgers import ABOUT, make_desk_choice_cases
from tests.vectors.fixtures.vector_cast import T0, Case, bad, filler

_FIELD: Final = 2**255 - 19
_ORDER_8: Final = bytes.fromhex("26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05")
_ASKING, _HOLDING = Secret(filler("asking desk")), Secret(filler("holding desk"))
_PLATE: Final = Selector("01 а 777 вс", ("1 number 01A777BC",))
_PHONE: Final = Selector("8 (90) 123-45-67", ("1 phone +998901234567",))
_PERSON: Final = Selector("Каримов Олим 1985", ("1 person alim karimau 1985", "1 person alim karimaf 1985"))
_ID: Final = filler("a target")  # The tag of this id does not select the first salt.
_CALLER: Final = ["Tosheva", "imt-4", "+998 90 123 45 67", "a stop", b"word"]


def make_hit_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `hit.json` (SPEC.md 20)."""
    about = "SPEC.md 20. `is` says what a case shows. All bytes are hexadecimal; `hex` is the result or the body."
    valid = [
        *_make_group_operation_cases(),
        *_make_question_cases(),
        *_make_reply_cases(),
        *_make_valid_body_cases(),
        *make_desk_choice_cases(),
    ]
    return about + ABOUT, valid, [*_make_refused_body_cases()]


def _make_group_operation_cases() -> Iterator[Case]:
    """Yield cases for libsodium's map to the curve, for code names, and for blinded points that are invalid."""
    inputs = {f"some bytes {number}": filler(f"uniform {number}") for number in range(6)}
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
            "point": hash_to_point(form.encode()).hex(),
            "hex": key.code_name(form).hex(),
        }
    good = hash_to_point(b"good")
    question = _make_question(_ASKING, TargetBody((_PLATE,), KEEP, "why"))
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


def _make_question(
    secret: Secret,
    target: TargetBody,
    target_id: bytes = _ID,
    *,
    time_ms: int = T0,
    name: str = "Tosheva",
    salts_taken: int = 0,
) -> QuestionBody:
    """Return the question that the desk with `secret` asks about `target`.

    `salts_taken` is how many salts, in the order in which they are tried, are in use for one of its forms already.
    """
    key = DeskKey(secret)
    tag = key.tag(EntryId(target_id))
    salt = key.salt(time_ms // ASKED_MS, (tag[0] + salts_taken) % 4 if salts_taken < 4 else salts_taken)
    return key.question(target, Inquirer(name, "imt-4", target.phone, target.why, key.words(tag)), tag, salt, time_ms)


def _make_question_cases() -> Iterator[Case]:
    once = TargetBody((_PLATE,), ONCE, "a stop at Sariosiyo", "+998 90 123 45 67")
    cases: dict[str, tuple[TargetBody, str, int]] = {
        "asked once": (once, "Tosheva", 0),
        "kept, a form twice": (replace(once, selectors=(_PHONE, _PERSON, _PHONE, _PLATE), mode=KEEP), "Tosheva", 0),
        "silent": (replace(once, selectors=(_PLATE, _PHONE), mode=SILENT), "Tosheva", 0),
        "of a name that is cut inside a letter": (once, "T" + "ш" * 45, 0),
        "under the last of four salts": (once, "Tosheva", 3),
        "under the fifth salt": (once, "Tosheva", 4),
    }
    for title, (target, name, salts_taken) in cases.items():
        question = _make_question(
            _ASKING, target, name=name.encode()[:80].decode(errors="ignore"), salts_taken=salts_taken
        )
        earlier_salts = [
            _make_question(_ASKING, target, salts_taken=number).salt.hex() for number in range(salts_taken)
        ]
        yield {
            "name": f"question {title}",
            "is": "question",
            "secret": _ASKING.hex(),
            "id": _ID.hex(),
            "time_ms": T0,
            "target": encode_hit(target).hex(),
            "officer": [name, "imt-4"],
            "salts_taken": earlier_salts,
            "hex": encode_hit(question).hex(),
        }


def _make_reply_cases() -> Iterator[Case]:
    """Yield cases in which a desk that keeps one target, and has the other desk's points for it, gets a question."""
    queried_target = TargetBody((_PHONE, _PERSON, _PLATE), ONCE, "a stop")
    kept_target = TargetBody((_PLATE, _PHONE), KEEP, "a case")
    forms = list(queried_target.masks())
    question = _make_question(_ASKING, queried_target)
    reversed_question = replace(question, items=question.items[::-1])
    cases: dict[str, tuple[TargetBody, int, QuestionBody, tuple[int, ...]]] = {
        "two hits": (kept_target, T0, question, (0, 3)),
        "the same with the items turned round": (kept_target, T0, reversed_question, (0, 3)),
        "a silent target": (replace(kept_target, mode=SILENT), T0, question, ()),
        "a silent question": (kept_target, T0, _make_question(_ASKING, replace(queried_target, mode=SILENT)), ()),
        "a box that does not open": (kept_target, T0, replace(question, box=bytes(len(question.box))), ()),
        "a target in its last millisecond": (kept_target, T0 - KEPT_MS + 1, question, (0, 3)),
        "a target that has just ended": (kept_target, T0 - KEPT_MS, question, ()),
        "a question in its last millisecond": (kept_target, T0 + ASKED_MS - 1, question, (0, 3)),
        "a question that has just ended": (kept_target, T0 + ASKED_MS, question, ()),
        "a kept question, days later": (
            kept_target,
            T0 + 9 * ASKED_MS,
            _make_question(_ASKING, replace(queried_target, mode=KEEP)),
            (0, 3),
        ),
    }
    asking_key, target_id = DeskKey(_ASKING), filler("a kept target")
    for name, (target, time_ms, body, hit_indexes) in cases.items():
        proofs = b"".join(sorted(proof_of_hit(asking_key.code_name(forms[index]), body.tag) for index in hit_indexes))
        yield {
            "name": f"reply to {name}",
            "is": "reply",
            "secret": _HOLDING.hex(),
            "id": target_id.hex(),
            "time_ms": time_ms,
            "target": encode_hit(target).hex(),
            "points": asking_key.evaluate(_make_question(_HOLDING, target, target_id)).hex(),
            "question": encode_hit(body).hex(),
            "hex": proofs.ljust(4 * len(forms), b"\x00").hex(),
        }


def _make_sample_bodies() -> dict[str, dict[str, Any]]:
    """Return the fields of one valid body of each kind, by kind."""
    question = decode(encode_hit(_make_question(_ASKING, TargetBody((_PLATE,), KEEP, "why"))), size_max=BODY_BYTES_MAX)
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


def _make_selectors(count: int, forms: int = 1) -> list[object]:
    """Return `count` selectors with `forms` forms each. All forms are different."""
    return [["a", [f"{number * forms + index:x}" for index in range(forms)]] for number in range(count)]


def _make_valid_body_cases() -> Iterator[Case]:
    changes: list[tuple[str, str, Mapping[str, object]]] = [
        *((kind, "as it is written", {}) for kind in _make_sample_bodies()),
        ("desk", "with the shortest rounds", {"round_ms": 1000}),
        ("target", "of a record, without a reason", {"why": "", "record": _ID, "mode": SILENT}),
        ("target", "at its limits", {"why": "ш" * 120, "phone": "1" * 32, "selectors": [["a", ["9" * 100]]]}),
        ("target", "of 200 selectors", {"selectors": _make_selectors(200)}),
        ("target", "of 500 forms, some twice", {"selectors": [*_make_selectors(125, 4), *_make_selectors(1, 4)]}),
        ("question", "without blinds", {"blinds": b""}),
        ("answer", "that is a round", {"replies": [[_ID, 0, b""]], "points": [], "fill": bytes(9)}),
        ("answer", "of 501 rows", {"replies": [[_ID, 1, b""]] * 501}),
        ("answer", "with 500 proofs in a row", {"replies": [[_ID, 3, bytes(4 * 500)]]}),
        ("heard", "that is a round", {"more": 7, "fill": bytes(9)}),
    ]
    samples = _make_sample_bodies()
    for kind, name, change in changes:
        yield {"name": f"{kind} {name}", "is": "body", "kind": kind, "hex": encode({**samples[kind], **change}).hex()}


def _make_refused_body_cases() -> Iterator[Case]:
    samples = _make_sample_bodies()
    changes: list[tuple[str, str, Mapping[str, object]]] = [
        *((kind, "a field more", {"zzz": 1}) for kind in samples),
        ("desk", "rounds of 999 ms", {"round_ms": 999}),
        ("desk", "rounds of more than a day", {"round_ms": 86_400_001}),
        ("desk", "a unit that is no code", {"unit": "SCC"}),
        ("desk", "no phone", {"phone": ""}),
        ("target", "no selector", {"selectors": []}),
        ("target", "201 selectors", {"selectors": _make_selectors(201)}),
        ("target", "a selector of five forms", {"selectors": _make_selectors(1, 5)}),
        ("target", "a selector without a form", {"selectors": [*_make_selectors(1), ["b", []]]}),
        ("target", "a form of 101 bytes", {"selectors": [["a", ["9" * 101]]]}),
        ("target", "501 forms", {"selectors": [*_make_selectors(125, 4), ["a", ["more"]]]}),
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
