"""An officer whose key lies on a FAT stick, and who pulls it out the moment that a command has ended.

The stick is an image file. Linux's own FAT driver reads it, in a kernel that runs as a process (Debian's
user-mode-linux) and whose power is cut: `stick_guest.py` is what runs there.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path
from shlex import join

from keys.signing import SigningKey
from node.client.connection import request
from protocol.codec import decode, encode
from tests.support.cluster import Node

_KERNEL, _FORMAT = "linux.uml", "mkfs.vfat"
_BOOT_S = 300


def can_have_stick() -> bool:
    """Whether the programs for it are installed."""
    return all(map(shutil.which, (_KERNEL, _FORMAT)))


class FatImage:
    """An empty stick in a folder, which is made. guest: the module that runs beside it."""

    def __init__(self, folder: Path, guest: str) -> None:
        self._folder = folder
        folder.mkdir()
        subprocess.run([_FORMAT, "-C", "-F", "32", folder / "image", "65536"], check=True, capture_output=True)
        (folder / "mounted").mkdir()
        modules = Path(str(shutil.which(_KERNEL))).parents[1] / "lib/uml/modules"
        command = join([sys.executable, "-m", guest, str(folder), str(modules)])
        (folder / "init").write_text(f"#!/bin/sh\n{join(['cd', str(Path(__file__).parents[2])])}\nexec {command}\n")
        (folder / "init").chmod(0o700)

    def boot(self, task: bytes) -> str:
        """Run the guest until it cuts its power; returns what it printed."""
        folder = self._folder
        (folder / "task").write_bytes(task)
        words = [_KERNEL, "mem=256M", "rootfstype=hostfs", "rootflags=/", "ro", f"ubda={folder / 'image'}", "quiet",
                 f"init={folder / 'init'}", f"uml_dir={folder}", "con=null", "con0=null,fd:1"]  # fmt: skip
        return subprocess.run(
            words, check=False, stdin=subprocess.DEVNULL, capture_output=True, timeout=_BOOT_S, start_new_session=True
        ).stdout.decode(errors="replace")


class FatStick:
    """An officer's stick. The key is put on it at its first use."""

    def __init__(self, folder: Path, key: SigningKey) -> None:
        self._image, self._key = FatImage(folder, "tests.soak.stick_guest"), key

    def sign_and_pull(self, node: Node) -> list[str]:
        """Put it in, check what the last use left, sign a record for the node, and pull it; returns what was wrong."""
        console = self._image.boot(encode([self._key.seed, node.ask("prepare", key=self._key.public)]))
        if (signed := re.search(r"^SIGNED (\w+)", console, re.MULTILINE)) is None:
            return [f"the stick that was pulled: {console.rpartition('WRONG ')[2][-600:].strip()}"]
        submitted = decode(bytes.fromhex(signed[1]), size_max=1 << 16)
        assert isinstance(submitted, dict)
        request(node.home.socket_path, submitted)
        return []
