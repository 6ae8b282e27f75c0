"""Teams that play on machines of their own: a file takes a team's home there, and its clock follows the instructor's.

    pack(network, "imt-4")         FOLDER/imt-4.team; the home is no longer here: a key is on one machine
    expecting({"imt-4": path})     sends it once, to whoever has the code
    join(network, say)             on the other machine, runs the node until it is stopped

Such a node connects only to the instructor's. The instructor's node writes each clock setting as an entry sealed for
these teams. The exercise time is computed from each machine's own clock, so that must be right.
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
from keys.paths import exists, is_file
from node.app.enrolment.visit import Visit
from node.client.enrolment import hosting
from node.daemon.links.enrolment_host import Meeting
from node.home.addresses import listening_host
from node.system.clock import CLOCK_FILE, Pace, set_clock
from node.text.i18n import _
from protocol.charter import CONTROL
from protocol.spoken_words import to_words
from protocol.visit import SECRET_BYTES
from sim.exercise.network import ExerciseNode, Network

CLOCK: Final = "exercise.clock"  # the tag of a clock setting; no inject can have this name
TEAM: Final = ".team"
PORT: Final = 4092  # where the files of teams are handed out, until the instructor ends or leaves
_BYTES_MAX: Final = 64 * 1024 * 1024
_FOLLOW_S: Final = 2.0


def pack(network: Network, unit: str) -> Path:
    """Move a team's home and keys into one archive, and return its path. Raises LocalError."""
    folder, path = network.folder, network.folder / f"{unit}{TEAM}"
    keys = sorted(file for file in (folder / "keys").iterdir() if file.name.partition("@")[2].startswith(f"{unit}."))
    files = [file for file in sorted((folder / unit).rglob("*")) if is_file(file) and file.name != "lock.mdb"]
    # on the other machine, signing continues where the ledger ends
    marked = [file for file in (*files, *keys) if file.suffix == ".mark"]
    try:
        with zipfile.ZipFile(path, "x", zipfile.ZIP_DEFLATED) as packed:
            for file in (*files, *keys, folder / CLOCK_FILE):
                if file not in marked:
                    packed.write(file, file.relative_to(folder))
        path.chmod(0o600)
        shutil.rmtree(folder / unit)
        for file in keys:
            file.unlink()
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None
    del network.nodes[unit]
    network.away.add(unit)
    return path


@contextmanager
def expecting(files: Mapping[str, Path], host: str = "") -> Iterator[dict[str, str]]:
    """Serve each team's file to the first guest with its code. Yields each team's code, in words.

    Raises BusyError if the port is in use.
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
    """Download a team's file from the instructor's machine. `words` are its address and the code. Raises LocalError."""
    answer = Visit(words).ask(b"team")
    if answer.file is None:
        raise LocalError("this code is not for an exercise")
    return BytesIO(answer.file)


def unpack(file: Path | BytesIO, folder: Path) -> Network:
    """Unpack a team's archive into an empty folder. Raises LocalError, or FormatError if it is no such archive."""
    name = file if isinstance(file, Path) else "-"
    if exists(folder) and any(folder.iterdir()):
        raise LocalError("{folder} is not empty; an exercise needs an empty folder", folder=folder)
    try:
        with zipfile.ZipFile(file) as packed:
            members = [member for member in packed.infolist() if not member.is_dir()]
            homes = {
                member.filename.partition("/")[0] for member in members if member.filename.endswith("/hamkor.toml")
            }
            outside = any(member.filename.startswith("/") or ".." in member.filename.split("/") for member in members)
            if len(homes) != 1 or outside or sum(member.file_size for member in members) > _BYTES_MAX:
                raise FormatError("{path} does not contain an exercise team", path=name)
            for member in members:
                path = folder / member.filename
                path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
                path.touch(mode=stat.S_IRUSR | stat.S_IWUSR)
                path.write_bytes(packed.read(member))
    except zipfile.BadZipFile:
        raise FormatError("{path} does not contain an exercise team", path=name) from None
    except OSError as error:
        raise LocalError("{path} cannot be read: {strerror}", path=name, strerror=error) from None
    unit = homes.pop()
    return Network(folder, {unit: ExerciseNode(unit, folder / unit)})


def join(network: Network, say: Callable[[str], None]) -> None:
    """Run the team's node, and keep its clock in step with the instructor's, until Ctrl-C."""
    (unit,) = network.nodes
    keys = [
        key_file
        for key_file in sorted((network.folder / "keys").glob("*.key"))
        if not key_file.name.startswith(CONTROL)
    ]
    keys.sort(key=lambda key_file: read_owner(key_file).rank != "officer")  # then the admins
    seats = network.seats_of(unit, [key_file.stem for key_file in keys])
    try:
        network.start()
        say(_("{unit} plays on this machine. Open a terminal and type:").format(unit=unit))
        for seat in seats:
            say(f"  . {seat}")
        while True:
            follow(network, unit)
            time.sleep(_FOLLOW_S)
    except KeyboardInterrupt:
        say(_("to resume: {command}").format(command=f"hamkor exercise join {network.folder}"))
    finally:
        network.stop()


def follow(network: Network, unit: str) -> None:
    """Set the clock to the instructor's latest setting."""
    with suppress(HamkorError):  # the next call tries again
        hits = network.ask("find", "type:inject", "--limit", 1000, unit=unit)["hits"]
        by_instructor = (hit for hit in hits if hit["author"]["unit"] == CONTROL)
        settings = [
            json.loads(hit["fields"]["synopsis"])
            for hit in by_instructor
            if CLOCK in (hit["fields"].get("tags") or hit["tags"])
        ]
        if settings:
            pace = Pace(**max(settings, key=lambda setting: int(setting["real_ms"])))
            path = network.folder / CLOCK_FILE
            if not exists(path) or json.loads(path.read_bytes()) != asdict(pace):
                set_clock(path, pace)
