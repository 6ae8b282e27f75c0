"""Who reads a compartment and which of its keys are good (SPEC.md 13.1, 13.2, 13.5), for `readers.json`.

No code decides the outcomes. The boxes are filler: nobody needs to open a key to see whether it is good.
"""

from collections.abc import Iterator, Sequence

from keys.sealing import BOX_BYTES, SealingPublic
from protocol.compartment import Addition, Grantee, Removal, circle_space, definition, encode_readers
from protocol.entry import EntryId
from protocol.sealed_keys import EPOCH_BYTES, FORKED, Keys, Known, encode_keys
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.story import Story, admission
from protocol.vectors.vector_cast import NETWORK, ROOTS, Case, filler

_MIA, _SCC = Grantee(ROOTS["mia"].public), Grantee(ROOTS["scc"].public)
_MIA_TEAM, _SCC_TEAM = Grantee(_MIA.agency, "imt-4"), Grantee(_SCC.agency, "imt-4")
_TEAM, _NO_BEK, _ALL_MIA = "ali bek dilya post", "ali dilya post", "ali bek chief mia-hq"
_BOX = bytes(BOX_BYTES)


class _Compartment(Story):
    """mia has ali, bek and the node post in imt-4, the admin chief and the node mia-hq; scc has dilya in imt-4."""

    def __init__(self, *readers: Grantee, owned: bool = False) -> None:
        """readers: by default both agencies' people in imt-4. owned: by mia."""
        super().__init__()
        for who, rank in (("ali", "officer"), ("bek", "officer"), ("post", "node")):
            self.hire("mia", who, rank, "mia", unit="imt-4")
        self.hire("mia", "chief", "admin", "mia")
        self.hire("mia", "mia-hq", "node", "mia")
        self.hire("scc", "dilya", "officer", "scc", unit="imt-4")
        defined = definition(readers or (_MIA_TEAM, _SCC_TEAM), _MIA.agency if owned else None)
        self.write("ali", "readers", encode_readers(defined))
        self.space = defined.space(NETWORK)

    def add(self, who: str, reader: Grantee, *saw: EntryId) -> EntryId:
        """Add a reader."""
        return self.write(who, "readers", encode_readers(Addition(self.space, (reader,), tuple(sorted(saw))))).id

    def remove(self, who: str, reader: Grantee, *refs: EntryId) -> EntryId:
        """Remove a reader."""
        return self.write(who, "readers", encode_readers(Removal(self.space, (reader,))), refs).id

    def end(self, who: str) -> Known:
        """The place of a log's last entry."""
        return Known(signer(who).public, len(self.entries[who]) - 1)

    def key(
        self,
        who: str,
        to: str,
        *made: Known,
        circles: Sequence[bytes] = (),
        carries: Sequence[bytes] = (),
        circle: Grantee | None = None,
    ) -> bytes:
        """Make a key for the compartment or for a circle; returns its name."""
        name = filler(f"key {who} {len(self.entries.get(who, ()))}", EPOCH_BYTES if circle is None else 32)
        keys = Keys(
            name,
            {signer(one).public: _BOX for one in to.split()},
            {SealingPublic(one): _BOX for one in circles},
            dict.fromkeys(carries, bytes(32)),
            tuple(sorted(made)),
        )
        space = self.space if circle is None else circle_space(NETWORK, circle.agency, circle.unit)
        self.write(who, "keys", encode_keys(keys), space=space)
        return name

    def hand_on(self, who: str, name: bytes, to: str) -> None:
        """Seal a key of the compartment to somebody."""
        self.write(who, "keys", encode_keys(Keys(name, {signer(to).public: _BOX})), space=self.space)

    def reads(self, name: str, people: str, *good: bytes) -> Case:
        """The case."""
        keys = sorted(signer(who).public.hex() for who in people.split())
        return self.bundle(name) | {"space": self.space.hex(), "people": keys, "good": sorted(map(bytes.hex, good))}


def _readers() -> Iterator[Case]:
    """Whom a reader stands for."""
    yield _Compartment(_MIA_TEAM).reads("an agency's people in a unit", "ali bek post")
    one = _Compartment(_MIA)
    one.hire("mia", "miami", "node", "mia")
    one.hire("mia", "mia-lent", "node", "mia", unit="imt-4")
    yield one.reads("an agency as a whole", _ALL_MIA)
    one = _Compartment(Grantee(_MIA.agency, name="bek"), Grantee(_MIA.agency, name="post"))
    yield one.reads("a person is no node", "bek")
    one = _Compartment(_MIA_TEAM, Grantee(_MIA.agency, name="chief"))
    one.hire("mia", "deputy", "admin", "mia", unit="imt-4")
    yield one.reads("an admin reads in a unit, and as a person", "ali bek post chief deputy")
    one = _Compartment()
    one.pass_(one.removal("scc", {"scc": 1}), "mia", "ncdc")
    one.pass_(admission("scc", "namesake"), "mia", "ncdc")
    one.hire("namesake", "heir", "officer", "scc", unit="imt-4")
    yield one.reads("an agency under a removed one's code does not read for it", "ali bek post")


