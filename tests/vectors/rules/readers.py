"""Generate `readers.json`: who may read a compartment, and which of its keys are good (SPEC.md 13.1, 13.2, 13.5).

The expected results are written out here, not computed. The boxes are filler, because nobody needs to decrypt a key to
see whether it is good.
"""

from collections.abc import Iterator, Sequence

from keys.sealing import BOX_BYTES, SealingPublic
from protocol.compartment import Addition, Grantee, Removal, circle_space, definition, encode_readers
from protocol.entry import EntryId
from protocol.sealed_keys import EPOCH_BYTES, FORKED, Keys, KnownPosition, encode_keys
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.story import Story, admission
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, Case, filler, new_root_name

_MIA, _SCC = Grantee(ROOTS["mia"].public), Grantee(ROOTS["scc"].public)
_MIA_TEAM, _SCC_TEAM = Grantee(_MIA.agency, "imt-4"), Grantee(_SCC.agency, "imt-4")
_TEAM, _NO_BEK, _ALL_MIA = "ali bek dilya post", "ali dilya post", "ali bek chief mia-hq"
_BOX = bytes(BOX_BYTES)


class _CompartmentStory(Story):
    """A story about one compartment.

    mia has ali, bek and the node post in the unit imt-4, and also the admin chief and the node mia-hq. scc has dilya in
    imt-4.
    """

    def __init__(self, *readers: Grantee, owned: bool = False) -> None:
        """Define the compartment for `readers`, by default both agencies' people in imt-4.

        With `owned`, mia owns it.
        """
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
        """Let `who` add a reader, naming the removals in `saw`, and return the entry's id."""
        return self.write(who, "readers", encode_readers(Addition(self.space, (reader,), tuple(sorted(saw))))).id

    def remove(self, who: str, reader: Grantee, *refs: EntryId) -> EntryId:
        """Let `who` remove a reader, and return the entry's id."""
        return self.write(who, "readers", encode_readers(Removal(self.space, (reader,))), refs).id

    def last_place(self, who: str) -> KnownPosition:
        """Return the place of the last entry in the log of `who`."""
        return KnownPosition(signer(who).public, len(self.entries[who]) - 1)

    def make_key(
        self,
        who: str,
        to: str,
        *known_places: KnownPosition,
        circles: Sequence[bytes] = (),
        carries: Sequence[bytes] = (),
        circle: Grantee | None = None,
    ) -> bytes:
        """Let `who` make a key for the compartment, or for `circle`, and return the key's name.

        It is sealed to the space-separated names in `to` and to the keys in `circles`. `known_places` are the places in
        other logs that its maker has seen.
        """
        name = filler(f"key {who} {len(self.entries.get(who, ()))}", EPOCH_BYTES if circle is None else 32)
        keys = Keys(
            name,
            {signer(reader).public: _BOX for reader in to.split()},
            {SealingPublic(circle_key): _BOX for circle_key in circles},
            dict.fromkeys(carries, bytes(32)),
            tuple(sorted(known_places)),
        )
        space = self.space if circle is None else circle_space(NETWORK, circle.agency, circle.unit)
        self.write(who, "keys", encode_keys(keys), space=space)
        return name

    def forward_key(self, who: str, name: bytes, to: str) -> None:
        """Let `who` seal the compartment's existing key `name` to the person `to`."""
        self.write(who, "keys", encode_keys(Keys(name, {signer(to).public: _BOX})), space=self.space)

    def to_case(self, name: str, people: str, *good: bytes) -> Case:
        """Return a case in which the space-separated `people` are the readers, and the keys in `good` are good."""
        keys = sorted(signer(who).public.hex() for who in people.split())
        return self.bundle(name) | {"space": self.space.hex(), "people": keys, "good": sorted(map(bytes.hex, good))}


