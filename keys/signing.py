"""Ed25519 signatures (RFC 8032) by libsodium, verified strictly.

One verifier decides everywhere, because verifiers that disagree would split the ledger. libsodium refuses
small-order and non-canonical public keys and R, and non-canonical S; which of the published edge cases it
accepts is pinned in tests/keys/test_signing.py, and the decisive ones are tried when the library is loaded
(`sodium.py`).
"""

from collections.abc import Callable, Iterable
from functools import cache
from types import ModuleType
from typing import NewType

PublicKey = NewType("PublicKey", bytes)  # 32 bytes
Signature = NewType("Signature", bytes)  # 64 bytes

SEED_BYTES = 32
PUBLIC_BYTES = 32
SIGNATURE_BYTES = 64


@cache
def _load_sodium() -> ModuleType:
    """Return `keys.sodium`. Commands that only read need the types in this file, but never the library."""
    from keys import sodium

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
        return self.signing()(message)

    def signing(self) -> Callable[[bytes], Signature]:
        """Return a faster `sign` function for one thread. It reuses one buffer, which saves 0.5 us a call.

        It calls the same libsodium function as PyNaCl's wrapper, whose copies cost 1 us.
        """
        sodium = _load_sodium()
        ffi, lib = sodium.ffi, sodium.lib
        secret, size = self._secret, 1024
        signed = ffi.new(sodium.BUFFER, size)  # the signature, then a copy of the message
        signature = ffi.buffer(signed, SIGNATURE_BYTES)

        def sign(message: bytes) -> Signature:
            nonlocal signed, signature, size
            if SIGNATURE_BYTES + len(message) > size:
                size = SIGNATURE_BYTES + 2 * len(message)
                signed = ffi.new(sodium.BUFFER, size)
                signature = ffi.buffer(signed, SIGNATURE_BYTES)
            if lib.crypto_sign(signed, ffi.NULL, message, len(message), secret) != 0:
                raise RuntimeError("libsodium does not sign")
            signature_copy: Signature = signature[:]
            return signature_copy

        return sign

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
    """Return whether all of `signed` were signed by `public`. Each is a 64-byte signature, then its message.

    Malformed input gives False. This calls the same libsodium function as `verify`, but reuses one buffer, which saves
    the 2 us a signature that the copies in PyNaCl's wrapper cost.
    """
    if len(public) != PUBLIC_BYTES:
        return False
    sodium = _load_sodium()
    ffi, sign_open, size = sodium.ffi, sodium.lib.crypto_sign_open, 0
    message, length = ffi.NULL, ffi.new("unsigned long long *")
    for signed_message in signed:
        if len(signed_message) > size:
            size = 2 * len(signed_message)
            message = ffi.new("unsigned char[]", size)
        if (
            len(signed_message) < SIGNATURE_BYTES
            or sign_open(message, length, signed_message, len(signed_message), public) != 0
        ):
            return False
    return True
