"""The chunks of attached files, in the home or through the running node: for `attach` and `fetch`."""

import mimetypes
import re
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from typing import Any

from keys.entropy import system_entropy
from keys.errors import BusyError, HamkorError, LocalError, UsageError
from node.api.errors import not_understood
from node.app.core.input_errors import digits
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.purpose import read_one
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.app.records.write import step_draft, target_of, write_steps
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.progress import ProgressBar
from node.cli.views.gaps import tell_missing, tell_nothing
from node.client import Node, open_node
from node.files.names import Named, names_here, safe_name
from node.files.store import FileStore, is_file
from node.home import Home
from node.home.layout import is_closed
from node.text.i18n import _, spoken
from node.text.notices import Notice
from node.text.transfers import duration_text
from protocol.codec import Value
from protocol.sealed_file import FILE_KEY_BYTES

_POLL_S = 0.2
_HASH = re.compile("[0-9a-fA-F]{64}")  # a key is as long


class _AtNode(FileStore):
    """The chunks of a node whose folder is closed to this account: by way of the node."""

    def __init__(self, home: Home, node: Node) -> None:
        super().__init__(home.files_path)
        self._node = node

    def has(self, known: bytes) -> bool:
        return self.read(known) is not None

    def read(self, known: bytes) -> bytes | None:
        found = self._node.ask("chunk", chunk=known)
        return found if isinstance(found, bytes) and sha256(found).digest() == known else None

    def save_all(self, chunks: Mapping[bytes, bytes]) -> None:
        for known, content in chunks.items():
            if self._node.ask("chunk", content=content) != known:
                raise not_understood()

    def pin(self, list_hash: bytes) -> None:
        self._node.ask("chunk", chunk=list_hash, pin=True)

    def note_step(self, list_hash: bytes, step: bytes) -> None:
        self._node.ask("chunk", chunk=list_hash, step=step)


@contextmanager
def open_chunks(home: Home) -> Iterator[FileStore]:
    """A home's chunk store: direct, or through the node if this account cannot read the folder."""
    if not is_closed(home):
        yield FileStore(home.files_path)
        return
    with open_node(home) as node:
        yield _AtNode(home, node)


def attach_file(session: Session, prefix: str, path: Path, name: str) -> WriteResult:
    """Attach a file to the record whose id begins with `prefix`."""
    if name != name.encode("utf-8", "replace").decode():
        raise UsageError("the name of {file} is not UTF-8; say it with --name", file=repr(name))
    target = target_of(session, prefix)
    key = None if target.readers is None else system_entropy(FILE_KEY_BYTES)
    with open_chunks(session.home) as store:
        list_hash, size, whole = store.add_file(path, key)
    fields: dict[str, Value] = {
        "name": name,
        "size": size,
        "sha256": whole.hex(),
        "chunks": list_hash.hex(),
        "media": mimetypes.guess_type(name)[0] or "application/octet-stream",
        **({"key": key.hex()} if key is not None else {}),
    }
    written = write_steps(session, target, [step_draft(target, "attach", fields)])
    if key is not None:
        try:
            with open_chunks(session.home) as store:
                store.note_step(list_hash, written.ids[0])
        except LocalError as error:  # the step is written: whoever tried again would attach the file twice
            text = _("the file is attached, but no other node may get a copy: {why}")
            return written.with_notices(Notice(text.format(why=spoken(error.told))))
    return written


@dataclass(slots=True)
class AttachedFile:
    """An attachment, and how far it has come. here: its name in a folder."""

    name: str
    here: str
    agency: str
    list_hash: bytes
    whole: bytes  # its SHA-256
    size: int
    key: bytes | None = None  # of a sealed one
    missing: int = 1  # chunks, of `chunks`; at first the list of them
    chunks: int = 1
    path: Path | None = None  # where it stands now
    problem: HamkorError | None = None
    rate: int = 0  # bytes a second at which it is coming; 0: it is not, or that is not known

    @property
    def status(self) -> int:
        """This file's exit status; the command returns the highest."""
        return self.problem.exit_code if self.problem is not None else int(self.missing > 0)


