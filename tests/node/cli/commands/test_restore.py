"""`copy`, `backup` and `restore`: a lost node comes back with a new key, its files and its settings."""

import errno
import json
import os
import re
import shlex
import shutil
import stat
from dataclasses import replace
from pathlib import Path

import pytest

from ledger.search.sqlite.import_notes import RowNote, open_import_notes
from node.app.admin import restore
from node.app.core.store import open_reader
from node.app.enrolment.new_home import own_key
from node.files.store import FileStore
from node.home import Home, open_home
from node.home.copies import settings_for_this_machine
from node.home.layout import write_settings
from node.home.settings import Settings
from tests.support.shell import SECRET, Shell
from tests.support.typed_network import Network

PHOTO = bytes(range(256)) * 1200
SEALED_FILE, STEP = b"f" * 32, b"s" * 32


@pytest.fixture(scope="module")
def network(original_network: Path, tmp_path_factory: pytest.TempPathFactory) -> Network:
    """A network in which `copy` is a copy of scc's node, with a record, an attached file and changed settings."""
    network = Network.copy_of(original_network, tmp_path_factory.mktemp("restore"))
    (network.folder / "photo.bin").write_bytes(PHOTO)
    network.write(
        "tosheva", "attach", network.write("tosheva", "add", "case", "title=Boysun"), "photo.bin", "--allow", "position"
    )
    home = open_home(network.folder / "scc")
    settings = replace(home.settings, fetch_kib_max=77, proxy="http://ali:hunter2@127.0.0.1:3128")
    write_settings(Home(home.path, settings))
    FileStore(home.files_path).pin(SEALED_FILE)
    FileStore(home.files_path).note_step(SEALED_FILE, STEP)
    network.text("--home", "scc", "unlink", "sss")
    assert network.shell.here("--home", "scc", "copy", "copy")[0] == 9  # it lacks the file that was never fetched
    return network


@pytest.fixture
def shell(network: Network, tmp_path: Path) -> Shell:
    """A shell in an empty folder that holds only the copy."""
    shutil.copytree(network.folder / "copy", tmp_path / "copy")
    return Shell(tmp_path)


@pytest.mark.medium
def test_restored_node_has_the_ledger_files_and_settings_and_a_new_key(network: Network, shell: Shell) -> None:
    status, printed, remarks = shell.here("--home", "new", "restore", "copy", "--no-passphrase", "--json")
    assert status == 0, remarks
    result, old, new = json.loads(printed), open_home(network.folder / "scc"), open_home(shell.folder / "new")
    assert result["name"] == "scc-hq-2"
    assert own_key(new) != own_key(old)
    assert stat.S_IMODE(new.path.stat().st_mode) == 0o700
    assert new.settings == replace(old.settings, proxy="http://ali@127.0.0.1:3128")
    assert "proxy password" in remarks
    assert json.loads(new.unlinked_path.read_text()) == ["sss"]
    assert FileStore(new.files_path).pinned() == {SEALED_FILE}
    assert FileStore(new.files_path).steps() == {SEALED_FILE: {STEP}}
    record = json.loads(shell.ok("--home", "new", "find", "boysun", "--json"))["hits"][0]["id"]
    shell.ok("--home", "new", "fetch", record, "-o", ".")
    assert (shell.folder / "photo.bin").read_bytes() == PHOTO
    new.unsure_path.unlink()  # as after a sync
    for step, more in (("certify", ()), ("revoke", ("--yes",))):
        words = shlex.split(result[step])[1:-1]
        shell.ok("--home", "new", *words, network.folder / "scc.key", *more, secret=SECRET)
    assert "scc-hq-2 (scc) is stopped" in shell.ok("--home", "new", "status")


def test_copy_holds_neither_a_key_nor_the_password_of_the_proxy(shell: Shell) -> None:
    files = [path for path in (shell.folder / "copy").rglob("*") if path.is_file()]
    assert not [path for path in files if b"hunter2" in path.read_bytes() or "key" in path.name]


