"""Code names: the oblivious pseudorandom function of RFC 9497, mode OPRF, in the group of Ed25519 (SPEC.md 20.2).

    code_name(key, form)                                           # who has the key
    unblind(form, factor, evaluate(key, blind(form, factor)))      # who has not: the same 32 bytes

Whoever evaluates does not learn the form; whoever unblinds learns the code name of this one form, and not the key.
All arithmetic is libsodium's. Its multiplication refuses a point that is not canonical, is of small order or lies
outside the main subgroup, and so every point that others send is checked.
"""

from hashlib import sha512
from typing import Final

from nacl.bindings import (
    crypto_core_ed25519_add,
    crypto_core_ed25519_from_uniform,
    crypto_core_ed25519_scalar_invert,
    crypto_core_ed25519_scalar_reduce,
    crypto_scalarmult_ed25519_noclamp,
)
from nacl.exceptions import CryptoError

from keys.sealing import derived

POINT_BYTES: Final = 32
_POINT: Final = b"hamkor/hit/point/1\x00"


def scalar(secret: bytes, purpose: bytes) -> bytes:
    """The scalar that follows from a secret for one purpose. It is zero with a chance of 2^-252."""
    return bytes(crypto_core_ed25519_scalar_reduce(derived(secret, purpose, 64)))


def point_of(form: bytes) -> bytes:
    """The point of a form. One map reaches only half of the points; the sum of two is as good as uniform."""
    digest = sha512(_POINT + form).digest()
    first, second = crypto_core_ed25519_from_uniform(digest[:32]), crypto_core_ed25519_from_uniform(digest[32:])
    return bytes(crypto_core_ed25519_add(first, second))


def code_name(key: bytes, form: bytes) -> bytes:
    """The code name of a form under a scalar. Cost: 0.2 ms."""
    return _finalize(form, crypto_scalarmult_ed25519_noclamp(key, point_of(form)))


def blind(form: bytes, factor: bytes) -> bytes:
    """The point of a form times a secret scalar: to others, any point."""
    return bytes(crypto_scalarmult_ed25519_noclamp(factor, point_of(form)))


def evaluate(key: bytes, point: bytes) -> bytes | None:
    """The point times the key; None if the 32 bytes are no point of the main subgroup."""
    try:
        return bytes(crypto_scalarmult_ed25519_noclamp(key, point))
    except CryptoError:
        return None


def unblind(form: bytes, factor: bytes, evaluated: bytes) -> bytes | None:
    """The code name of a form under the key that evaluated its blind; None as in `evaluate`."""
    point = evaluate(crypto_core_ed25519_scalar_invert(factor), evaluated)
    return None if point is None else _finalize(form, point)


def _finalize(form: bytes, point: bytes) -> bytes:
    """The first half of what `Finalize` of RFC 9497, 3.3.1, gives."""
    framed = b"".join(len(part).to_bytes(2, "big") + part for part in (form, point))
    return sha512(framed + b"Finalize").digest()[:32]