def _make_grantee_cases() -> Iterator[Case]:
    """Yield cases about which people a reader in a definition stands for."""
    yield _CompartmentStory(_MIA_TEAM).to_case("an agency's people in a unit", "ali bek post")
    compartment = _CompartmentStory(_MIA)
    compartment.hire("mia", "miami", "node", "mia")
    compartment.hire("mia", "mia-lent", "node", "mia", unit="imt-4")
    yield compartment.to_case("an agency as a whole", _ALL_MIA)
    compartment = _CompartmentStory(Grantee(_MIA.agency, name="bek"), Grantee(_MIA.agency, name="post"))
    yield compartment.to_case("a person is no node", "bek")
    compartment = _CompartmentStory(_MIA_TEAM, Grantee(_MIA.agency, name="chief"))
    compartment.hire("mia", "deputy", "admin", "mia", unit="imt-4")
    yield compartment.to_case("an admin reads in a unit, and as a person", "ali bek post chief deputy")
    compartment = _CompartmentStory()
    compartment.pass_(compartment.removal("scc", {"scc": 1}), "mia", "ncdc")
    compartment.pass_(admission("scc", "namesake"), "mia", "ncdc")
    compartment.hire("namesake", "heir", "officer", "scc", unit="imt-4")
    yield compartment.to_case("an agency under a removed one's code does not read for it", "ali bek post")


def _make_list_change_cases() -> Iterator[Case]:
    """Yield cases in which readers are added and removed."""
    compartment = _CompartmentStory()
    compartment.remove("scc", _SCC_TEAM)
    yield compartment.to_case("without an owner the readers never change", _TEAM)

    compartment = _CompartmentStory(_MIA, _SCC, owned=True)
    compartment.remove("dilya", _SCC)
    compartment.remove("mia-hq", _SCC)
    compartment.remove("scc", _MIA)
    compartment.add("dilya", _MIA_TEAM)
    yield compartment.to_case("a node and another agency do not change the owner's list", f"{_ALL_MIA} dilya")
    removal = compartment.remove("ali", _SCC)
    compartment.add("bek", _SCC)
    yield compartment.to_case("a removal wins over an addition that did not see it", _ALL_MIA)
    compartment.make_key("bek", "bek")
    yield compartment.to_case(
        "a maker must know of a removal", _ALL_MIA, compartment.make_key("ali", "ali", compartment.last_place("ali"))
    )
    compartment.add("bek", _SCC, removal)
    compartment.remove("scc", _SCC)
    yield compartment.to_case("an agency takes its own people out", _ALL_MIA)

    dilya = Grantee(_SCC.agency, name="dilya")
    compartment = _CompartmentStory(_MIA, dilya, owned=True)
    removal = compartment.remove("dilya", dilya)
    yield compartment.to_case("a person leaves", _ALL_MIA)
    compartment.add("bek", dilya, removal)
    yield compartment.to_case("an addition that names the removal brings the reader back", f"{_ALL_MIA} dilya")


def _make_permission_cases() -> Iterator[Case]:
    """Yield cases about whose changes to the readers count, and about changes that cross."""
    dilya = Grantee(_SCC.agency, name="dilya")
    compartment = _CompartmentStory(_MIA, owned=True)
    compartment.write(
        "ali", "readers", encode_readers(Addition(compartment.space, (dilya,), ())), space=filler("a space")
    )
    compartment.add("bek", dilya)
    compartment.revoke("mia", "bek", 0)
    yield compartment.to_case("a change with a space, and a void one, say nothing", "ali chief mia-hq")
    compartment.add("chief", dilya)
    compartment.revoke("mia", "chief", 1)
    compartment.add("mia", _MIA_TEAM)
    yield compartment.to_case("the owner's root key adds, and so did an admin who has ended", "ali dilya mia-hq post")
    compartment.hire("scc", "head", "admin", "scc")
    compartment.remove("head", dilya)
    yield compartment.to_case("an admin of the reader's agency takes the reader out", "ali mia-hq post") | {
        "writes": True
    }
    compartment = _CompartmentStory(_MIA, _SCC, owned=True)
    compartment.pass_(compartment.removal("mia", {"mia": 5, "ali": 1}), "scc", "ncdc")
    yield compartment.to_case("nobody writes once the owner has left the council", "dilya") | {"writes": False}

    compartment = _CompartmentStory(_MIA, owned=True)
    addition = compartment.add("ali", dilya)
    removal = compartment.remove("ali", dilya, addition)
    yield compartment.to_case("a removal that names the last addition has crossed none", _ALL_MIA) | {"crossed": []}
    compartment.add("bek", dilya)
    last = compartment.add("bek", dilya)
    crossed = {"crossed": [[last.hex(), removal.hex()]]}
    yield compartment.to_case("a removal has crossed the last addition of another log", _ALL_MIA) | crossed
    compartment.add("ali", dilya, removal)
    refs = sorted(map(bytes.hex, (last, compartment.entries["ali"][-1][0].id)))
    removing = {"crossed": [], "removing": [dilya.agency.hex(), "", "dilya"], "refs": refs}
    yield compartment.to_case("a removal names the last addition in each log", f"{_ALL_MIA} dilya") | removing