@pytest.mark.parametrize("command", ["status", "", "run", "rekey", "invite"])
def test_commands_on_a_copy_say_how_to_restore_it(shell: Shell, command: str) -> None:
    _status, printed, error = shell.here("--home", "copy", *command.split())
    assert "hamkor restore copy" in printed + error
    assert "node.card" not in printed + error


def test_copy_that_was_put_back_as_the_home_is_restored_where_it_is(shell: Shell) -> None:
    assert "Certify this node, with the root key of scc" in shell.ok(
        "--home", "copy", "restore", "copy", "--no-passphrase"
    )
    assert "node.card" in shell.ok("--home", "copy", "status")
    assert "Boysun" in shell.ok("--home", "copy", "find", "boysun")
    (shell.folder / "copy" / "node.key").unlink()
    assert "hamkor --home copy rekey" in shell.ok("--home", "copy", "status")


def test_copy_of_an_earlier_version_needs_the_names(shell: Shell) -> None:
    (shell.folder / "copy" / "copied-from").unlink()
    words = ("--home", "new", "restore", "copy", "--no-passphrase")
    assert "give --agency, --name and --unit" in shell.here(*words)[2]
    assert "certified node called scc-hq already" in shell.here(*words, "--agency=scc", "--name=SCC-HQ", "--unit=u")[2]
    assert not (shell.folder / "new").exists()
    assert "revoke" not in shell.ok(*words, "--agency=scc", "--name=second", "--unit=u")


def test_damaged_piece_of_a_file_is_left_out_and_reported(shell: Shell) -> None:
    chunk = next((shell.folder / "copy" / "files").glob("??/*"))
    chunk.write_bytes(b"x" + chunk.read_bytes())
    status, _printed, error = shell.here("--home", "new", "restore", "copy", "--no-passphrase")
    assert status == 1
    assert "1 piece of an attached file is damaged" in error
    assert not (shell.folder / "new" / chunk.relative_to(shell.folder / "copy")).exists()


@pytest.mark.parametrize("command", ["copy", "backup"])
@pytest.mark.parametrize("fault", ["altered piece", "altered list", "missing piece", "bad sector"])
def test_copy_with_a_damaged_file_is_kept_but_is_no_success(
    shell: Shell, monkeypatch: pytest.MonkeyPatch, command: str, fault: str
) -> None:
    by_size = sorted((shell.folder / "copy" / "files").glob("??/*"), key=lambda path: path.stat().st_size)
    chunk, read_bytes = by_size[0 if fault == "altered list" else -1], Path.read_bytes

    def read_or_fail(path: Path) -> bytes:
        if path.resolve() == chunk:
            raise OSError(errno.EIO, "Input/output error")
        return read_bytes(path)

    if fault == "missing piece":
        chunk.unlink()
    elif fault == "bad sector":
        monkeypatch.setattr(Path, "read_bytes", read_or_fail)
    else:
        chunk.write_bytes(b"x" + chunk.read_bytes()[1:])
    status, _printed, error = shell.here("--home", "copy", command, "again")
    assert status == 1
    assert "1 piece of an attached file is damaged or missing" in error
    record = json.loads(shell.here("--home", "copy", "find", "boysun", "--json")[1])["hits"][0]["id"]
    assert f"fetch {record[:10]}" in error
    assert list((shell.folder / "again").rglob("hamkor.toml"))


def test_fetch_does_not_take_a_damaged_piece_for_present(network: Network) -> None:
    chunk = max((network.folder / "scc" / "files").glob("??/*"), key=lambda path: path.stat().st_size)
    record, content = network.run("--home", "scc", "find", "boysun", secret=None)["hits"][0]["id"], chunk.read_bytes()
    chunk.write_bytes(b"x" + content[1:])
    try:
        assert "1 part is not available" in network.shell.here("--home", "scc", "fetch", record)[2]
    finally:
        chunk.write_bytes(content)


