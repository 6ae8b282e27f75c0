#!/usr/bin/env python3
"""Verify the proof of a record. This one file needs only Python 3.11 and PyNaCl, and nothing else of hamkor.

    python verify_proof.py PROOF CHARTER            print the result for a person (the default on a terminal)
    python verify_proof.py --json PROOF CHARTER     print the result as one line of JSON (the default elsewhere)

Both forms have the text that was signed. Compare the page of the proof with it.

PROOF is a file from `hamkor prove`: a page that can be read and printed, with the evidence inside. CHARTER is the
network's founding document, as a file or as the text of an email. The charter is the only thing that you must already
have and trust. Get it from an agency, and compare the network id that this program prints with one that you obtained by
other means. The program uses neither the network nor the clock.

WHAT IS CHECKED, in this order. The numbers and names are those of SPEC.md 16, from which this file was written.
 (0) charter     every founding agency signed the charter
  1  form        the file and the payload in it have exactly the required form
  2  page        the page has the hash that stands beside it; this finds damage, but nobody signs that hash
  3  network     the proof is about the network of this charter
  4  entry       every signed entry is well formed, and each body has the size and hash that were signed
  5  signature   every entry was signed by its author's key, or a later entry that commits to it was (strict Ed25519)
  6  act         starting from the charter, each certificate, revocation and council decision was made by a key that
                 was authorised to make it
  7  standing    every author was certified, every attesting key was certified as a node, and no entry lies after a
                 revocation
  8  sealed      each sealed (encrypted) entry has the readers that the proof names, and opens with the key given for it
  9  record      the entries are the record that is named, and steps on that record; if the text of the first entry
                 was erased, two authorised keys ordered that, and gave a reason
 10  checkpoint  every attestation is a checkpoint whose note is validly signed
 11  path        a Merkle path places every attested entry in the log and the ledger that the checkpoint attests

PROVEN    Nodes of at least as many agencies as the council needs attest that the record existed. Exit status 0.
          This covers only the entries that so many agencies attest. The others are listed apart.
UNPROVEN  All checks pass, but too few agencies attest. Exit status 1.
REFUSED   The check that is named failed. Nothing in the file may be relied on. Exit status 1, or 2 if the file is not
          a proof (`form`) or the charter is invalid (`charter`).

WHAT A PROOF CANNOT SHOW
- That there is nothing else. A later revocation, another branch of a log or a later step may have been left out. An
  audit of the whole ledger shows those.
- The exact time. Each time comes from the clock of whoever wrote the entry. What dates an entry is that agencies
  independent of one another attest it.
- A body that was withheld. Then only its hash is shown.
- That the readers of a sealed entry could open it too. The proof shows the one text that was signed; an audit with a
  reader's key shows the rest.
- Who sat at the keyboard. A signature shows only which key was used.
- That the page is true. Nobody signs the page, and an edited page can pass: rely only on this program's output.
"""

import json
import re
import sys
from base64 import b32decode, b64decode, b64encode
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from hashlib import blake2b, sha256
from itertools import islice, pairwise, product, takewhile
from typing import Any, NamedTuple

from nacl.bindings import crypto_aead_xchacha20poly1305_ietf_decrypt, crypto_sign_open
from nacl.exceptions import BadSignatureError, CryptoError

FILE_BYTES_MAX, CHARTER_BYTES_MAX, BODY_BYTES_MAX, HEADER_BYTES_MAX = 16 << 20, 64 << 10, 256 << 10, 2048
NUMBER_MAX = 2**53 - 1
PLAIN, SEALED, ERASED = 1, 2, 3  # versions of a proof
PADDED_MIN, PADDED_MAX = 256, 252 << 10
MAIL_BYTES_MAX = 2 << 20  # a charter in text form, with the rest of the email around it
BEGIN, END = b'<script type="application/x-hamkor-proof">\n', b"</script>"
NOT_ATTESTED = "SIGNED, BUT NOT ATTESTED: these entries are not proven. They may be void, or may never have been sent."

Cutoff = tuple[int, bytes | None]  # seq and id of the last entry of a log that counts; (0, None) if no entry counts


class Malformed(Exception):  # noqa: N818
    """The bytes do not have the form that SPEC.md requires."""


class Refused(Exception):  # noqa: N818
    """A check failed. The argument is the name of the check."""


def need(holds: object, reason: str) -> None:
    """Raise Refused with `reason`, the name of a check, unless `holds` is true."""
    if not holds:
        raise Refused(reason)


def hashed(*parts: bytes) -> bytes:
    """Return the SHA-256 of the concatenated parts."""
    return sha256(b"".join(parts)).digest()


def signed(key: bytes, signature: bytes, message: bytes) -> bool:
    """Return whether `signature` is `key`'s signature on `message`, by libsodium's strict rule (SPEC.md 3.2)."""
    try:
        crypto_sign_open(signature + message, key)
    except BadSignatureError:
        return False
    return True


# -- canonical msgpack (SPEC.md 2) ------------------------------------------------------------------

SHORT = {  # first byte -> (type, number or size), for values whose first byte says both
    byte: (value_type, byte - base)
    for value_type, low, high, base in (
        ("integer", 0x00, 0x7F, 0),
        ("map", 0x80, 0x8F, 0x80),
        ("array", 0x90, 0x9F, 0x90),
        ("text", 0xA0, 0xBF, 0xA0),
        ("nil", 0xC0, 0xC0, 0xC0),
        ("bool", 0xC2, 0xC3, 0xC2),
        ("integer", 0xE0, 0xFF, 0x100),
    )
    for byte in range(low, high + 1)
}
LONG = {  # first byte -> (type, width of the number or size in bytes, the least value that needs this width)
    0xC4: ("bytes", 1, 0),
    0xC5: ("bytes", 2, 1 << 8),
    0xC6: ("bytes", 4, 1 << 16),
    0xD9: ("text", 1, 32),
    0xDA: ("text", 2, 1 << 8),
    0xDB: ("text", 4, 1 << 16),
    0xDC: ("array", 2, 16),
    0xDE: ("map", 2, 16),
    0xCC: ("integer", 1, 128),
    0xCD: ("integer", 2, 1 << 8),
    0xCE: ("integer", 4, 1 << 16),
    0xCF: ("integer", 8, 1 << 32),
}
# first byte -> (width in bytes, the greatest negative integer that needs this width)
NEGATIVE = {0xD0: (1, -33), 0xD1: (2, -129), 0xD2: (4, -(1 << 15) - 1), 0xD3: (8, -(1 << 31) - 1)}