def _make_key_cases() -> Iterator[Case]:
    """Yield cases in which a key is good or not depending on who made it and who received it."""
    compartment = _CompartmentStory()
    circle = compartment.make_key("ali", "ali bek post", circle=_MIA_TEAM)
    key = compartment.make_key("ali", "dilya", circles=[circle])
    yield compartment.to_case("a key that is sealed to a circle's good key", _TEAM, key)
    compartment.make_key("ali", "ali bek post", circle=_MIA_TEAM)
    yield compartment.to_case("a key that is sealed to a circle's former key", _TEAM)

    compartment = _CompartmentStory()
    compartment.forward_key("ali", compartment.make_key("chief", _TEAM), "bek")
    yield compartment.to_case("a key by somebody who does not read", _TEAM)
    first = compartment.make_key("ali", _TEAM)
    second = compartment.make_key("ali", "bek")
    others = compartment.make_key("dilya", "ali")
    compartment.forward_key("chief", second, "chief")
    yield compartment.to_case("of each maker the last key, whatever an outsider says", _TEAM, second, others)
    compartment.make_key("ali", "chief", carries=[compartment.make_key("bek", "bek", carries=[second])])
    yield compartment.to_case("a key that a reader gave to an outsider, and all under it", _TEAM, first, others)


def _make_place_cases() -> Iterator[Case]:
    """Yield cases about whether the places that a key's maker names are known to the node."""
    compartment = _CompartmentStory()
    key = compartment.make_key("ali", _TEAM, KnownPosition(signer("chief").public, 2), KnownPosition(_MIA.agency, 3))
    compartment.hire("chief", "gone", "officer", "mia", unit="imt-4")
    compartment.revoke("chief", "gone", 0)
    yield compartment.to_case("a maker names a place that has not arrived", _TEAM)
    compartment.records("chief", 1)
    yield compartment.to_case("a maker names a later place, at which a record stands", _TEAM, key)
    other = compartment.make_key(
        "bek",
        _TEAM,
        compartment.last_place("chief"),
        KnownPosition(signer("ali").public, 0),
        compartment.last_place("mia"),
        compartment.last_place("scc"),
    )
    yield compartment.to_case("a maker names a place in every log", _TEAM, key, other)

    compartment = _CompartmentStory()
    compartment.revoke("mia", "mia-hq", 0)
    key = compartment.make_key(
        "ali", _TEAM, KnownPosition(signer("mia-hq").public, 9), KnownPosition(signer("nobody").public, 0)
    )
    yield compartment.to_case("a place at which no entry would count is known", _TEAM, key)


