"""Erasure reaches what an officer has typed about a record and not sent."""

import json

import pytest

from keys.keyfile import load_key_file
from node.client.unsent_texts import BASED_ON
from tests.support.purposes import set_agreed_purpose
from tests.support.saved_drafts import open_saved
from tests.support.shell import SECRET
from tests.support.typed_network import Network


@pytest.fixture(scope="module")
def founded(original_network, tmp_path_factory: pytest.TempPathFactory) -> Network:
    return Network.copy_of(original_network, tmp_path_factory.mktemp("unsent"))


@pytest.fixture
def network(founded: Network, monkeypatch: pytest.MonkeyPatch) -> Network:
    """The network without unsent texts, and with an editor that makes a typing error and keeps a copy of the file."""
    for path in (*founded.folder.glob("*.json*"), *founded.folder.glob("*.ids"), *founded.folder.glob("*.unsigned")):
        path.unlink()
    monkeypatch.setenv("VISUAL", "sed -i~ 's/^{/{ oops/'")
    return founded


def fail_to_edit(network: Network, *words: str) -> None:
    assert network.shell.here("--home", "scc", *words, "--edit", "--key", "tosheva.key", secret=SECRET)[0] == 2


def erase(network: Network, entry_id: str) -> None:
    for who in ("chief", "scc"):
        network.run("--home", "scc", "erase", entry_id, "--reason", "court order", "--yes", "--key", f"{who}.key")


def holders(network: Network, word: str) -> set[str]:
    """Return the names of the files beside the key, other than its mark, that hold a word, even encrypted."""
    key_path = network.folder / "tosheva.key"
    key = load_key_file(key_path, SECRET.encode())[0]
    paths = (path for path in network.folder.glob("*tosheva.key.*") if path.suffix != ".mark")
    return {path.name for path in paths if word in path.read_text() + repr(open_saved(path, key_path, key))}


@pytest.mark.medium
@pytest.mark.parametrize(("command", "is_from_release"), [(("add", "case", "title=Boysun"), True), (("news",), False)])
def test_drafts_go_with_their_record_and_others_stay(network: Network, command: tuple, is_from_release: bool) -> None:
    record, other = (
        network.write("tosheva", "add", "vehicle", f"plate={plate}", f"narrative={word}")
        for plate, word in (("01Z987ZZ", "zebra"), ("01Z986ZZ", "giraffe"))
    )
    fail_to_edit(network, "fix", record)
    fail_to_edit(network, "comment", record, "zebra")
    fail_to_edit(network, "fix", other)
    answers = {f"comment {record}": "zebra", f"alert cancel {record[:7]}": "zebra", f"comment {other}": "giraffe"}
    (network.folder / "tosheva.key.unsigned").write_text(json.dumps(answers))
    for path in network.folder.glob("*.ids") if is_from_release else ():
        path.unlink()
    erase(network, record)
    assert len(holders(network, "zebra")) == 3
    network.shell.here("--home", "scc", *command, "--key", "tosheva.key", secret=SECRET)
    assert holders(network, "zebra") == set()
    assert len(holders(network, "giraffe")) == 2


def test_drafts_go_with_a_correction_that_they_quote(network: Network) -> None:
    record = network.write("tosheva", "add", "vehicle", "plate=01Z987ZZ", "narrative=horse")
    correction = network.write("tosheva", "fix", record, "narrative=zebra")
    fail_to_edit(network, "fix", record)
    fail_to_edit(network, "comment", record, "giraffe")
    basis = {"live": {"narrative": [correction]}, "values": {"narrative": "zebra"}}
    (network.folder / "tosheva.key.unsigned").write_text(json.dumps({f"fix {record}": {BASED_ON: basis}}))
    erase(network, correction)
    assert len(holders(network, "zebra")) == 2
    network.write("tosheva", "add", "vehicle", "plate=01A111AA")
    assert holders(network, "zebra") == set()
    assert holders(network, "giraffe")


def test_no_draft_of_a_marked_record_is_kept(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    set_agreed_purpose(monkeypatch, "inquiry 3")
    record = network.write("tosheva", "add", "vehicle", "plate=01Z987ZZ", "narrative=zebra", "handling.tlp=AMBER")
    fail_to_edit(network, "fix", record)
    assert holders(network, "zebra") == set()


def test_editor_leaves_no_text_in_clear_and_opens_that_of_an_earlier_release(network: Network) -> None:
    record = network.write("tosheva", "add", "vehicle", "plate=01Z987ZZ")
    path = network.folder / f"tosheva.key.{record[:10]}-comment.json"
    path.write_text('{"text": "zebra"}')
    fail_to_edit(network, "comment", record)
    assert holders(network, "zebra") == {path.name}
    assert not any("zebra" in other.read_text(errors="replace") for other in network.folder.glob("*tosheva.key.*"))
