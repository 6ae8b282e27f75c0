"""What every command has: the home, its node, the officer's key and the purpose. Begin with `Session`, here.

node/cli/terminal/prompt.py, passphrase.py, node/cli/terminal/editor.py        asking the person
node/app/reading/purpose.py, node/app/reading/reader.py   reading
files.py, file_input.py, officer_files.py  files in and out        node/app/reading/store.py                 the ledger
itself
"""

import os
from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from keys.errors import HamkorError, KeyFileError, PassphraseError, UsageError
from keys.keyfile import KeyOwner, load_key_file, read_owner
from keys.passphrases import canonical
from keys.signing import SigningKey
from keys.translatable import either, told
from keys.unlocked_key import opened
from node.api.incomplete import Coverage
from node.app.core.interaction import Unranked, can_ask, choose, current_prompter, notify, progress
from node.app.core.key_files import no_key_error, officer_keys_in
from node.app.core.passphrase import (
    ask_passphrase,
    choose_passphrase,
    goes_on,
    read_passphrase,
    try_passphrases,
    unprotected_key,
)
from node.app.core.plain_notice import tell_plain
from node.client import Node, open_node
from node.home import Home, open_home
from node.home.layout import find_home
from node.system.accounts import account_folder
from node.system.clock import CLOCK_FILE, wall_ms
from node.text.formatting import when
from node.text.i18n import _, spoken
from node.text.notices import Notice
from protocol.codec import Value
from protocol.ids import EntryId

if TYPE_CHECKING:
    from node.api.request import Purpose
    from node.client.sealed_access import Mine
    from protocol.frame import Draft


@dataclass
class SessionMemory:
    """What a command has opened or asked, so that it does neither twice."""

    unlocked: dict[Path, tuple[SigningKey, KeyOwner]] = field(default_factory=dict)
    opened: "dict[EntryId | None, Mine | None]" = field(default_factory=dict)  # by the entry wanted; None: all
    own_rows: set[bytes] | None = None  # the entries in answers that only the officer's key opened; None: it read none
    choices: dict[tuple[str, tuple[str, ...]], int] = field(default_factory=dict)  # (question, options) -> answer
    exercise_named: bool = False
    readers_shown: str = ""  # the sentence on who will read, to which the person has agreed in a form
    has_answers: bool = False  # the person has typed something that a failure would lose
    asks_to_open: bool = True  # whether a passphrase is asked for to read what is sealed
    last_words: list[str] = field(default_factory=list)  # notes for when the command has printed its answer

    def note_own(self, entries: Iterable[bytes]) -> None:
        """The officer's key has read, and opened these entries of an answer."""
        self.own_rows = {*(self.own_rows or ()), *entries}


