"""`hamkor restore`: make a node with a new key from a copy of a home.

The old node's key is never used again, because it may have signed more than the copy holds. The copy's entries are
admitted as a bundle's are, so a copy that was altered on its way cannot slip anything in.

The settings are written last, since they make a folder a home. Until then a marker file says that a second attempt may
delete what the first one left.
"""

import os
import re
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path
from shlex import join
from typing import Final

from keys.errors import HomeError, LocalError, StorageError, UsageError
from keys.files import owned_folder, replace_file
from ledger.authority.evaluate import Authority, Standing
from ledger.entries.ledger import create
from node.app.core.interaction import Unranked, can_ask, choose
from node.app.core.session import Session
from node.app.enrolment.new_home import (
    NewNodeKey,
    NodePlan,
    check_agency,
    check_new_node,
    create_node_key,
    home_parts,
    own_key,
    refuse_home,
    remove_parts,
)
from node.app.reading.store import open_reader, write_bundle_file
from node.cli.commands.enrol.new_node import add_node_options, ask_unattended, confirm_own_node
from node.cli.commands.enrol.setup import ask_free_name, ask_names, ask_option, say_how_to_run
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import alarm, note, print_json, say
from node.home import Home, open_home
from node.home.bundle_import import commit_bundle
from node.home.command_lines import command_for
from node.home.copies import CARRIED_FILES, newest_backup, origin_of, restore_files, settings_for_this_machine
from node.home.layout import SETTINGS, Settings, create_home, is_copy, write_settings
from node.system.accounts import group_of
from node.system.proxy import parse_proxy
from node.text.i18n import _

_UNFINISHED: Final = "restoring"


@dataclass(frozen=True, slots=True)
class _Restored:
    """What arrived in the new home."""

    entries: int
    warnings: tuple[str, ...] = ()


def declare(parser: Parser) -> None:
    runs(parser, restore, "hamkor restore /media/usb/hq-copy")
    parser.add_argument("copy", metavar="COPY", type=Path, help=_("a folder created by hamkor copy or hamkor backup"))
    parser.add_argument("--agency", help=_("the agency that will certify the node"))
    parser.add_argument("--yes", action="store_true", help=_("ask no questions; take the defaults from the copy"))
    add_node_options(parser)


def restore(session: Session, *, copy: Path, plan: NodePlan) -> int:
    """Make this machine's node from a copy. If the copy is the home, it becomes the node where it is.

    Exits with 1 if the node was made but part of the copy was damaged.
    """
    source, path = _open_copy(copy, session.new_home_path), session.new_home_path
    is_in_place = path.exists() and path.samefile(source.path)
    if is_in_place:
        check_new_node(plan)
    else:
        refuse_home(session, plan=plan)
    confirm_own_node(session)
    authority, entries = _read_copy(source)
    origin = origin_of(source)
    old_node = authority.of(origin) if origin is not None else None
    _complete_plan(session, plan, authority, old_node)
    settings = _plan_settings(source.settings, plan, path)
    key = create_node_key(session, plan, settings)
    if is_in_place:
        _adopt_copy(Home(path, settings), key)
        restored = _Restored(entries)
    else:
        restored = _fill_home(source, Home(path, settings), key)
    home = open_home(path)
    _warn_of_settings(source.settings, home, plan)
    for warning in restored.warnings:
        alarm(warning)
    is_replaced = old_node is not None and old_node.ended is None and old_node.agency == plan.agency
    _print_result(session, home, plan, restored, old_node if is_replaced else None)
    return int(bool(restored.warnings))


def _open_copy(path: Path, new_home: Path) -> Home:
    """Open a copy to restore into `new_home`. Raises HomeError, with what to do instead, for any other folder."""
    if not (path / SETTINGS).exists():
        if newest := newest_backup(path):
            command = command_for(new_home, join(["restore", str(newest)]))
            raise HomeError(
                "{path} contains dated copies; to restore the newest: {command}", path=path, command=command
            )
        raise HomeError("{path} is not a complete copy made by hamkor copy or hamkor backup", path=path)
    source = open_home(path)
    if not is_copy(source):
        raise HomeError(
            "{path} is a node folder, not a copy. To give the node a new key: hamkor --home {path} rekey", path=path
        )
    return source


