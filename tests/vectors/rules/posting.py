"""Generate `posting.json`: in which unit each entry of somebody who has moved was written (SPEC.md 11.3).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator

from protocol.acts import Certify, Unit
from protocol.body import encode_record
from protocol.card import consent_bytes
from protocol.correction import KIND, encode_correction
from protocol.entry import EntryId
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.story import Story
from tests.vectors.fixtures.vector_cast import Case

_SMALLER, _GREATER = sorted(("first admin", "second admin"), key=lambda name: signer(name).public)


class _Career(Story):
    """A story about mia's officer ali. mia has two admins."""

    def __init__(self) -> None:
        super().__init__()
        for admin in (_SMALLER, _GREATER):
            self.hire("mia", admin, "admin", "mia")

    def post(self, by: str, unit: str, *refs: EntryId, agency: str = "mia", consents: bool = True) -> EntryId:
        """Let `by` certify ali for a unit, in an act that names `refs`."""
        key = signer("ali")
        consent = key.sign(consent_bytes(agency)) if consents else None
        return self.act(by, Certify(key.public, "officer", "ali", agency, unit, ("officer",), consent), refs)

    def other_act(self, by: str, *refs: EntryId) -> EntryId:
        """Let `by` sign an act that does not concern ali."""
        return self.act(by, Unit("imt-9", "Team 9", ()), refs)

    def report(self, *refs: EntryId) -> None:
        """Let ali write a record that names `refs`."""
        self.write("ali", "record", encode_record("case", {"title": "a case"}), refs)

    def correct(self, by: str, *certificates: EntryId) -> None:
        self.write(by, KIND, encode_correction(signer("ali").public), certificates)

    def units(self, name: str, units: str) -> Case:
        """Return a case in which ali's entries were written in these units, separated by spaces."""
        return self.bundle(name) | {"key": signer("ali").public.hex(), "units": [*units.split()]}


def _make_moving_cases() -> Iterator[Case]:
    story = _Career()
    first = story.post("mia", "imt-1")
    story.report(first)
    second = story.post("mia", "imt-2")
    story.report(first)
    story.report(second)
    yield story.units("an entry keeps the unit of the certificate that it names", "imt-1 imt-1 imt-2")
    story.report()
    story.report(first)
    yield story.units("a log never goes back to an earlier certificate", "imt-1 imt-1 imt-2 imt-2 imt-2")

    story = _Career()
    story.post("mia", "imt-1")
    before = story.other_act("mia")
    story.post("mia", "imt-2")
    after = story.other_act("mia")
    story.report()
    story.report(before)
    story.report(story.other_act("scc", after))
    story.report(after)
    yield story.units("an act shows its own log up to it, and nothing that it names", "imt-1 imt-1 imt-1 imt-2")

    story = _Career()
    story.post(_GREATER, "imt-1")
    story.post(_GREATER, "imt-2")
    story.report(story.other_act(_GREATER))
    story.revoke("mia", _GREATER, 2)
    yield story.units("a void act shows nothing", "imt-1")

    story = _Career()
    story.report(story.post(_GREATER, "imt-1"))
    story.report(story.post(_GREATER, "imt-2"))
    story.revoke("mia", _GREATER, 1)
    story.report(story.post("mia", "imt-3"))
    yield story.units("a void certificate decides nothing", "imt-1 imt-1 imt-3")


def _make_precedence_cases() -> Iterator[Case]:
    story = _Career()
    greater, smaller = story.post(_GREATER, "imt-1"), story.post(_SMALLER, "imt-2")
    root = story.post("mia", "imt-3")
    story.post("mia", "imt-4")
    story.report()
    story.report(greater, smaller)
    story.report(root)
    yield story.units("a smaller key and a root key take precedence; the first is the lowest", "imt-1 imt-2 imt-3")

    story = _Career()
    first = story.post("mia", "imt-1")
    story.other_act(_SMALLER, first)
    without_effect = story.post(_SMALLER, "imt-2")
    story.report()
    story.report(first, without_effect)
    yield story.units("a certificate that never had an effect is not the first", "imt-1 imt-1")

    story = _Career()
    story.post("mia", "imt-1")
    story.report(story.post("mia", "imt-2", consents=False))
    story.post("mia", "imt-3")
    yield story.units("a certificate with consent takes precedence over a later one without", "imt-1")

    story = _Career()
    story.post("mia", "imt-1")
    story.report(story.post("scc", "imt-2", agency="scc", consents=False))
    story.post("mia", "imt-3")
    yield story.units("another agency's certificate is none of the key's", "imt-1")


def _make_correcting_cases() -> Iterator[Case]:
    story = _Career()
    certificates = []
    for unit in ("imt-1", "imt-22", "imt-2", "imt-3"):
        certificates.append(story.post(_GREATER, unit))
        story.report(certificates[-1])
    story.correct(_SMALLER, *certificates[1:3])
    story.correct("scc", *certificates[1:3])
    yield story.units("another admin and another agency correct nothing", "imt-1 imt-22 imt-2 imt-3")
    story.correct(_GREATER, *certificates[1:3])
    yield story.units("a correction applies to the certificates that it names", "imt-1 imt-2 imt-2 imt-3")
    story.correct("mia", *certificates[2:])
    yield story.units("a root key corrects the correction", "imt-1 imt-3 imt-3 imt-3")

    story = _Career()
    wrong = story.post(_GREATER, "imt-11")
    story.report(wrong)
    story.correct(_GREATER, wrong, story.post(_GREATER, "imt-1"))
    story.revoke("mia", _GREATER, 2)
    yield story.units("a void correction corrects nothing", "imt-11")


def make_posting_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `posting.json` (SPEC.md 11.3)."""
    about = (
        "SPEC.md 11.3. Bundles of the network in charter.json. `units`: the unit in which each entry of the log of"
        " `key` was written, in the order of that log."
    )
    return about, [*_make_moving_cases(), *_make_precedence_cases(), *_make_correcting_cases()], []
