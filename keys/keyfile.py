"""Key files: a seed encrypted with a passphrase, and its owner's details unencrypted.

    "hamkor key 1" LF   one JSON object, keys sorted, one line LF   SHA-256 of all before it, hex LF

    {"agency", "kdf": {"mem", "name": "argon2id13", "ops", "salt"}, "name", "public", "rank", "sealed", "unit"}

`sealed` is nonce(24) and XSalsa20-Poly1305 of seed(32) and SHA-256(the other fields), under a key that Argon2id
derives from the passphrase. So the unencrypted fields cannot be altered either. The checksum distinguishes damage from
a wrong passphrase before any time is spent on Argon2id.
"""

import json
import os
import stat
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final
lazy from hashlib import sha256

from keys.entropy import Entropy, system_entropy
from keys.errors import KeyFileError, MarkError, PassphraseError
from keys.files import create_file, discard_durably, has_modes, replace_file
from keys.passphrases import normalize_passphrase, passphrase_spellings
from keys.paths import exists
from keys.signing import SEED_BYTES, PublicKey, SigningKey
lazy from keys.mark import Mark, mark_path
lazy from keys.passphrase_box import PassphraseBox

MAGIC: Final = b"hamkor key 1\n"
FILE_BYTES_MAX: Final = 64 * 1024
TEXT_BYTES_MAX: Final = 200  # for each detail of the owner; the same limit as in a card
OPS_MAX: Final = 20  # a file cannot ask for more work than this,
MEM_BYTES_MAX: Final = 1024 * 1024 * 1024  # nor for more memory
# These and `COSTS` are libsodium's values. They are written out so that reading a key's owner does not load it.
_OPS_MIN: Final = 1
_MEM_BYTES_MIN: Final = 8192
_SALT_BYTES: Final = 16


@dataclass(frozen=True, slots=True)
class KdfCost:
    """The cost of one guess at the passphrase: Argon2id passes, and bytes of memory."""

    ops: int
    mem_bytes: int


COSTS: Final[Mapping[str, KdfCost]] = {
    "none": KdfCost(1, 8192),  # the empty passphrase protects nothing: the file's mode does
    "interactive": KdfCost(2, 64 * 1024 * 1024),  # about 0.1 s
    "moderate": KdfCost(3, 256 * 1024 * 1024),  # about 0.5 s
    "sensitive": KdfCost(4, 1024 * 1024 * 1024),  # about 3 s
}


@dataclass(frozen=True, slots=True)
class KeyOwner:
    """The owner of a key file, as on their card. Readable without the passphrase."""

    public: PublicKey
    rank: str  # agency, admin, node or officer
    name: str
    agency: str
    unit: str


def create_key_file(
    path: Path,
    key: SigningKey,
    passphrase: bytes,
    owner: KeyOwner,
    *,
    cost: KdfCost = COSTS["moderate"],
    entropy: Entropy = system_entropy,
) -> None:
    """Write a new key file, mode 0600, and its mark beside it. Raises KeyFileError when `path` exists."""
    if exists(path):
        raise KeyFileError("{path} exists already; a key file is never overwritten", path=path)
    raw = encode_key_file(key, normalize_passphrase(passphrase), owner, cost, entropy)
    try:
        Mark.create(mark_path(path), key.public)
    except MarkError as error:
        raise KeyFileError("{path} cannot be created: {error}", path=path, error=error) from None
    try:
        create_file(path, raw)
    except FileExistsError:
        raise KeyFileError("{path} exists already; a key file is never overwritten", path=path) from None
    except OSError as error:
        discard_durably(mark_path(path))  # without its key it would only be in the way of the next try
        raise KeyFileError("{path} cannot be written: {strerror}", path=path, strerror=error) from None


def rewrite_key_file(path: Path, key: SigningKey, passphrase: bytes, owner: KeyOwner, cost: KdfCost) -> None:
    """Replace a key file by one with another passphrase. After a crash, either the old or the new file is there."""
    raw = encode_key_file(key, normalize_passphrase(passphrase), owner, cost, system_entropy)
    try:
        replace_file(path.resolve(), raw)
    except OSError as error:
        raise KeyFileError("{path} cannot be written: {strerror}", path=path, strerror=error) from None


def encode_key_file(key: SigningKey, passphrase: bytes, owner: KeyOwner, cost: KdfCost, entropy: Entropy) -> bytes:
    """Return the content of a key file, with the seed encrypted under `passphrase`."""
    salt = entropy(_SALT_BYTES)
    public_fields = {
        "agency": owner.agency,
        "kdf": {"mem": cost.mem_bytes, "name": "argon2id13", "ops": cost.ops, "salt": salt.hex()},
        "name": owner.name,
        "public": key.public.hex(),
        "rank": owner.rank,
        "unit": owner.unit,
    }
    sealed = _derive_box(passphrase, salt, cost).encrypt(key.seed + _hash_fields(public_fields), entropy)
    raw = MAGIC + _encode_json(public_fields | {"sealed": sealed.hex()}) + b"\n"
    return raw + _sha256(raw).hex().encode() + b"\n"


def load_key_file(path: Path, passphrase: bytes) -> tuple[SigningKey, KeyOwner]:
    """Decrypt a key file, and return the key and its owner.

    Raises KeyFileError if the file is damaged or readable by others, or if the passphrase is wrong.
    """
    fields, owner = _read_fields(path)
    cost, salt = _parse_kdf(fields, path)
    plaintext = _decrypt_seed(_parse_hex(fields.get("sealed"), path), passphrase, salt, cost)
    if plaintext is None:
        raise PassphraseError("wrong passphrase for {path} (key of {name}); try again", path=path, name=owner.name)
    public_fields = {name: value for name, value in fields.items() if name != "sealed"}
    if len(plaintext) != SEED_BYTES + 32 or plaintext[SEED_BYTES:] != _hash_fields(public_fields):
        raise KeyFileError("{path} was altered: its owner's details do not match the encrypted key", path=path)
    key = SigningKey.from_seed(plaintext[:SEED_BYTES])
    if key.public != owner.public:
        raise KeyFileError("{path} was altered: its key does not match its public key", path=path)
    return key, owner