@pytest.mark.medium
def test_copy_without_a_file_that_was_never_fetched_is_incomplete_and_says_what_it_lacks(shell: Shell) -> None:
    shutil.rmtree(shell.folder / "copy" / "files")
    shell.ok("--home", "new", "restore", "copy", "--no-passphrase")
    FileStore(shell.folder / "new" / "files").note_step(SEALED_FILE, STEP)
    record = json.loads(shell.ok("--home", "new", "find", "boysun", "--json"))["hits"][0]["id"]
    status, printed, error = shell.here("--home", "new", "copy", "again", "--json")
    assert (status, json.loads(printed)["unfetched_files"], json.loads(printed)["unfetched_records"]) == (
        9,
        2,
        [record],
    )
    assert "never fetched them: 2" in error
    assert "set fetch_kib_max = 65536 in new/hamkor.toml" in error
    assert f"hamkor --home new fetch {record[:10]}" in error
    assert "files that the copy lacks: 2" in shell.ok(
        "--home", "newer", "restore", "again", "--no-passphrase", "--agency=scc", "--name=x", "--unit=x"
    )


@pytest.mark.parametrize("fault", ["none", "garbage", "cut", "index"])
@pytest.mark.medium
def test_damaged_list_of_imported_rows_is_no_success(shell: Shell, fault: str) -> None:
    path = shell.folder / "copy" / "imports.db"
    with open_import_notes(path, bytes(32)) as notes:
        notes.add(RowNote(b"%d" % number, bytes(32), b"%d" % number) for number in range(300))
        notes.sort_in()
    content = path.read_bytes()
    faults = {"garbage": b"x" * 5000, "cut": content[:-4096], "index": content[:-30] + b"x" * 30}
    path.write_bytes(faults.get(fault, content))
    for words in (("copy", "backup", "again"), ("new", "restore", "copy", "--no-passphrase")):
        status, _printed, error = shell.here("--home", *words)
        assert (status == 1, "imports.db, is damaged" in error) == (fault != "none",) * 2


def test_restore_prints_every_command_that_remains(shell: Shell) -> None:
    printed = shell.ok("--home", "new", "restore", "copy", "--no-passphrase")
    commands = re.findall(r"^  hamkor (?:--home new )?(\w+)", printed, re.MULTILINE)
    assert commands == ["invite", "join", "certify", "invite", "join", "run", "status", "revoke", "officer"]


def test_copy_with_a_damaged_entry_is_no_success(network: Network, shell: Shell) -> None:
    record = network.run("--home", "scc", "find", "boysun", secret=None)["hits"][0]["id"]
    with open_reader(open_home(shell.folder / "copy")) as ledger:
        signature = ledger.entry(bytes.fromhex(record)).signature
    store = shell.folder / "copy" / "store" / "data.mdb"
    store.write_bytes(store.read_bytes().replace(signature, signature[::-1]))
    status, _printed, error = shell.here("--home", "copy", "backup", "again")
    assert status == 1
    assert "the copy has damaged entries" in error


@pytest.mark.parametrize(("is_act", "words"), [(True, "the copy copy is damaged"), (False, "entries are intact")])
def test_altered_entry_never_reaches_the_new_node(network: Network, shell: Shell, is_act: bool, words: str) -> None:
    record = network.run("--home", "scc", "find", "boysun", secret=None)["hits"][0]["id"]
    with open_reader(open_home(shell.folder / "copy")) as ledger:
        signature = ledger.entry(ledger.acts[0].id if is_act else bytes.fromhex(record)).signature
    store = shell.folder / "copy" / "store" / "data.mdb"
    assert signature in store.read_bytes()
    store.write_bytes(store.read_bytes().replace(signature, signature[::-1]))
    status, _printed, error = shell.here("--home", "new", "restore", "copy", "--no-passphrase")
    assert status != 0
    assert words in error
    assert (shell.folder / "new").exists() != is_act
    assert shell.here("--home", "new", "find", "boysun")[0] != 0


