"""The node's side of `hamkor stick` (`node/stick`): what it keeps of others' words, and what its key does for it."""

from contextlib import suppress
from pathlib import Path
from struct import Struct
from typing import Final

from keys.errors import UsageError
from keys.files import replace_file
from keys.signing import PublicKey, SigningKey
from node.api.arguments import Request
from node.home import Home
from node.home.last_seen import save_heard
from node.requests.handlers.outbox import UnsentEntries
from node.system.clock import wall_ms
from protocol.codec import Value
from protocol.stick import box_pad
from protocol.stick_word import word_signature

_NUMBERED: Final = Struct(">32sQ")
_BOOT: Final = Path("/proc/sys/kernel/random/boot_id")


def note_words(home: Home, request: Request, heard: dict[PublicKey, int], outbox: UnsentEntries) -> None:
    """Update `heard` and the outbox from "heard" and "held": a key and a u64 for each node, and for each log."""
    for node, time_ms in _numbers(request, "heard"):
        heard[node] = max(heard.get(node, 0), min(time_ms, wall_ms()))
    with suppress(OSError):  # on a full disk it is told again at the next stop
        save_heard(home, heard)
    for key, size in _numbers(request, "held"):
        outbox.confirm(key, size)
    outbox.save()


def _numbers(request: Request, name: str) -> list[tuple[PublicKey, int]]:
    packed = request.get(name)
    if not isinstance(packed, bytes) or len(packed) % _NUMBERED.size:
        raise UsageError("{name} is {size} bytes", name=name, size=f"n x {_NUMBERED.size}")
    return list(_NUMBERED.iter_unpack(packed))


def use_key(signer: SigningKey, network_id: bytes, request: Request) -> Value:
    """The pad of the node's box for "ephemeral", or its signature on the word of "digest". Both serve sticks alone."""
    match request:
        case {"ephemeral": bytes() as ephemeral} if len(ephemeral) == 32:
            return box_pad(signer, network_id, ephemeral)
        case {"digest": bytes() as digest} if len(digest) == 32:
            return word_signature(signer, network_id, digest)
        case _:
            raise UsageError("{name} is {size} bytes", name="ephemeral, digest", size=32)


def leave_met_note(home: Home) -> None:
    """Note that a stick has reached the stopped node. Raises OSError."""
    replace_file(home.met_path, _BOOT.read_bytes())


def has_met_note(home: Home) -> bool:
    """Whether that was since the machine started. An older note may have come back with a backup of the whole disk."""
    try:
        return home.met_path.read_bytes() == _BOOT.read_bytes()
    except OSError:
        return False


def take_met_note(home: Home) -> bool:
    """`has_met_note`, for one start of the node."""
    found = has_met_note(home)
    with suppress(OSError):
        home.met_path.unlink()
    return found