def _read_copy(source: Home) -> tuple[Authority, int]:
    """Return a copy's certificates and its number of entries. Raises StorageError if even those are damaged."""
    try:
        with open_reader(source) as ledger:
            return ledger.authority, ledger.entries
    except StorageError:  # its advice is for a node, whose peers can refill the store
        raise StorageError(
            "the copy {path} is damaged; restore another one, or get the ledger from another node: hamkor setup",
            path=source.path,
        ) from None


def _complete_plan(session: Session, plan: NodePlan, authority: Authority, old_node: Standing | None) -> None:
    """Fill in the agency, unit and name. The defaults come from the node of which the copy was taken."""
    agencies, asks = sorted(authority.council.members), can_ask() and not (session.yes or session.json)
    if plan.agency is None and old_node is not None:
        plan.agency = old_node.agency
    elif plan.agency is None and can_ask():
        plan.agency = agencies[choose(_("Which agency does this machine belong to?"), Unranked(agencies))]
    elif plan.agency is None:
        raise UsageError("this copy does not say which node it is from; give --agency, --name and --unit")
    check_agency(plan, agencies)
    if old_node is not None and old_node.agency == plan.agency:
        plan.unit = old_node.unit if plan.unit is None else plan.unit
        if plan.name is None:
            offered = _next_name(authority, old_node)
            question = f"{_('What is the node called?')} [{offered}]"
            plan.name = (ask_option("name", question, may_be_empty=True) if asks else "") or offered
    ask_free_name(authority, plan=plan)
    ask_names(plan=plan)
    ask_unattended(session, plan)


def _next_name(authority: Authority, old_node: Standing) -> str:
    """Return a name that was never used: "imt-4" leads to "imt-4-2", and that to "imt-4-3"."""
    used_names = {standing.name.casefold() for standing in authority.standings.values()}
    stem = re.sub(r"-\d+$", "", old_node.name)
    stem = stem if stem.casefold() in used_names else old_node.name
    return next(name for number in count(2) if (name := f"{stem}-{number}").casefold() not in used_names)


def _plan_settings(copied: Settings, plan: NodePlan, path: Path) -> Settings:
    """Return the copy's settings as this machine can use them, overridden by the options."""
    settings = settings_for_this_machine(copied)
    return replace(
        settings,
        listen=tuple(plan.listen or settings.listen),
        announce=tuple(plan.announce or settings.announce),
        proxy=settings.proxy if plan.proxy is None else plan.proxy,
        group=(group_of(path) if path.is_dir() else "") or settings.group,
    )


def _adopt_copy(home: Home, key: NewNodeKey) -> None:
    """Turn a copy into a node where it is."""
    try:
        write_settings(home)
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=home.path, strerror=error) from None
    key.save(home)


def _fill_home(source: Home, home: Home, key: NewNodeKey) -> _Restored:
    """Create a home with the copy's entries and files, and with the new key."""
    with _unfinished(home):
        entries, warnings = _import_entries(source, home)
        if damaged := restore_files(source, home):
            text = _("{count} pieces of attached files are damaged in the copy, and were left out")
            warnings.append(text.format(count=damaged))
        key.save(home)
        create_home(home.path, source.charter_file(), home.settings)
    return _Restored(entries, tuple(warnings))


