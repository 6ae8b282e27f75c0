"""The node's side of `hamkor stick` (`node/app/stick`): it stores other nodes' reports, and signs and decrypts."""

from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from struct import Struct
from typing import Final

from keys.errors import UsageError
from keys.files import replace_file
from keys.signing import PublicKey, SigningKey
from node.api.calls.tables import StickKeyRequest, StickRequest
from node.home import Home
from node.home.last_seen import save_heard
from node.requests.writing.outbox import UnsentEntries
from node.system.clock import wall_ms
from protocol.stick import box_pad
from protocol.stick_word import sign_word

_KEY_AND_NUMBER: Final = Struct(">32sQ")
_BOOT_ID: Final = Path("/proc/sys/kernel/random/boot_id")


def store_stick_reports(
    home: Home, request: StickRequest, last_heard: dict[PublicKey, int], outbox: UnsentEntries
) -> None:
    """Update `last_heard` and the outbox from what other nodes have reported on a stick, and save both."""
    for node, time_ms in _unpack_pairs(request.heard, "heard"):
        last_heard[node] = max(last_heard.get(node, 0), min(time_ms, wall_ms()))
    with suppress(OSError):  # on a full disk, the stick reports it again the next time
        save_heard(home, last_heard)
    for key, size in _unpack_pairs(request.held, "held"):
        outbox.confirm(key, size)
    outbox.save()


def list_settled_nodes(request: StickRequest, last_heard: Mapping[PublicKey, int]) -> list[PublicKey]:
    """Return the nodes from which nothing is missing any more, whatever they have said on a link before.

    Call it before `store_stick_reports`, since a report that is older than the last link settles nothing.
    """
    reports = _unpack_pairs(request.heard, "heard")
    return [node for node, time_ms in reports if node in request.whole and time_ms >= last_heard.get(node, 0)]


def _unpack_pairs(packed: bytes | None, name: str) -> list[tuple[PublicKey, int]]:
    """Unpack the argument `name` into pairs of a key and a number. Raises UsageError."""
    if packed is None or len(packed) % _KEY_AND_NUMBER.size:
        raise UsageError("{name} must be {size} bytes long", name=name, size=f"n x {_KEY_AND_NUMBER.size}")
    return list(_KEY_AND_NUMBER.iter_unpack(packed))


def use_key_for_stick(signer: SigningKey, network_id: bytes, request: StickKeyRequest) -> bytes | None:
    """Return the pad of the node's box on a stick, or its signature on a report. Neither is of any other use.

    Returns None if the ephemeral key is not a usable key.
    """
    if request.ephemeral is not None and len(request.ephemeral) == 32:
        return box_pad(signer, network_id, request.ephemeral)
    if request.digest is not None and len(request.digest) == 32:
        return sign_word(signer, network_id, request.digest)
    raise UsageError("{name} must be {size} bytes long", name="ephemeral, digest", size=32)


def leave_met_note(home: Home) -> None:
    """Leave a note that a stick has brought the stopped node up to date. Raises OSError."""
    replace_file(home.met_path, _BOOT_ID.read_bytes())


def has_met_note(home: Home) -> bool:
    """Return whether a stick has brought the node up to date since the machine started.

    An older note does not count, because it may have come back with a backup of the whole disk.
    """
    try:
        return home.met_path.read_bytes() == _BOOT_ID.read_bytes()
    except OSError:
        return False


def take_met_note(home: Home) -> bool:
    """Return `has_met_note` and remove the note, so that it counts for only one start of the node."""
    has_note = has_met_note(home)
    with suppress(OSError):
        home.met_path.unlink()
    return has_note
