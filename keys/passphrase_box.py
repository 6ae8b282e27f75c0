"""Encrypts bytes with XSalsa20-Poly1305, under a key that Argon2id derives from a passphrase."""

from nacl.exceptions import CryptoError
from nacl.pwhash import argon2id
from nacl.secret import SecretBox

from keys.entropy import Entropy


class PassphraseBox:
    """The cipher for one passphrase. Creating it takes `ops` passes of Argon2id over `mem_bytes` of memory."""

    def __init__(self, passphrase: bytes, salt: bytes, ops: int, mem_bytes: int) -> None:
        self._box = SecretBox(argon2id.kdf(SecretBox.KEY_SIZE, passphrase, salt, ops, mem_bytes))

    def encrypt(self, plaintext: bytes, entropy: Entropy) -> bytes:
        """Return a new nonce followed by the ciphertext."""
        return self._box.encrypt(plaintext, entropy(SecretBox.NONCE_SIZE))

    def decrypt(self, sealed: bytes) -> bytes | None:
        """Return the plaintext, or None if the passphrase is wrong or `sealed` is damaged."""
        try:
            return self._box.decrypt(sealed)
        except CryptoError, ValueError:
            return None