@contextmanager
def _unfinished(home: Home) -> Iterator[None]:
    """Mark a folder as being restored into during the block, and remove what the block wrote if it fails."""
    marker, is_new = home.path / _UNFINISHED, not home.path.exists()
    parts = [part for part in home_parts(home) if part != home.path]
    parts += [home.files_path, home.incoming_path, *(home.path / name for name in CARRIED_FILES)]
    if marker.exists():
        remove_parts(parts)
    if leftover := next(filter(os.path.lexists, parts), None):
        raise HomeError("{path} exists already; nothing was changed", path=leftover)
    try:
        owned_folder(home.path)
        if not group_of(home.path):
            home.path.chmod(0o700)
        replace_file(marker, b"")
        yield
        marker.unlink()
    except BaseException as error:
        remove_parts([*parts, marker])
        if is_new and home.path.is_dir() and not any(home.path.iterdir()):
            home.path.rmdir()
        if isinstance(error, OSError):
            raise LocalError("{path} cannot be written: {strerror}", path=home.path, strerror=error) from None
        raise


def _import_entries(source: Home, home: Home) -> tuple[int, list[str]]:
    """Verify the copy's entries into a new store. Return how many it holds, and a warning if any are missing."""
    owned_folder(home.incoming_path)
    bundle = home.incoming_path / "copy.bundle"
    with open_reader(source) as copied:
        write_bundle_file(copied, bundle, {head.key: 0 for head in copied.heads})
        expected, root, damage = copied.entries, copied.root(), copied.damage
    with closing(home.open_store()) as storage:
        ledger = create(storage, source.charter_file())
        ledger.apply(commit_bundle(ledger, str(bundle)))
        entries, is_complete = ledger.entries, ledger.root() == root and not damage
    remove_parts([home.incoming_path])
    if is_complete:
        return entries, []
    text = _("only {entries} of the copy's {expected} entries are intact; the rest can come from other nodes or copies")
    return entries, [text.format(entries=entries, expected=expected)]


def _warn_of_settings(copied: Settings, home: Home, plan: NodePlan) -> None:
    """Name each setting that could not be carried over as it was, or that may be wrong on this machine."""
    settings, proxy, remarks = home.settings, parse_proxy(home.settings.proxy), []
    if not plan.listen and settings.listen != copied.listen:
        text = _(
            "this machine does not have an address that the old node listened on, so the node listens on {addresses}"
        )
        remarks.append(text.format(addresses=", ".join(settings.listen)))
    if not plan.announce and settings.announce:
        text = _("the setting announce is still {addresses}, which must now lead to this machine")
        remarks.append(text.format(addresses=", ".join(settings.announce)))
    if copied.group and not settings.group:
        remarks.append(_("this machine has no group {group}, so that setting was left out").format(group=copied.group))
    if proxy is not None and proxy.user and not proxy.password:
        remarks.append(_("a copy does not include the proxy password; add it to the setting proxy"))
    if remarks:
        note(_("Check the settings in {path}:").format(path=home.settings_path))
    for remark in remarks:
        note(f"  {remark}")


def _print_result(session: Session, home: Home, plan: NodePlan, restored: _Restored, lost: Standing | None) -> None:
    """Print what was made and the agency's step. `lost` is the replaced node, if it is still certified."""
    key_option = ["--key", f"{plan.agency}.key"]
    certify = command_for(home.path, join(["certify", str(home.card_path), *key_option]))
    revoke = None
    if lost is not None:
        revoke = command_for(home.path, join(["revoke", lost.key.hex()[:12], "--reason", "replaced", *key_option]))
    if session.json:
        paths = {"home": str(home.path), "card": str(home.card_path)}
        steps = {"certify": certify, "revoke": revoke}
        print_json({**paths, **steps, "key": own_key(home), "name": plan.name, "entries": restored.entries})
        return
    text = _("The node {name} is restored in {path}, with {entries} entries and a new key.")
    say(text.format(name=plan.name, path=home.path, entries=restored.entries))
    text = _(
        "One step is left: {agency} must certify the node's card at any running node, or at this one if no other "
        "is running."
    )
    say(text.format(agency=plan.agency))
    say(f"  {certify}")
    say(_("Run the node:"))
    say_how_to_run(session, plan)
    if lost is not None:
        say(_("If {name} is permanently lost, revoke it once this node has synced:").format(name=lost.name))
        say(f"  {revoke}")
