"""A network whose nodes have signed checkpoints on several days."""

from contextlib import closing
from pathlib import Path

from keys.signing import SigningKey
from ledger.entries.checkpoint_store import latest, survey
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from protocol.checkpoint import draft
from protocol.entry import Place
from protocol.frame import sign_run
from tests.support.office import SEIZURE, Office

DAY_MS = 86_400_000
FIRST_MS = 1_772_323_200_000  # 2026-03-01T00:00Z


class Past:
    """A home at which another node's checkpoints have come; that node does not run, its key signs here."""

    def __init__(self, folder: Path) -> None:
        self.office = Office(folder)
        self.witness = self.office.nodes[1].key
        self.early = self.office.write(0, *SEIZURE, "place=Early yard", by=0)
        self.secret = self.office.write(0, *SEIZURE, "place=Secret yard", "handling.tlp=AMBER", by=0)
        self.first = self.attest(FIRST_MS)
        self.office.ok(0, "fix", self.early, "place=Moved yard", by=0)
        self.late = self.office.write(0, *SEIZURE, "place=Late yard", by=0)
        self.second = self.attest(FIRST_MS + DAY_MS)

    def attest(self, time_ms: int, *, root: bytes | None = None, by: SigningKey | None = None) -> str:
        """Write a checkpoint of that node into the store of this home; returns its id."""
        signer = by or self.witness
        with closing(open_lmdb(self.office.nodes[0].home.store_path)) as storage:
            ledger = load(storage)
            with storage.read() as view:
                here, mine = survey(view), latest(view, signer.public)
            bodies = draft(signer, ledger.network_id, root or here.root, here.heads, mine.state if mine else None)
            log = ledger.log(signer.public)
            place = log.next if log is not None else Place(signer.public, 0, None)
            drafts = [("checkpoint", body, ()) for body in bodies]
            run, ids = sign_run(signer, ledger.network_id, place, drafts, time_ms)
            assert ledger.commit([(run,)]).outcomes[0].refused is None
        return ids[-1].hex()

    def run(self, *words: object) -> tuple[int, str, str]:
        return self.office.run(0, "as-of", *words)

    def ok(self, *words: object) -> str:
        status, out, err = self.run(*words)
        assert status == 0, (words, out, err)
        return out

    @property
    def copies(self) -> Path:
        return self.office.nodes[0].home.path / "as-of"
