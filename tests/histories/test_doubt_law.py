"""Law 4: an impaired node's answer equals a healthy node's, or names the reason why it may not.

Every reading command and address is tried against every reason in `Coverage`. The node has some records of every type
that are always in sight, and others that the reason hides. A command, address or reason without a case here fails.
"""

import json
import os
import re
import shutil
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from html import unescape
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

import hamkor
from keys.errors import StorageError
from keys.keyfile import COSTS, KdfCost, KeyOwner, create_key_file, read_cost, read_owner
from keys.signing import SigningKey
from ledger.entries.ledger import load
from ledger.entries.shortfall import PeerHolding
from ledger.search.reviews import Term, day_of
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import open_lmdb
from node.api.calls.readings import ConsultationsRequest
from node.api.incomplete import REASONS
from node.api.request import send
from node.cli.parsing.reading_commands import READING
from node.client import offline, open_node
from node.home.missing_entries import save_holdings
from node.requests import dispatch
from node.web.app import ADDRESSES
from protocol.acts import Certify, encode_act
from tests.support.cluster import Cluster, seeded, sign_run
from tests.support.office import SECRET, Office
from tests.support.page_world import serving_home
from tests.support.past import DAY_MS, Past
from tests.support.purposes import set_agreed_purpose
from tests.support.reading_cases import COMMANDS, HIDDEN, NO_ANSWER, PLATE, SCREENS

READER, COLLEAGUE, STRANGER = 0, 2, 1  # the last serves at another unit, of another agency
FOR_READER = "--to=officer 0"
RECORDS = {
    "seizure": "add|seizure|seized_at=now|region=UZ-SU|items=heroin {number} kg powder|vehicles={plate}|place={word}",
    "person": "add|person|names={word} Anvar|vehicles={plate}",
    "case": "add|case|title={word}",
    "alert": "add|alert|kind=alert|status=actual|to=unit-0|targets={plate}|instruction=Stop {word}",
    "rfi": "add|rfi|to=unit-0|urgency=urgent|question=Who is {word}?",
    "operation": "add|operation|kind=search|lead_unit=unit-{lead}|window.from=2036-03-14 22:00"
    "|window.to=2036-03-15 06:00|area.point.latitude=38.41|area.point.longitude=67.95|area.radius_m=2000",
    "evidence": "add|evidence|exhibit_no={number}|object={word}|seal_no=7",
    "sop": "add|sop|title={word}|version=1",
    "asset": "add|asset|serial={word}|kind=scanner",
    "roster": "add|roster|unit=unit-0|officer={word}",
    "sitrep": "add|sitrep|unit=unit-0|period.from=2026-03-01 08:00|period.to=2026-03-02 08:00|narrative={word}",
}
# With these changes, the hidden records have nothing to do with those in sight or with any search.
DISGUISE = {HIDDEN: "Boshqayev", PLATE: "30B123CD", "heroin": "opium", "UZ-SU": "UZ-BU"}
# These describe the node itself and its entries, so they differ between any two nodes that differ at all.
ABOUT_THE_NODE = {"status: ", "metrics: ", "/network: /network"}
_FRAME = (
    r'(?s)<details id="(doubt|purpose)".*?</details>|<footer id="state".*|<(header|title).*?</\2>'
    r'|<p class="notice">Your access is logged.*?</p>'
)