class Reader:
    """Reads canonical values from the front of `raw`. Every method raises Malformed on anything unexpected.

    Values are read by their expected shape, so hostile bytes cost no more than that shape allows.
    """

    def __init__(self, raw: bytes) -> None:
        self.raw, self.at = raw, 0

    def take(self, size: int) -> bytes:
        """Return the next `size` bytes."""
        start, self.at = self.at, self.at + size
        if self.at > len(self.raw):
            raise Malformed
        return self.raw[start : self.at]

    def head(self) -> tuple[str, int]:
        """Read the start of the next value. Return its type, and its number (integer, nil, bool) or its size."""
        first = self.take(1)[0]
        if first in SHORT:
            return SHORT[first]
        if first in NEGATIVE:
            width, most = NEGATIVE[first]
            value_type, number = "integer", int.from_bytes(self.take(width), "big", signed=True)
            is_valid = number <= most
        elif first in LONG:
            value_type, width, least = LONG[first]
            number = int.from_bytes(self.take(width), "big")
            is_valid = number >= least and (number <= 4096 or value_type not in ("array", "map"))
        else:
            raise Malformed  # a float, an extension type, or an array or map with a 4-byte size
        if not is_valid:
            raise Malformed  # a shorter encoding exists, or there are too many items
        return value_type, number

    def one(self, what: str, least: int = 0, most: int = FILE_BYTES_MAX) -> int:
        """Read the start of a value of the type `what`. Return its number or size, which must be `least` to `most`."""
        actual_type, number = self.head()
        if actual_type != what or not least <= number <= most:
            raise Malformed
        return number

    def items(self, least: int, most: int) -> range:
        """Read the start of an array of `least` to `most` items, and return a range over them.

        The caller reads each.
        """
        return range(self.one("array", least, most))

    def number(self, most: int = NUMBER_MAX) -> int:
        """Read an integer from 0 to `most`."""
        return self.one("integer", 0, most)

    def bytes_of(self, size: int | None = None) -> bytes:
        """Read a byte string. If `size` is given, it must have exactly that size."""
        return self.take(self.one("bytes") if size is None else self.one("bytes", size, size))

    def text_of(self, size: int) -> str:
        """Read the next `size` bytes as UTF-8 text."""
        try:
            return self.take(size).decode()
        except UnicodeDecodeError:
            raise Malformed from None

    def nil(self) -> bool:
        """Skip the next value and return True if it is nil. Otherwise read nothing and return False."""
        is_nil = self.raw[self.at : self.at + 1] == b"\xc0"
        self.at += is_nil
        return is_nil

    def value(self, depth: int = 0) -> Any:
        """Read a value of any type: int, None, bool, bytes, str, list or dict. `depth` is its level of nesting."""
        value_type, number = self.head()
        if value_type == "integer":
            return number
        if value_type == "nil":
            return None
        if value_type == "bool":
            return bool(number)
        if value_type == "bytes":
            return self.take(number)
        if value_type == "text":
            return self.text_of(number)
        if depth == 16:
            raise Malformed
        if value_type == "array":
            return [self.value(depth + 1) for _ in range(number)]
        fields: dict[str, Any] = {}
        previous_name = ""
        for _ in range(number):
            name = self.text_of(self.one("text"))
            if fields and name <= previous_name:  # the order of code points equals the order of UTF-8 bytes
                raise Malformed
            fields[name], previous_name = self.value(depth + 1), name
        return fields

    def end(self) -> None:
        """Check that all the bytes have been read."""
        if self.at != len(self.raw):
            raise Malformed


def decode(raw: bytes) -> Any:
    """Decode `raw`, which must be exactly one canonical value. Raises Malformed."""
    reader = Reader(raw)
    value = reader.value()
    reader.end()
    return value


# -- the shapes of values (SPEC.md 4.1, 4.3, 9.1, 2.2, 13.2) ------------------------------------------

Rule = Callable[[Any], bool]
# control characters, and those that can reverse the direction of text
HIDDEN = re.compile("[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]")


def is_text(value: Any, least: int = 1, most: int = 200) -> bool:
    """Return whether the value is text of `least` to `most` bytes, without hidden characters."""
    return type(value) is str and least <= len(value.encode()) <= most and HIDDEN.search(value) is None


def like(pattern: str) -> Rule:
    """Return a rule that accepts text of which the whole matches the regular expression `pattern`."""
    return lambda value: type(value) is str and re.fullmatch(pattern, value) is not None


def sized(size: int) -> Rule:
    """Return a rule that accepts byte strings of exactly `size` bytes."""
    return lambda value: type(value) is bytes and len(value) == size


def between(least: int, most: int) -> Rule:
    """Return a rule that accepts integers from `least` to `most`, inclusive."""
    return lambda value: type(value) is int and least <= value <= most


def is_ascending(values: list[Any]) -> bool:
    """Return whether the values ascend strictly, so that none repeats."""
    return all(value < next_value for value, next_value in pairwise(values))


def many(rule: Rule, most: int, *, ascending: bool = True) -> Rule:
    """Return a rule that accepts arrays of at most `most` items that follow `rule`, by default strictly ascending."""

    def accepts(value: Any) -> bool:
        if type(value) is not list or len(value) > most:
            return False
        return all(map(rule, value)) and (not ascending or is_ascending(value))

    return accepts


def anything(_: Any) -> bool:
    """Accept any value. This is the rule for fields that are checked elsewhere."""
    return True


def fits(value: Any, shape: dict[str, Rule]) -> bool:
    """Return whether `value` is a map with exactly the fields of `shape`, each of which follows its rule."""
    return type(value) is dict and value.keys() == shape.keys() and all(shape[name](value[name]) for name in shape)


def is_cutoff(seq: Any, entry_id: Any) -> bool:
    """Return whether these are a valid seq and id for the last entry that counts, or 0 and nil for "none counts"."""
    return between(0, 0)(seq) if entry_id is None else is_number(seq) and is_id(entry_id)


def is_row(value: Any) -> bool:
    """Return whether `value` is [key, seq, id]: a key and the cutoff of its log."""
    return type(value) is list and len(value) == 3 and is_id(value[0]) and is_cutoff(*value[1:])


is_id, is_number, is_code = sized(32), between(0, NUMBER_MAX), like("[a-z0-9-]{1,24}")
is_word = like("[a-z][a-z0-9_]{0,23}")
AGENCY: dict[str, Rule] = {"key": is_id, "name": is_code, "title": is_text}
CHARTER: dict[str, Rule] = {
    "agencies": many(lambda agency: fits(agency, AGENCY), 64, ascending=False),
    "founded_ms": is_number,
    "network": is_text,
    "nonce": sized(16),
    "threshold": between(1, 64),
    "version": between(1, 1),
}
CHANGES: dict[str, Rule] = {
    "admit": lambda terms: fits(terms, AGENCY),
    "rekey": lambda terms: (
        fits(terms, {"id": anything, "key": is_id, "name": is_code, "seq": anything})
        and is_cutoff(terms["seq"], terms["id"])
    ),
    "remove": lambda terms: (
        fits(terms, {"cutoffs": many(is_row, 4096, ascending=False), "name": is_code})
        and is_ascending([row[0] for row in terms["cutoffs"]])
    ),
    "threshold": between(1, 64),
}
ACTS: dict[str, dict[str, Rule]] = {
    "certify": {
        "agency": is_code,
        "consent": lambda value: value is None or sized(64)(value),
        "name": is_text,
        "rank": like("admin|node|officer"),
        "roles": many(like("admin|auditor|coordinator|officer"), 8),
        "subject": is_id,
        "unit": lambda value: value == "" or is_code(value),
    },
    "unit": {"regions": many(like("[A-Z]{2}-[A-Z0-9]{1,3}"), 64), "title": is_text, "unit": is_code},
    "revoke": {"id": anything, "reason": lambda value: is_text(value, 0, 2000), "seq": anything, "subject": is_id},
    "propose": {"change": lambda value: type(value) is dict and len(value) == 1 and is_change(*value.items())},
    "approve": {"proposal": is_id},
}
RECORD: dict[str, Rule] = {"fields": lambda value: type(value) is dict, "type": is_word}
STEP: dict[str, Rule] = {"fields": RECORD["fields"], "record": is_id, "step": is_word}
ERASURE: dict[str, Rule] = {
    "entries": lambda value: value != [] and many(is_id, 4096)(value),
    "ground": like("court|expired|person|unfounded"),
    "reason": lambda value: is_text(value, 1, 2000),
}
CHECKPOINT: dict[str, Rule] = {
    "entries": is_number,
    "full": lambda value: type(value) is bool,
    "heads": lambda value: type(value) is bytes,
    "logs": is_number,
    "note": sized(64),
    "rest": between(0, 0),
    "root": is_id,
}


