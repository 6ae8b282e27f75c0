"""Generate `erasure.json`: which texts are closed and which are erased (SPEC.md 14).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator, Sequence

from protocol.body import encode_step
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from tests.vectors.fixtures.story import Story, admission
from tests.vectors.fixtures.vector_cast import Case, filler, new_root_name

_SPACE = filler("compartment")


class _ErasureStory(Story):
    """A record by mia's officer "author". "first" and "second" are coordinators of mia, and "other" is one of scc."""

    def __init__(self, *names: str) -> None:
        super().__init__(*names)
        self.hire("mia", "author", "officer", "mia", "officer")
        for who, agency in (("first", "mia"), ("second", "mia"), ("other", "scc")):
            self.hire(agency, who, "officer", agency, "coordinator")
        self.record = self.records("author", 1)[0].id

    def order(self, *names: str, on: EntryId | None = None, ground: str | None = "court") -> None:
        """Let each of `names` order the entry `on` (by default the record) erased.

        `ground` None withdraws the order.
        """
        for who in names:
            self.write(who, "erasure", encode_erasure(Erasure((on or self.record,), ground, "as ordered")))

    def step(self, who: str, *saw: EntryId, space: bytes | None = None) -> EntryId:
        """Let `who` comment on the record, and return the step's id."""
        body = encode_step(self.record, "comment", {"text": "seen"})
        return self.write(who, "step", body, [self.record, *saw], space=space).id

    def to_case(self, name: str, closed: Sequence[EntryId] = (), erased: Sequence[EntryId] = ()) -> Case:
        """Return a case in which exactly these entries are closed, and exactly those are erased."""
        return self.bundle(name) | {"closed": sorted(map(bytes.hex, closed)), "erased": sorted(map(bytes.hex, erased))}


def _make_order_cases() -> Iterator[Case]:
    """Yield cases about how erasure orders add up."""
    office = _ErasureStory()
    record = [office.record]
    office.order("first")
    yield office.to_case("one order closes", record)
    office.order("first")
    yield office.to_case("two orders by one key are one", record)
    office.order("second", ground=None)
    yield office.to_case("a key cannot withdraw another key's order", record)
    office.write("second", "erasure", encode_erasure(Erasure((office.record,), "court", "as ordered")), space=_SPACE)
    yield office.to_case("an erasure with a space says nothing", record)
    office.order("first", ground=None)
    office.order("second")
    yield office.to_case("a key withdraws its order", record)
    office.order("first")
    yield office.to_case("a key gives its order again", erased=record)

    for kept_count, name in enumerate(
        ("an order after its key's cutoff is void", "an order before its key's cutoff holds")
    ):
        office = _ErasureStory()
        office.order("second")
        office.revoke("mia", "second", kept_count)
        office.order("first")
        yield office.to_case(name, erased=record) if kept_count else office.to_case(name, record)

    office = _ErasureStory()
    another = office.records("author", 1)[0].id
    office.order("second")
    office.branch("second", 0)
    office.order("second", on=another)
    office.revoke("mia", "second", 1)
    yield office.to_case("an order on a branch that was not endorsed is void", [another])


def _make_permission_cases() -> Iterator[Case]:
    """Yield cases about who may order an erasure."""
    office = _ErasureStory()
    office.hire("mia", "node", "node", "mia", "coordinator")
    office.order("author", "node", "other", "scc")
    yield office.to_case("an officer, a node and another agency cannot order")
    office.hire("mia", "chief", "admin", "mia")
    office.order("mia", "chief")
    yield office.to_case("a root key and an admin erase", erased=[office.record])

    office = _ErasureStory()
    record = office.records("mia", 1)[0].id
    office.order("first", "mia", on=record)
    yield office.to_case("a root key's record", erased=[record])

    office = _ErasureStory()
    office.pass_(office.rekey("mia", len(office.entries["mia"])), "scc", "ncdc")
    office.order("first", new_root_name("mia"))
    yield office.to_case("an agency keeps its texts under a new root key", erased=[office.record])


