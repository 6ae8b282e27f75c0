"""Bounds that only a large input reaches, for `bound.json`: recipes for the input, and what it comes to.

What is expected is written out here, by SPEC.md; no code decides it.
"""

import re
from base64 import b64encode
from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import Final

from keys.sealing import agreed_secret, derived, private_of, public_of
from keys.signing import PublicKey
from protocol.acts import Propose, Threshold, encode_act
from protocol.body import encode_record, encode_step
from protocol.checkpoint import note_text
from protocol.codec import encode
from protocol.entry import Entry, EntryId
from protocol.message import Ranges, encode_message
from protocol.proof import BEGIN, encode_payload
from protocol.reconcile import ANSWER, FINGERPRINT, LIST, Head, HeadIndex, Range, cut
from protocol.stick_word import word_signature
from protocol.vectors.ledger_vectors import Script, signer
from protocol.vectors.proof_cast import PAGE, Town
from protocol.vectors.story import admission
from protocol.vectors.vector_cast import AGENCIES, NETWORK, T0, Case, filler

_KIB, _MIB = 1 << 10, 1 << 20
_SALT: Final = filler("salt", 8)
_LINE: Final = b64encode(b"x" * 57) + b"\n"
_REPEATED: Final = re.compile(b"(x{64,}|\0{64,}|(?:%b){2,})" % _LINE)
_ROW_BYTES: Final = 90  # of a row of the kind `filler`, beside a body of 64 KiB or more