def is_reader(value: Any) -> bool:
    """Return whether `value` is [agency, unit, name], which names a whole agency, one of its units, or a person."""
    if type(value) is not list or len(value) != 3 or not is_id(value[0]):
        return False
    return (value[1] == "" or is_code(value[1])) and is_text(value[2], 0) and "" in value[1:]


DEFINITION: dict[str, Rule] = {
    "nonce": lambda value: value == b"" or sized(16)(value),
    "owner": lambda value: value is None or is_id(value),
    "readers": lambda value: value != [] and many(is_reader, 256)(value),
}


def is_change(change: tuple[str, Any]) -> bool:
    """Return whether (name, terms) is a well-formed change that can be proposed to the council."""
    return change[0] in CHANGES and CHANGES[change[0]](change[1])


def is_act(value: Any) -> bool:
    """Return whether `value` is a well-formed act of SPEC.md 4.3."""
    shape = ACTS.get(str(value.get("act"))) if type(value) is dict else None
    if shape is None or not fits(value, {"act": like("[a-z]+"), **shape}):
        return False
    return value["act"] != "revoke" or is_cutoff(value["seq"], value["id"])


# -- the charter (SPEC.md 4.1) ------------------------------------------------------------------------


class Charter(NamedTuple):
    """The verified charter: the network's id and name, the council's threshold, and the founding agencies."""

    network: bytes
    name: str
    threshold: int
    roots: dict[str, bytes]  # the root key of each agency, by name


