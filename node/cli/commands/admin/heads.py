"""`hamkor heads`: write how far this node holds each log, for 'export --for'."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final

from keys.errors import FormatError, NetworkMismatchError
from keys.signing import PublicKey
from node.app.core.file_input import read_file
from node.app.core.files import rewrite
from node.app.core.session import Session
from node.app.reading.store import open_reader
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.text.i18n import _
from protocol.container import pack_file, unpack_file

HEADS_BYTES_MAX: Final = 64 * 1024 * 1024
_HEAD_BYTES: Final = 40  # a log's key (32) and its size (u64, big-endian)


def declare(parser: Parser) -> None:
    """The arguments of `heads`."""
    runs(parser, heads, "hamkor heads -o imt-4.heads")
    parser.add_argument("-o", "--output", type=Path, required=True, metavar="FILE")


def heads(session: Session, *, output: Path) -> int:
    """`heads`."""
    with open_reader(session.home) as ledger:
        listed = b"".join(head.key + head.size.to_bytes(8, "big") for head in ledger.heads)
        count = len(listed) // _HEAD_BYTES
        rewrite(output, pack_file("heads", {"heads": listed, "network": ledger.network_id}))
    if session.json:
        print_json({"file": str(output), "logs": count})
    else:
        written = _("{file}: {count} logs; on the other node run: hamkor export FILE --for {name}")
        say(written.format(file=output, count=count, name=output.name))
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
