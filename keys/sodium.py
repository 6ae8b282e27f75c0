"""The functions of libsodium that sign and verify. Importing this starts the library and checks its verifier.

That takes a tenth of a short command's time, so `signing.py` imports it only when a key is used.
"""

from nacl.bindings import (
    crypto_box_seal_open,
    crypto_sign,
    crypto_sign_ed25519_pk_to_curve25519,
    crypto_sign_ed25519_sk_to_curve25519,
    crypto_sign_open,
    crypto_sign_seed_keypair,
)
from nacl.exceptions import BadSignatureError, CryptoError

from keys.edge_signatures import check_verifier

__all__ = ["crypto_sign", "crypto_sign_seed_keypair", "is_signed", "open_sealed_box"]


def is_signed(public: bytes, message: bytes, signature: bytes) -> bool:
    """Return whether `signature` is `public`'s signature on `message`. The caller must check their sizes."""
    try:
        crypto_sign_open(signature + message, public)
    except BadSignatureError:
        return False
    return True


def open_sealed_box(box: bytes, public: bytes, secret: bytes) -> bytes | None:
    """Open a sealed box with the X25519 form of an Ed25519 key pair. Return None if it does not open."""
    own = crypto_sign_ed25519_pk_to_curve25519(public)
    try:
        return bytes(crypto_box_seal_open(box, own, crypto_sign_ed25519_sk_to_curve25519(secret)))
    except CryptoError:
        return None


check_verifier(is_signed)
