"""Keeps an editor's text in a file beside the officer's key until it is in the ledger, whatever fails."""

import os
import shlex
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from keys.errors import LocalError
from keys.files import replace_file
from node.app.core.officer_files import own_file
from node.app.core.session import Session
from node.cli.terminal.output import note
from node.text.i18n import _

_BYTES_MAX = 1 << 24


class Typed:
    """One editor text. before: the unsent text from the last time, or ""."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.before = ""
        with suppress(OSError, UnicodeDecodeError), path.open(encoding="utf-8") as file:
            self.before = file.read(_BYTES_MAX)

    def edit(self, text: str) -> str:
        """The text as the editor leaves it. Raises LocalError where that fails."""
        editor = os.environ.get("VISUAL") or os.environ.get("EDITOR") or "vi"
        try:
            replace_file(self.path, text.encode())
            status = subprocess.run([*shlex.split(editor), str(self.path)], check=False).returncode
            found = self.path.read_text(encoding="utf-8")
        except UnicodeDecodeError:
            raise LocalError("{path} is not UTF-8 text", path=self.path) from None
        except OSError as error:
            why = _("the editor {editor} cannot be run: {why}").format(editor=editor, why=error.strerror)
            raise LocalError(why) from None
        if found == text and not self.before:
            self.forget()
        if status != 0:
            raise LocalError("the editor ended with {status}; nothing was written", status=status)
        return found

    def forget(self) -> None:
        """Delete the text, once it is written or abandoned."""
        self.before = ""
        self.path.unlink(missing_ok=True)


@contextmanager
def typed(session: Session, about: str) -> Iterator[Typed]:
    """The editor text for a type or a record. If the block fails, the text is kept and its path is printed."""
    text = Typed(own_file(session, f"{about}.json"))
    try:
        yield text
    except BaseException:
        if text.path.exists():
            note(_("what you typed is kept, in {path}: to continue, run the same command again").format(path=text.path))
        raise
    text.forget()
