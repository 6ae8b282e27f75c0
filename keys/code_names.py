"""Code names: the oblivious pseudorandom function of RFC 9497, mode OPRF, in the group of Ed25519 (SPEC.md 20.2).

    code_name(key, form)                                           # with the key
    unblind(form, factor, evaluate(key, blind(form, factor)))      # without the key: the same 32 bytes

A form is one spelling of a plate, phone, number or name. The side that evaluates does not learn the form. The side
that unblinds learns the code name of this one form, and not the key.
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


def derive_scalar(secret: bytes, purpose: bytes) -> bytes:
    """Derive a scalar from a secret, for one purpose. It is zero with a probability of 2^-252."""
    return bytes(crypto_core_ed25519_scalar_reduce(derived(secret, purpose, 64)))


def hash_to_point(form: bytes) -> bytes:
    """Hash a form to a point of the group.

    One Elligator map reaches only half of the points. The sum of two is indistinguishable from uniform.
    """
    digest = sha512(_POINT + form).digest()
    first, second = crypto_core_ed25519_from_uniform(digest[:32]), crypto_core_ed25519_from_uniform(digest[32:])
    return bytes(crypto_core_ed25519_add(first, second))


def code_name(key: bytes, form: bytes) -> bytes:
    """Return the 32-byte code name of a form under the secret scalar `key`. Cost: 0.2 ms."""
    return _finalize(form, crypto_scalarmult_ed25519_noclamp(key, hash_to_point(form)))


def blind(form: bytes, factor: bytes) -> bytes:
    """Return the form's point multiplied by the secret scalar `factor`. To others it looks like a random point."""
    return bytes(crypto_scalarmult_ed25519_noclamp(factor, hash_to_point(form)))


def evaluate(key: bytes, point: bytes) -> bytes | None:
    """Multiply `point` by the scalar `key`. Return None if the 32 bytes are not a point of the main subgroup."""
    try:
        return bytes(crypto_scalarmult_ed25519_noclamp(key, point))
    except CryptoError:
        return None


def unblind(form: bytes, factor: bytes, evaluated: bytes) -> bytes | None:
    """Remove `factor` from an evaluated blind, and return the form's code name under the evaluator's key.

    Returns None if `evaluated` is not a point of the main subgroup.
    """
    point = evaluate(crypto_core_ed25519_scalar_invert(factor), evaluated)
    return None if point is None else _finalize(form, point)


def _finalize(form: bytes, point: bytes) -> bytes:
    """Hash a form and its evaluated point to a code name: the first half of `Finalize` in RFC 9497, 3.3.1."""
    framed = b"".join(len(part).to_bytes(2, "big") + part for part in (form, point))
    return sha512(framed + b"Finalize").digest()[:32]
