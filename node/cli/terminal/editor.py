"""Lets the person edit fields in their editor. The text is saved beside their key, encrypted, until it is signed."""

import json
import os
import shlex
import signal
import subprocess
import sys
import threading
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from keys.errors import LocalError, UsageError, is_kept
from keys.files import delete_durably, replace_file, secret_folder
from keys.paths import exists
from keys.translatable import translatable
from node.app.core.draft_cipher import decrypt_draft, encrypt_draft
from node.app.core.officer_files import own_file, write_own
from node.app.forms.fields import parse_json
from node.app.writing.target import Target
from node.cli.terminal.output import note
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _, translate
from protocol.codec import Value
from protocol.schema import resolve, type_schema

_BYTES_MAX = 1 << 24
_ENCRYPTED_START = "# an unsent text of hamkor, encrypted for the key beside this file\n"


class Typed:
    """One editor text, which is saved in `path` if there is one. `before` is the unsent text from last time, or "".

    It is encrypted for the officer of `session`. Only programs that were written against 0.1 give a path without one.
    """

    def __init__(self, path: Path | None = None, session: TerminalSession | None = None) -> None:
        self._session, self.path = session, path
        self.before = self._load()

    def edit(self, text: str) -> str:
        """Open the editor on a text, and return what was saved. Raises LocalError if the editor fails."""
        editor = os.environ.get("VISUAL") or os.environ.get("EDITOR") or "vi"
        with _ending_orderly(), secret_folder(prefers_memory=True) as folder:
            path = folder / "fields.json"
            try:
                replace_file(path, text.encode())
                status = subprocess.run([*shlex.split(editor), str(path)], check=False).returncode
                edited_text = path.read_text()
            except UnicodeDecodeError:
                raise LocalError("{path} is not UTF-8 text", path=path) from None
            except OSError as error:
                raise LocalError("the editor {editor} cannot be run: {why}", editor=editor, why=error) from None
            finally:  # also if the person interrupts, or the terminal goes
                self._save(_read_text(path, errors="replace"))
        if edited_text == text and not self.before:
            self.forget()
        if status != 0:
            raise LocalError("the editor exited with {status}; nothing was written", status=status)
        return edited_text

    def forget(self) -> None:
        """Delete the text, once it is written or abandoned."""
        self.before = ""
        if self.path is not None:
            delete_durably(self.path, self.path.with_suffix(".ids"))

    def _load(self) -> str:
        """A text that an earlier release has saved in clear is encrypted now."""
        if self.path is None or not (text := _read_text(self.path, errors="strict")):
            return ""
        if self._session is not None and text.startswith(_ENCRYPTED_START):
            return str(decrypt_draft(self._session, text.removeprefix(_ENCRYPTED_START)) or "")
        self._save(text)
        return text

    def _save(self, text: str) -> None:
        if self._session is not None:
            encrypted = encrypt_draft(self._session, text)
            text = f"{_ENCRYPTED_START}{encrypted}\n" if encrypted else ""
        if self.path is not None and text:
            with suppress(OSError):  # on a full disk, the text can still be signed
                replace_file(self.path, text.encode())


@contextmanager
def _ending_orderly() -> Iterator[None]:
    """Treat a closed terminal as Ctrl-C, so that the text is saved and its unencrypted copy is removed."""
    is_main_thread = threading.current_thread() is threading.main_thread()
    numbers = (signal.SIGHUP, signal.SIGTERM) if is_main_thread else ()

    def interrupt(*_arguments: object) -> None:
        for number in numbers:  # the shell and the kernel each send one
            signal.signal(number, signal.SIG_IGN)
        raise KeyboardInterrupt

    earlier_handlers = {number: signal.signal(number, interrupt) for number in numbers}
    try:
        yield
    finally:
        for number, handler in earlier_handlers.items():
            signal.signal(number, handler)


def _read_text(path: Path, *, errors: str) -> str:
    """Return a file's text, or "" if it cannot be read."""
    with suppress(OSError, UnicodeDecodeError), path.open(errors=errors) as file:
        return file.read(_BYTES_MAX)
    return ""


@contextmanager
def typed(
    session: TerminalSession, about: str, target: Target | None = None, steps: Iterable[str] = ()
) -> Iterator[Typed]:
    """Yield the editor text for a type, or about `target`. If the block fails, it is kept and its path is printed.

    A text about a marked record is not kept. Any other is deleted when the record is erased, or one of the `steps`
    whose values it holds (`node/client/unsent_texts.py`).
    """
    if target is not None and target.is_secret:
        yield Typed()
        return
    path = own_file(session, f"{about}.json" if target is None else f"{target.record.hex()[:10]}-{about}.json")
    text = Typed(path, session)
    if target is not None:
        write_own(path.with_suffix(".ids"), {"ids": [target.record.hex(), *sorted(set(steps))]})
    try:
        yield text
    except BaseException as error:
        if exists(path) and not is_kept(error):
            note(_("your text is saved in {path}: to continue, run the same command again").format(path=path))
        else:
            text.forget()
        raise
    text.forget()


def edited_fields(fields: Mapping[str, Value], about: list[str], typed: Typed | None = None) -> dict[str, Value]:
    """Return the fields as the person saves them in $VISUAL or $EDITOR, as JSON. Raises LocalError if they give up.

    `about` holds lines of explanation, which are shown as comments: lines that begin with '#' are dropped.
    `typed` saves the text, so that an unsent one is offered again. With None, nothing is saved.
    Invalid JSON reopens the editor with the mistake named, until it is valid or left unchanged.
    """
    typed = typed or Typed()
    lines = [json.dumps(fields, ensure_ascii=False, indent=2), "", *(f"# {line}" for line in about)]
    before = "\n".join(lines) + "\n"
    if unsent_text := typed.before:
        message = _("this is your unsent draft: save and quit to send it, or empty the file to cancel")
        before = f"# {message}\n" + "\n".join(
            line for line in unsent_text.split("\n") if not line.startswith(f"# {message}")
        )
    while True:
        after = typed.edit(before)
        text = "\n".join(line for line in after.split("\n") if not line.lstrip().startswith("#"))
        if (after == before and not unsent_text) or not text.strip():
            typed.forget()
            raise LocalError("nothing was changed; nothing was written")
        try:
            value = parse_json(text)
        except json.JSONDecodeError as error:
            mistake = translatable(
                "line {line} is not valid JSON: {why}; nothing was written", line=error.lineno, why=error.msg
            )
        else:
            if isinstance(value, dict):
                return value
            mistake = translatable("the fields must be one JSON object; nothing was written")
        if not sys.stdin.isatty():
            raise UsageError(mistake)
        unsent_text = ""
        before = f"# {translate(mistake)}\n{text.strip()}\n\n" + "".join(f"# {line}\n" for line in about)


def editor_hints(type_name: str) -> list[str]:
    """Return the comment lines that explain a type's fields in the editor."""
    schema = type_schema(type_name)
    lines = [_("Lines that begin with # are ignored. Save and quit to write; quit unchanged to cancel.")]
    for name, field in schema["properties"].items():
        mark = "*" if name in schema["required"] else " "
        description = resolve(field).get("description", "")
        lines.append(f"{mark} {name}: {description and _(description)}")
    return lines
