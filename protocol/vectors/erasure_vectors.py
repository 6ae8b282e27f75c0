"""Which texts are closed and which are erased (SPEC.md 14), for `erasure.json`. No code decides the outcomes."""

from collections.abc import Iterator, Sequence

from protocol.body import encode_step
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.vectors.story import Story, admission
from protocol.vectors.vector_cast import Case, filler

_SPACE = filler("compartment")


class _Office(Story):
    """A record by mia's officer "author". "first" and "second" are coordinators of mia, "other" is one of scc."""

    def __init__(self, *names: str) -> None:
        super().__init__(*names)
        self.hire("mia", "author", "officer", "mia", "officer")
        for who, agency in (("first", "mia"), ("second", "mia"), ("other", "scc")):
            self.hire(agency, who, "officer", agency, "coordinator")
        self.record = self.records("author", 1)[0].id

    def order(self, *names: str, on: EntryId | None = None, ground: str | None = "court") -> None:
        """Each of them orders a text erased, by default the record."""
        for who in names:
            self.write(who, "erasure", encode_erasure(Erasure((on or self.record,), ground, "as ordered")))

    def step(self, who: str, *saw: EntryId, space: bytes | None = None) -> EntryId:
        """A comment on the record."""
        body = encode_step(self.record, "comment", {"text": "seen"})
        return self.write(who, "step", body, [self.record, *saw], space=space).id

    def ends(self, name: str, closed: Sequence[EntryId] = (), erased: Sequence[EntryId] = ()) -> Case:
        """The case."""
        return self.bundle(name) | {"closed": sorted(map(bytes.hex, closed)), "erased": sorted(map(bytes.hex, erased))}


def _orders() -> Iterator[Case]:
    """How orders add up."""
    one = _Office()
    record = [one.record]
    one.order("first")
    yield one.ends("one order closes", record)
    one.order("first")
    yield one.ends("two orders by one key are one", record)
    one.order("second", ground=None)
    yield one.ends("a key cannot withdraw another key's order", record)
    one.write("second", "erasure", encode_erasure(Erasure((one.record,), "court", "as ordered")), space=_SPACE)
    yield one.ends("an erasure with a space says nothing", record)
    one.order("first", ground=None)
    one.order("second")
    yield one.ends("a key withdraws its order", record)
    one.order("first")
    yield one.ends("a key gives its order again", erased=record)

    for kept, name in enumerate(("an order after its key's cutoff is void", "an order before its key's cutoff holds")):
        one = _Office()
        one.order("second")
        one.revoke("mia", "second", kept)
        one.order("first")
        yield one.ends(name, erased=record) if kept else one.ends(name, record)

    one = _Office()
    another = one.records("author", 1)[0].id
    one.order("second")
    one.branch("second", 0)
    one.order("second", on=another)
    one.revoke("mia", "second", 1)
    yield one.ends("an order on a branch that was not endorsed is void", [another])


def _who() -> Iterator[Case]:
    """Who may give an order."""
    one = _Office()
    one.hire("mia", "node", "node", "mia", "coordinator")
    one.order("author", "node", "other", "scc")
    yield one.ends("an officer, a node and another agency cannot order")
    one.hire("mia", "chief", "admin", "mia")
    one.order("mia", "chief")
    yield one.ends("a root key and an admin erase", erased=[one.record])

    one = _Office()
    record = one.records("mia", 1)[0].id
    one.order("first", "mia", on=record)
    yield one.ends("a root key's record", erased=[record])

    one = _Office()
    one.pass_(one.rekey("mia", len(one.entries["mia"])), "scc", "ncdc")
    one.order("first", "mia anew")
    yield one.ends("an agency keeps its texts under a new root key", erased=[one.record])


