"""Imports a file from a stick: its entries first, then its words and attached files, which depend on them.

Entries go in as bundles of a few megabytes, so memory does not grow with the file, and officers can write in between.
In a damaged file, everything before the damage is imported.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import sha256
from itertools import chain
from pathlib import Path
from typing import Final

from keys.errors import FormatError, HamkorError, LocalError, RemoteError, StorageError
from keys.files import delete_durably, owned_file
from keys.translatable import translatable
from ledger.entries.ledger import Ledger
from node.api.calls.tables import ImportRequest
from node.api.request import send
from node.app.stick.attached import Attached
from node.app.stick.statements import KnownWords
from node.client import Node
from node.files.store import FileStore
from node.home import Home
from protocol.bundle import BundleWriter
from protocol.entry import open_row
from protocol.frame import decode_frame, encode_frame
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Fork, Frame, decode_message
from protocol.stick import OpenedStick, PartKind
from protocol.stick_word import unpack_hashes, unpack_words

LAYERS_MAX: Final = 16  # a file has each log in at most this many ranges, the later entries first (`needs.py`)
_BUNDLE_BYTES: Final = 8 * 1024 * 1024
_REASONS_TO_KEEP: Final = ("gap", "room", "damaged")  # another node may admit what is left out for these reasons


@dataclass(slots=True)
class IncomingFile:
    """One file on the stick, and what became of it."""

    path: Path
    stick_file: OpenedStick
    entries: int = 0  # new here
    files: int = 0
    damage: str = ""  # what is wrong with the file
    left_out: set[str] = field(default_factory=set)  # which of _REASONS_TO_KEEP kept something from being imported
    has_erased_file: bool = False

    def parts(self) -> Iterator[tuple[int, bytes]]:
        """Yield the kind and content of each part. At any damage, note it and stop."""
        try:
            yield from self.stick_file.parts()
        except FormatError as error:
            self.damage = error.told
        except OSError as error:
            self.damage = translatable("it cannot be read: {strerror}", strerror=error)


def import_entries(
    intake: IncomingFile, home: Home, node: Node, network_id: bytes, progress: Callable[[], None]
) -> None:
    """Have the node import a file's entries and fork proofs. Raises BusyError if the node stops meanwhile.

    The file is read again while that closes gaps, because later entries may come first in it.
    """
    for _ in range(LAYERS_MAX + 1):
        before, intake.left_out = intake.entries, set()
        messages = _entry_messages(intake)
        try:
            for first in messages:
                _import_next_bundle(intake, home, node, network_id, chain([first], messages))
                progress()
        except RemoteError as error:
            intake.damage = error.told
        except StorageError, OSError:  # the disk is full: this node's entries can still go on the stick
            intake.left_out.add("room")
        finally:
            delete_durably(home.intake_path)
        if "gap" not in intake.left_out or intake.entries == before:
            return


def _entry_messages(intake: IncomingFile) -> Iterator[Frame | Fork]:
    """Yield a file's frames and fork proofs."""
    for kind, content in intake.parts():
        if kind == PartKind.FILE:
            return
        if kind == PartKind.FRAME:  # uncompressed, since the node reserves room in its store by the size of a bundle
            yield Frame(0, encode_frame(decode_frame(content), compress=False))
        elif kind == PartKind.FORK and isinstance(message := decode_message(content), Fork):
            yield message


def _import_next_bundle(
    intake: IncomingFile, home: Home, node: Node, network_id: bytes, messages: Iterator[Frame | Fork]
) -> None:
    """Import the next messages, as many as fill one bundle."""
    owned_file(home.intake_path)
    with home.intake_path.open("wb") as file:
        bundle = BundleWriter(file.write, network_id)
        for message in messages:
            bundle.add(message)
            if file.tell() >= _BUNDLE_BYTES:
                break
        bundle.close()
    answer = send(node, ImportRequest(path=str(home.intake_path.resolve())))
    intake.entries += answer["admitted"]
    intake.left_out.update(reason for reason in _REASONS_TO_KEEP if answer["set_aside"].get(reason))


def import_words(intake: IncomingFile, words: KnownWords, ledger: Ledger) -> None:
    """Add the words in a file to those that this node knows. They come first in the file."""
    try:
        for kind, content in intake.parts():
            if kind in (PartKind.FRAME, PartKind.FILE):
                return
            if kind == PartKind.WORDS:
                words.hear(unpack_words(content), ledger)
    except FormatError as error:
        intake.damage = error.told


def import_attachments(
    intake: IncomingFile, store: FileStore, words: KnownWords, attached: Attached, progress: Callable[[], None]
) -> None:
    """Store the files that an entry here attaches, or that a node offers and this one never had."""
    offered, list_hash = words.offered(), b""
    awaited: set[bytes] = set()  # chunks of the file whose list came last
    try:
        for kind, content in intake.parts():
            if kind not in (PartKind.FILE, PartKind.CHUNK) or len(content) > CHUNK_BYTES_MAX:
                continue
            content_hash = sha256(content).digest()
            if kind == PartKind.FILE:
                list_hash, awaited = content_hash, set()
                if store.is_whole(content_hash):
                    words.took |= {content_hash} & offered
                    continue
                if content_hash not in attached and (content_hash not in offered or content_hash in words.took):
                    intake.has_erased_file = not intake.left_out
                    continue
                if not store.has_room():
                    intake.left_out.add("room")
                    continue
                store.save(content, content_hash)  # first: an erasure finds the chunks by it
                awaited = {chunk for chunk in unpack_hashes(content) if not store.has(chunk)}
            elif content_hash in awaited:
                store.save(content, content_hash)
                awaited.remove(content_hash)
                progress()
            else:
                continue
            if not awaited:
                intake.files += 1
                words.took |= {list_hash} & offered
    except LocalError, OSError:
        intake.left_out.add("room")


def has_erased_text(intake: IncomingFile, ledger: Ledger) -> bool:
    """Return whether a file has a text that was erased here.

    Cost: none before the first erasure, then 10 us an entry.
    """
    if not ledger.emptied():
        return False
    with suppress(HamkorError):  # what cannot be read here cannot be read anywhere
        for run in (run for kind, raw in intake.parts() if kind == PartKind.FRAME for run in decode_frame(raw)):
            place = run.place
            for row in run.rows:
                entry = open_row(row, place)
                if entry.body is not None and ledger.text_state(entry) == "erased":
                    return True
                place = entry.after
    return intake.has_erased_file
