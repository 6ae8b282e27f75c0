"""The only process of the kernel that `sticks.py` starts: it uses the stick, and cuts that kernel's power."""

import ctypes
import os
import sys
import termios
from pathlib import Path
from types import SimpleNamespace

from keys.files import replace_file
from keys.keyfile import COSTS, KeyOwner, create_key_file, load_key_file
from keys.signing import SigningKey
from node.api.submit import run_request
from node.client.writing import write
from protocol.body import encode_record
from protocol.codec import decode, encode

_LIBC = ctypes.CDLL(None, use_errno=True)
_MODULES = ("nls_cp437", "nls_iso8859-1", "nls_ascii", "nls_utf8", "fat", "vfat")
_KEY_NAME = "k" * 220  # spans two sectors of the folder: a short name may be synced with its file by chance
_POWER_OFF = 0x4321FEDC  # of reboot(2), which syncs nothing


def put_in(stick: Path, modules: Path) -> None:
    for name in _MODULES:
        for module in modules.glob(f"*/kernel/fs/*/{name}.ko"):
            _LIBC.init_module(module.read_bytes(), ctypes.c_ulong(module.stat().st_size), b"")
    mount(b"proc", b"/proc", b"proc")
    mount(b"/dev/ubda", bytes(stick), b"vfat")


def mount(source: bytes, place: bytes, kind: bytes, flags: int = 0) -> None:
    if _LIBC.mount(source, place, kind, ctypes.c_ulong(flags), None):
        raise OSError(ctypes.get_errno(), f"{kind!r} cannot be mounted")


def power_off() -> None:
    assert os.getpid() == 1
    termios.tcdrain(sys.__stdout__)
    _LIBC.reboot(_POWER_OFF)


def sign(stick: Path, task: bytes) -> bytes:
    """The request that submits the key's next record. A file is written first: nothing may sync the mark by chance."""
    seed, prepared = decode(task, size_max=1 << 16)
    key, key_path, table = SigningKey.from_seed(seed), stick / _KEY_NAME, stick / "table.csv"
    seq, runs = prepared["seq"], []
    if not seq:
        create_key_file(key_path, key, b"", KeyOwner(key.public, "officer", "o", "mia", ""), cost=COSTS["none"])
    elif table.read_bytes() != b"%d\n" % (seq - 1) * 10_000:
        raise ValueError(f"{table.name} is not what was written")
    replace_file(table, b"%d\n" % seq * 10_000)
    node = SimpleNamespace(ask=lambda _op, **_fields: prepared | {"whole": False}, submit=runs.append)
    draft = ("record", encode_record("case", {"title": f"from the stick {seq}"}), ())
    write(node, load_key_file(key_path, b"")[0], key_path, "record", [draft])
    return encode(run_request(runs[0]))


if __name__ == "__main__":
    if os.getpid() != 1:
        sys.exit("this cuts the power: it is for the kernel that sticks.py starts")
    folder = Path(sys.argv[1])
    try:
        put_in(folder / "mounted", Path(sys.argv[2]))
        print("\nSIGNED", sign(folder / "mounted", (folder / "task").read_bytes()).hex(), flush=True)
    except Exception as error:  # the run is judged by what it says
        print("\nWRONG", repr(error), flush=True)
    power_off()