def _make_departure_cases() -> Iterator[Case]:
    """Yield cases about which revocations, forks and votes the maker of a good key must have seen."""
    compartment = _CompartmentStory()
    compartment.make_key("ali", _TEAM)
    compartment.make_key("dilya", _NO_BEK, compartment.last_place("mia"))
    compartment.revoke("mia", "bek", 0)
    yield compartment.to_case("no maker names a reader's revocation", _NO_BEK)
    yield compartment.to_case(
        "a maker names a reader's revocation",
        _NO_BEK,
        compartment.make_key("ali", _NO_BEK, compartment.last_place("mia")),
    )

    compartment = _CompartmentStory(_MIA, _MIA_TEAM)
    compartment.hire("mia", "bek", "officer", "mia", unit="mia-hq")
    compartment.make_key("bek", "bek")
    key = compartment.make_key("ali", "bek", compartment.last_place("mia"))
    yield compartment.to_case("somebody has left one circle and still reads by another", f"{_ALL_MIA} post", key)

    for who, name in (("mia-hq", "a node of the owner was revoked"), ("chief", "an admin of a reader was revoked")):
        compartment = _CompartmentStory(owned=who == "mia-hq")
        compartment.revoke("mia", who, 0)
        compartment.make_key("bek", _TEAM)
        yield compartment.to_case(name, _TEAM, compartment.make_key("ali", _TEAM, compartment.last_place("mia")))

    compartment = _CompartmentStory()
    compartment.hire("mia", "deputy", "admin", "mia")
    smaller, greater = sorted(("chief", "deputy"), key=lambda who: signer(who).public)
    for who in (smaller, greater, greater):
        compartment.revoke(who, "bek", 0)
    compartment.make_key("dilya", _NO_BEK, compartment.last_place(smaller))
    yield compartment.to_case("equal revocations: that of the smaller key is not the place", _NO_BEK)
    key = compartment.make_key("ali", _NO_BEK, KnownPosition(signer(greater).public, 0))
    yield compartment.to_case("equal revocations: the first of the greater key is the place", _NO_BEK, key)
    compartment.revoke("mia", "bek", 0)
    yield compartment.to_case(
        "equal revocations: a root key's comes first",
        _NO_BEK,
        compartment.make_key("post", _NO_BEK, compartment.last_place("mia")),
    )

    compartment = _CompartmentStory()
    compartment.pass_(compartment.rekey("scc", 1), "mia", "ncdc")
    compartment.make_key("bek", _TEAM, compartment.last_place("mia"), compartment.last_place("ncdc"))
    proposal = compartment.pass_(admission("sss"), "mia", "ncdc")[0]
    key = compartment.make_key("ali", _TEAM, compartment.last_place("mia"), compartment.last_place("ncdc"))
    compartment.approve("ncdc", proposal)
    compartment.propose("mia", admission("mod"))
    compartment.hire(new_root_name("scc"), "new", "officer", "scc", unit="imt-4")
    yield compartment.to_case("a new root key: the first yeses to every change that passed", f"{_TEAM} new", key)

    compartment = _CompartmentStory()
    compartment.records("bek", 1)
    forked = KnownPosition(signer("bek").public, FORKED)
    compartment.make_key("post", _NO_BEK, forked)
    key = compartment.make_key("ali", _NO_BEK, forked, compartment.last_place("mia"))
    other = compartment.make_key("dilya", _NO_BEK, compartment.last_place("mia"))
    yield compartment.to_case("a maker names a fork that is not proved here", _TEAM, other)
    compartment.fork("bek", 0)
    yield compartment.to_case("a reader's log is forked: the fork and the certificate", _NO_BEK, key)


def make_readers_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `readers.json` (SPEC.md 13.1, 13.2, 13.5)."""
    about = (
        "SPEC.md 13.1, 13.2, 13.5, 13.9. Bundles of the network in charter.json. `people`: the keys that read"
        " `space` now; `good`: the names of its good keys. The boxes in these bundles are filler. Some cases"
        " say whether a reader `writes` there, which [addition, removal] have `crossed`, and the `refs` for `removing`"
        " a reader."
    )
    return (
        about,
        [
            *_make_grantee_cases(),
            *_make_list_change_cases(),
            *_make_permission_cases(),
            *_make_key_cases(),
            *_make_place_cases(),
            *_make_departure_cases(),
        ],
        [],
    )