@dataclass(slots=True, kw_only=True)
class Session:
    """One command of one person at one node. The fields are the options that all commands share."""

    command: str = ""  # as typed, such as "rfi new": readings of marked records name it
    home_option: Path | None = None
    key_option: Path | None = None
    passphrase_fd: int | None = None
    why: str | None = None
    json: bool = False
    yes: bool = False
    clock_is_right: bool = False
    hit: str = ""  # the mode in which a sealed record's targets are kept; "auto": only at a terminal
    past: Home | None = None  # under `as-of`: the copy that stands in for the home
    used_home: Path | None = None  # when the command ends, the person hears if nothing can be written there
    coverage: Coverage = field(default_factory=Coverage)  # what the node's answers did not cover
    memory: SessionMemory = field(default_factory=SessionMemory)

    def node(self) -> AbstractContextManager[Node]:
        """The running node of the home, or its store where none runs."""
        return open_node(self.home, coverage=self.coverage)

    def ask(self, op: str, **fields: Value) -> Value:
        """The node's answer to one request. `answers.open_reading` adds what only the officer's key opens."""
        with self.node() as node:
            return node.ask(op, **fields)

    def sign(
        self,
        node: Node,
        signer: SigningKey,
        key_path: Path,
        kind: str,
        drafts: "Sequence[Draft]",
        progress: Callable[[int], None] | None = None,
        *,
        spaces: Sequence[bytes | None] = (),
    ) -> list[EntryId]:
        """Sign entries with an unlocked key and hand them to the node; returns their ids once they are durable."""
        from node.client.writing import write  # not above: most commands only read

        return write(node, signer, key_path, kind, drafts, progress, clock_is_right=self.clock_is_right, spaces=spaces)

    def write(self, kind: str, drafts: "Sequence[Draft]", *, show_progress: bool = True) -> list[EntryId]:
        """Write plain entries in the officer's name; returns their ids once they are durable."""
        path, owner = self.key
        if owner.rank == "officer":  # any other key is refused below
            tell_plain(self.home, owner.public, already_said=bool(self.memory.readers_shown))
        signer, _owner = self.signer(path)
        with self.node() as node, progress(is_shown=show_progress and len(drafts) > 1) as bar:
            return self.sign(node, signer, path, kind, drafts, lambda done: bar.count(done, len(drafts)))

    @property
    def home_path(self) -> Path:
        """--home, else HAMKOR_HOME, else ~/.hamkor; where that does not exist, the machine's home if it has one."""
        return find_home(self.home_option).path

    @property
    def found_machine_home(self) -> bool:
        """Whether nobody named a home and the machine's was found, as it was by no released command line."""
        return find_home(self.home_option).of_machine

    @property
    def new_home_path(self) -> Path:
        """Where this command makes a node: `home_path`, unless that is the machine's and closed to this account."""
        return find_home(self.home_option, new=True).path

    @property
    def home(self) -> Home:
        """The home that the command is about."""
        if self.past is not None:
            return self.past
        self.used_home = self.home_path
        home = open_home(self.used_home)
        if home.exercise and self.command != "completion" and not self.memory.exercise_named:
            self.memory.exercise_named = True
            notify(Notice(f"{home.exercise}, {when(wall_ms())}"))
        return home

    def use_exercise_clock(self) -> None:
        """In an exercise, switch to its clock now: a command may read the time before it opens the home."""
        with suppress(HamkorError):  # reported when the command opens the home
            if (self.home_path.resolve().parent / CLOCK_FILE).exists():
                open_home(self.home_path)

    @property
    def key(self) -> tuple[Path, KeyOwner]:
        """The key file to sign with, and whose it is. Raises UsageError where none is given."""
        path = self.key_option or (Path(os.environ["HAMKOR_KEY"]) if os.environ.get("HAMKOR_KEY") else None)
        if path is None and (held := opened()) is not None:
            path = held.path
        if path is None and can_ask() and (found := self.found_keys()):
            names = Unranked(f"{owner.name} ({file.name})" for file, owner in found.items())
            path = self.key_option = [*found][choose(_("Whose key?"), names) if len(found) > 1 else 0]
        if path is None:
            raise no_key_error()
        return path, read_owner(path)

    def own_key(self) -> Path | None:
        """The officer's key file: of --key or HAMKOR_KEY, else of the open key, else the only one that is found.

        None: nobody says whose.
        """
        if self.key_option is not None:
            return self.key_option
        if os.environ.get("HAMKOR_KEY"):
            return Path(os.environ["HAMKOR_KEY"])
        held = opened()
        if held is not None:
            return held.path
        found = self.found_keys()
        return next(iter(found)) if len(found) == 1 else None

    def found_keys(self) -> dict[Path, KeyOwner]:
        """The officers' key files in the home; if it has none, and at a terminal, those in the account's folder."""
        found = officer_keys_in(self.home.own_path)
        if not found and can_ask() and not self.home.exercise:
            with suppress(HamkorError):  # some accounts have no folder
                return officer_keys_in(account_folder())
        return found

    def passphrase(self, what: str, *, new: bool = False, is_optional: bool = False) -> bytes:
        """The passphrase, from --passphrase-fd or by prompt; a new one is asked for twice."""
        if self.passphrase_fd is not None:
            given = read_passphrase(self.passphrase_fd)
        elif not current_prompter().can_ask_passphrase():
            raise UsageError("no terminal to ask for the passphrase on", hint=told("give it with --passphrase-fd N"))
        elif new:
            given = choose_passphrase(what, is_optional=is_optional)
        else:
            given = ask_passphrase(_("Passphrase for {what}: ").format(what=spoken(what)))
        if new and not canonical(given):
            raise KeyFileError("an empty passphrase protects nothing; nothing was made")
        return given

    def unlock(self, path: Path, *ranks: str) -> tuple[SigningKey, KeyOwner]:
        """The key in a file, which must be of one of the ranks."""
        owner = read_owner(path)
        if owner.rank not in ranks:
            raise KeyFileError(
                "{path} holds the key of {rank} {name}; this needs a key of {ranks}",
                path=path,
                rank=told(owner.rank),
                name=owner.name,
                ranks=either(ranks),
            )
        bare = unprotected_key(path) if self.passphrase_fd is None else None
        return bare or self.open_key(path, f"{owner.name} ({path})")

    def open_key(self, path: Path, what: str) -> tuple[SigningKey, KeyOwner]:
        """The key in a file. A person has three tries for the passphrase, and more if answers would be lost."""
        if self.passphrase_fd is not None or not current_prompter().can_ask_passphrase():
            return load_key_file(path, self.passphrase(what))
        while True:
            try:
                return try_passphrases(path, lambda: self.passphrase(what), offer_unlock=self.command != "unlock")
            except PassphraseError:
                if not (self.memory.has_answers or self.memory.choices) or not goes_on():
                    raise

    def signer(self, path: Path) -> tuple[SigningKey, KeyOwner]:
        """The officer's key in a file. The passphrase is asked for at most once in a session."""
        found = self.open_signer(path)
        if found is None:
            found = self.memory.unlocked[path] = self.unlock(path, "officer")
        return found

    def open_signer(self, path: Path) -> tuple[SigningKey, KeyOwner] | None:
        """The officer's key, if it can be had without a passphrase: it is open, or was unlocked earlier."""
        unlocked = self.memory.unlocked
        if path not in unlocked and self.passphrase_fd is None:
            found = opened()
            if found is not None and (found.path == path.resolve() or found.public == read_owner(path).public):
                unlocked[path] = found, found.owner
            elif (bare := unprotected_key(path)) is not None:
                unlocked[path] = bare
        return unlocked.get(path)

    def purpose(self, why: str | None = None) -> "Purpose":
        """The "why" and "command" arguments of a request; {} if no purpose was given."""
        said = (why or self.why or os.environ.get("HAMKOR_WHY") or "").strip()
        return {"why": said, "command": self.command} if said else {}
