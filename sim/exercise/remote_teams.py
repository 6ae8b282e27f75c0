"""Teams that play on machines of their own: a file takes a team's home there, and its clock follows the instructor's.

    pack(network, "imt-4")         FOLDER/imt-4.team; the home is no longer here: a key is on one machine
    expecting({"imt-4": path})     gives it to whoever says the code, once
    join(network, say)             there: runs the node until it is told to stop

Such a node has links with the instructor's alone. The instructor's node writes down how fast the clock goes, sealed for
these teams; it is reckoned from the time of each machine, so that must be right.
"""

import json
import shutil
import stat
import time
import zipfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import asdict
from io import BytesIO
from pathlib import Path
from threading import Lock
from typing import Final

from keys.entropy import system_entropy
from keys.errors import FormatError, HamkorError, LocalError
from keys.keyfile import read_owner
from node.cli.commands.enrol.visit import Visit
from node.client.enrolment import hosting
from node.daemon.links.enrolment_host import Meeting
from node.home.addresses import listening_host
from node.system.clock import CLOCK_FILE, Pace, set_clock
from node.text.i18n import _
from protocol.charter import CONTROL
from protocol.spoken_words import to_words
from protocol.visit import SECRET_BYTES
from sim.exercise.network import ExerciseNode, Network

CLOCK: Final = "exercise.clock"  # the tag of an entry that says how the clock goes: no inject is called so
TEAM: Final = ".team"
PORT: Final = 4092  # where the files of teams are handed out, until the instructor ends or leaves
_BYTES_MAX: Final = 64 * 1024 * 1024
_FOLLOW_S: Final = 2.0


def pack(network: Network, unit: str) -> Path:
    """Take a team's home and keys from here into one file. Raises LocalError."""
    folder, path = network.folder, network.folder / f"{unit}{TEAM}"
    keys = sorted(item for item in (folder / "keys").iterdir() if item.name.partition("@")[2].startswith(f"{unit}."))
    files = [item for item in sorted((folder / unit).rglob("*")) if item.is_file() and item.name != "lock.mdb"]
    marked = [item for item in (*files, *keys) if item.suffix == ".mark"]  # there it goes on where the ledger ends
    try:
        with zipfile.ZipFile(path, "x", zipfile.ZIP_DEFLATED) as packed:
            for item in (*files, *keys, folder / CLOCK_FILE):
                if item not in marked:
                    packed.write(item, item.relative_to(folder))
        path.chmod(0o600)
        shutil.rmtree(folder / unit)
        for item in keys:
            item.unlink()
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None
    del network.nodes[unit]
    network.away.add(unit)
    return path


@contextmanager
def expecting(files: Mapping[str, Path], host: str = "") -> Iterator[dict[str, str]]:
    """Give each team's file to the first guest with its code. Yields team -> the code in words.

    Raises BusyError where something else has the port.
    """
    meetings = {
        unit: Meeting(system_entropy(SECRET_BYTES), float("inf"), state="done", file=path.read_bytes())
        for unit, path in files.items()
    }
    lock = Lock()

    def answer(question: bytes, come_from: str) -> bytes:
        with lock:
            answers = (meeting.answer(question, come_from, system_entropy) for meeting in meetings.values())
            return next(filter(None, answers), b"")

    if not meetings:
        yield {}
        return
    with hosting(PORT, answer, [host and listening_host(host)]):
        yield {unit: to_words(meeting.secret) for unit, meeting in meetings.items()}


def called(words: list[str]) -> BytesIO:
    """The team's file, from the instructor's machine. words: its address, and the code. Raises LocalError."""
    answer = Visit(words).ask(b"team")
    if answer.file is None:
        raise LocalError("this code is not for an exercise")
    return BytesIO(answer.file)


def unpack(file: Path | BytesIO, folder: Path) -> Network:
    """Put a team's home where it is to play. Raises LocalError, and FormatError on a file that is none."""
    name = file if isinstance(file, Path) else "-"
    if folder.exists() and any(folder.iterdir()):
        raise LocalError("{folder} is not empty; an exercise needs a folder of its own", folder=folder)
    try:
        with zipfile.ZipFile(file) as packed:
            items = [item for item in packed.infolist() if not item.is_dir()]
            homes = {item.filename.partition("/")[0] for item in items if item.filename.endswith("/hamkor.toml")}
            outside = any(item.filename.startswith("/") or ".." in item.filename.split("/") for item in items)
            if len(homes) != 1 or outside or sum(item.file_size for item in items) > _BYTES_MAX:
                raise FormatError("{path} holds no team of an exercise", path=name)
            for item in items:
                path = folder / item.filename
                path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
                path.touch(mode=stat.S_IRUSR | stat.S_IWUSR)
                path.write_bytes(packed.read(item))
    except zipfile.BadZipFile:
        raise FormatError("{path} holds no team of an exercise", path=name) from None
    except OSError as error:
        raise LocalError("{path} cannot be read: {strerror}", path=name, strerror=error) from None
    unit = homes.pop()
    return Network(folder, {unit: ExerciseNode(unit, folder / unit)})


def join(network: Network, say: Callable[[str], None]) -> None:
    """Run the team's node, and let its clock follow, until Ctrl-C."""
    (unit,) = network.nodes
    keys = [item for item in sorted((network.folder / "keys").glob("*.key")) if not item.name.startswith(CONTROL)]
    keys.sort(key=lambda item: read_owner(item).rank != "officer")  # then the admins
    seats = network.seats_of(unit, [item.stem for item in keys])
    try:
        network.start()
        say(_("{unit} plays here. Open a terminal, and type:").format(unit=unit))
        for seat in seats:
            say(f"  . {seat}")
        while True:
            follow(network, unit)
            time.sleep(_FOLLOW_S)
    except KeyboardInterrupt:
        say(_("to go on with it: {command}").format(command=f"hamkor exercise join {network.folder}"))
    finally:
        network.stop()


def follow(network: Network, unit: str) -> None:
    """Set the clock to the instructor's latest setting."""
    with suppress(HamkorError):  # then the next time
        hits = network.ask("find", "type:inject", "--limit", 1000, unit=unit)["hits"]
        said = [
            json.loads(hit["fields"]["synopsis"])
            for hit in hits
            if hit["author"]["unit"] == CONTROL and CLOCK in (hit["fields"].get("tags") or hit["tags"])
        ]
        if said:
            pace = Pace(**max(said, key=lambda one: int(one["real_ms"])))
            path = network.folder / CLOCK_FILE
            if not path.exists() or json.loads(path.read_bytes()) != asdict(pace):
                set_clock(path, pace)
