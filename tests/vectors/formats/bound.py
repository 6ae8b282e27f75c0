"""Generate `bound.json`: cases for the limits that only a large input reaches.

A case holds a recipe for the input instead of the input itself. The expected results follow SPEC.md and are written out
here, not computed.
"""

import re
from base64 import b64encode
from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import Final

from keys.sealing import compute_shared_secret, derive_sealing_private, derive_x25519_public, derived
from keys.signing import PublicKey
from protocol.acts import Propose, Threshold, encode_act
from protocol.body import encode_record, encode_step
from protocol.checkpoint import note_text
from protocol.codec import encode
from protocol.entry import Entry, EntryId
from protocol.message import Ranges, encode_message
from protocol.proof import BEGIN, encode_payload
from protocol.reconcile import ANSWER, FINGERPRINT, LIST, Head, HeadIndex, Range, cut
from protocol.stick_word import sign_word
from tests.vectors.fixtures.ledger import Script, signer
from tests.vectors.fixtures.proof_cast import PAGE, Town
from tests.vectors.fixtures.story import admission
from tests.vectors.fixtures.vector_cast import AGENCIES, NETWORK, T0, Case, filler

_KIB, _MIB = 1 << 10, 1 << 20
_SALT: Final = filler("salt", 8)
_LINE: Final = b64encode(b"x" * 57) + b"\n"
_REPEATED: Final = re.compile(b"(x{64,}|\0{64,}|(?:%b){2,})" % _LINE)
_ROW_BYTES: Final = 90  # The overhead of a row of kind `filler` whose body has 64 KiB or more.


