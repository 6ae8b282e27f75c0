"""Signs entries in a home without a command: what another program or a running node would write."""

from contextlib import closing
from pathlib import Path

from keys.keyfile import load_key_file
from keys.mark import Mark, mark_path
from ledger.entries.checkpoint_store import latest, survey
from ledger.entries.ledger import load
from node.api.submit import remember
from node.app.core.store import open_reader
from node.client import open_node
from node.client.writing import write
from node.home import open_home
from node.system.clock import wall_ms
from protocol.body import encode_record
from protocol.checkpoint import draft
from protocol.entry import Place
from protocol.frame import sign_run
from tests.support.sealed_town import Town


def attest(folder: Path, name: str) -> None:
    """The node of that home signs a checkpoint of what it holds."""
    home = open_home(folder / name)
    signer, _ = load_key_file(home.key_path, b"")
    with open_reader(home) as ledger, ledger.storage.read() as reader:
        found, mine = survey(reader), latest(reader, signer.public)
    bodies = draft(signer, home.charter().network_id, found.root, found.heads, None if mine is None else mine.state)
    with open_node(home) as node:
        write(node, signer, home.key_path, "checkpoint", [("checkpoint", body, ()) for body in bodies])


def sign(name, kind, body, refs=()):
    """Sign an entry without hamkor's guards, as another program may."""
    path = Path(f"{name}.key").resolve()
    with open_node(open_home(Path("mia-hq"))) as node:
        return write(node, load_key_file(path, b"a long pass phrase 1")[0], path, kind, [(kind, body, refs)])[0]


def write_as_admin(name, title):
    """Store a case by an admin's key at the stopped mia-hq, and return its id. Only another program would sign it."""
    path = Path(f"{name}.key")
    signer = load_key_file(path, b"a long pass phrase 1")[0]
    with closing(open_home(Path("mia-hq")).open_store()) as storage:
        ledger = load(storage)
        head, draft = ledger.heads.get(signer.public), ("record", encode_record("case", {"title": title}), ())
        run, ids = sign_run(signer, ledger.network_id, Place(signer.public, head.size, head.id), [draft], wall_ms())
        remember(Mark.open(mark_path(path), signer.public), run, ids)
        ledger.commit([(run,)])
    return ids[0].hex()


def attest_everywhere(town: Town) -> None:
    """Let the nodes of two agencies attest all that mia-hq has."""
    town.carry("mia-hq", "scc-hq")
    for home in ("mia-hq", "scc-hq"):
        attest(Path.cwd(), home)
    town.carry("scc-hq", "mia-hq")