def _pieces(raw: bytes) -> list[tuple[str, int]]:
    """The recipe for these bytes."""
    pieces = []
    for at, part in enumerate(_REPEATED.split(raw)):
        unit = part if at % 2 == 0 else _LINE if part.startswith(_LINE) else part[:1]
        pieces += [(unit.hex(), len(part) // len(unit))] if part else []
    return pieces


class _Recipe(Script):
    """Notes what is written. mia has the officers ali and vali."""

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
        """Note an entry, and sign it for the sake of its id."""
        self.note(who, 1, kind, body, refs)
        return super().write(who, kind, body, refs, at, space)

    def note(self, who: str, count: int, kind: str, body: bytes, refs: Sequence[EntryId] = ()) -> None:
        """Note entries and leave the signing to the reader. From here on the ids of this log are not known."""
        seed = f"root of {who}" if who in AGENCIES else who
        self.writes.append([seed, count, kind, _pieces(body), sorted(map(bytes.hex, refs))])

    def recipe(self, name: str, kind: str, **expected: object) -> Case:
        """The case."""
        return {"name": name, "is": kind, "writes": [*self.writes], **expected}


def _council_keys() -> Iterator[Case]:
    def case(name: str, *stages: Case) -> Case:
        return one.recipe(name, "council", slow=True, stages=stages)

    def stage(logs: dict[str, tuple[str | None, int, int]], *capped: str) -> Case:
        return {"holds": len(one.writes), "logs": logs, "capped": capped}

    one = _Recipe()
    one.act("scc", Propose(admission("sss")))
    one.note("sss", 65_537, "filler", b"\x80")
    yield case("a council key without standing makes nodes store 65,536 entries", stage({"sss": (None, 0, 65_536)}))

    one = _Recipe()
    passed = one.decide(Threshold(1), "scc", "ncdc")[-1]
    one.note("mia", 65_533, "filler", b"\x80")
    for code in ("sss", "ttt"):
        one.note("mia", 1, "act", encode_act(Propose(admission(code))), [passed])
        one.note(code, 1, "filler", b"\x80")
    one.certify("mia", "late", "officer", "mia")
    most = "agency", 65_536, 65_536
    yield case(
        "of a council key's log the entry at seq 65,535 is admitted, read and counted, and no later one",
        stage({"root of mia": most, "sss": ("agency", 1, 1), "ttt": (None, 0, 0), "late": (None, 0, 0)}),
    )

    one = _Recipe()
    one.note("ali", 65_537, "filler", b"\x80")
    before = stage({"ali": ("officer", 65_537, 65_537)})
    one.act("scc", Propose(admission("sss", "ali")))
    after = stage({"ali": ("officer", 65_536, 65_536)}, "ali")
    yield case("an officer's log is longer, until the key is proposed as a root key", before, after)


def _frames() -> Iterator[Case]:
    for name, second, row_bytes, frames in (
        ("rows of 64 bytes less than 512 KiB share a frame", "ali", 256 * _KIB - 64, [2]),
        ("rows of one byte more than 512 KiB share no frame", "ali", 256 * _KIB + 1, [1, 1]),
        ("nor do such rows of two logs", "vali", 256 * _KIB + 1, [1, 1]),
    ):
        one, sizes = _Recipe(), (256 * _KIB, row_bytes)
        for who, size in zip(("ali", second), sizes, strict=True):
            one.note(who, 1, "filler", bytes(size - _ROW_BYTES))
        yield one.recipe(name, "frame", wanted=sorted({"ali", second}), row_bytes=sum(sizes), frames=frames)


def _head(number: int) -> Head:
    key = number.to_bytes(8, "big") + bytes(24)
    return Head(PublicKey(key), 1, EntryId(sha256(key).digest()), forked=False)


def _answers() -> Iterator[Case]:
    heads = [*map(_head, range(4097))]

    def case(name: str, held: int, asked: Sequence[Range], *answer: Range) -> Case:
        message = _pieces(encode_message(Ranges(_SALT, tuple(asked))))
        said = sha256(encode_message(Ranges(_SALT, answer))).hexdigest()
        return {"name": name, "is": "answer", "heads": held, "message": message, "sha256": said}

    def told(first: int, end: int, upper: bytes = b"", *tags: bytes) -> Range:
        return Range(upper, ANSWER, heads=tuple(heads[first:end]), asked=tags)

    def prints(upper: bytes, count: int) -> Range:
        return Range(upper, FINGERPRINT, (bytes(8),) * count)

    nothing, other = Range(b"", LIST), _head(1 << 63)
    unknown = Range(b"", LIST, marks=(HeadIndex([other]).mark(_SALT, other),))
    last, middle = heads[4096].key, heads[4000].key
    yield case("an answer of 4,096 heads is whole", 4096, [nothing], told(0, 4096))
    yield case("an answer of 4,097 heads is cut at the key of the last", 4097, [nothing], told(0, 4096, last))
    yield case("4,095 heads and a tag fit", 4095, [unknown], told(0, 4095, b"", other.key[:8]))
    yield case("where the heads fit and a tag does not, the upper stays", 4096, [unknown], told(0, 4096))
    yield case("an answer that is cut asks for no tags", 4097, [unknown], told(0, 4096, last))
    two = [Range(middle, LIST), nothing]
    yield case("the heads of all ranges count together", 4097, two, told(0, 4000, middle), told(4000, 4096, last))
    yield case("a range of which no head fits is left out", 4097, [Range(last, LIST), nothing], told(0, 4096, last))

    asks = Range(b"", ANSWER, asked=(other.key[:8],))
    for name, count, rest in (("an answer of 1,024 ranges is whole", 1023, [asks]), ("one of 1,025 stops", 1024, [])):
        lists = (Range(end, LIST) for end in cut(b"", b"\x01", count))
        yield case(name, 0, [prints(b"\x01", count), unknown], *lists, *rest)

    index, upper = HeadIndex(heads[:1625]), heads[1625].key
    ends = cut(b"", upper, 65)[:64]
    parts = zip([b"", *ends], ends, strict=False)
    described = [Range(end, FINGERPRINT, index.prints(_SALT, start, cut(start, end, 16))) for start, end in parts]
    yield case("a range with prints counts as so many: 64 of 16 fit, no more", 1625, [prints(upper, 65)], *described)


def _room(name: str, value: object) -> int:
    """What a value takes of its agency's room, by SPEC.md 10.1."""
    return 168 + 4 * len(name) + len(encode(value))


def _full_record(over: int) -> tuple[_Recipe, EntryId, EntryId]:
    """A record in which 21 values of mia take 4 MiB and so many bytes; and the step that set the field `f0`."""
    one, other, tag = _Recipe(), filler("another record").hex(), "йўл 🚚"
    fields = {"place": "Denov", "tags": [tag], "links": [{"relation": "related", "to": other}]}
    record = one.write("ali", "record", encode_record("seizure", fields)).id
    file = {"chunks": other, "media": "text/plain", "name": "a.txt", "sha256": other, "size": 1}
    one.write("ali", "step", encode_step(record, "attach", file), [record])
    first = one.write("ali", "step", encode_step(record, "amend", {"set": {"f0": "x" * 250_000}}), [record]).id
    left = 4 * _MIB + over - _room("place", "Denov") - _room(tag, value=True) - _room(other, file)
    left -= _room(f"related {other}", value=True) + _room("f0", "x" * 250_000)
    for number in range(1, 17):
        name = f"f{number}"
        text = "x" * min(250_000, left - _room(name, "") - 4)  # a long text begins with 5 bytes, an empty one with 1
        one.note("vali", 1, "step", encode_step(record, "amend", {"set": {name: text}}), [record])
        left -= _room(name, text)
    assert left == 0
    return one, record, first


def _records() -> Iterator[Case]:
    one, _, _ = _full_record(1)
    yield one.recipe("for one byte more than 4 MiB an operation has no room", "record", values=20, left_out=1)
    one, record, first = _full_record(0)
    one.certify("scc", "guest", "officer", "scc")
    one.write("guest", "step", encode_step(record, "tag", {"add": ["seen"]}), [record])
    one.note("vali", 1, "step", encode_step(record, "amend", {"set": {"f0": "y" + "x" * 249_999}}), [record, first])
    name = "an agency keeps 4 MiB standing; what it replaces takes no room, nor what another agency says"
    yield one.recipe(name, "record", values=22, left_out=0)
    one = _Recipe()
    one.certify("scc", "guest", "officer", "scc")
    record = one.write("ali", "record", encode_record("seizure", {"place": "Denov"})).id
    one.note("guest", 17, "step", encode_step(record, "amend", {"set": {"place": "x" * 250_000}}), [record])
    yield one.recipe("open proposals take room of their agency", "record", values=1, left_out=1)


def _bundles() -> Iterator[Case]:
    marked = encode_record("sitrep", {"handling": {"tlp": "RED"}, "text": "calm"})
    one = _Recipe()
    first = one.write("ali", "record", marked).id
    one.note("ali", 499, "record", marked)
    one.note("ali", 1, "record", encode_record("sitrep", {"text": "calm"}))
    yield one.recipe("a bundle's 500 marked records are all named", "bundle", marked=500, unnamed=[500])
    one.note("ali", 1, "record", marked)
    yield one.recipe("of 501 marked records the earliest is not named", "bundle", marked=501, unnamed=[0, 500])
    one.note("ali", 1, "step", encode_step(first, "comment", {"text": "still"}), [first])
    yield one.recipe("a step makes its record the latest", "bundle", marked=501, unnamed=[1, 500, 502])


def _checkpoint(name: str, *parts: int) -> Case:
    root, count = filler("a root"), sum(parts)
    note = signer("N").sign(note_text(NETWORK, count, count, root))
    return {"name": name, "is": "checkpoint", "parts": parts, "root": root.hex(), "note": note.hex()}


def _proof(name: str, size_bytes: int) -> Case:
    """A sound proof whose payload is larger than any message, in a page that brings the file to that size."""
    town = Town()
    comment = encode_step(town.record.id, "comment", {"text": "x" * 250_000})
    steps = [town.write("mia officer", "step", comment, [town.record.id]) for _ in range(5)]
    proof = town.proof(town.acts, [town.record, *steps], *town.both())

    def content(page: bytes) -> bytes:
        text = b64encode(encode_payload(replace(proof, page=sha256(page).digest())))
        return b"".join(text[at : at + 76] + b"\n" for at in range(0, len(text), 76))

    page = PAGE.encode()
    padding = size_bytes - len(page) - len(content(page))
    file = page.replace(BEGIN, BEGIN + content(page + b"x" * padding))
    return {"name": name, "is": "proof", "file": [*_pieces(file), (b"x".hex(), padding)], "file_bytes": size_bytes}


def _visit(name: str, size_bytes: int) -> Case:
    """An answer of that size: its nonce and its tag take 40 bytes."""
    empty = encode({"file": b"", "node": None, "state": "open"})
    file_bytes = size_bytes - 40 - len(empty) - 3  # long bytes begin with 5, empty ones with 2
    text = _pieces(encode({"file": bytes(file_bytes), "node": None, "state": "open"}))
    return {"name": name, "is": "visit", "text": text, "answer_bytes": size_bytes, "file_bytes": file_bytes}


def _stick(name: str, part_bytes: int, exponent: int = 3, place: int = 0) -> Case:
    """A file with one part of that length, and N's box at that place among boxes of zeros."""
    private, key, reader = filler("ephemeral"), filler("key of the file"), signer("N")
    ephemeral, secret = public_of(private), agreed_secret(private, public_of(private_of(reader))) or b""
    pad = derived(secret, b"hamkor/stick/box/1\x00" + NETWORK + ephemeral + reader.public, 48)
    box = bytes(one ^ other for one, other in zip(bytes(15) + bytes([exponent]) + key, pad, strict=True))
    start = _pieces(ephemeral + bytes(48 * place) + box + bytes(48 * (2**exponent - place - 1)))
    text = _pieces(part_bytes.to_bytes(4, "big") + b"\x09" + bytes(part_bytes - 1 + 4))
    return {"name": name, "is": "stick", "start": start, "key": key.hex(), "text": text, "part_bytes": part_bytes}


def _words(name: str, size_bytes: int) -> Case:
    """Plain words of that size: one, with a long name of a newer program."""
    fields: dict[str, object] = {"node": signer("N").public, "serial": 0, "signed": 0, "time_ms": 0}
    fields |= dict.fromkeys(("bodies", "heads", "offers", "took", "wants", "zone"), b"")
    word = encode(fields | {"zone": bytes(size_bytes - 4 - 64 - len(encode(fields)) - 3)})
    signed = word_signature(signer("N"), NETWORK, sha256(word).digest()) + word
    content = _pieces(b"\x00" + len(signed).to_bytes(4, "big") + signed)
    return {"name": name, "is": "words", "content": content, "words_bytes": size_bytes}


def _stick_sizes() -> Iterator[Case]:
    for name, room_mib, file_mib in (
        ("a file of 3.75 GiB is written", 3840, 3840),
        ("the padded size before it", 3839, 3776),
        ("no larger file is written, whatever the room", 3904, 3840),
    ):
        yield {"name": name, "is": "room", "room_bytes": room_mib * _MIB, "file_bytes": file_mib * _MIB}


def bounds() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 4.4.4, 5.1, 6.2, 10.1, 12, 15.1, 16, 19.3, 21."""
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
        " `marked`, and names all entries of ali but those whose seqs are `unnamed`."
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
        *_answers(),
        *_frames(),
        _checkpoint("3,600 heads are one entry", 3600),
        _checkpoint("3,601 heads are two entries", 3600, 1),
        *_bundles(),
        *_records(),
        _proof("a proof of 16 MiB", 16 * _MIB),
        _visit("a visit's answer of 4 MiB and 1 KiB", 4 * _MIB + _KIB),
        _stick("a part of 8 MiB and 64 KiB", 8 * _MIB + 64 * _KIB),
        _stick("the last of 65,536 boxes", 1, 16, 65_535),
        _words("words of 8 MiB", 8 * _MIB),
        *_stick_sizes(),
        *_council_keys(),
    ]
    refused = [
        _checkpoint("3,601 heads in one entry", 3601) | {"reason": "at most 3,600"},
        _proof("a proof of 16 MiB and one byte", 16 * _MIB + 1) | {"reason": "form"},
        _visit("a visit's answer of one byte more", 4 * _MIB + _KIB + 1) | {"reason": "at most 4 MiB and 1 KiB"},
        _stick("a part of one byte more", 8 * _MIB + 64 * _KIB + 1) | {"reason": "at most 8 MiB and 64 KiB"},
        _stick("131,072 boxes", 1, 17) | {"reason": "at most 65,536"},
        _words("words of 8 MiB and one byte", 8 * _MIB + 1) | {"reason": "at most 8 MiB"},
    ]
    return about, valid, refused
