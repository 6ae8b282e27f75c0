"""What a home holds: written to files, and indexed anew."""

import argparse
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from keys.errors import FormatError, LocalError, NetworkMismatchError, StorageError, UsageError
from keys.files import owned_file
from keys.signing import PublicKey
from ledger.search.projection import Projection
from node.client import open_node
from node.client.direct import up_to_date
from node.commands.import_export.export_table import export_table
from node.home import Home, is_alive
from node.i18n import _, spoken
from node.render import note, print_json, say
from node.requests.write_check import why_closed
from node.session import home_of, read_file, rewrite
from node.session.purpose import ask, purpose
from node.session.store import open_reader, told_damage, write_bundle_file
from protocol.container import pack_file, unpack_file
from protocol.limits import CONSULTED_MAX

HEADS_BYTES_MAX: Final = 64 * 1024 * 1024
_HEAD_BYTES: Final = 40  # a log's key (32) and its size (u64, big-endian)


def export(args: argparse.Namespace) -> int:
    """`export`: a bundle, or with --format records as a table. Exit 6 where not all could be read."""
    if args.format != "bundle":
        return export_table(args)
    if args.words:
        raise UsageError("a query goes with --format csv, xlsx or another table; a bundle holds whole logs")
    home = home_of(args)
    with open_reader(home) as ledger:
        known = read_heads(args.peer, ledger.network_id) if args.peer else {}
        logs = {head.key: known.get(head.key, 0) for head in ledger.heads}
    write_down(args, logs)
    with open_reader(home, settled=True) as ledger:
        count = write_bundle_file(ledger, args.file, logs, whole=args.released)
        answer = {"file": str(args.file), "entries": count, "bytes": args.file.stat().st_size, "root": ledger.root()}
        answer["damage"] = ledger.damage
    if args.json:
        print_json(answer)
    else:
        held = _("{file}: {count} entries, {size} bytes, ledger root {root}")
        say(held.format(file=args.file, count=count, size=answer["bytes"], root=ledger.root().hex()[:16]))
    return told_damage(ledger, args.file)


def write_down(args: argparse.Namespace, logs: Mapping[PublicKey, int]) -> None:
    """Have it written down that marked records leave in a bundle: how many, and by name the latest of them.

    Whoever has the file can read them. To name all would add a tenth to a ledger that is often carried by hand.
    """
    home = home_of(args)
    try:
        with open_reader(home) as ledger:
            marked = up_to_date(home, ledger).marked_in(logs)
        if marked:
            said = _("a bundle; marked records in it: {count}").format(count=len(marked))
            why = purpose(args).get("why")
            asked = purpose(args, f"{said}: {why}" if why else said)
            with open_node(home) as node:
                ask(args, node, "consult", {"records": [*marked[:CONSULTED_MAX]], **asked})
    except StorageError as error:  # what can be saved of a damaged home is saved all the same
        note(_("who takes this bundle is not written down: {why}").format(why=spoken(error.told)))


def reindex(args: argparse.Namespace) -> int:
    """`reindex`: build the search index anew. Interrupted, it goes on where it was."""
    home = home_of(args)
    if why := why_closed(home.path):  # before the index that is there is gone
        raise LocalError(why)
    if is_alive(home):
        entries, counts = _reindex_running(home)
    else:
        entries, counts = _reindex_stopped(home)
    malformed = counts.pop("")
    if args.json:
        print_json({"entries": entries, "records": sum(counts.values()), "malformed": malformed})
    else:
        told = _("{entries} entries indexed: {records} records, {malformed} malformed")
        say(told.format(entries=entries, records=sum(counts.values()), malformed=malformed))
    return 0


def _reindex_running(home: Home) -> tuple[int, dict[str, int]]:
    """The node does it; this waits."""
    with open_node(home) as node:
        asked = node.ask("reindex")
        entries = int(str(asked["entries"])) if isinstance(asked, dict) else 0
        done = -1
        while done < entries:
            time.sleep(0.05)
            status = node.ask("status")
            if isinstance(status, dict):
                done = int(str(status["projected"]))
            _progress(done, entries)
    return entries, Projection(home.search_path).counts()


def _reindex_stopped(home: Home) -> tuple[int, dict[str, int]]:
    started = home.path / "reindexing"  # there while an index is being built anew
    projection = Projection(home.search_path)
    if not started.exists():
        owned_file(started)
        projection.start_again()
    with open_reader(home) as ledger:
        entries = ledger.arrival()
        while projection.catch_up(ledger):
            _progress(projection.cursor(), entries)
    started.unlink(missing_ok=True)
    return entries, projection.counts()


def _progress(done: int, of: int) -> None:
    if sys.stderr.isatty():
        sys.stderr.write(f"\r{done} / {of}" + ("\n" if done >= of else ""))


def heads(args: argparse.Namespace) -> int:
    """`heads`."""
    with open_reader(home_of(args)) as ledger:
        listed = b"".join(head.key + head.size.to_bytes(8, "big") for head in ledger.heads)
        count = len(listed) // _HEAD_BYTES
        rewrite(args.output, pack_file("heads", {"heads": listed, "network": ledger.network_id}))
    if args.json:
        print_json({"file": str(args.output), "logs": count})
    else:
        written = _("{file}: {count} logs; where it is handed over: hamkor export FILE --for {name}")
        say(written.format(file=args.output, count=count, name=args.output.name))
    return 0


def read_heads(path: Path, network_id: bytes) -> Mapping[PublicKey, int]:
    """How many entries of each log a heads file says are held. Raises FormatError, NetworkMismatchError."""
    value = unpack_file(read_file(path, HEADS_BYTES_MAX, "a heads file"), "heads", size_max=HEADS_BYTES_MAX)
    match value:
        case {"heads": bytes() as listed, "network": bytes() as network} if len(listed) % _HEAD_BYTES == 0:
            if network != network_id:
                raise NetworkMismatchError(
                    "{path} is of network {network}, this home is of {network_id}",
                    path=path,
                    network=network.hex()[:12],
                    network_id=network_id.hex()[:12],
                )
            heads = [listed[at : at + _HEAD_BYTES] for at in range(0, len(listed), _HEAD_BYTES)]
            return {PublicKey(head[:32]): int.from_bytes(head[32:], "big") for head in heads}
        case _:
            raise FormatError("{path} is damaged; write it again with: hamkor heads -o FILE", path=path)