def _void_certificates() -> Iterator[Case]:
    """Authors whose admin was revoked."""
    for consenting in (False, True):
        one = _Office()
        one.hire("mia", "chief", "admin", "mia")
        one.certify("chief", "late", "officer", "mia", consenting=consenting)
        record = one.records("late", 1)[0].id
        one.revoke("mia", "chief", 0)
        one.certify("scc" if consenting else "other", "late", "officer", "scc")
        one.order("scc", "other", on=record)
        how = "without its consent" if consenting else "through an officer"
        yield one.ends(f"another agency gains nothing by certifying a key {how}")
        one.order("first", "second", on=record)
        yield one.ends(f"the agency of a void certificate erases, though another certified {how}", erased=[record])


def _claims() -> Iterator[Case]:
    """Certificates that make no owner."""
    one = _Office()
    one.hire("scc", "author", "officer", "scc")
    one.order("first", "second")
    yield one.ends("of two agencies with consent only that owns which gives standing: here scc, by its smaller key")
    for rank, by, agency in (("admin", "head", "scc"), ("officer", "scc", "mia")):
        one = _Office()
        one.hire("scc", "head", "admin", "scc")
        one.certify("mia", "late", "officer", "mia")
        record = one.records("late", 1)[0].id
        one.hire(by, "late", rank, agency)
        one.order("scc", "other", on=record)
        what = "an admin's certificate for an admin" if rank == "admin" else "a certificate for another agency"
        yield one.ends(f"{what} makes no owner, even with consent")


def _namesakes() -> Iterator[Case]:
    """An agency under a removed one's code."""
    one = _Office("sss")
    one.hire("sss", "chief", "admin", "sss")
    one.hire("chief", "former", "officer", "sss")
    record, of_root = one.records("former", 1)[0].id, one.records("sss", 1)[0].id
    one.pass_(one.removal("sss", {"sss": 2, "chief": 1, "former": 1}), "mia", "scc")
    one.pass_(admission("sss", "namesake"), "mia", "scc")
    one.hire("namesake", "heir", "officer", "sss", "coordinator")
    for text in (record, of_root):
        one.order("namesake", "heir", on=text)
    yield one.ends("an agency under a removed one's code cannot erase its texts")
    one.hire("namesake", "former", "officer", "sss")
    yield one.ends("nor by certifying their author again, with the consent from the first certificate")
    own = one.records("heir", 1)[0].id
    one.order("namesake", "heir", on=own)
    yield one.ends("it erases its own texts", erased=[own])


def _what() -> Iterator[Case]:
    """What can go, and what goes with it."""
    one = _Office()
    one.hire("mia", "node", "node", "mia")
    step, receipt = one.step("other"), one.step("node")
    one.order("first")
    yield one.ends("a closed record closes the steps on it", [one.record, step, receipt])
    one.order("second")
    yield one.ends("an erased record takes its steps along, except those of nodes", erased=[one.record, step])
    late = one.step("author", space=_SPACE)
    sealed = one.write("author", "sealed", b"\x01", [one.record], space=_SPACE).id
    yield one.ends("a later step with a space goes too; a sealed entry stays", erased=[one.record, step, late])
    one.order("first", "second", on=sealed)
    yield one.ends("a sealed entry goes when it is named", erased=[one.record, step, late, sealed])

    one = _Office()
    step = one.step("other")
    one.step("author", step)
    one.order("other", on=step)
    yield one.ends("a closed step does not close another agency's step that names it", [step])
    one.order("scc", on=step)
    yield one.ends("an erased step goes alone", erased=[step])

    one = _Office()
    one.order("first", "second", on=one.entries["mia"][0][0].id)
    yield one.ends("an act cannot be erased")
    one.order("first", "second", on=one.write("author", "keys", b"\x80", space=_SPACE).id)
    yield one.ends("a keys entry cannot be erased")


def erasures() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 14."""
    about = (
        "SPEC.md 14. Bundles of the network in charter.json, with all bodies. `closed` and `erased`: the ids of the"
        " entries that are so on a node that has taken the bundle in."
    )
    return about, [*_orders(), *_who(), *_void_certificates(), *_claims(), *_namesakes(), *_what()], []
