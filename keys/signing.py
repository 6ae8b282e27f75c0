"""Ed25519 signatures (RFC 8032) by libsodium, verified strictly.

One verifier decides everywhere, because verifiers that disagree would split the ledger. libsodium refuses
small-order and non-canonical public keys and R, and non-canonical S; which of the published edge cases it
accepts is pinned in tests/keys/test_signing.py, and the decisive ones are tried when the library is loaded
(`sodium.py`).
"""

from collections.abc import Iterable
from functools import cache
from types import ModuleType
from typing import NewType

lazy from keys import sodium

PublicKey = NewType("PublicKey", bytes)  # 32 bytes
Signature = NewType("Signature", bytes)  # 64 bytes

SEED_BYTES = 32
PUBLIC_BYTES = 32
SIGNATURE_BYTES = 64


@cache
def _load_sodium() -> ModuleType:
    """Return `keys.sodium`. Commands that only read need the types in this file, but never the library."""
    return sodium


class SigningKey:
    """A key pair. Its repr shows the public half only."""

    __slots__ = ("_secret", "public", "seed")

    def __init__(self, seed: bytes) -> None:
        public, self._secret = _load_sodium().crypto_sign_seed_keypair(seed)
        self.public = PublicKey(public)
        self.seed = seed  # 32 bytes; the node's libp2p identity is made from it

    @classmethod
    def from_seed(cls, seed: bytes) -> "SigningKey":
        """Return the key pair of a 32-byte seed. Raises ValueError on any other size."""
        if len(seed) != SEED_BYTES:
            raise ValueError(f"a seed is {SEED_BYTES} bytes, this one has {len(seed)}")
        return cls(seed)

    def sign(self, message: bytes) -> Signature:
        """Return the signature of `message`, 64 bytes, deterministic. Cost: about 20 us."""
        return Signature(_load_sodium().crypto_sign(message, self._secret)[:SIGNATURE_BYTES])

    def unseal(self, box: bytes) -> bytes | None:
        """Open a libsodium sealed box with this key's X25519 pair; None if it does not open."""
        plaintext: bytes | None = _load_sodium().open_sealed_box(box, self.public, self._secret)
        return plaintext

    def __repr__(self) -> str:
        return f"SigningKey(public={self.public.hex()[:12]})"


def verify(public: bytes, message: bytes, signature: bytes) -> bool:
    """Return whether `signature` is `public`'s signature on `message`; False if malformed. Cost: about 55 us."""
    if len(public) != PUBLIC_BYTES or len(signature) != SIGNATURE_BYTES:
        return False
    return bool(_load_sodium().is_signed(public, message, signature))


def all_hold(public: bytes, signed: Iterable[bytes]) -> bool:
    """Return whether all of `signed` were signed by `public`. Each is a 64-byte signature, then its message."""
    return len(public) == PUBLIC_BYTES and all(
        verify(public, joined[SIGNATURE_BYTES:], joined[:SIGNATURE_BYTES]) for joined in signed
    )
