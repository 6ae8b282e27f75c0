"""`hamkor attach`: attach a file of up to 64 MiB to a record."""

import mimetypes
import sys
from contextlib import suppress
from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import HamkorError, LocalError, UsageError
from node.cli.arguments import Parser, add_id, add_key, runs
from node.commands.records.attachments import open_chunks
from node.commands.records.write import step_draft, target_of, tell_ids, write_steps
from node.i18n import _, spoken
from node.link_text import file_times
from node.render import note
from node.session import Session
from node.session.answers import answer_map, answer_rows
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.sealed_file import FILE_KEY_BYTES


def declare(parser: Parser) -> None:
    """The arguments of `attach`."""
    runs(parser, attach, "hamkor attach 3fa9c1d foto.jpg")
    add_id(parser)
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument("--name", help=_("instead of the file's own name"))
    add_key(parser)


def attach(session: Session, *, id_: str, file: Path, name: str | None) -> int:
    """`attach`: keep the file here, and name it in a step on the record."""
    status = tell_ids(session, attach_file(session, id_, file, name or file.name))
    if sys.stderr.isatty():
        with suppress(HamkorError, OSError):  # the node is stopped, or the file has gone: it is attached all the same
            peers = answer_rows(answer_map(session.ask("peers"))["peers"])
            session.memory.last_words += file_times(file.stat().st_size, peers)
    return status


def attach_file(session: Session, prefix: str, path: Path, name: str) -> list[EntryId]:
    """Attach a file to the record whose id begins with `prefix`; returns the id of the step."""
    if name != name.encode("utf-8", "replace").decode():
        raise UsageError(_("the name of {file} is not UTF-8; say it with --name").format(file=repr(name)))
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
    ids = write_steps(session, target, [step_draft(target, "attach", fields)])
    if key is not None:
        try:
            with open_chunks(session.home) as store:
                store.note_step(list_hash, ids[0])
        except LocalError as error:  # the step is written: whoever tried again would attach the file twice
            text = _("the file is attached, but no other node may get a copy: {why}")
            note(text.format(why=spoken(error.told)))
    return ids
