"""A ledger with two node keys, and lines for the journal of readings."""

from ledger.entries.ledger import Ledger, create
from node.requests.readings.journal_lines import JournalLine
from protocol.acts import Certify, encode_act
from protocol.body import Consultation
from protocol.entry import EntryId, Place
from protocol.frame import sign_run
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of

NAME = "consulted"
CHARTER = found(NAME)
ROOT, NODE, NEXT = (key_of(NAME, name) for name in ("scc", "node", "next node"))


def a_ledger() -> Ledger:
    ledger = create(MemoryStorage(), CHARTER)
    acts = [Certify(key.public, "node", "n", "scc", "", ()) for key in (NODE, NEXT)]
    drafts = [("act", encode_act(act), ()) for act in acts]
    run, _ = sign_run(ROOT, ledger.network_id, Place(ROOT.public, 0, None), drafts, 1)
    ledger.apply(ledger.commit([(run,)]))
    return ledger


def noted(number: int) -> JournalLine:
    return JournalLine(number, Consultation((EntryId(bytes([number]) * 32),), "show", None, "account", f"why {number}"))