def _lists() -> Iterator[Case]:
    """Additions and removals."""
    one = _Compartment()
    one.remove("scc", _SCC_TEAM)
    yield one.reads("without an owner the readers never change", _TEAM)

    one = _Compartment(_MIA, _SCC, owned=True)
    one.remove("dilya", _SCC)
    one.remove("mia-hq", _SCC)
    one.remove("scc", _MIA)
    one.add("dilya", _MIA_TEAM)
    yield one.reads("a node and another agency do not change the owner's list", f"{_ALL_MIA} dilya")
    removal = one.remove("ali", _SCC)
    one.add("bek", _SCC)
    yield one.reads("a removal wins over an addition that did not see it", _ALL_MIA)
    one.key("bek", "bek")
    yield one.reads("a maker must know of a removal", _ALL_MIA, one.key("ali", "ali", one.end("ali")))
    one.add("bek", _SCC, removal)
    one.remove("scc", _SCC)
    yield one.reads("an agency takes its own people out", _ALL_MIA)

    dilya = Grantee(_SCC.agency, name="dilya")
    one = _Compartment(_MIA, dilya, owned=True)
    removal = one.remove("dilya", dilya)
    yield one.reads("a person leaves", _ALL_MIA)
    one.add("bek", dilya, removal)
    yield one.reads("an addition that names the removal brings the reader back", f"{_ALL_MIA} dilya")


def _changers() -> Iterator[Case]:
    """Whose changes count."""
    dilya = Grantee(_SCC.agency, name="dilya")
    one = _Compartment(_MIA, owned=True)
    one.write("ali", "readers", encode_readers(Addition(one.space, (dilya,), ())), space=filler("a space"))
    one.add("bek", dilya)
    one.revoke("mia", "bek", 0)
    yield one.reads("a change with a space, and a void one, say nothing", "ali chief mia-hq")
    one.add("chief", dilya)
    one.revoke("mia", "chief", 1)
    one.add("mia", _MIA_TEAM)
    yield one.reads("the owner's root key adds, and so did an admin who has ended", "ali dilya mia-hq post")
    one.hire("scc", "head", "admin", "scc")
    one.remove("head", dilya)
    yield one.reads("an admin of the reader's agency takes the reader out", "ali mia-hq post") | {"writes": True}
    one = _Compartment(_MIA, _SCC, owned=True)
    one.pass_(one.removal("mia", {"mia": 5, "ali": 1}), "scc", "ncdc")
    yield one.reads("nobody writes once the owner has left the council", "dilya") | {"writes": False}

    one = _Compartment(_MIA, owned=True)
    seen = one.add("ali", dilya)
    removal = one.remove("ali", dilya, seen)
    yield one.reads("a removal that names the last addition has crossed none", _ALL_MIA) | {"crossed": []}
    one.add("bek", dilya)
    last = one.add("bek", dilya)
    crossed = {"crossed": [[last.hex(), removal.hex()]]}
    yield one.reads("a removal has crossed the last addition of another log", _ALL_MIA) | crossed
    one.add("ali", dilya, removal)
    refs = sorted(map(bytes.hex, (last, one.entries["ali"][-1][0].id)))
    removing = {"crossed": [], "removing": [dilya.agency.hex(), "", "dilya"], "refs": refs}
    yield one.reads("a removal names the last addition in each log", f"{_ALL_MIA} dilya") | removing


def _keys() -> Iterator[Case]:
    """Who made a key, and who was given it."""
    one = _Compartment()
    circle = one.key("ali", "ali bek post", circle=_MIA_TEAM)
    key = one.key("ali", "dilya", circles=[circle])
    yield one.reads("a key that is sealed to a circle's good key", _TEAM, key)
    one.key("ali", "ali bek post", circle=_MIA_TEAM)
    yield one.reads("a key that is sealed to a circle's former key", _TEAM)

    one = _Compartment()
    one.hand_on("ali", one.key("chief", _TEAM), "bek")
    yield one.reads("a key by somebody who does not read", _TEAM)
    first, second, others = one.key("ali", _TEAM), one.key("ali", "bek"), one.key("dilya", "ali")
    one.hand_on("chief", second, "chief")
    yield one.reads("of each maker the last key, whatever an outsider says", _TEAM, second, others)
    one.key("ali", "chief", carries=[one.key("bek", "bek", carries=[second])])
    yield one.reads("a key that a reader gave to an outsider, and all under it", _TEAM, first, others)