def fetch(session: Session, *, id_: str, output: Path | None, name: str | None, wait: int) -> int:
    """`fetch`: exit 1 when some part could not be had in time; what came is kept, and the next fetch goes on.

    A file that cannot be written does not stop the others; the exit status is then that error's.
    """
    home = session.home
    if output is not None and not output.is_dir():
        raise LocalError("there is no folder {folder}; make it first", folder=output)
    with open_reading(session) as node, open_chunks(home) as store:
        record = read_one(session, node, "show", prefix=digits(id_))
        if not isinstance(record, dict):
            tell_nothing(node, as_json=session.json)
            return 1
        if "gone" in record:
            raise UsageError("the text of {id} was erased, or is to be: hamkor erased {id}", id=record["short"])
        if record.get("kind") == "sealed":
            from node.app.reading.sealed import closed  # not above: most files are in plain

            raise closed(str(record["id"]))
        files = [file for file in attached_files(record) if name in (None, file.name, file.here)]
        if not files:
            raise UsageError("{id} has no such file", id=id_)
        _bring(node, store, files, wait)
        missing = answer_map(node.ask("status")).get("not_heard") if any(file.missing for file in files) else None
        there = [file for file in files if output and not file.missing and _is_there(file, output)]
        for file in files:
            if output and not file.missing and file not in there:
                _write_out(store, file, output, 0o600 if record.get("marked") or file.key else 0o666)
    if session.json:
        _print_files(files, there)
    else:
        _tell_files(files, there, name)
        tell_missing(missing)
    return max(file.status for file in files)


def read_attached(session: Session, id_: str, here: str, wait_s: int) -> bytes:
    """One file of a record, by its name here, in memory only. Raises HamkorError."""
    with open_reading(session) as node, open_chunks(session.home) as store:
        record = answer_map(read_one(session, node, "show", prefix=digits(id_)) or {})
        file = next((file for file in attached_files(record) if file.here == here), None)
        if file is None:
            raise UsageError("{id} has no such file", id=id_)
        _bring(node, store, [file], wait_s)
        if file.missing:
            raise file.problem or BusyError("{name} has not come yet; try again later", name=here)
        return b"".join(store.pieces(file.list_hash, file.whole, here, file.key))


def attached_files(record: Mapping[str, Value]) -> list[AttachedFile]:
    """A record's files, the oldest first, each with a name of its own; one that several attached alike is one."""
    rows = [row for row in answer_rows(record.get("files", [])) if _is_described(row)]
    rows.sort(key=lambda row: (row["time_ms"], row["sha256"]))
    agency = answer_map(record.get("author", {})).get("agency")
    named = [Named(row["name"], row["sha256"].lower(), row["by"]["agency"] == agency, row["time_ms"]) for row in rows]
    files: dict[str, AttachedFile] = {}
    for row, here in zip(rows, names_here(named), strict=True):
        chunks, whole = bytes.fromhex(row["chunks"]), bytes.fromhex(row["sha256"])
        key = bytes.fromhex(row["key"]) if "key" in row else None
        files.setdefault(here, AttachedFile(row["name"], here, row["by"]["agency"], chunks, whole, row["size"], key))
    return list(files.values())


def _is_described(row: Mapping[str, Any]) -> bool:
    """Whether an attachment has the fields needed to fetch it. Any program may have written the step."""
    whole = row.get("sha256")
    known = all(isinstance(one, str) and _HASH.fullmatch(one) for one in (whole, row.get("key", whole)))
    return known and isinstance(row.get("name"), str) and isinstance(row.get("size"), int)


