"""One ledger with sealed entries, and a node that answers from it without any process or socket."""

from pathlib import Path

from keys.signing import SigningKey
from ledger.compartments.catalogue import empty_catalogue
from ledger.compartments.encryption import prepare
from ledger.compartments.people import people
from ledger.compartments.ring import Ring
from ledger.search.sqlite.projection import Projection
from node.requests.elsewhere import add_elsewhere
from node.requests.router import RequestRouter
from node.requests.sealed.merge import merge_answer, question
from node.requests.sealed.reader import SealedReader
from protocol.acts import Certify
from protocol.compartment import Grantee, definition
from protocol.entry import EntryId
from protocol.frame import sign_run
from protocol.sealed_body import contents
from tests.support.ledgers import World


class Office(World):
    """Officers and nodes of two agencies, and the index of the ledger that all of them hold."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.projection = Projection(folder / "search.db")
        self.drawn = 0
        for agency in ("mia", "scc"):
            for rank in ("officer", "node"):
                self.join(agency, rank)

    def join(self, agency: str, rank: str, name: str = "") -> SigningKey:
        key = self.key(rank, agency, *([name] if name else []))
        roles = ("officer",) if rank == "officer" else ()
        who = f"{rank} {agency} {name}".strip()
        self.act(self.key(agency), Certify(key.public, rank, who, agency, f"{agency}-1", roles))
        return key

    def entropy(self, size: int) -> bytes:
        self.drawn += 1
        return self.drawn.to_bytes(size, "big")

    def seal(
        self, signer: SigningKey, kind: str, body: bytes, *refs: EntryId, to: tuple[str, ...] = ("mia",)
    ) -> EntryId:
        """Something sealed for agencies."""
        ledger = self.ledger
        who = people(ledger.authority, ledger.acts)
        held = empty_catalogue(ledger.network_id, who).with_rows(ledger.kept(0, 10_000)[0])
        where = definition([Grantee(self.key(name).public) for name in to])
        pen = prepare(held, Ring(signer), where, self.entropy)
        drafts = [*pen.drafts, pen.seal(contents(kind, refs, body))]
        return self.sign(signer, [(one.kind, one.space, one.body) for one in drafts])[-1]

    def sign(self, signer: SigningKey, drafts: list[tuple[str, bytes | None, bytes]]) -> list[EntryId]:
        self.now_ms += 1000
        run, ids = sign_run(
            signer, self.ledger.network_id, self.place(signer.public), [(kind, body, ()) for kind, _, body in drafts],
            self.now_ms, [space for _, space, _ in drafts],
        )  # fmt: skip
        self.admit(run)
        return ids

    def follow(self, reader: SealedReader) -> None:
        while self.projection.catch_up(self.ledger):
            continue
        while reader.follow(self.ledger):
            continue


class Asked:
    """A node with its key, asked as the daemon asks."""

    def __init__(self, office: Office, key: SigningKey) -> None:
        self.office = office
        self.reader = SealedReader(key, office.projection)
        self.desk = RequestRouter(office.ledger, office.projection, key.public)

    def __call__(self, op: str, **fields: object) -> dict:
        self.office.follow(self.reader)
        request = {"op": op, **fields}
        plain = self.desk.look_up(request)
        asked = question(request, plain)
        return plain if asked is None else merge_answer(request, plain, self.reader.answer(asked))

    def in_two_rounds(self, op: str, **fields: object) -> dict:
        """Ask so that sealed entries can select plain records, as `merge_sealed_records` does."""
        self.office.follow(self.reader)
        request = {"op": op, **fields}
        sealed = self.reader.answer({**question(request, self.desk.look_up(request)), "may_defer": True})
        if "elsewhere" in sealed:
            request = add_elsewhere(request, sealed["elsewhere"])
        return self(**request)

    def found(self, words: str) -> list[str]:
        return [hit["id"] for hit in self("find", words=words)["hits"]]
