"""A ledger with a search index, and a plain model to compare the index with."""

from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from time import process_time

from keys.errors import FormatError
from keys.signing import SigningKey
from ledger.entries.ledger import Ledger, create
from ledger.records.document import fold
from ledger.search.operations import operation
from ledger.search.sqlite.projection import Projection
from ledger.storage import Storage
from protocol.acts import Certify, encode_act
from protocol.body import encode_record, encode_step, parse_step
from protocol.entry import Entry, EntryId, Place, open_row
from protocol.frame import Run
from protocol.frame import sign_run as sign_drafts
from protocol.message import Fork
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of

NAME = "document tests"
CHARTER = found(NAME)
EMPTY = create(MemoryStorage(), CHARTER)
AGENCIES = ("mia", "scc", "sss")
ROOTS = {agency: key_of(NAME, agency) for agency in AGENCIES}
OFFICERS = [key_of(NAME, "officer", number) for number in range(6)]
NOW_MS = 1_780_000_000_000
SEIZURE_TABLES = ("seized", "month_totals", "double_reports", "stale_seizures", "stale_reports")


def agency_of(officer: int) -> str:
    return AGENCIES[officer % 3]


def certify(officer: int, agency: str, unit: str = "") -> bytes:
    return encode_act(Certify(OFFICERS[officer].public, "officer", "o", agency, unit, ("officer",)))


class Book:
    """Logs as their authors keep them, before anybody else has them."""

    def __init__(self) -> None:
        self.entries: dict[bytes, list[Entry]] = {}
        self.rows: dict[bytes, list[bytes]] = {}
        self.of: dict[EntryId, Entry] = {}
        for agency in AGENCIES:
            for officer in range(6):
                if agency_of(officer) == agency:
                    self.write(ROOTS[agency], "act", certify(officer, agency))

    def write(
        self, signer: SigningKey, kind: str, body: bytes, refs: Iterable[EntryId] = (), time_ms: int = NOW_MS
    ) -> EntryId:
        log = self.entries.setdefault(signer.public, [])
        place = log[-1].after if log else Place(signer.public, 0, None)
        run, _ = sign_drafts(signer, EMPTY.network_id, place, [(kind, body, sorted(set(refs)))], time_ms)
        entry = open_row(run.rows[0], place)
        log.append(entry)
        self.rows.setdefault(signer.public, []).append(run.rows[0])
        self.of[entry.id] = entry
        return entry.id

    def record(self, officer: int, type_name: str, fields: Mapping[str, object]) -> EntryId:
        return self.write(OFFICERS[officer], "record", encode_record(type_name, fields))

    def step(
        self, officer: int, record: EntryId, step: str, fields: Mapping[str, object], refs: Iterable[EntryId] = ()
    ) -> EntryId:
        return self.write(OFFICERS[officer], "step", encode_step(record, step, fields), {record, *refs})

    def part(self, key: bytes, first: int, end: int) -> Run:
        entry = self.entries[key][first]
        return Run(entry.key, first, entry.prev, tuple(self.rows[key][first:end]))

    def whole(self) -> list[Run]:
        """All logs, the roots' first."""
        return [self.part(key, 0, len(log)) for key, log in self.entries.items()]

    def rival(self, signer: SigningKey, seq: int) -> Fork:
        """The proof that the signer wrote another entry at that place too."""
        mine = self.entries[signer.public][seq]
        place = Place(mine.key, seq, mine.prev)
        body = encode_record("intel", {"rival": seq})
        run, _ = sign_drafts(signer, EMPTY.network_id, place, [("record", body, ())], NOW_MS)
        pair = sorted((mine, open_row(run.rows[0], place)), key=lambda entry: entry.id)
        return Fork(*((entry.header, bytes(entry.signature)) for entry in pair))


def admit(ledger: Ledger, *items: object) -> None:
    result = ledger.commit([item if isinstance(item, Fork) else (item,) for item in items])  # type: ignore[misc]
    assert [outcome.refused for outcome in result.outcomes] == [None] * len(items)
    ledger.apply(result)


def ledger_with(book: Book, storage: Storage | None = None) -> Ledger:
    ledger = create(storage if storage is not None else MemoryStorage(), CHARTER)
    admit(ledger, *book.whole())
    return ledger


def follow(path: Path, ledger: Ledger, most: int = 5000) -> Projection:
    projection = Projection(path)
    while projection.catch_up(ledger, most):
        continue
    return projection


def dump(projection: Projection) -> dict[str, list[str]]:
    """Every row of the index. An author's number depends on the order of arrival, and is spelt out."""
    with projection.connection() as db:
        authors = {number: author for number, *author in db.execute("SELECT number, key, agency, unit FROM authors")}
        tables = {}
        for table in (
            "docs",
            "steps",
            "items",
            "links",
            "additions",
            "spots",
            "named",
            "state",
            "mentions",
            "seizure_values",
            *SEIZURE_TABLES,
        ):
            rows = db.execute(f"SELECT * FROM {table}")
            is_author = [column[0] == "author" for column in rows.description]
            tables[table] = sorted(
                repr([authors.get(cell, cell) if named else cell for cell, named in zip(row, is_author, strict=True)])
                for row in rows
            )
        return tables


def readable(entry: Entry) -> bool:
    try:
        return entry.kind in ("record", "step") and operation(EMPTY, entry) is not None
    except FormatError:
        return False


def check_against_fold(projection: Projection, ledger: Ledger) -> None:
    """Every record is what `fold` makes of the entries in the ledger that count."""
    arrived, _ = ledger.arrived(0, 100_000)
    counting = [item.entry for item in arrived if not item.disputed and readable(item.entry)]
    steps: dict[EntryId, list[Entry]] = {}
    for entry in counting:
        if entry.kind == "step":
            steps.setdefault(parse_step(entry.body or b"").record, []).append(entry)
    records = {entry.id: entry for entry in counting if entry.kind == "record"}
    for item in arrived:
        record = item.entry.id
        if record not in records:
            assert projection.document(ledger, record) is None
            continue
        operations = [operation(ledger, entry) for entry in steps.get(record, [])]
        found = projection.document(ledger, record)
        assert found is not None
        assert found[1].to_bytes() == fold(operation(ledger, records[record]), operations).to_bytes()


def cheapest(*works: Callable[[], object], turns: int = 7) -> list[float]:
    """The least processor seconds of each work, done in turns: a slow moment of the machine falls on all of them."""
    spent = [[_processor_s(work) for work in works] for _ in range(turns)]
    return [min(column) for column in zip(*spent, strict=True)]


def _processor_s(work: Callable[[], object]) -> float:
    begin = process_time()
    work()
    return process_time() - begin


ROOT_KEYS = {root.public for root in ROOTS.values()}
