"""Officers who write in plain, for the nodes or for each other, and the answers that mia's node and officer get.

An entry's `layer` says which index has it: "plain", "node" if it is sealed for mia and scc, or "officer" if it is
sealed for the two officers by name. It may also be the definition of any other compartment.
"""

import trio

from ledger.compartments.audiences import draft_grants
from ledger.compartments.encryption import find_body_key, prepare_for_any_writer
from ledger.compartments.ring import Ring
from ledger.search.sqlite.projection import MemoryIndex
from node.client.sealed_access import Sealed
from node.requests.backend import merge_sealed_records
from node.requests.router import RequestRouter
from node.requests.sealed.merge import question
from node.requests.sealed.reader import SealedReader
from protocol.acts import Certify
from protocol.body import encode_record, encode_step
from protocol.compartment import Grantee, definition
from protocol.erasure import Erasure, encode_erasure
from protocol.sealed_body import contents
from tests.support.ledgers import World

BOTH = ("mia", "scc")
AMBER = {"tlp": "AMBER"}


class Writers(World):
    """A ledger with an officer and a node of each of mia and scc. `reader` and `desk` are those of mia's node."""

    def __init__(self):
        super().__init__()
        self.index, self._draw_count = MemoryIndex(), 0
        self.officers = {agency: self.join(agency, "officer") for agency in BOTH}
        self.nodes = {agency: self.join(agency, "node") for agency in BOTH}
        self._rings = {}
        self.reader = SealedReader(self.nodes["mia"], self.index)
        self.desk = RequestRouter(self.ledger, self.index, self.nodes["mia"].public)
        self.further_requests = []  # those that the officer's program has sent to the node in order to join an answer

    def join(self, agency, rank, name="", unit=""):
        key, roles = self.key(rank, agency, name), ("officer",) if rank == "officer" else ()
        full_name = name or f"{rank} {agency}"
        self.act(self.key(agency), Certify(key.public, rank, full_name, agency, unit or f"{agency}-1", roles))
        return key

    def entropy(self, size):
        self._draw_count += 1
        return self._draw_count.to_bytes(size, "big")

    # -- compartments -----------------------------------------------------------------------------

    def for_agencies(self, *agencies):
        return definition([Grantee(self.key(agency).public) for agency in agencies])

    def for_officers(self, *agencies):
        return definition([Grantee(self.key(agency).public, name=f"officer {agency}") for agency in agencies])

    def space_of(self, compartment):
        return compartment.space(self.ledger.network_id)

    # -- writing. `author` is a key, or an agency that stands for its officer ---------------------

    def add(self, author, type_name, layer="plain", **fields):
        return self._write(author, layer, "record", encode_record(type_name, fields), ())

    def add_step(self, author, record, step, layer="plain", **fields):
        return self._write(author, layer, "step", encode_step(record, step, fields), (record,))

    def add_alert(self, author, layer="plain", *, updates=None, **fields):
        if updates is not None:
            fields = {"kind": "update", "links": [{"relation": "updates", "to": updates.hex()}]} | fields
        return self.add(author, "alert", layer, **{"kind": "alert", "status": "actual"} | fields)

    def share(self, author, record, audience, entries=()):
        """Give an audience the keys of these entries of a record, or else of the record itself. Return the grant."""
        signer, catalogue = self.officers.get(author, author), self.held()
        keys = {
            entry_id: find_body_key(catalogue, self.ring_of(signer), self.ledger.entry(entry_id)).key
            for entry_id in entries or [record]
        }
        pen = prepare_for_any_writer(catalogue, self.ring_of(signer), audience, self.entropy)
        return self.sign(signer, [*pen.drafts, *draft_grants(pen, record, keys)])[-1]

    def close(self, *entries):
        """Let mia order the erasure of these texts, which closes them."""
        self.draft(self.key("mia"), "erasure", None, encode_erasure(Erasure(tuple(sorted(entries)), "court", "no. 17")))

    def sign(self, signer, drafts):
        return [self.draft(signer, *draft) for draft in drafts]

    def ring_of(self, key):
        return self._rings.setdefault(key.public, Ring(key))

    def _write(self, author, layer, kind, body, refs):
        signer = self.officers.get(author, author)
        if layer == "plain":
            return self.write(signer, [(kind, body, refs)])[0]
        compartment = {"node": self.for_agencies(*BOTH), "officer": self.for_officers(*BOTH)}.get(layer, layer)
        pen = prepare_for_any_writer(self.held(), self.ring_of(signer), compartment, self.entropy)
        return self.sign(signer, [*pen.drafts, pen.seal(contents(kind, refs, body))])[-1]

    # -- reading ----------------------------------------------------------------------------------

    def arrival_of(self, entry_id):
        return self.ledger.find_arrivals([entry_id])[entry_id]

    def index_all(self):
        while self.index.catch_up(self.ledger):
            continue

    def follow(self, reader=None):
        """Let a reader, by default that of mia's node, decrypt all that it can, and return it."""
        reader = reader or self.reader
        self.index_all()
        while reader.follow(self.ledger):
            continue
        return reader

    def ask_node(self, op, **fields):
        """Return the answer of mia's node, before marked records are masked."""
        self.follow()
        return self._answer({"op": op, **fields})

    def open_as_officer(self):
        """Return the view of the entries that mia's officer decrypts and mia's node does not."""
        officer, ledger = self.officers["mia"], self.ledger
        unread = set(self.follow().unread_for(officer.public))
        rows = [arrived for arrived in ledger.arrived(0)[0] if arrived.arrival in unread]
        node_key = self.nodes["mia"].public
        return Sealed(ledger.charter_file, ledger.charter, self.held(), rows, node_key=node_key).open(officer)

    def ask(self, op, **fields):
        """Return the node's answer, joined with what the key of mia's officer decrypts."""
        request, answer = {"op": op, **fields}, self.ask_node(op, **fields)
        view = self.open_as_officer()
        if not view.sealed.entries or question(request, answer) is None:
            return answer
        return view.joined(request, answer, self._answer_further)

    def _answer_further(self, request):
        self.further_requests.append(request)
        return self._answer(request)

    def _answer(self, request):
        return trio.run(merge_sealed_records, self, request, self.desk.look_up(request))[0]

    # -- the part of `Backend` that `merge_sealed_records` uses -----------------------------------

    async def catch_up(self, _row):
        return 0

    async def look_up(self, request, _row):
        return self.desk.look_up(request)

    async def read_sealed(self, sealed_question):
        return self.reader.answer(sealed_question)
