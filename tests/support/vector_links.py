"""The nodes and cases of the vectors for connections."""

from keys.signing import PublicKey
from tests.conformance.bundles import valid

CASES = valid("link")
KEYS = {name: PublicKey(bytes.fromhex(key)) for name, key in CASES[0]["keys"].items()}
NAMES: dict[bytes, str] = {key: name for name, key in KEYS.items()}
MS = 1_000_000
UPTIME_NS = 10**15  # of the machine, when a case begins