def _places() -> Iterator[Case]:
    """Which places are known."""
    one = _Compartment()
    key = one.key("ali", _TEAM, Known(signer("chief").public, 2), Known(_MIA.agency, 3))
    one.hire("chief", "gone", "officer", "mia", unit="imt-4")
    one.revoke("chief", "gone", 0)
    yield one.reads("a maker names a place that has not arrived", _TEAM)
    one.records("chief", 1)
    yield one.reads("a maker names a later place, at which a record stands", _TEAM, key)
    other = one.key("bek", _TEAM, one.end("chief"), Known(signer("ali").public, 0), one.end("mia"), one.end("scc"))
    yield one.reads("a maker names a place in every log", _TEAM, key, other)

    one = _Compartment()
    one.revoke("mia", "mia-hq", 0)
    key = one.key("ali", _TEAM, Known(signer("mia-hq").public, 9), Known(signer("nobody").public, 0))
    yield one.reads("a place at which no entry would count is known", _TEAM, key)


def _departures() -> Iterator[Case]:
    """What a maker must know."""
    one = _Compartment()
    one.key("ali", _TEAM)
    one.key("dilya", _NO_BEK, one.end("mia"))
    one.revoke("mia", "bek", 0)
    yield one.reads("no maker names a reader's revocation", _NO_BEK)
    yield one.reads("a maker names a reader's revocation", _NO_BEK, one.key("ali", _NO_BEK, one.end("mia")))

    one = _Compartment(_MIA, _MIA_TEAM)
    one.hire("mia", "bek", "officer", "mia", unit="mia-hq")
    one.key("bek", "bek")
    key = one.key("ali", "bek", one.end("mia"))
    yield one.reads("somebody has left one circle and still reads by another", f"{_ALL_MIA} post", key)

    for who, name in (("mia-hq", "a node of the owner was revoked"), ("chief", "an admin of a reader was revoked")):
        one = _Compartment(owned=who == "mia-hq")
        one.revoke("mia", who, 0)
        one.key("bek", _TEAM)
        yield one.reads(name, _TEAM, one.key("ali", _TEAM, one.end("mia")))

    one = _Compartment()
    one.hire("mia", "deputy", "admin", "mia")
    smaller, greater = sorted(("chief", "deputy"), key=lambda who: signer(who).public)
    for who in (smaller, greater, greater):
        one.revoke(who, "bek", 0)
    one.key("dilya", _NO_BEK, one.end(smaller))
    yield one.reads("equal revocations: that of the smaller key is not the place", _NO_BEK)
    key = one.key("ali", _NO_BEK, Known(signer(greater).public, 0))
    yield one.reads("equal revocations: the first of the greater key is the place", _NO_BEK, key)
    one.revoke("mia", "bek", 0)
    yield one.reads("equal revocations: a root key's comes first", _NO_BEK, one.key("post", _NO_BEK, one.end("mia")))

    one = _Compartment()
    one.pass_(one.rekey("scc", 1), "mia", "ncdc")
    one.key("bek", _TEAM, one.end("mia"), one.end("ncdc"))
    proposal = one.pass_(admission("sss"), "mia", "ncdc")[0]
    key = one.key("ali", _TEAM, one.end("mia"), one.end("ncdc"))
    one.approve("ncdc", proposal)
    one.propose("mia", admission("mod"))
    one.hire("scc anew", "new", "officer", "scc", unit="imt-4")
    yield one.reads("a new root key: the first yeses to every change that passed", f"{_TEAM} new", key)

    one = _Compartment()
    one.records("bek", 1)
    forked = Known(signer("bek").public, FORKED)
    one.key("post", _NO_BEK, forked)
    key, other = one.key("ali", _NO_BEK, forked, one.end("mia")), one.key("dilya", _NO_BEK, one.end("mia"))
    yield one.reads("a maker names a fork that is not proved here", _TEAM, other)
    one.fork("bek", 0)
    yield one.reads("a reader's log is forked: the fork and the certificate", _NO_BEK, key)


def readerships() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 13.1, 13.2, 13.5."""
    about = (
        "SPEC.md 13.1, 13.2, 13.5, 13.9. Bundles of the network in charter.json. `people`: the keys that read"
        " `space` now; `good`: the names of its good keys. The boxes in these bundles are filler. Some cases"
        " say whether a reader `writes` there, which [addition, removal] have `crossed`, and the `refs` for `removing`"
        " a reader."
    )
    return about, [*_readers(), *_lists(), *_changers(), *_keys(), *_places(), *_departures()], []