def from_mail(raw: bytes, kind: str = "CHARTER") -> bytes:
    """Extract the charter file from its text form (SPEC.md 19.1). Input without a text form is returned unchanged.

    The text may contain the charter several times. Raises Refused unless it has exactly one distinct intact copy.
    """
    if raw.startswith(b"hamkor "):
        return raw
    encoding = "utf-16" if raw[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8"
    text = raw.decode(encoding, "replace").replace("\0", "")
    text = re.sub("=\r?\n", "", text)  # the line breaks of quoted-printable email,
    text = re.sub("=[0-9A-F]{2}", " ", text)  # and its escaped characters
    separator = r"[\W_]{1,40}"
    _, *blocks = re.split(rf"(?i)BEGIN{separator}HAMKOR{separator}{kind}(?![^\W_])", text)
    files = set()
    for block in blocks:
        inside, *after_end = re.split(rf"(?i)END{separator}HAMKOR{separator}{kind}(?![^\W_])", block)
        unquoted = re.sub("(?m)^.*>", "", inside)
        letters = "".join(filter(str.isalnum, unquoted)).upper()
        is_base32 = re.fullmatch("[A-Z2-7]*", letters) and len(letters) % 8 not in (1, 3, 6)
        if after_end and is_base32:
            decoded = b32decode(letters + "=" * (-len(letters) % 8))
            content, checksum = decoded[:-5], decoded[-5:]
            if hashed(content)[:5] == checksum:
                files.add(content)
    need(len(files) == 1 or not blocks, "charter")  # a damaged copy next to an intact one is ignored
    return files.pop() if files else raw


def read_charter(raw: bytes) -> Charter:
    """Parse and verify a charter file. Raises Refused unless every agency in it has signed it."""
    first_line = b"hamkor charter 1\n"
    need(len(raw) <= CHARTER_BYTES_MAX and raw.startswith(first_line), "charter")
    try:
        value = decode(raw[len(first_line) :])
    except Malformed:
        raise Refused("charter") from None
    need(fits(value, {"charter": lambda fields: fits(fields, CHARTER), "signatures": anything}), "charter")
    charter, signatures = value["charter"], value["signatures"]
    names = [agency["name"] for agency in charter["agencies"]]
    roots = {agency["name"]: agency["key"] for agency in charter["agencies"]}
    need(is_ascending(names) and len(set(roots.values())) == len(names) >= charter["threshold"], "charter")
    need(fits(signatures, dict.fromkeys(names, sized(64))), "charter")
    reader = Reader(raw)  # find the exact bytes that were signed: they follow the start of the map and the field's name
    reader.at = start = len(first_line + b"\x82\xa7charter")
    reader.value()
    signed_bytes = raw[start : reader.at]
    need(all(signed(roots[name], signatures[name], b"hamkor/charter/1\0" + signed_bytes) for name in names), "charter")
    return Charter(hashed(signed_bytes), charter["network"], charter["threshold"], roots)


# -- the file (SPEC.md 16, check 1) ------------------------------------------------------------------


class Header(NamedTuple):
    """The fields that an author signed, as far as a proof needs them (SPEC.md 3.1)."""

    key: bytes
    seq: int
    prev: bytes | None
    refs: list[bytes]
    kind: str
    body_size: int
    body_hash: bytes
    time_ms: int
    space: bytes | None = None


@dataclass
class Item:
    """An entry in a proof, with the headers that follow it in its log up to one that is validly signed."""

    raw: bytes  # the header
    signature: bytes
    body: bytes | None
    rest: list[tuple[bytes, bytes]]  # the header and signature of each following entry
    id: bytes
    # for a sealed entry: the key of its body, and the definition of its readers
    seal: tuple[bytes, bytes] | None = None
    header: Header = field(init=False)  # the parsed header; check 4 sets it


class Path(NamedTuple):
    """The Merkle paths from an entry to the root of its log, and from that log to the root of the ledger."""

    entry: int
    size: int
    in_log: list[bytes]
    leaf: int
    in_ledger: list[bytes]


class Proof(NamedTuple):
    """The payload of a proof file."""

    acts: list[Item]
    attestations: list[tuple[Item, list[Path]]]
    entries: list[Item]
    network: bytes
    page: bytes
    record: bytes
    version: int

    def items(self) -> list[Item]:
        """Return all signed entries, in the order in which they are checked."""
        return [*self.acts, *self.entries, *(item for item, _ in self.attestations)]


def read_file(raw: bytes) -> tuple[Proof, bytes]:
    """Check 1: parse a proof file, and return its payload and the hash of its page. Raises Malformed."""
    start = raw.find(BEGIN) + len(BEGIN)
    stop = raw.find(END, start)
    if len(raw) > FILE_BYTES_MAX or raw.count(BEGIN) != 1 or stop < 0:
        raise Malformed
    try:
        raw.decode()
        payload = b64decode(raw[start:stop].replace(b"\n", b""), validate=True)
    except ValueError:
        raise Malformed from None
    reencoded = b64encode(payload)
    if raw[start:stop] != b"".join(reencoded[offset : offset + 76] + b"\n" for offset in range(0, len(reencoded), 76)):
        raise Malformed  # wrong line lengths, missing padding, or unused bits that are not zero
    return read_payload(Reader(payload)), hashed(raw[:start], raw[stop:])


def read_payload(reader: Reader) -> Proof:
    """Read the whole payload: a map whose names are in ascending order. Raises Malformed."""
    sealed = reader.raw.endswith(bytes([SEALED]))  # the version is the last byte
    field_readers: dict[str, Callable[[], Any]] = {
        "acts": lambda: [read_item(reader) for _ in reader.items(0, 4096)],
        "attestations": lambda: [read_attestation(reader) for _ in reader.items(0, 256)],
        "entries": lambda: [read_entry(reader) if sealed else read_item(reader) for _ in reader.items(1, 4096)],
        "network": lambda: reader.bytes_of(32),
        "page": lambda: reader.bytes_of(32),
        "record": lambda: reader.bytes_of(32),
        "version": lambda: reader.one("integer", PLAIN, ERASED),
    }
    fields: dict[str, Any] = {}
    reader.one("map", len(field_readers), len(field_readers))
    for name, read_field in field_readers.items():
        if reader.text_of(reader.one("text")) != name:
            raise Malformed
        fields[name] = read_field()
    reader.end()
    proof = Proof(**fields)
    if proof.version == ERASED and proof.entries[0].body is not None:
        raise Malformed
    if any(path.entry >= len(proof.entries) for _, paths in proof.attestations for path in paths):
        raise Malformed
    if not is_ascending([step.id for step in proof.entries[1:]]) or sealed != any(
        entry.seal for entry in proof.entries
    ):
        raise Malformed
    return proof


def read_item(reader: Reader, *, counted: bool = False) -> Item:
    """Read [header, signature, body, [[header, signature], ...]].

    If `counted` is set, the caller has already read the start of the array.
    """
    if not counted:
        reader.items(4, 4)
    raw, signature = reader.bytes_of(), reader.bytes_of(64)
    body = None if reader.nil() else reader.bytes_of()
    rest = []
    for _ in reader.items(0, 127):
        reader.items(2, 2)
        rest.append((reader.bytes_of(), reader.bytes_of(64)))
    return Item(raw, signature, body, rest, hashed(b"\0", raw, signature))


def read_entry(reader: Reader) -> Item:
    """Read an entry of a version 2 proof: [header, signature, body, rest, seal].

    The seal is nil or [key, definition].
    """
    reader.items(5, 5)
    item = read_item(reader, counted=True)
    if not reader.nil():
        reader.items(2, 2)
        item.seal = reader.bytes_of(32), reader.bytes_of()
    return item


def read_attestation(reader: Reader) -> tuple[Item, list[Path]]:
    """Read a checkpoint and its paths: [item, [[entry, size, [hash, ...], leaf, [hash, ...]], ...]]."""
    reader.items(2, 2)
    item, paths = read_item(reader), []
    for _ in reader.items(1, 4096):
        reader.items(5, 5)
        entry, size, in_log = reader.number(), reader.number(), read_hashes(reader)
        paths.append(Path(entry, size, in_log, reader.number(), read_hashes(reader)))
    if not is_ascending([path.entry for path in paths]):
        raise Malformed
    return item, paths


def read_hashes(reader: Reader) -> list[bytes]:
    """Read an array of at most 64 hashes."""
    return [reader.bytes_of(32) for _ in reader.items(0, 64)]


# -- entries (SPEC.md 3; checks 4 and 5) --------------------------------------------------------------


def read_header(raw: bytes) -> Header:
    """Parse a header by the rules of SPEC.md 3.1. Raises Malformed."""
    reader = Reader(raw)
    reader.items(10, 10)
    reader.one("integer", 1, 1)
    key, seq = reader.bytes_of(32), reader.number()
    prev = None if reader.nil() else reader.bytes_of(32)
    refs = [reader.bytes_of(32) for _ in reader.items(0, 32)]
    kind = reader.text_of(reader.one("text"))
    space = None if reader.nil() else reader.bytes_of(32)
    size, body_hash = reader.number(BODY_BYTES_MAX), reader.bytes_of(32)
    header = Header(key, seq, prev, refs, kind, size, body_hash, reader.number(), space)
    reader.end()
    if len(raw) > HEADER_BYTES_MAX or (prev is None) != (seq == 0) or not is_code(kind) or not is_ascending(refs):
        raise Malformed
    return header


def check_item(item: Item) -> None:
    """Check 4: the item's header, its body and the chain of headers after it. Sets `item.header`. Raises Malformed."""
    header = item.header = read_header(item.raw)
    if item.body is not None and (len(item.body), hashed(item.body)) != (header.body_size, header.body_hash):
        raise Malformed
    previous_id = item.id
    for seq, (raw, signature) in enumerate(item.rest, header.seq + 1):
        successor = read_header(raw)
        if (successor.key, successor.seq, successor.prev) != (header.key, seq, previous_id):
            raise Malformed
        previous_id = hashed(b"\0", raw, signature)


def is_signed(item: Item, network: bytes) -> bool:
    """Check 5: return whether the author signed the last header in `rest`, or the item itself if there is none."""
    raw, signature = item.rest[-1] if item.rest else (item.raw, item.signature)
    return signed(item.header.key, signature, b"hamkor/entry/1\0" + network + raw)


def body_of(item: Item, shape: dict[str, Rule] | None = None) -> dict[str, Any]:
    """Return the map in an entry's body; {} if the body is missing or malformed, or a field of `shape` is.

    Fields that `shape` does not name are allowed.
    """
    try:
        fields = decode(item.body or b"")
    except Malformed:
        return {}
    if type(fields) is not dict:
        return {}
    for name, rule in (shape or {}).items():
        if name not in fields or not rule(fields[name]):
            return {}
    return fields


# -- authority (SPEC.md 16, acts in a proof; checks 6 and 7) ----------------------------------------


@dataclass
class Proposal:
    """A change proposed to the council, and the agencies that have voted for it."""

    what: str
    terms: Any
    yes: set[str] = field(default_factory=set)
    passed: bool = False


class Authority:
    """Tracks which keys are authorised for which agency. It starts from the charter, and each act updates it."""

    def __init__(self, charter: Charter) -> None:
        self.threshold = charter.threshold
        self.members = dict(charter.roots)  # the root key of each current member of the council
        # the agency of every key that was ever a root key
        self.roots = {key: name for name, key in charter.roots.items()}
        self.certified: dict[bytes, dict[str, Any]] = {}  # the certificate of each key
        # the last entry that counts, for each key that was revoked, replaced or removed
        self.cutoffs: dict[bytes, Cutoff] = {}
        self.proposals: dict[bytes, Proposal] = {}
        self.read: set[bytes] = set()
        self.first = {key: key for key in self.roots}  # each key -> the first root key of its agency
        # (key, agency's name) -> that agency's first root key, for the keys that a removal names
        self.removed: dict[tuple[bytes, str | None], bytes] = {}

    def take(self, item: Item) -> None:
        """Check 6: check that the next act is well formed and authorised, and apply it. Raises Refused."""
        act, key = body_of(item), item.header.key
        need(item.header.kind == "act" and item.header.space is None, "act")
        need(is_act(act) and item.id not in self.read, "act")
        self.read.add(item.id)
        subject = act.get("subject", b"")
        match act["act"]:
            case "certify":
                need(self._may_certify(key, act["agency"], act["rank"]), "act")
                need(subject not in self.certified and subject not in self.roots, "act")
                self.certified[subject], self.first[subject] = act, self.first[key]
            case "unit":
                need(any(self._may_certify(key, agency, "officer") for agency in self.members), "act")
            case "revoke":
                need(subject in self.certified, "act")
                need(self._may_certify(key, self.certified[subject]["agency"], self.certified[subject]["rank"]), "act")
                self._add_cutoff(subject, (act["seq"], act["id"]))
            case "propose":
                ((change_name, terms),) = act["change"].items()
                self.proposals[item.id] = Proposal(change_name, terms)
                self._record_vote(key, self.proposals[item.id])
            case _:  # approve
                need(act["proposal"] in self.proposals, "act")
                self._record_vote(key, self.proposals[act["proposal"]])

    def _may_certify(self, key: bytes, agency: str, rank: str) -> bool:
        """Return whether `key` may certify or revoke keys of that rank for that agency."""
        certificate = self.certified.get(key, {})
        by_admin = rank != "admin" and (certificate.get("agency"), certificate.get("rank")) == (agency, "admin")
        return agency in self.members and (self.members[agency] == key or by_admin)

    def _record_vote(self, key: bytes, proposal: Proposal) -> None:
        """Count the vote of the root key `key`, and apply the proposal once it passes.

        The agency that is to be removed or given a new key has no vote on that. Raises Refused if `key` is not the root
        key of a current member.
        """
        name, terms = self.roots.get(key, ""), proposal.terms
        need(self.members.get(name) == key, "act")
        proposal.yes.add(name)
        affected_agency = terms["name"] if proposal.what in ("rekey", "remove") else None
        voters = [agency for agency in proposal.yes if agency in self.members and agency != affected_agency]
        if not proposal.passed and len(voters) >= self.threshold and self._is_applicable(proposal.what, terms):
            proposal.passed = True
            self._apply_change(proposal.what, terms)

    def _is_applicable(self, change_name: str, terms: Any) -> bool:
        """Return whether a change can be applied to the council as it is now (the table in SPEC.md 4.4.1)."""
        member_count = len(self.members)
        if change_name == "threshold":
            return bool(terms <= member_count)
        is_member = terms["name"] in self.members
        if change_name == "remove":
            return is_member and member_count > self.threshold
        if terms["key"] in self.roots:  # a root key is never used twice
            return False
        if change_name == "rekey":
            return is_member
        return not is_member and member_count < 64

    def _apply_change(self, change_name: str, terms: Any) -> None:
        """Apply a change that the council has passed: "threshold", "admit", "rekey" or "remove"."""
        if change_name == "threshold":
            self.threshold = terms
        if change_name == "rekey":
            self._add_cutoff(self.members[terms["name"]], (terms["seq"], terms["id"]))
        if change_name == "remove":
            cutoffs = {key: (seq, entry_id) for key, seq, entry_id in terms["cutoffs"]}
            first_root = self.first[self.members[terms["name"]]]
            self.removed = {(key, terms["name"]): first_root for key in cutoffs} | self.removed
            agency_keys = [key for key, act in self.certified.items() if act["agency"] == terms["name"]]
            for key in (self.members.pop(terms["name"]), *agency_keys):
                self._add_cutoff(key, cutoffs.get(key, (0, None)))
        if change_name in ("admit", "rekey"):
            self.first[terms["key"]] = (
                self.first[self.members[terms["name"]]] if change_name == "rekey" else terms["key"]
            )
            self.members[terms["name"]] = terms["key"]
            self.roots[terms["key"]] = terms["name"]

    def _add_cutoff(self, key: bytes, cutoff: Cutoff) -> None:
        """Add a cutoff to a key's log. If it has one already, the lower one applies (SPEC.md 4.4.3)."""
        candidates = cutoff, self.cutoffs.get(key, cutoff)
        self.cutoffs[key] = min(
            candidates, key=lambda candidate: (candidate[1] is not None, candidate[0], candidate[1] or b"")
        )

    def counts(self, item: Item) -> bool:
        """Return whether the entry counts: its log has no cutoff, or the entry is at or before the cutoff."""
        if item.header.key not in self.cutoffs:
            return True
        (last_seq, last_id), seq = self.cutoffs[item.header.key], item.header.seq
        return last_id is not None and (seq < last_seq or (seq == last_seq and item.id == last_id))

    def agency(self, key: bytes) -> str | None:
        """Return the name of the agency that a key belongs or belonged to, or None if the key is unknown."""
        return self.roots.get(key) or self.certified.get(key, {}).get("agency")


def check_standing(proof: Proof, authority: Authority) -> None:
    """Check 7: no entry lies after a cutoff, every author is known, and only nodes attest. Raises Refused."""
    need(all(authority.counts(item) for item in proof.items()), "standing")
    need(all(authority.agency(entry.header.key) for entry in proof.entries), "standing")
    nodes = [authority.certified.get(item.header.key, {}) for item, _ in proof.attestations]
    need(all(certificate.get("rank") == "node" for certificate in nodes), "standing")


# -- sealed entries (SPEC.md 13.4; check 8) ---------------------------------------------------------


def unsealed(item: Item, network: bytes) -> Item:
    """Check 8: decrypt a sealed entry, and return it as if it had been written unencrypted. Raises Refused.

    An entry without a seal is returned unchanged.
    """
    if item.seal is None:
        return item
    header, body, (key, definition) = item.header, item.body or b"", item.seal
    need(header.kind == "sealed" and header.space is not None, "sealed")
    need(hashed(b"hamkor/space/1\0", network, definition) == header.space, "sealed")
    context = b"hamkor/body/1\0" + network + header.key + (header.space or b"")
    version, nonce, commitment, ciphertext = body[:1], body[17:41], body[41:73], body[73:]
    need(version == b"\x01" and PADDED_MIN <= len(ciphertext) - 16 <= PADDED_MAX, "sealed")
    need(commitment == blake2b(b"hamkor/commitment/1", key=key, digest_size=32).digest(), "sealed")
    try:
        text = crypto_aead_xchacha20poly1305_ietf_decrypt(ciphertext, context, nonce, key)
        unpadded = text.rstrip(b"\0")  # the content, followed by the end mark 0x80
        content, readers = decode(unpadded[:-1]), decode(definition)
    except (CryptoError, Malformed):
        raise Refused("sealed") from None
    need(unpadded.endswith(b"\x80") and len(text) == padded(len(unpadded)) and fits(readers, DEFINITION), "sealed")
    need(type(content) is list and len(content) == 3 and type(content[2]) is bytes, "sealed")
    kind, refs, plain_body = content
    need(kind in ("record", "step") and many(is_id, 32)(refs), "sealed")
    decrypted = replace(item, body=plain_body)
    decrypted.header = header._replace(kind=kind, refs=refs, space=None)
    return decrypted


def padded(size: int) -> int:
    """Return the size to which a sealed text of `size` bytes is padded: at least 256, then by the Padmé scheme."""
    exponent = size.bit_length() - 1
    unit = 1 << max(0, exponent - exponent.bit_length())
    return max(PADDED_MIN, -(-size // unit) * unit)


# -- what is attested (checks 9 to 11) ----------------------------------------------------------------


def check_record(proof: Proof) -> None:
    """Check 9: the first entry creates the record that is named, and the others are steps on it. Raises Refused."""
    first, *steps = proof.entries
    need(first.id == proof.record and first.header.kind == "record" and body_of(first, RECORD), "record")
    check_steps(proof.record, steps)


def check_steps(record: bytes, steps: list[Item]) -> None:
    """Check that each of `steps` is a step on the record with the id `record`. Raises Refused."""
    for step in steps:
        need(step.header.kind == "step" and record in step.header.refs, "record")
        need(step.body is None or body_of(step, STEP).get("record") == record, "record")


def check_erased(proof: Proof, authority: Authority) -> None:
    """Check 9 for version 3: at least two authorised keys erased the first entry's text. Raises Refused.

    The entries that are not erasures must be steps on it.
    """
    first, *others = proof.entries
    erasures = [entry for entry in others if is_erasure(entry)]
    need(first.id == proof.record and first.header.kind in ("record", "sealed", "step"), "record")
    need(all(erases(entry, first, authority) for entry in erasures), "record")
    need(len({entry.header.key for entry in erasures}) > 1, "record")
    check_steps(proof.record, [entry for entry in others if not is_erasure(entry)])


def erases(item: Item, first: Item, authority: Authority) -> bool:
    """Return whether `item` is an erasure of `first` by a key that may order it (SPEC.md 14).

    That is a root key, an admin or a coordinator of the agency that owns the text.
    """
    body, key = body_of(item), item.header.key
    certificate = authority.certified.get(key, {})
    may_erase = key in authority.roots or certificate.get("rank") == "admin"
    may_erase = may_erase or (certificate.get("rank") == "officer" and "coordinator" in certificate["roles"])
    author = first.header.key
    owner = authority.removed.get((author, authority.agency(author)), authority.first[author])
    is_authorised = may_erase and authority.first[key] == owner
    return bool(is_authorised and item.header.space is None and fits(body, ERASURE) and first.id in body["entries"])


def read_checkpoint(item: Item, network: bytes) -> dict[str, Any]:
    """Check 10: return the body of a checkpoint, if it is well formed and its note is signed (SPEC.md 15.1).

    Raises Refused otherwise.
    """
    body = body_of(item)
    need(item.header.kind == "checkpoint" and item.header.space is None, "checkpoint")
    need(fits(body, CHECKPOINT), "checkpoint")
    heads = [body["heads"][offset : offset + 72] for offset in range(0, len(body["heads"]), 72)]  # key, u64 size, id
    need(len(heads) <= 3600 and is_ascending([head[:32] for head in heads]), "checkpoint")
    for head in heads:
        size = int.from_bytes(head[32:40], "big")
        need(len(head) == 72 and size <= NUMBER_MAX and (size == 0) == (head[40:] == bytes(32)), "checkpoint")
    root = b64encode(body["root"]).decode()
    note = f"hamkor/{network.hex()}\n{body['logs']}\n{root}\nentries {body['entries']}\n"
    need(signed(item.header.key, body["note"], note.encode()), "checkpoint")
    return body


def root_over(leaf: bytes, index: int, size: int, path: list[bytes]) -> bytes | None:
    """Return the Merkle root that `path` leads to from `leaf`, at `index` in a tree of `size` leaves.

    Returns None if the path does not fit such a tree. Source: RFC 9162 2.1.3.2.
    """
    if index >= size:
        return None
    position, last, root = index, size - 1, leaf
    for sibling in path:
        if last == 0:
            return None
        if position & 1 or position == last:
            root = hashed(b"\x01", sibling, root)
            while not position & 1 and position:
                position, last = position >> 1, last >> 1
        else:
            root = hashed(b"\x01", root, sibling)
        position, last = position >> 1, last >> 1
    return root if last == 0 else None


def is_attested(entry: Item, path: Path, checkpoint: dict[str, Any]) -> bool:
    """Check 11: return whether the path leads from the entry, through its log's root, to the checkpoint's root."""
    log_root = root_over(entry.id, entry.header.seq, path.size, path.in_log)
    if log_root is None:
        return False
    leaf = hashed(b"\0", entry.header.key, path.size.to_bytes(8, "big"), log_root)
    return bool(root_over(leaf, path.leaf, checkpoint["logs"], path.in_ledger) == checkpoint["root"])


# -- the verdict --------------------------------------------------------------------------------------


class Shown(NamedTuple):
    """The facts established by a proof that was not refused."""

    charter: Charter
    proof: Proof
    authority: Authority
    # for each entry: the agencies that attest it, and the earliest time that each claims
    attested: list[dict[str, int]]

    def proven(self) -> bool:
        """Return whether enough agencies attest the creation of the record."""
        return len(self.attested[0]) >= self.authority.threshold

    def attested_ids(self) -> set[bytes]:
        """Return the ids of the entries that enough agencies attest."""
        entries = zip(self.proof.entries, self.attested, strict=True)
        return {entry.id for entry, agencies in entries if len(agencies) >= self.authority.threshold}


def examine(raw: bytes, charter_raw: bytes) -> Shown:
    """Run all checks on a proof file and a charter file, and return what the proof shows. Raises Refused.

    Cost: about 60 us for each signature, and 20 us for each header in `rest`.
    """
    charter = read_charter(charter_raw)
    try:
        proof, page = read_file(raw)  # 1
    except Malformed:
        raise Refused("form") from None
    need(proof.page == page, "page")  # 2
    need(proof.network == charter.network, "network")  # 3
    try:
        for item in proof.items():  # 4
            check_item(item)
    except Malformed:
        raise Refused("entry") from None
    need(all(is_signed(item, charter.network) for item in proof.items()), "signature")  # 5
    authority = Authority(charter)
    for act in proof.acts:  # 6
        authority.take(act)
    check_standing(proof, authority)  # 7
    proof = proof._replace(entries=[unsealed(item, charter.network) for item in proof.entries])  # 8
    if proof.version == ERASED:  # 9
        check_erased(proof, authority)
    else:
        check_record(proof)
    checkpoints = [read_checkpoint(item, charter.network) for item, _ in proof.attestations]  # 10
    attested: list[dict[str, int]] = [{} for _ in proof.entries]
    for (item, paths), checkpoint in zip(proof.attestations, checkpoints, strict=True):  # 11
        name, time_ms = authority.certified[item.header.key]["agency"], item.header.time_ms
        for path in paths:
            need(is_attested(proof.entries[path.entry], path, checkpoint), "path")
            if name in authority.members:
                attested[path.entry][name] = min(time_ms, attested[path.entry].get(name, time_ms))
    return Shown(charter, proof, authority, attested)


def check(proof: bytes, charter: bytes) -> dict[str, Any]:
    """Return the verdict on a proof file, given a charter file, as the map that `--json` prints. Never raises."""
    try:
        return as_json(examine(proof, charter))
    except Refused as refused:
        return {"verdict": "refused", "reason": str(refused)}


def as_json(shown: Shown) -> dict[str, Any]:
    """Return the result of a proof that was not refused, as the map that `--json` prints."""
    entries = []
    for entry, attested in zip(shown.proof.entries, shown.attested, strict=True):
        fields: dict[str, Any] = {
            "id": entry.id.hex(),
            "author": entry.header.key.hex(),
            "agency": shown.authority.agency(entry.header.key),
            "agencies": sorted(attested),
        }
        if entry.seal:
            fields["sealed"] = True
        if is_erasure(entry):
            body = body_of(entry)
            fields["ground"], fields["reason"] = body["ground"], body["reason"]
        entries.append(fields)
    verdict: dict[str, Any] = {
        "verdict": "proven" if shown.proven() else "unproven",
        "reason": None if shown.proven() else "threshold",
        "network": shown.charter.network.hex(),
        "record": shown.proof.record.hex(),
        "threshold": shown.authority.threshold,
        "entries": entries,
    }
    if shown.proof.version == ERASED:
        verdict["erased"] = True
    return verdict


def is_erasure(entry: Item) -> bool:
    """Return whether an entry is an erasure: an order to erase a text, with the reason."""
    return entry.header.kind == "erasure"


# -- what the record says (SPEC.md 10.1 and 16) -------------------------------------------------------


class Said(NamedTuple):
    """The creation of the record, or a step on it whose text is known."""

    item: Item
    step: str  # "" for the creation
    fields: dict[str, Any]
    time_ms: int
    saw: dict[bytes, int]  # up to which seq its writer had read each log


def read_said(entry: Item) -> Said | None:
    """Return what a record or a step says, or None if its text is not in the proof."""
    header, body = entry.header, body_of(entry) or rebuilt_end(entry)
    if "fields" not in body:
        return None
    time_ms = min(header.time_ms, body["time_ms"]) if is_number(body.get("time_ms")) else header.time_ms
    pairs, saw = body.get("saw"), {header.key: header.seq - 1}
    if many(is_position, 256, ascending=False)(pairs) and is_ascending([key for key, _ in body["saw"]]):
        saw = {key: min(seq, header.seq - 1) if key == header.key else seq for key, seq in body["saw"]}
    return Said(entry, body["step"] if header.kind == "step" else "", body["fields"], time_ms, saw)


def is_position(value: Any) -> bool:
    """Return whether `value` is [key, seq]."""
    return type(value) is list and len(value) == 2 and is_id(value[0]) and is_number(value[1])


def rebuilt_end(entry: Item) -> dict[str, Any]:
    """Return the body of a plain step that ends an alert, from its header alone (SPEC.md 11.2); {} for any other."""
    header = entry.header
    refs = header.refs if header.kind == "step" and header.space is None else []
    times = [int.from_bytes(ref, "big") for ref in refs if ref.startswith(bytes(24))][:1]
    for record, cause in product(refs, (b"\xa9cancelled", b"\xa8replaced")):
        rest = b"\xa6fields\x81\xa5cause" + cause + b"\xa6record\xc4\x20" + record + b"\xa4step\xa3end"
        body = b"\x83" + rest
        if times and times[0] <= NUMBER_MAX:
            body = b"\x84" + rest + b"\xa7time_ms" + encode_number(times[0])
        if hashed(body) == header.body_hash:
            return dict(decode(body))
    return {}


def encode_number(number: int) -> bytes:
    """Return the canonical encoding of an integer that is not negative."""
    for first in (0xCF, 0xCE, 0xCD, 0xCC):
        _, width, least = LONG[first]
        if number >= least:
            return bytes([first]) + number.to_bytes(width, "big")
    return bytes([number])


def list_changes(shown: Shown, said: Said) -> dict[str | None, Any]:
    """Return the fields that an entry sets. The name None is for the retraction. A proposal sets nothing."""
    first, item, fields = shown.proof.entries[0], said.item, said.fields
    if item is first:
        named = {
            name: value for name, value in fields.items() if name not in ("tags", "links") or type(value) is not list
        }
        return {name: value for name, value in named.items() if value is not None}
    is_own = shown.authority.agency(item.header.key) == shown.authority.agency(first.header.key)
    if not is_own or (item.seal and item.seal[1]) != (first.seal and first.seal[1]):  # or sealed for other readers
        return {}
    if said.step == "retract":
        return {None: fields.get("undo") is not True}
    acts = body_of(item).get("acts")
    named_ids = [ref.hex() for ref in item.header.refs if type(acts) is not list or ref not in acts]
    is_accepted = said.step == "accept" and str(fields.get("proposal")).lower() in named_ids
    if (said.step == "amend" or is_accepted) and type(fields.get("set")) is dict:
        return dict(islice(fields["set"].items(), 500))
    return {}


def list_standing(values: list[tuple[Said, Any]]) -> list[Any]:
    """Return those of the values of one field whose entry no other writer of the field saw."""
    steps = [slot_value for slot_value, _ in values if slot_value.step]
    named_ids = {ref for step in steps for ref in step.item.header.refs}
    readers: dict[bytes, list[tuple[int, Said]]] = {}  # of each log, those who had read the most come first
    for step in steps:
        for key, seq in step.saw.items():
            readers.setdefault(key, []).append((seq, step))
    for positions in readers.values():
        positions.sort(key=lambda position: -position[0])

    def is_replaced(said: Said) -> bool:
        header = said.item.header
        if not said.step:
            return bool(steps)
        later = (step for _, step in takewhile(lambda position: position[0] >= header.seq, readers.get(header.key, ())))
        # If two steps each claim to have read the other, neither did.
        return said.item.id in named_ids or any(
            said.saw.get(step.item.header.key, -1) < step.item.header.seq for step in later
        )

    return [value for slot_value, value in values if not is_replaced(slot_value)]


def signed_text(shown: Shown) -> dict[str, Any]:
    """Return the record as its creation and the attested steps make it, and what each entry says.

    A field has several values if officers have changed it without knowing of each other.
    """
    first, attested_ids = shown.proof.entries[0], shown.attested_ids()
    is_erased = shown.proof.version == ERASED
    entries = [entry for entry in shown.proof.entries[is_erased:] if not is_erasure(entry)]
    texts = sorted(
        filter(None, map(read_said, entries)), key=lambda said: (bool(said.step), said.time_ms, said.item.id)
    )
    writers: dict[str | None, list[tuple[Said, Any]]] = {}
    for slot_value in sorted(texts, key=lambda said: said.item.id):
        if slot_value.item is first or slot_value.item.id in attested_ids:
            for name, value in list_changes(shown, slot_value).items():
                writers.setdefault(name, []).append((slot_value, value))
    standing = {name: list_standing(values) for name, values in writers.items()}
    rows: dict[bool, list[dict[str, Any]]] = {True: [], False: []}
    for slot_value in texts:  # the key of an attached file is never printed
        says = {
            name: value
            for name, value in slot_value.fields.items()
            if name != "key" or "chunks" not in slot_value.fields
        }
        rows[slot_value.item.id in attested_ids].append(
            {"id": slot_value.item.id.hex(), "step": slot_value.step, "says": says}
        )
    fields = {name: values for name, values in standing.items() if name is not None and values}
    return {
        "type": "" if is_erased else body_of(first)["type"],
        "fields": fields,
        "is_retracted": any(standing.get(None, ())),
        "attested": rows[True],
        "not_attested": rows[False],
    }


# -- output -------------------------------------------------------------------------------------------


def to_line(value: Any) -> str:
    """Return a value as one line of JSON that a person can read, and that cannot control a terminal."""
    line = json.dumps(value, ensure_ascii=False, sort_keys=True, default=bytes.hex)
    return "".join(character if character.isprintable() else json.dumps(character)[1:-1] for character in line)


def as_text(shown: Shown) -> str:
    """Return the result of a proof that was not refused, as text for a person."""
    verdict, bound = ("PROVEN", "at least") if shown.proven() else ("UNPROVEN", "fewer than")
    lines = [
        f"{verdict}: nodes of {bound} {shown.authority.threshold} agencies attest record {shown.proof.record.hex()}",
        f"network {shown.charter.name}, id {shown.charter.network.hex()}",
    ]
    if shown.proof.version != ERASED:
        text = signed_text(shown)
        lines += ["", "WHAT THE RECORD SAYS, by its creation and the attested steps"]
        lines += ["  it was RETRACTED"] if text["is_retracted"] else []
        for name, values in sorted(text["fields"].items()):
            versions = dict.fromkeys("(removed)" if value is None else to_line(value) for value in values)
            lines.append(f"  {name}: {' / '.join(versions)}" + " (changed independently)" * (len(versions) > 1))
    first, *others = zip(shown.proof.entries, shown.attested, strict=True)
    in_order, attested_ids = [first, *sorted(others, key=lambda pair: pair[0].header.time_ms)], shown.attested_ids()
    for is_attested_part, title in ((True, "ATTESTED ENTRIES"), (False, NOT_ATTESTED)):
        part = [(entry, agencies) for entry, agencies in in_order if (entry.id in attested_ids) == is_attested_part]
        lines += ["", title] if part else []
        for entry, agencies in part:
            lines += ["", *_describe_entry(shown, entry, agencies)]
    lines += ["", "Not shown: whether there are later steps, revocations or other branches. An audit shows those."]
    lines.append("Nobody signs the page of a proof. Compare it with this output; where they differ, this output holds.")
    return "\n".join(map(_escape_unprintable, lines))


def _describe_entry(shown: Shown, entry: Item, attested: dict[str, int]) -> list[str]:
    """Return the lines of text about one entry. `attested` maps each attesting agency to the time that it claims."""
    header, body, authority = entry.header, body_of(entry), shown.authority
    if is_erasure(entry):
        content = f"the text was erased ({body['ground']}): {body['reason']}"
    elif shown.proof.version == ERASED and entry.id == shown.proof.record:
        content = f"(erased; SHA-256 {header.body_hash.hex()}, {header.body_size} bytes)"
    elif "fields" in body:
        content = json.dumps(body["fields"], ensure_ascii=False, default=bytes.hex)
    else:
        content = "(withheld)"
    type_name = body.get("type") or body.get("step") or ""
    lines = [f"{header.kind} {type_name} {entry.id.hex()}", f"  says {content}"]
    if entry.seal:
        _, definition = entry.seal
        lines.append(f"  sealed for {readers_of(definition, authority)}; this proof has its key, and no other's")
    author = authority.certified.get(header.key, {"name": "the root key", "rank": "agency"})
    lines.append(f"  by {author['name']}, {author['rank']} of {authority.agency(header.key)}, key {header.key.hex()}")
    lines.append(f"  dated {dated(header.time_ms, body.get('time_ms'))} by its author")
    for agency, time_ms in sorted(attested.items()):
        lines.append(f"  attested by {agency}, dated {moment(time_ms)} by its node")
    if not attested:
        lines.append("  attested by nobody in this proof")
    return lines


def _escape_unprintable(line: str) -> str:
    """Replace unprintable characters with escapes, so that the text of a record cannot control a terminal."""
    return "".join(character if character.isprintable() else f"\\u{ord(character):04x}" for character in line)


def readers_of(definition: bytes, authority: Authority) -> str:
    """Describe the readers of a sealed entry for a person. Each is an agency, one of its units, or a person."""
    return ", ".join(
        f"{authority.roots.get(key, key.hex()[:12])}{unit and f'/{unit}'}{name and f' {name}'}"
        for key, unit, name in decode(definition)["readers"]
    )


def dated(header_ms: int, said_ms: object) -> str:
    """Format the time at which the author claims to have written an entry (SPEC.md 9.3).

    If `said_ms`, the time in the body, is earlier than the header's time, both are shown.
    """
    if type(said_ms) is not int or not 0 <= said_ms < header_ms:
        return moment(header_ms)
    return f"{moment(said_ms)} (in its log, which was ahead: {moment(header_ms)})"


def moment(time_ms: int) -> str:
    """Format ms since 1970 as a date and time in UTC. A time after the year 9999 is shown as a number."""
    if time_ms >= 253_402_300_800_000:
        return f"{time_ms} ms after 1970"
    return f"{datetime.fromtimestamp(time_ms // 1000, UTC):%Y-%m-%d %H:%M:%S} UTC"


def main(arguments: list[str]) -> int:
    """Run the command line, and return the exit status."""
    options = [argument for argument in arguments if argument.startswith("--")]
    paths = [argument for argument in arguments if not argument.startswith("--")]
    if len(paths) != 2 or options not in ([], ["--json"], ["--text"]):
        sys.stderr.write("usage: python verify_proof.py [--json | --text] PROOF CHARTER\n")
        return 2
    try:
        with open(paths[0], "rb") as proof, open(paths[1], "rb") as charter:  # noqa: PTH123
            findings = examine(proof.read(FILE_BYTES_MAX + 1), from_mail(charter.read(MAIL_BYTES_MAX)))
    except OSError as error:
        sys.stderr.write(f"{error}\n")
        return 2
    except Refused as refused:
        reason = str(refused)
        verdict: dict[str, Any] = {"verdict": "refused", "reason": reason}
        status = 2 if reason in ("form", "charter") else 1
        text = f"REFUSED ({reason}): nothing in this file may be relied on"
    else:
        verdict = as_json(findings) | {"text": signed_text(findings)}
        status = 0 if findings.proven() else 1
        text = as_text(findings)
    for_person = options == ["--text"] or (not options and sys.stdout.isatty())
    line = text if for_person else to_line(verdict)
    encoding = sys.stdout.encoding or "utf-8"
    if not for_person and encoding.lower() != "utf-8":
        line = json.dumps(verdict, sort_keys=True, default=bytes.hex)  # ASCII is right in every encoding
    sys.stdout.write(line.encode(encoding, "backslashreplace").decode(encoding) + "\n")
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