class World(Past):
    """A stopped node, saved as "before" and "after" it got the records that a reason hides."""

    def __init__(self, folder: Path, *options: str, disguise: dict[str, str] | None = None) -> None:
        self.folder, self.root = folder / "live", folder
        self.folder.mkdir()
        self.office = Office(self.folder)
        self.witness, self.home = self.office.nodes[1].key, self.office.nodes[0].home
        write_key_file(self.office.keys[READER], self.office.cluster.officers[READER], b"")
        write_key_file(self.home.key_path, self.office.nodes[0].key, b"")
        self.now_ns = time.time_ns()
        self.office.write(0, "add", "vehicle", "plate=10A100AA", by=1)  # a wrong clock must contradict two agencies
        seen = self._write_records("Ochiqov", 1, COLLEAGUE, {})
        self.names = {"case": seen["case"], "seen": seen["seizure"], "alert": seen["alert"]}
        self.names["checkpoint"] = self.attest(self.now_ns // 10**6)
        self.save("before")
        writer = STRANGER if FOR_READER in options else COLLEAGUE  # the writer's unit can always read a record
        due = f"handling.review_at={day_of(self.now_ns // 10**6 + DAY_MS)}"
        changes = {"unit-0": "unit-1" if writer == STRANGER else "unit-0", **(disguise or {})}
        self.names["hidden"] = self._write_records(HIDDEN, 25, writer, changes, due, *options)["seizure"]
        self.office.ok(0, "link", self.names["hidden"], seen["case"], "--relation=part_of", by=writer)
        for name in ("officer 0", "outsider") if FOR_READER in options else ():
            self._certify_new_key(name)
        self.now_ns = time.time_ns()
        self.save("after")
        self.healthy: dict[tuple[object, ...], dict[str, Answer]] = {}

    def _certify_new_key(self, name: str) -> None:
        """Certify a key after the records were sealed, so that nobody has given it their keys yet."""
        root, act = (
            seeded("test", "mia"),
            Certify(seeded("new", name).public, "officer", name, "mia", "unit-0", ("officer",)),
        )
        with closing(open_lmdb(self.home.store_path)) as storage:
            ledger = load(storage)
            run = sign_run(ledger.network_id, root, Cluster.place(ledger, root), [("act", encode_act(act))], 1)
            assert ledger.commit([(run,)]).outcomes[0].refused is None

    def _write_records(
        self, word: str, number: int, writer: int, changes: dict[str, str], *options: str
    ) -> dict[str, str]:
        """Write a record of each type, and return their ids. `changes` replaces texts in them."""

        def write(line: str) -> str:
            line = line.format(word=word, plate=PLATE, number=number, lead=int(number > 1))
            for old, new in changes.items():
                line = line.replace(old, new)
            return str(self.office.json(0, *line.split("|"), *options, "--yes", by=writer)["ids"][-1])

        return {name: write(line) for name, line in RECORDS.items()}

    def save(self, name: str) -> None:
        self.office.run(0, "status")  # it brings the index up to date
        shutil.copytree(self.folder, self.root / name)

    def restore(self, name: str) -> None:
        shutil.rmtree(self.folder)
        shutil.copytree(self.root / name, self.folder)


def write_key_file(path: Path, key: SigningKey, passphrase: bytes, name: str = "") -> None:
    """Replace a key file by one with this key and passphrase, and with `name` for another person."""
    old = read_owner(path)
    owner = KeyOwner(key.public, old.rank, name or old.name, old.agency, old.unit)
    with TemporaryDirectory() as folder:
        create_key_file(
            Path(folder, "key"), key, passphrase, owner, cost=KdfCost(1, 16384) if passphrase else COSTS["none"]
        )
        shutil.copy(Path(folder, "key"), path)
        if key.public != old.public:
            shutil.copy(Path(folder, "key.mark"), f"{path}.mark")


@dataclass(frozen=True)
class Answer:
    shown: str  # the answer itself
    whole: str  # with everything that is said beside it
    is_empty: bool


def ask_terminal(world: World, *options: str, then: Callable[[str], None] = lambda _name: None) -> dict[str, Answer]:
    answers, file = {}, world.folder / "file"
    for command, variants in COMMANDS.items():
        for words in variants:
            file.unlink(missing_ok=True)
            typed = words.format(**world.names, file=file, folder=world.folder).split()
            status, out, err = world.office.run(0, *command.split(), *typed, *options)
            assert "should not happen" not in err, (command, words)
            answers[f"{command}: {words}"] = Answer(f"{status} {out}", out + err, status == 1)
            then(f"{command}: {words}")
            if command == "report" and file.exists():  # whoever signs it has not seen the terminal
                sheet = _text_of(file.read_text())
                answers[f"{command}: {words}, the sheet"] = Answer(sheet, sheet, is_empty=True)
    return answers


def ask_page(world: World, then: Callable[[str], None] = lambda _name: None) -> dict[str, Answer]:
    """Open every screen. The page ignores HAMKOR_WHY and unsets it, so a purpose is typed in for each screen."""
    answers, key, purpose = {}, Path(os.environ["HAMKOR_KEY"]), os.environ.get("HAMKOR_WHY")
    with serving_home(world.home, key, world.folder) as served:
        window = served.window
        passphrase = "" if read_cost(key) == COSTS["none"] else SECRET.decode()
        window.send("/enter", {"officer": read_owner(key).public.hex(), ":passphrase": passphrase})
        found = {"plate": PLATE, "word": HIDDEN, "all": "type:seizure"}
        tokens = {name: window.send("/find", {"words": words}) for name, words in found.items()}
        tokens["chart"] = window.send("/links", {"entity": f"Vehicle:{PLATE}"})
        names = {**world.names, **{name: address.rpartition("/")[2] for name, address in tokens.items()}}
        for address, variants in SCREENS.items():
            for path in variants:
                if purpose:
                    window.send("/purpose", {"why": purpose, ":back": path.format(**names)})
                reply = window.request("GET", path.format(**names))
                reply = window.request("GET", reply.headers["location"]) if reply.status == 303 else reply
                assert reply.status != 500, path
                then(f"{address}: {path}")
                shown = re.sub(_FRAME, "", reply.text)
                whole = _text_of(reply.text.partition('<footer id="state"')[0])
                answers[f"{address}: {path}"] = Answer(
                    _text_of(shown), whole, reply.status == 404 or "nothing" in whole
                )
    return answers


def ask_library(world: World) -> dict[str, Answer]:
    """Ask as a program with the reader's key. One that lacks the passphrase has no key."""
    key = Path(os.environ["HAMKOR_KEY"])
    own_key = key if read_cost(key) == COSTS["none"] else None
    client = hamkor.Client(world.home.path, key=own_key, why=os.environ.get("HAMKOR_WHY", ""), wait_s=0)
    calls = {f"find: {words}": partial(client.find, words) for words in COMMANDS["find"]}
    calls |= {f"stats: {words}": partial(client.stats, words) for words in COMMANDS["stats"]}
    calls["wanted: "] = lambda: next(client.wanted(allow="without-marked"))
    answers = {}
    for name, call in calls.items():
        try:
            rows = call()
        except hamkor.UnavailableError as error:
            answers[name] = Answer("", f"{error} {json.dumps(getattr(error, 'doubts', {}))}", is_empty=True)
        else:
            answers[name] = Answer(str(rows), f"{rows} {rows.notices} {json.dumps(rows.doubts)}", is_empty=not rows)
    return answers


def _text_of(html: str) -> str:
    return " ".join(unescape(re.sub(r"(?s)<style.*?</style>|<[^>]*>", " ", html)).split())


# -- the impairments: each turns the healthy node into the impaired one ------------------------------------------------

Patch = pytest.MonkeyPatch


def stop_index(world: World, patch: Patch) -> None:
    def fail(*_arguments: object, **_options: object) -> int:
        raise StorageError("the disk has failed")

    shutil.copy(world.root / "before" / world.home.search_path.relative_to(world.folder), world.home.search_path)
    patch.setattr(Projection, "catch_up", fail)
    patch.setattr(Projection, "index_alerts", fail)


def damage_store(world: World, _patch: Patch) -> None:
    path = world.home.store_path / "data.mdb"
    assert HIDDEN.encode() in path.read_bytes()
    path.write_bytes(path.read_bytes().replace(HIDDEN.encode(), b"U" * len(HIDDEN)))
    world.home.search_path.unlink()


def hold_back(world: World, patch: Patch) -> None:
    world.restore("before")
    log = {"key": "00" * 32, "name": "officer 2", "agency": "mia", "unit": "unit-0", "stored_bytes": 1}
    patch.setattr(dispatch, "held_log_rows", lambda _ledger: [log])


def withhold_texts(world: World, patch: Patch) -> None:
    world.restore("before")
    patch.setattr(dispatch, "_list_authors_of_missing_texts", lambda _ledger: ["officer 2"])


def download(world: World, _patch: Patch) -> None:
    """Leave the node as it is if it stops in the middle of a sync."""
    world.restore("before")
    save_holdings(world.home, [PeerHolding(world.witness.public, world.office.cluster.officers[COLLEAGUE].public, 999)])


def move_clock(world: World, patch: Patch) -> None:
    patch.setattr(time, "time_ns", lambda: world.now_ns + 400 * DAY_MS * 10**6)


def cut_off(world: World, _patch: Patch) -> None:
    world.restore("before")


def lock_node(world: World, patch: Patch) -> None:
    lock_officer(world, patch)  # whose key opens all that the node's does
    write_key_file(world.home.key_path, world.office.nodes[0].key, SECRET)


def lock_officer(world: World, _patch: Patch) -> None:
    write_key_file(world.office.keys[READER], world.office.cluster.officers[READER], SECRET)


def give_no_purpose(_world: World, patch: Patch) -> None:
    patch.delenv("HAMKOR_WHY")


def leave_no_room_to_log(_world: World, patch: Patch) -> None:
    patch.setattr(offline, "measure_spare_room", lambda *_: (0, 0))


def close_overdue(_world: World, patch: Patch) -> None:
    patch.setattr(Term.__new__, "__defaults__", (90,))


def read_with_new_key(world: World, _patch: Patch, name: str = "officer 0") -> None:
    write_key_file(world.office.keys[READER], seeded("new", name), b"", name)


@dataclass(frozen=True)
class Case:
    world: str
    impair: Callable[[World, Patch], None]
    named_by: str  # a pattern
    # An unheard node, or records that are sealed for others, are normal. Only an answer of "none" must name them.
    only_if_empty: bool = False
    days_later: int = 0
    exempt: frozenset[str] = frozenset()


WORLDS = {
    "plain": (),
    "marked": ("handling.tlp=AMBER",),
    "for the node": ("--to=unit-0",),
    "for the officer": (FOR_READER,),
}
MARKED = '[Mm]arked|Restricted records|purpose|--why|"coverage": {[^}]*"masked"'
LOCKED = 'sealed entries for|"locked"|unlock|passphrase|key is needed'
NO_ROOM = "no room to log|no_room_to_log|unlogged"
READINGS = frozenset({"consultations: "})  # only the healthy reader has added to them
CASES = {
    "damaged": Case("plain", damage_store, "damaged"),
    "held_back": Case("plain", hold_back, "short of space|held_back"),
    "withheld": Case("plain", withhold_texts, 'without their texts|texts still to come|"withheld"'),
    "coming": Case("plain", download, 'incomplete search|"coming"'),
    "behind": Case("plain", stop_index, 'index lacks|"behind"|disk has failed|index is catching up'),
    "clock": Case("plain", move_clock, "clock"),
    "stale": Case(
        "plain", cut_off, "not heard from|not_heard|NO CONNECTION|stopped|may be missing", only_if_empty=True
    ),
    "not_heard": Case(
        "plain", cut_off, "not heard from|not_heard|NO CONNECTION|stopped|may be missing", only_if_empty=True
    ),
    "must_run": Case("for the node", lock_node, f"start the node|must be running|must_run|{LOCKED}|own key"),
    "keys_awaited": Case("for the officer", read_with_new_key, "their key|its key|keys_awaited|[Ss]ealed"),
    "locked": Case("for the officer", lock_officer, LOCKED),
    "masked": Case("marked", give_no_purpose, MARKED, exempt=READINGS),
    "marked": Case("marked", give_no_purpose, MARKED, exempt=READINGS),
    "missing_marked": Case("marked", give_no_purpose, MARKED, exempt=READINGS),
    "unlogged": Case("marked", leave_no_room_to_log, NO_ROOM, exempt=READINGS),
    "uncompared_alerts": Case("marked", leave_no_room_to_log, NO_ROOM, exempt=READINGS),
    "unreviewed": Case(
        "plain",
        close_overdue,
        "until they are reviewed|overdue|closed|unreviewed|LAPSED|lapsed_ms",
        days_later=100,
        exempt=frozenset({"/frame: /frame"}),  # a lapsed alert rings no more; the first screen says why
    ),
    "sealed": Case(
        "for the officer",
        lambda world, patch: read_with_new_key(world, patch, "outsider"),
        "[Ss]ealed",
        only_if_empty=True,
    ),
}


@pytest.fixture(scope="module")
def world_of(tmp_path_factory: pytest.TempPathFactory) -> Callable[[str], World]:
    worlds: dict[str, World] = {}
    return lambda name: (
        worlds.get(name) or worlds.setdefault(name, World(tmp_path_factory.mktemp("law"), *WORLDS[name]))
    )


@contextmanager
def healthy(world: World, case: Case) -> Iterator[Patch]:
    """Set up a node that shows everything to its reader, with a clock that stands still."""
    with Patch.context() as patch:
        world.restore("after")
        patch.setenv("HOME", str(world.folder))
        patch.setenv("HAMKOR_KEY", str(world.office.keys[READER]))
        if case.world == "marked":
            set_agreed_purpose(patch, "case 7")
        patch.setattr(time, "time_ns", lambda: world.now_ns + case.days_later * DAY_MS * 10**6)
        patch.setattr(Term.__new__, "__defaults__", (90 + case.days_later,))
        yield patch


def test_every_reading_command_address_and_reason_has_a_case() -> None:
    assert COMMANDS.keys() == READING | {""}
    assert SCREENS.keys() | NO_ANSWER >= {address[4:] for address in ADDRESSES if address.startswith("GET ")}
    assert CASES.keys() == REASONS.keys()


FRONT_ENDS: dict[str, Callable[[World], dict[str, Answer]]] = {
    "terminal": ask_terminal,
    "page": ask_page,
    "json": lambda world: ask_terminal(world, "--json"),
    "library": ask_library,
}


@pytest.mark.slow
@pytest.mark.live
@pytest.mark.parametrize("reason", CASES)
@pytest.mark.parametrize(
    "front_end", [*(pytest.param(name, marks=pytest.mark.medium) for name in ("terminal", "library")), "page", "json"]
)
def test_an_answer_is_equal_or_names_the_reason(
    world_of: Callable[[str], World], record_property: Callable[[str, str], None], front_end: str, reason: str
) -> None:
    case, ask = CASES[reason], FRONT_ENDS[front_end]
    if (front_end, reason) == ("library", "locked"):  # without its key, a program is like any outsider
        case = replace(case, named_by="[Ss]ealed", only_if_empty=True)
    world = world_of(case.world)
    if (front_end, case.days_later) not in world.healthy:
        with healthy(world, case):
            world.healthy[front_end, case.days_later] = ask(world)
    expected = world.healthy[front_end, case.days_later]
    with healthy(world, case) as patch:
        case.impair(world, patch)
        answers = ask(world)
    changed = {name: answer for name, answer in answers.items() if answer.shown != expected.get(name, answer).shown}
    is_unlocked = front_end == "page" and reason in ("locked", "must_run")  # by signing in
    is_harmless = is_unlocked or reason == "clock"
    probe = "/found/{token}: /found/{word}" if front_end == "page" else f"find: {HIDDEN}"
    assert "heroin" in expected[probe].shown
    assert is_harmless or "heroin" not in answers[probe].shown, "the impairment hides nothing"
    silent = {
        name
        for name, answer in changed.items()
        if name not in ABOUT_THE_NODE | case.exempt and (answer.is_empty or not case.only_if_empty)
        if not re.search(case.named_by, answer.whole)
    }
    record_property("answers", f"{len(changed)} of {len(answers)} differ")
    assert not silent, "\n".join(f"{name}: {_difference(expected[name], answers[name])}" for name in silent)
    if front_end in ("terminal", "json"):  # only a locked key keeps a command from saying "nothing" by its exit status
        emptied = {name for name, answer in changed.items() if answer.is_empty and not expected[name].is_empty}
        assert reason != "locked" or emptied <= {"review: ", "review due: "}  # their 1 means "no work for you"
        assert reason not in ("stale", "marked", "sealed") or probe in emptied


@pytest.mark.slow
@pytest.mark.live
@pytest.mark.parametrize("reason", ["marked", "sealed"])
def test_nothing_that_is_said_depends_on_hidden_content(
    world_of: Callable[[str], World], tmp_path: Path, reason: str
) -> None:
    case, said = CASES[reason], list[dict[str, Counter[str]]]()
    with Patch.context() as patch:
        patch.setenv("HOME", str(tmp_path))
        # A marked alert is always compared, so an answer does say whether it wants the plate.
        kept = {f"targets={DISGUISE[PLATE]}": f"targets={PLATE}"} if reason == "marked" else {}
        other_world = World(tmp_path, *WORLDS[case.world], disguise=DISGUISE | kept)
    for world in (world_of(case.world), other_world):
        said.append({})
        for front_end, ask in FRONT_ENDS.items():
            with healthy(world, case) as patch:
                case.impair(world, patch)
                answers = ask(world).items()
            said[-1] |= {
                f"{front_end} {name}": _count_words(answer) for name, answer in answers if name not in ABOUT_THE_NODE
            }
    first, second = said
    differing = {
        name: (words - second[name], second[name] - words) for name, words in first.items() if words != second[name]
    }
    assert not differing, "\n".join(map(str, differing.items()))


@pytest.mark.slow
@pytest.mark.live
@pytest.mark.parametrize("front_end", [ask_terminal, ask_page])
def test_no_command_or_screen_logs_two_readings(
    world_of: Callable[[str], World], front_end: Callable[..., object]
) -> None:
    world, counts = world_of("marked"), dict[str, int]()

    def count_readings(name: str) -> None:
        with open_node(world.home) as node:
            counts[name] = len(send(node, ConsultationsRequest(limit=1000))["pending"]) - sum(counts.values())

    with healthy(world, CASES["marked"]):
        count_readings("before")
        front_end(world, then=count_readings)
    del counts["before"]
    assert {name: count for name, count in counts.items() if count > 1} == {}
    assert sum(counts.values()) > 10, counts


def _count_words(answer: Answer) -> Counter[str]:
    """Return all the words that are said, without the signatures, paths, ids, times and sizes of any two nodes."""
    text = re.sub(r"[\w+/]{40,}", "", answer.whole)
    incidental = r'/[\w./-]+|[0-9a-f]{7,}|\d\d:\d\d(:\d\d)?|\d+ (bytes|s|min)\b|bytes": \d+|"cursor": "[^"]*"'
    return Counter(re.findall(r"\w+", re.sub(incidental, "", text)))


def _difference(healthy_answer: Answer, answer: Answer) -> str:
    """Return the words that an answer lost and gained, and the last that was said beside it."""
    before, after = Counter(healthy_answer.shown.split()), Counter(answer.shown.split())
    return f"- {' '.join(before - after):.100} + {' '.join(after - before):.100} | {answer.whole[-100:]!r}"