def test_restore_that_fails_or_is_killed_can_be_repeated(shell: Shell, monkeypatch: pytest.MonkeyPatch) -> None:
    def full_disk(*_arguments: object) -> None:
        shutil.copytree(shell.folder / "new", shell.folder / "killed")  # as kill -9 would leave it
        raise OSError(28, os.strerror(28))

    with monkeypatch.context() as patch:
        patch.setattr(restore, "create_home", full_disk)
        assert "No space left" in shell.here("--home", "new", "restore", "copy", "--no-passphrase")[2]
    assert not (shell.folder / "new").exists()
    assert "was interrupted" in shell.here("--home", "killed", "status")[2]
    shell.ok("--home", "killed", "restore", "copy", "--no-passphrase")
    assert "Boysun" in shell.ok("--home", "killed", "find", "boysun")


def test_restore_never_touches_a_node_or_its_remains(network: Network, shell: Shell) -> None:
    assert "is already a hamkor node folder" in shell.here("--home", network.folder / "mia", "restore", "copy")[2]
    assert "is a node folder, not a copy" in shell.here("--home", "new", "restore", network.folder / "mia")[2]
    assert "not a complete copy" in shell.here("--home", "new", "restore", "missing")[2]
    (shell.folder / "new" / "files").mkdir(parents=True)
    assert "new/files exists already" in shell.here("--home", "new", "restore", "copy", "--no-passphrase")[2]
    assert (shell.folder / "new" / "files").exists()


def test_backups_into_one_folder_are_dated_and_restore_names_the_newest(network: Network, shell: Shell) -> None:
    commands = [shell.ok("--home", network.folder / "mia", "backup", "usb").splitlines()[-1].strip() for _ in range(2)]
    assert len(set(commands)) == 2
    newest = commands[-1].split()[-1]
    assert f"hamkor --home new restore {newest}" in shell.here("--home", "new", "restore", "usb")[2]
    assert newest in shell.here("audit", "usb", "--charter", "copy/charter")[2]
    printed = shell.ok("--home", "new", "restore", newest, "--no-passphrase", "--listen", "127.0.0.1:27311")
    assert "mia-hq-2" in printed
    assert "hamkor --home new certify new/node.card" in printed
    assert open_home(shell.folder / "new").settings.listen == ("/ip4/127.0.0.1/tcp/27311",)


def test_audit_says_which_sound_source_lacks_entries(network: Network, shell: Shell) -> None:
    status, printed, _error = shell.here("audit", "copy", network.folder / "mia", "--charter", "copy/charter")
    assert status == 1
    assert "Each source is sound" in printed
    assert "mia lacks" in printed.partition("all together: BEHIND: ")[2]


def test_file_from_a_usb_drive_leads_to_the_stick_command(network: Network, shell: Shell) -> None:
    (shell.folder / "0123456789abcdef.bin").write_bytes(PHOTO)
    home = network.folder / "scc"
    for command in ("stick", "import"):
        assert f"hamkor --home {home} stick ." in shell.here("--home", home, command, "0123456789abcdef.bin")[2]


def test_addresses_and_group_of_another_machine_are_replaced() -> None:
    listen = ("/ip4/203.0.113.9/tcp/443", "/ip4/127.0.0.1/tcp/443", "/ip4/127.0.0.1/tcp/4090")
    settings = settings_for_this_machine(Settings(listen, group="nobody-is-in-it"))
    assert settings == Settings(("/ip4/0.0.0.0/tcp/443", "/ip4/127.0.0.1/tcp/4090"))


@pytest.mark.medium
def test_version_needs_no_node(tmp_path: Path) -> None:
    shell = Shell(tmp_path)
    assert shell.ok("--home", "none", "version") == shell.ok("--version")


@pytest.mark.medium
def test_refused_write_keeps_the_warning_and_an_undone_retraction_says_so(network: Network) -> None:
    words = ("--home", "scc", "add", "case", "title=x", "--key", "karimov.key")
    assert "is unencrypted" in network.shell.here(*words, secret="wrong")[2]
    assert "is unencrypted" in network.shell.here(*words, secret=SECRET)[2]
    assert "is unencrypted" not in network.shell.here(*words, secret=SECRET)[2]
    record = network.write("karimov", "add", "case", "title=y")
    network.write("karimov", "retract", record, "mistake")
    network.write("karimov", "retract", record, "--undo")
    assert "mistake removed" not in network.text("--home", "scc", "history", record)