def _make_void_certificate_cases() -> Iterator[Case]:
    """Yield cases about who may erase the texts of an author whose admin was revoked."""
    for consenting in (False, True):
        office = _ErasureStory()
        office.hire("mia", "chief", "admin", "mia")
        office.certify("chief", "late", "officer", "mia", consenting=consenting)
        record = office.records("late", 1)[0].id
        office.revoke("mia", "chief", 0)
        office.certify("scc" if consenting else "other", "late", "officer", "scc")
        office.order("scc", "other", on=record)
        how = "without its consent" if consenting else "through an officer"
        yield office.to_case(f"another agency gains nothing by certifying a key {how}")
        office.order("first", "second", on=record)
        yield office.to_case(
            f"the agency of a void certificate erases, though another certified {how}", erased=[record]
        )


def _make_claim_cases() -> Iterator[Case]:
    """Yield cases in which a certificate does not make an agency the owner of a text."""
    office = _ErasureStory()
    office.hire("scc", "author", "officer", "scc")
    office.order("first", "second")
    yield office.to_case(
        "of two agencies with consent only that owns which gives standing: here scc, by its smaller key"
    )
    for rank, certifier, agency in (("admin", "head", "scc"), ("officer", "scc", "mia")):
        office = _ErasureStory()
        office.hire("scc", "head", "admin", "scc")
        office.certify("mia", "late", "officer", "mia")
        record = office.records("late", 1)[0].id
        office.hire(certifier, "late", rank, agency)
        office.order("scc", "other", on=record)
        label = "an admin's certificate for an admin" if rank == "admin" else "a certificate for another agency"
        yield office.to_case(f"{label} makes no owner, even with consent")


def _make_reused_code_cases() -> Iterator[Case]:
    """Yield cases in which an agency reuses the code of a removed agency."""
    office = _ErasureStory("sss")
    office.hire("sss", "chief", "admin", "sss")
    office.hire("chief", "former", "officer", "sss")
    record, of_root = office.records("former", 1)[0].id, office.records("sss", 1)[0].id
    office.pass_(office.removal("sss", {"sss": 2, "chief": 1, "former": 1}), "mia", "scc")
    office.pass_(admission("sss", "namesake"), "mia", "scc")
    office.hire("namesake", "heir", "officer", "sss", "coordinator")
    for text in (record, of_root):
        office.order("namesake", "heir", on=text)
    yield office.to_case("an agency under a removed one's code cannot erase its texts")
    office.hire("namesake", "former", "officer", "sss")
    yield office.to_case("nor by certifying their author again, with the consent from the first certificate")
    own_record = office.records("heir", 1)[0].id
    office.order("namesake", "heir", on=own_record)
    yield office.to_case("it erases its own texts", erased=[own_record])


def _make_scope_cases() -> Iterator[Case]:
    """Yield cases about which entries can be erased, and which others are erased with them."""
    office = _ErasureStory()
    office.hire("mia", "node", "node", "mia")
    step, receipt = office.step("other"), office.step("node")
    office.order("first")
    yield office.to_case("a closed record closes the steps on it", [office.record, step, receipt])
    office.order("second")
    yield office.to_case("an erased record takes its steps along, except those of nodes", erased=[office.record, step])
    late = office.step("author", space=_SPACE)
    sealed = office.write("author", "sealed", b"\x01", [office.record], space=_SPACE).id
    yield office.to_case("a later step with a space goes too; a sealed entry stays", erased=[office.record, step, late])
    office.order("first", "second", on=sealed)
    yield office.to_case("a sealed entry goes when it is named", erased=[office.record, step, late, sealed])

    office = _ErasureStory()
    step = office.step("other")
    office.step("author", step)
    office.order("other", on=step)
    yield office.to_case("a closed step does not close another agency's step that names it", [step])
    office.order("scc", on=step)
    yield office.to_case("an erased step goes alone", erased=[step])

    office = _ErasureStory()
    office.order("first", "second", on=office.entries["mia"][0][0].id)
    yield office.to_case("an act cannot be erased")
    office.order("first", "second", on=office.write("author", "keys", b"\x80", space=_SPACE).id)
    yield office.to_case("a keys entry cannot be erased")


def make_erasure_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `erasure.json` (SPEC.md 14)."""
    about = (
        "SPEC.md 14. Bundles of the network in charter.json, with all bodies. `closed` and `erased`: the ids of the"
        " entries that are so on a node that has taken the bundle in."
    )
    return (
        about,
        [
            *_make_order_cases(),
            *_make_permission_cases(),
            *_make_void_certificate_cases(),
            *_make_claim_cases(),
            *_make_reused_code_cases(),
            *_make_scope_cases(),
        ],
        [],
    )
