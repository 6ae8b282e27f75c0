"""The bodies of `correction` entries, which say that earlier certificates had the wrong unit (SPEC.md 11.3).

The entry's `refs` name the certificates, and they alone have an effect. So it does not matter if a node of an older
release, which does not know this kind, passes it on without its body.
"""

from typing import Final

from keys.signing import PublicKey
from protocol.codec import decode
from protocol.limits import BODY_BYTES_MAX
from protocol.shape import exactly, mapping, public_key, written

KIND: Final = "correction"


def encode_correction(subject: PublicKey) -> bytes:
    """Return the body of an entry that corrects certificates of the key `subject`."""
    return written({"subject": subject}, parse_correction)


def parse_correction(body: bytes) -> PublicKey:
    """Return the key whose certificates a `correction` entry is about. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "a correction")
    exactly(fields, ("subject",), "a correction")
    return public_key(fields, "subject")