def _bring(node: Node, store: FileStore, files: Sequence[AttachedFile], wait_s: int) -> None:
    """Fetch until all files are here, or nothing has arrived for `wait_s`, or `wait_s` per file has passed."""
    start = moved = time.perf_counter()
    before, bar = -1, ProgressBar(shown=node.running)
    while True:
        looked = time.perf_counter()
        for file in reversed([file for file in files if file.missing and file.problem is None]):  # the first last:
            _ask(node, store, file)  # it is what the node asks for first
        missing = sum(file.missing for file in files if file.problem is None)
        now = time.perf_counter()
        if missing != before:
            before, moved = missing, now
        count = sum(file.chunks for file in files)
        bar.count(count - missing, count)
        if not missing or not node.running or now - moved > wait_s or now - start > wait_s * len(files):
            bar.clear()
            return
        time.sleep(max(_POLL_S, now - looked))


def _ask(node: Node, store: FileStore, file: AttachedFile) -> None:
    """Want a file, and note how much of it is missing."""
    try:
        if node.running:
            answer = answer_map(node.ask("fetch", chunks=file.list_hash))
            file.missing, file.chunks = int(str(answer["missing"])), int(str(answer["chunks"]))
            file.rate = int(str(answer.get("rate", 0)))
        else:
            file.missing = len(store.missing(file.list_hash))
    except BusyError:
        raise
    except HamkorError as error:  # no list of chunks, or no room on the disk
        file.problem = error


def _is_there(file: AttachedFile, folder: Path) -> bool:
    """Whether the folder has that file already."""
    if not is_file(folder / file.here, file.size, file.whole):
        return False
    file.path = folder / file.here
    return True


def _write_out(store: FileStore, file: AttachedFile, folder: Path, mode: int) -> None:
    try:
        store.write_out(file.list_hash, file.whole, folder / file.here, mode=mode, key=file.key)
    except HamkorError as error:
        file.problem = error
    else:
        file.path = folder / file.here


def _print_files(files: Sequence[AttachedFile], there: Sequence[AttachedFile]) -> None:
    rows = [
        {
            "name": file.name,
            "here": file.here,
            "agency": file.agency,
            "sha256": file.whole,
            "missing": file.missing,
            "path": str(file.path) if file.path else None,
            "problem": str(file.problem) if file.problem else None,
        }
        for file in files
    ]
    print_json({"files": rows, "written": [str(file.path) for file in files if file.path and file not in there]})


def _tell_files(files: Sequence[AttachedFile], there: Sequence[AttachedFile], name: str | None) -> None:
    """Print the names of the fetched files, one a line, with notes on renamed and failed ones."""
    if len(files) > 1 and name is not None:
        note(_("{count} files are called {name}").format(count=len(files), name=_line(name)))
    for file in files:
        if file.here != file.name and safe_name(file.name) == file.here:
            note(
                _("{name} is not a safe file name; here it is called {here}").format(
                    name=_line(file.name), here=file.here
                )
            )
        elif file.here != file.name:
            note(
                _("several files are called {name}; this one, of {agency}, is called {here}").format(
                    name=_line(file.name), agency=file.agency, here=file.here
                )
            )
        if file.problem is not None:
            note(f"{file.here}: {spoken(file.problem.told)}")
        elif file.missing and file.rate:
            wait = duration_text(file.size * file.missing // file.chunks // file.rate)
            note(_("{name} is on its way; ask again in about {time}").format(name=file.here, time=wait))
        elif file.missing:
            note(
                _("{name}: {count} parts are not available now; ask again later").format(
                    name=file.here, count=file.missing
                )
            )
        else:
            say(file.here)
        if file in there:
            note(_("{path} exists already, with the same content").format(path=file.path))
    done = sum(not file.status for file in files)
    if done < len(files) > 1:
        note(_("{done} of {count} files are done, the others are not").format(done=done, count=len(files)))


def _line(name: str) -> str:
    """A name that others gave, on one line."""
    return " ".join(name.splitlines())
