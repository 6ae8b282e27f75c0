"""Encrypts an unsent text for its officer's key, so that no draft is on the disk in clear.

Saving needs only the public key, so it asks nothing. Opening needs the key, which signing the text would need anyway.
"""

import json
from base64 import b64decode, b64encode
from typing import Final, cast

from keys.entropy import system_entropy
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from protocol.codec import Value
lazy from keys.sealing import BOX_BYTES, NONCE_BYTES, SECRET_BYTES, decrypt, encrypt, seal_text

ENCRYPTED: Final = "encrypted"  # the key under which a file has such a text
_CONTEXT: Final = b"hamkor/draft/1"


def encrypt_draft(session: Session, content: Value) -> str | None:
    """Return `content` encrypted, or None if no officer's key is known. It must then not be saved."""
    if (officer := officer_of(session)) is None:
        return None
    secret = system_entropy(SECRET_BYTES)  # used once, so the nonce can be fixed
    ciphertext = encrypt(secret, bytes(NONCE_BYTES), _CONTEXT, json.dumps(content).encode())
    return b64encode(seal_text(secret, officer[1].public) + ciphertext).decode()


def decrypt_draft(session: Session, text: Value) -> Value:
    """Undo `encrypt_draft`, asking for the passphrase if necessary. None if it is damaged, or for another key."""
    if (officer := officer_of(session)) is None:
        return None
    try:
        raw = b64decode(str(text))
    except ValueError:
        return None
    secret = session.signer(officer[0])[0].unseal(raw[:BOX_BYTES]) if len(raw) > BOX_BYTES else None
    if secret is None or len(secret) != SECRET_BYTES:
        return None
    plaintext = decrypt(secret, bytes(NONCE_BYTES), _CONTEXT, raw[BOX_BYTES:])
    return None if plaintext is None else cast("Value", json.loads(plaintext))


def can_decrypt_unasked(session: Session) -> bool:
    """Return whether `decrypt_draft` would ask the person for nothing."""
    officer = officer_of(session)
    return officer is not None and (session.passphrase_fd is not None or session.open_signer(officer[0]) is not None)
