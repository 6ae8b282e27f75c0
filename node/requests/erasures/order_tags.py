"""Makes the refs by which an order to erase says what must outlast the text (`ledger/records/custody_tags.py`)."""

from keys.entropy import system_entropy
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.records.custody_tags import NONCE_BYTES, PLAIN_SECRET, Custody, make_tags
from ledger.records.exhibits import Receivers
from ledger.search.alert_outline import earlier_alerts, relation_of
from ledger.search.erased_holdings import ErasedHoldings
from ledger.search.language.folding import fold
from ledger.search.operations import step_operations
from protocol.entry import EntryId
from protocol.limits import REFS_MAX
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


def make_custody_tags(
    ledger: Ledger, search: SearchIndex, record: EntryId, key: bytes | None, secret: bytes | None
) -> list[str]:
    """Return the refs for an order by `key` to erase an exhibit (SPEC.md 11.4); none for another record.

    `secret` is the one under which the record was sealed, or None if that is not known, as when it is closed.
    """
    statements, earlier_secret = _list_statements(ledger, search, record, key)
    return _encode(earlier_secret or secret, record, statements)


def find_pending_way(ledger: Ledger, search: SearchIndex, record: EntryId, key: bytes | None) -> list[list[str]]:
    """Return [the places that hold it, those that await it] for an exhibit that is on its way, and otherwise []."""
    statements, _secret = _list_statements(ledger, search, record, key)
    custodies = [statement for statement in statements if isinstance(statement, Custody)]
    givers = [place for role, place in custodies if role == "held"]
    takers = [place for role, place in custodies if role == "awaited"]
    return [givers, takers] if takers else []


def _list_statements(
    ledger: Ledger, search: SearchIndex, record: EntryId, key: bytes | None
) -> tuple[list[Custody | bytes], bytes | None]:
    """Return what an order by `key` states about an exhibit, and the secret of an earlier order's tags."""
    holdings = ErasedHoldings(ledger, search, Receivers(ledger, search.voices(ledger), fold))
    eraser, entry = ledger.authority.of(PublicKey(key or b"")), ledger.entry(record)
    if entry is not None and entry.kind in ("record", "sealed") and ledger.text_state(entry) == "closed":
        return holdings.restate(entry, eraser)
    for type_name, _entry, exhibit in list(search.documents(ledger, [record])):
        if type_name == "evidence":
            steps = step_operations(ledger, search.workflow_steps_of(record))
            return holdings.list_statements(exhibit, steps, eraser), None
    return [], None


def make_chain_tags(ledger: Ledger, search: SearchIndex, record: EntryId, secret: bytes | None) -> list[str]:
    """Return the refs for an order to erase an update of an alert (SPEC.md 11.2); none for another record."""
    for type_name, _entry, alert in list(search.documents(ledger, [record])):
        if type_name == "alert" and relation_of(alert) == "updates":
            return _encode(secret, record, [*earlier_alerts(alert)[: REFS_MAX // 2]])
    return []


def _encode(secret: bytes | None, record: EntryId, statements: list[Custody | bytes]) -> list[str]:
    if secret is None:
        return []
    nonce = b"" if secret == PLAIN_SECRET else system_entropy(NONCE_BYTES)
    return [tag.hex() for tag in make_tags(secret, record, statements, nonce)]