def _to_recipe(raw: bytes) -> list[tuple[str, int]]:
    """Return `raw` as (hex, repeat count) pairs, so that long repetitions take little space."""
    pieces = []
    for index, part in enumerate(_REPEATED.split(raw)):
        if not part:
            continue
        unit = part
        if index % 2 == 1:  # `split` puts the repetitions at the odd indexes.
            unit = _LINE if part.startswith(_LINE) else part[:1]
        pieces.append((unit.hex(), len(part) // len(unit)))
    return pieces


class _RecipeScript(Script):
    """A script that records its writes as a recipe for the test to replay. mia has the officers ali and vali."""

    def __init__(self) -> None:
        super().__init__()
        self.now_ms = T0
        self.writes: list[object] = []
        self.certify("mia", "ali", "officer", "mia")
        self.certify("mia", "vali", "officer", "mia")

    def write(
        self,
        who: str,
        kind: str,
        body: bytes,
        refs: Sequence[EntryId] = (),
        at: int | None = None,
        space: bytes | None = None,
    ) -> Entry:
        """Add an entry to the recipe, and also sign it so that its id is known."""
        self.add_unsigned(who, 1, kind, body, refs)
        return super().write(who, kind, body, refs, at, space)

    def add_unsigned(self, who: str, count: int, kind: str, body: bytes, refs: Sequence[EntryId] = ()) -> None:
        """Add `count` entries to the recipe without signing them. From here on, the ids of this log are unknown."""
        seed = f"root of {who}" if who in AGENCIES else who
        self.writes.append([seed, count, kind, _to_recipe(body), sorted(map(bytes.hex, refs))])

    def recipe_case(self, name: str, kind: str, **expected: object) -> Case:
        """Return a case with the writes so far and the expected results. `kind` becomes its `is` field."""
        return {"name": name, "is": kind, "writes": [*self.writes], **expected}


def _make_council_key_cases() -> Iterator[Case]:
    """Yield cases for the limit of 65,536 entries in the log of a council key."""

    def case(name: str, *stages: Case) -> Case:
        return script.recipe_case(name, "council", slow=True, stages=stages)

    def stage(logs: dict[str, tuple[str | None, int, int]], *capped: str) -> Case:
        """Return what a node must report after the writes so far.

        `logs` maps a key's name to (rank, entries that count, entries that are announced).
        """
        return {"holds": len(script.writes), "logs": logs, "capped": capped}

    script = _RecipeScript()
    script.act("scc", Propose(admission("sss")))
    script.add_unsigned("sss", 65_537, "filler", b"\x80")
    yield case("a council key without standing makes nodes store 65,536 entries", stage({"sss": (None, 0, 65_536)}))

    script = _RecipeScript()
    deciding_vote = script.decide(Threshold(1), "scc", "ncdc")[-1]
    script.add_unsigned("mia", 65_533, "filler", b"\x80")
    for code in ("sss", "ttt"):
        script.add_unsigned("mia", 1, "act", encode_act(Propose(admission(code))), [deciding_vote])
        script.add_unsigned(code, 1, "filler", b"\x80")
    script.certify("mia", "late", "officer", "mia")
    at_limit = "agency", 65_536, 65_536
    yield case(
        "of a council key's log the entry at seq 65,535 is admitted, read and counted, and no later one",
        stage({"root of mia": at_limit, "sss": ("agency", 1, 1), "ttt": (None, 0, 0), "late": (None, 0, 0)}),
    )

    script = _RecipeScript()
    script.add_unsigned("ali", 65_537, "filler", b"\x80")
    before = stage({"ali": ("officer", 65_537, 65_537)})
    script.act("scc", Propose(admission("sss", "ali")))
    after = stage({"ali": ("officer", 65_536, 65_536)}, "ali")
    yield case("an officer's log is longer, until the key is proposed as a root key", before, after)


def _make_frame_cases() -> Iterator[Case]:
    """Yield cases for the size up to which rows share a frame."""
    for name, second, row_bytes, frames in (
        ("rows of 64 bytes less than 512 KiB share a frame", "ali", 256 * _KIB - 64, [2]),
        ("rows of one byte more than 512 KiB share no frame", "ali", 256 * _KIB + 1, [1, 1]),
        ("nor do such rows of two logs", "vali", 256 * _KIB + 1, [1, 1]),
    ):
        script = _RecipeScript()
        sizes = (256 * _KIB, row_bytes)
        for who, size in zip(("ali", second), sizes, strict=True):
            script.add_unsigned(who, 1, "filler", bytes(size - _ROW_BYTES))
        yield script.recipe_case(name, "frame", wanted=sorted({"ali", second}), row_bytes=sum(sizes), frames=frames)


def _make_head(number: int) -> Head:
    """Return the head of a log of one entry, whose key begins with `number`."""
    key = number.to_bytes(8, "big") + bytes(24)
    return Head(PublicKey(key), 1, EntryId(sha256(key).digest()), forked=False)


def _make_answer_cases() -> Iterator[Case]:
    """Yield cases for the limits on heads and ranges in one reconciliation answer."""
    heads = [*map(_make_head, range(4097))]

    def case(name: str, head_count: int, asked: Sequence[Range], *answer: Range) -> Case:
        message = _to_recipe(encode_message(Ranges(_SALT, tuple(asked))))
        answer_hash = sha256(encode_message(Ranges(_SALT, answer))).hexdigest()
        return {"name": name, "is": "answer", "heads": head_count, "message": message, "sha256": answer_hash}

    def answer_range(first: int, end: int, upper: bytes = b"", *tags: bytes) -> Range:
        return Range(upper, ANSWER, heads=tuple(heads[first:end]), asked=tags)

    def prints_range(upper: bytes, count: int) -> Range:
        return Range(upper, FINGERPRINT, (bytes(8),) * count)

    empty_list, unknown_head = Range(b"", LIST), _make_head(1 << 63)
    unknown_list = Range(b"", LIST, marks=(HeadIndex([unknown_head]).mark(_SALT, unknown_head),))
    last, middle = heads[4096].key, heads[4000].key
    yield case("an answer of 4,096 heads is whole", 4096, [empty_list], answer_range(0, 4096))
    yield case(
        "an answer of 4,097 heads is cut at the key of the last", 4097, [empty_list], answer_range(0, 4096, last)
    )
    yield case("4,095 heads and a tag fit", 4095, [unknown_list], answer_range(0, 4095, b"", unknown_head.key[:8]))
    yield case("where the heads fit and a tag does not, the upper stays", 4096, [unknown_list], answer_range(0, 4096))
    yield case("an answer that is cut asks for no tags", 4097, [unknown_list], answer_range(0, 4096, last))
    two_lists = [Range(middle, LIST), empty_list]
    yield case(
        "the heads of all ranges count together",
        4097,
        two_lists,
        answer_range(0, 4000, middle),
        answer_range(4000, 4096, last),
    )
    yield case(
        "a range of which no head fits is left out", 4097, [Range(last, LIST), empty_list], answer_range(0, 4096, last)
    )

    tag_request = Range(b"", ANSWER, asked=(unknown_head.key[:8],))
    for name, count, rest in (
        ("an answer of 1,024 ranges is whole", 1023, [tag_request]),
        ("one of 1,025 stops", 1024, []),
    ):
        lists = (Range(end, LIST) for end in cut(b"", b"\x01", count))
        yield case(name, 0, [prints_range(b"\x01", count), unknown_list], *lists, *rest)

    index, upper = HeadIndex(heads[:1625]), heads[1625].key
    ends = cut(b"", upper, 65)[:64]
    parts = zip([b"", *ends], ends, strict=False)
    described = [Range(end, FINGERPRINT, index.prints(_SALT, start, cut(start, end, 16))) for start, end in parts]
    yield case(
        "a range with prints counts as so many: 64 of 16 fit, no more", 1625, [prints_range(upper, 65)], *described
    )


def _count_quota_bytes(name: str, value: object) -> int:
    """Return how many bytes of its agency's quota in a record this value uses (SPEC.md 10.1)."""
    return 168 + 4 * len(name) + len(encode(value))


def _make_full_record(excess_bytes: int) -> tuple[_RecipeScript, EntryId, EntryId]:
    """Write a record in which 21 values by mia use 4 MiB plus `excess_bytes` of the quota.

    Return the script, the record's id, and the id of the step that set the field `f0`.
    """
    script = _RecipeScript()
    other_id = filler("another record").hex()
    tag = "йўл 🚚"
    fields = {"place": "Denov", "tags": [tag], "links": [{"relation": "related", "to": other_id}]}
    record = script.write("ali", "record", encode_record("seizure", fields)).id
    file = {"chunks": other_id, "media": "text/plain", "name": "a.txt", "sha256": other_id, "size": 1}
    script.write("ali", "step", encode_step(record, "attach", file), [record])
    first_step = script.write("ali", "step", encode_step(record, "amend", {"set": {"f0": "x" * 250_000}}), [record]).id
    remaining_bytes = (
        4 * _MIB
        + excess_bytes
        - _count_quota_bytes("place", "Denov")
        - _count_quota_bytes(tag, value=True)
        - _count_quota_bytes(other_id, file)
    )
    remaining_bytes -= _count_quota_bytes(f"related {other_id}", value=True) + _count_quota_bytes("f0", "x" * 250_000)
    for number in range(1, 17):
        name = f"f{number}"
        # The prefix of a long text has 5 bytes, and that of an empty one 1.
        text = "x" * min(250_000, remaining_bytes - _count_quota_bytes(name, "") - 4)
        script.add_unsigned("vali", 1, "step", encode_step(record, "amend", {"set": {name: text}}), [record])
        remaining_bytes -= _count_quota_bytes(name, text)
    assert remaining_bytes == 0
    return script, record, first_step


def _make_record_quota_cases() -> Iterator[Case]:
    """Yield cases for an agency's quota of 4 MiB in one record."""
    script, _, _ = _make_full_record(1)
    yield script.recipe_case("for one byte more than 4 MiB an operation has no room", "record", values=20, left_out=1)
    script, record, first_step = _make_full_record(0)
    script.certify("scc", "guest", "officer", "scc")
    script.write("guest", "step", encode_step(record, "tag", {"add": ["seen"]}), [record])
    script.add_unsigned(
        "vali", 1, "step", encode_step(record, "amend", {"set": {"f0": "y" + "x" * 249_999}}), [record, first_step]
    )
    name = "an agency keeps 4 MiB standing; what it replaces takes no room, nor what another agency says"
    yield script.recipe_case(name, "record", values=22, left_out=0)
    script = _RecipeScript()
    script.certify("scc", "guest", "officer", "scc")
    record = script.write("ali", "record", encode_record("seizure", {"place": "Denov"})).id
    script.add_unsigned("guest", 17, "step", encode_step(record, "amend", {"set": {"place": "x" * 250_000}}), [record])
    yield script.recipe_case("open proposals take room of their agency", "record", values=1, left_out=1)


def _make_bundle_cases() -> Iterator[Case]:
    """Yield cases for the consultation of a bundle, which names one record however many it has."""
    marked = encode_record("sitrep", {"handling": {"tlp": "RED"}, "text": "calm"})
    script = _RecipeScript()
    first = script.write("ali", "record", marked).id
    script.add_unsigned("ali", 499, "record", marked)
    script.add_unsigned("ali", 1, "record", encode_record("sitrep", {"text": "calm"}))
    yield script.recipe_case("of a bundle's 500 marked records the latest is named", "bundle", marked=500, named=499)
    script.add_unsigned("ali", 1, "record", marked)
    yield script.recipe_case("so it is of 501", "bundle", marked=501, named=501)
    script.add_unsigned("ali", 1, "step", encode_step(first, "comment", {"text": "still"}), [first])
    yield script.recipe_case("a step makes its record the latest", "bundle", marked=501, named=0)


def _make_checkpoint_case(name: str, *parts: int) -> Case:
    """Return a case of a checkpoint that is split into entries. `parts` is the number of heads in each."""
    root, count = filler("a root"), sum(parts)
    note = signer("N").sign(note_text(NETWORK, count, count, root))
    return {"name": name, "is": "checkpoint", "parts": parts, "root": root.hex(), "note": note.hex()}


def _make_proof_case(name: str, size_bytes: int) -> Case:
    """Return a case of a correct proof file of `size_bytes`, whose payload is larger than any message.

    The page is padded to reach that size.
    """
    town = Town()
    comment = encode_step(town.record.id, "comment", {"text": "x" * 250_000})
    steps = [town.write("mia officer", "step", comment, [town.record.id]) for _ in range(5)]
    proof = town.proof(town.acts, [town.record, *steps], *town.both())

    def encode_lines(page: bytes) -> bytes:
        text = b64encode(encode_payload(replace(proof, page=sha256(page).digest())))
        return b"".join(text[start : start + 76] + b"\n" for start in range(0, len(text), 76))

    page = PAGE.encode()
    padding = size_bytes - len(page) - len(encode_lines(page))
    file = page.replace(BEGIN, BEGIN + encode_lines(page + b"x" * padding))
    return {"name": name, "is": "proof", "file": [*_to_recipe(file), (b"x".hex(), padding)], "file_bytes": size_bytes}


def _make_visit_case(name: str, size_bytes: int) -> Case:
    """Return a case of a visit's answer of `size_bytes`, of which the nonce and the tag take 40."""
    empty = encode({"file": b"", "node": None, "state": "open"})
    # The prefix of a long byte string has 5 bytes, and that of an empty one 2.
    file_bytes = size_bytes - 40 - len(empty) - 3
    text = _to_recipe(encode({"file": bytes(file_bytes), "node": None, "state": "open"}))
    return {"name": name, "is": "visit", "text": text, "answer_bytes": size_bytes, "file_bytes": file_bytes}


def _make_stick_case(name: str, part_bytes: int, exponent: int = 3, place: int = 0) -> Case:
    """Return a case of a stick file with one part of `part_bytes`.

    The file has 2**`exponent` boxes. N's box is at index `place`, and the others are zeros.
    """
    private = filler("ephemeral")
    key = filler("key of the file")
    reader = signer("N")
    ephemeral = derive_x25519_public(private)
    secret = compute_shared_secret(private, derive_x25519_public(derive_sealing_private(reader))) or b""
    pad = derived(secret, b"hamkor/stick/box/1\x00" + NETWORK + ephemeral + reader.public, 48)
    box_content = bytes(15) + bytes([exponent]) + key
    box = bytes(plain_byte ^ pad_byte for plain_byte, pad_byte in zip(box_content, pad, strict=True))
    start = _to_recipe(ephemeral + bytes(48 * place) + box + bytes(48 * (2**exponent - place - 1)))
    text = _to_recipe(part_bytes.to_bytes(4, "big") + b"\x09" + bytes(part_bytes - 1 + 4))
    return {"name": name, "is": "stick", "start": start, "key": key.hex(), "text": text, "part_bytes": part_bytes}


def _make_words_case(name: str, size_bytes: int) -> Case:
    """Return a case of `size_bytes` of uncompressed words: a single word, padded by an unknown field."""
    fields: dict[str, object] = {"node": signer("N").public, "serial": 0, "signed": 0, "time_ms": 0}
    fields |= dict.fromkeys(("bodies", "heads", "offers", "took", "wants", "zone"), b"")
    word = encode(fields | {"zone": bytes(size_bytes - 4 - 64 - len(encode(fields)) - 3)})
    signed = sign_word(signer("N"), NETWORK, sha256(word).digest()) + word
    content = _to_recipe(b"\x00" + len(signed).to_bytes(4, "big") + signed)
    return {"name": name, "is": "words", "content": content, "words_bytes": size_bytes}


def _make_stick_size_cases() -> Iterator[Case]:
    """Yield cases for the largest file that is written to a stick with a given amount of space."""
    for name, free_mib, file_mib in (
        ("a file of 3.75 GiB is written", 3840, 3840),
        ("the padded size before it", 3839, 3776),
        ("no larger file is written, whatever the room", 3904, 3840),
    ):
        yield {"name": name, "is": "room", "room_bytes": free_mib * _MIB, "file_bytes": file_mib * _MIB}


def make_bound_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `bound.json`.

    See SPEC.md 4.4.4, 5.1, 6.2, 10.1, 12, 15.1, 16, 19.3, 21.
    """
    about = (
        "SPEC.md 4.4.4, 5.1, 6.2, 10.1, 12, 15.1, 16, 19.3, 21."
        " Recipes for large inputs; a `slow` one takes seconds. Bytes are"
        " given as pieces, each [hex, how many times]. `writes` makes a ledger in the network of charter.json, in the"
        " order of arrival: [name, count, kind, body, refs] is so many entries, dated 1767225600000, by the key whose"
        " seed is SHA-256 of the name. `heads`: n is the heads numbered from 0 below n: the key is u64 of the number"
        " and 24 zeros, the size 1, the id SHA-256 of the key."
        " `is` council: in each of the `stages` a node `holds` so many of the writes. `logs` has each key's rank, how"
        " many entries count, and how many are announced; of a key that was a council key all along no more are"
        " admitted."
        " Its operator is told of the keys that are `capped`."
        " `is` frame: the logs that are `wanted` have `row_bytes`, and are sent in `frames` of so many rows. How near"
        " to the bound rows still share a frame is a node's own choice."
        " `is` answer: a node with `heads` gets `message`, and its answer has this `sha256`; as in answer.json, 25"
        " logs are described by 16 prints."
        " `is` record: in the one record so many `values` stand and so many operations are `left_out`, in any order."
        " `is` bundle: a bundle of the whole ledger leaves the node. Its consultation says how many records are"
        " `marked`, names the record of ali whose seq is `named`, and has the date of the entries as T."
        " `is` checkpoint: the first checkpoint of the node N, with this `root` and `note`, has `heads` in entries of"
        " so many `parts`. N writes a valid one so, and a reader takes it."
        " `is` proof: a valid `file`, of `file_bytes`, is proven."
        " `is` visit: a host seals `text`, with any secret and nonce, to an answer of `answer_bytes`; of a valid one"
        " the guest gets a file of `file_bytes`."
        " `is` stick: the file is `start`, and then `text` in segments under `key`, without padding; in a valid one N"
        " reads one part, of the length `part_bytes`."
        " `is` words: `content` is 00 and `words_bytes` of words; a valid one has one word, whose signature holds."
        " `is` room: the largest file that a writer puts on a stick with `room_bytes` has `file_bytes`."
    )
    valid = [
        *_make_answer_cases(),
        *_make_frame_cases(),
        _make_checkpoint_case("3,600 heads are one entry", 3600),
        _make_checkpoint_case("3,601 heads are two entries", 3600, 1),
        *_make_bundle_cases(),
        *_make_record_quota_cases(),
        _make_proof_case("a proof of 16 MiB", 16 * _MIB),
        _make_visit_case("a visit's answer of 4 MiB and 1 KiB", 4 * _MIB + _KIB),
        _make_stick_case("a part of 8 MiB and 64 KiB", 8 * _MIB + 64 * _KIB),
        _make_stick_case("the last of 65,536 boxes", 1, 16, 65_535),
        _make_words_case("words of 8 MiB", 8 * _MIB),
        *_make_stick_size_cases(),
        *_make_council_key_cases(),
    ]
    refused = [
        _make_checkpoint_case("3,601 heads in one entry", 3601) | {"reason": "at most 3,600"},
        _make_proof_case("a proof of 16 MiB and one byte", 16 * _MIB + 1) | {"reason": "form"},
        _make_visit_case("a visit's answer of one byte more", 4 * _MIB + _KIB + 1)
        | {"reason": "at most 4 MiB and 1 KiB"},
        _make_stick_case("a part of one byte more", 8 * _MIB + 64 * _KIB + 1) | {"reason": "at most 8 MiB and 64 KiB"},
        _make_stick_case("131,072 boxes", 1, 17) | {"reason": "at most 65,536"},
        _make_words_case("words of 8 MiB and one byte", 8 * _MIB + 1) | {"reason": "at most 8 MiB"},
    ]
    return about, valid, refused
