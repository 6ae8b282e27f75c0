"""One passphrase can be several byte strings: keyboards compose letters in two ways; Windows adds bytes to files."""

from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from unicodedata import normalize


def normalize_passphrase(passphrase: bytes) -> bytes:
    """Return the bytes that a new key is encrypted with: UTF-8 in NFC, without a byte order mark or a final CR.

    Bytes that are not Unicode text are returned unchanged.
    """
    try:
        return normalize("NFC", _decode(passphrase)).removeprefix("\ufeff").removesuffix("\r").encode()
    except UnicodeDecodeError:
        return passphrase


def passphrase_spellings(passphrase: bytes) -> list[bytes]:
    """Return the byte strings to try on a key file, the likeliest first: one for ASCII, and at most three.

    Released programs encrypted a key with the bytes as they were typed, so those and the decomposed form are tried too.
    """
    normalized = normalize_passphrase(passphrase)
    try:
        alternative = normalize("NFD", normalized.decode()).encode()
    except UnicodeDecodeError:  # Notepad's "ANSI" on a Russian or Uzbek Windows
        alternative = normalize_passphrase(passphrase.decode("cp1251", "replace").encode())
    return list(dict.fromkeys((normalized, passphrase, alternative)))


def _decode(line: bytes) -> str:
    """Decode a UTF-8 or UTF-16 line that was split at the byte 0A, which leaves half of a UTF-16 line feed behind."""
    if line.startswith(BOM_UTF16_LE):
        return line.decode("utf-16-le")
    if line.startswith(BOM_UTF16_BE):
        return (line.removesuffix(b"\x00") if len(line) % 2 else line).decode("utf-16-be")
    if line.startswith(b"\x00") and line.endswith(b"\r\x00"):  # a later line of a file that PowerShell wrote
        return line[1:].decode("utf-16-le")
    return line.decode()