def _decrypt_seed(sealed: bytes, passphrase: bytes, salt: bytes, cost: KdfCost) -> bytes | None:
    """Decrypt the `sealed` field, trying each spelling of the passphrase. Return None if none of them works."""
    for spelling in passphrase_spellings(passphrase):
        if (plaintext := _derive_box(spelling, salt, cost).decrypt(sealed)) is not None:
            return plaintext
    return None


def _derive_box(passphrase: bytes, salt: bytes, cost: KdfCost) -> "PassphraseBox":
    return PassphraseBox(passphrase, salt, cost.ops, cost.mem_bytes)


def read_owner(path: Path) -> KeyOwner:
    """Return the owner of a key file. This needs no passphrase. Raises KeyFileError."""
    return _read_fields(path)[1]


def read_cost(path: Path) -> KdfCost:
    """Return the cost of one guess at a key file's passphrase. Raises KeyFileError."""
    return _parse_kdf(_read_fields(path)[0], path)[0]


def _read_fields(path: Path) -> tuple[dict[str, object], KeyOwner]:
    """Read a key file, check its mode and checksum, and return its JSON fields and its owner. Raises KeyFileError."""
    try:
        with path.open("rb") as file:
            mode = os.fstat(file.fileno()).st_mode
            is_shared = mode & (stat.S_IRWXG | stat.S_IRWXO) and has_modes(file.fileno())
            raw = file.read(FILE_BYTES_MAX + 1)
    except FileNotFoundError:
        raise KeyFileError("there is no key file {path}", path=path) from None
    except OSError as error:
        raise KeyFileError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
    if is_shared:
        raise KeyFileError("{path} can be read by others; run: chmod 600 {path}", path=path)
    if len(raw) > FILE_BYTES_MAX or not raw.startswith(MAGIC):
        raise KeyFileError("{path} is not a hamkor key file", path=path)
    content, checksum = raw[:-65], raw[-65:]
    if _sha256(content).hex().encode() + b"\n" != checksum:
        raise KeyFileError(
            "{path} is damaged (its checksum does not match); the key must be replaced by a new one", path=path
        )
    try:
        fields = json.loads(content[len(MAGIC) :])
    except ValueError, RecursionError:  # JSON that is nested a thousand levels deep exceeds Python's recursion limit
        raise KeyFileError("{path} is damaged: it holds no JSON", path=path) from None
    if not isinstance(fields, dict):
        raise KeyFileError("{path} is damaged: it holds no JSON object", path=path)
    texts = [fields.get(name) for name in ("rank", "name", "agency", "unit")]
    public = _parse_hex(fields.get("public"), path)
    if len(public) != 32 or not all(map(_is_text, texts)):
        raise KeyFileError("{path} does not say whose key it is", path=path)
    return fields, KeyOwner(PublicKey(public), *[str(text) for text in texts])


def _parse_kdf(fields: Mapping[str, object], path: Path) -> tuple[KdfCost, bytes]:
    """Return the Argon2id cost and salt that a key file's fields ask for. Raises KeyFileError if out of bounds."""
    kdf = fields.get("kdf")
    if not isinstance(kdf, dict) or kdf.get("name") != "argon2id13":
        raise KeyFileError("{path} uses a key derivation method that this version does not support", path=path)
    ops, mem, salt = kdf.get("ops"), kdf.get("mem"), _parse_hex(kdf.get("salt"), path)
    if type(ops) is not int or type(mem) is not int or max(abs(ops), abs(mem)) >= 1 << 64:
        raise KeyFileError("{path} uses a key derivation method that this version does not support", path=path)
    if not _OPS_MIN <= ops <= OPS_MAX:
        raise KeyFileError(
            "{path} asks for {ops} passes of Argon2id; 1 to {ops_max} are accepted", path=path, ops=ops, ops_max=OPS_MAX
        )
    if not _MEM_BYTES_MIN <= mem <= MEM_BYTES_MAX:
        raise KeyFileError(
            "{path} asks for {mem} bytes of memory; at most {mem_bytes_max} are accepted",
            path=path,
            mem=mem,
            mem_bytes_max=MEM_BYTES_MAX,
        )
    if len(salt) != _SALT_BYTES:
        raise KeyFileError("{path} is damaged: its salt has the wrong size", path=path)
    return KdfCost(ops, mem), salt


def _is_text(value: object) -> bool:
    """Return whether `value` is a string of at most TEXT_BYTES_MAX bytes without lone surrogates, which JSON allows."""
    try:
        return isinstance(value, str) and len(value.encode()) <= TEXT_BYTES_MAX
    except UnicodeEncodeError:
        return False


def _parse_hex(value: object, path: Path) -> bytes:
    """Decode a hexadecimal field of the key file `path`; b"" if it is not a string. Raises KeyFileError."""
    try:
        return bytes.fromhex(value) if isinstance(value, str) else b""
    except ValueError:
        raise KeyFileError("{path} is damaged: a field is not hexadecimal", path=path) from None


def _encode_json(fields: Mapping[str, object]) -> bytes:
    return json.dumps(fields, sort_keys=True, separators=(",", ":"), ensure_ascii=True).encode()


def _hash_fields(fields: Mapping[str, object]) -> bytes:
    return _sha256(_encode_json(fields))


def _sha256(raw: bytes) -> bytes:
    return sha256(raw).digest()
