"""A seizure as an officer types it."""

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.signing import SigningKey
from node.app.forms.normalize import fill_record

NOW = 1_797_600_000_000  # 2026-12-18 18:20 in Uzbekistan
OWNER = KeyOwner(SigningKey.from_seed(bytes(32)).public, "officer", "O", "scc", "imt-4")
ITEM = {"substance": "heroin", "form": "powder", "amount": "2", "unit": "kg"}


def nobody(question, options):
    raise UsageError(f"{question} {' | '.join(options)}")


def seizure(**fields):
    given = {"seized_at": "2026-03-14 22:40", "region": "UZ-SU", "items": [ITEM]} | fields
    return fill_record("seizure", given, OWNER, NOW, nobody)
