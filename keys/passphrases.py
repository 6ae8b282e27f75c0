"""One passphrase can be several byte strings: keyboards compose letters in two ways; Windows adds bytes to files."""

from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from unicodedata import normalize


def canonical(passphrase: bytes) -> bytes:
    """The bytes that a new key is sealed with: UTF-8 in NFC, without a byte order mark or a CR at the end.

    Bytes that are no Unicode text stay as they are.
    """
    try:
        return normalize("NFC", _decode(passphrase)).removeprefix("\ufeff").removesuffix("\r").encode()
    except UnicodeDecodeError:
        return passphrase


def spellings(passphrase: bytes) -> list[bytes]:
    """The byte strings to try on a key file, the likeliest first. Plain ASCII has one; no passphrase has over three.

    Released programs sealed a key with the bytes as they came, so these and the decomposed form are tried too.
    """
    usual = canonical(passphrase)
    try:
        other = normalize("NFD", usual.decode()).encode()
    except UnicodeDecodeError:  # Notepad's "ANSI" on a Russian or Uzbek Windows
        other = canonical(passphrase.decode("cp1251", "replace").encode())
    return list(dict.fromkeys((usual, passphrase, other)))


def _decode(line: bytes) -> str:
    """The text of a line that was cut at the byte 0A. In UTF-16 the other half of a line feed stays behind."""
    if line.startswith(BOM_UTF16_LE):
        return line.decode("utf-16-le")
    if line.startswith(BOM_UTF16_BE):
        return (line.removesuffix(b"\x00") if len(line) % 2 else line).decode("utf-16-be")
    if line.startswith(b"\x00") and line.endswith(b"\r\x00"):  # a later line of a file that PowerShell wrote
        return line[1:].decode("utf-16-le")
    return line.decode()
