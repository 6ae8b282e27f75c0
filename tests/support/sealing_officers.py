"""Officers who run the actions on sealed records against a ledger in memory, which takes milliseconds.

Karimov and Saidov serve at mia-1, Tosheva at scc-1 and Umarov at sss-1. Yusupov of mia and Aliyev of scc are the joint
team imt-4. `Writers` adds an officer and a node to each of mia-1 and scc-1, and mia's node answers the requests.
"""

from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path

import pytest

from keys.errors import HamkorError
from keys.keyfile import KeyOwner
from ledger.compartments.holders import envelope_of
from ledger.compartments.key_repair import state
from ledger.compartments.lists import change_list
from node.api.incomplete import Coverage
from node.app.core.session import Session
from node.app.sealing.parse_readers import Directory
from node.client.sealed_access import fetch
from node.home import Home
from node.requests.router import RequestRouter
from node.text.notices import notice_of
from node.text.prompter import Prompter, prompting
from protocol.card import Card, encode_card_file
from protocol.compartment import Grantee, definition, list_definition
from protocol.version import THIS
from tests.support.sealed_writers import Writers

STAFF = {
    "Karimov": ("mia", "mia-1"),
    "Saidov": ("mia", "mia-1"),
    "Yusupov": ("mia", "imt-4"),
    "Tosheva": ("scc", "scc-1"),
    "Aliyev": ("scc", "imt-4"),
    "Umarov": ("sss", "sss-1"),
}
UNCONFIRMED = "nothing was written: these readers must be confirmed once"


class Staff(Writers):
    """Officers are given by name. So are readers, as "Karimov", "scc" or "scc/imt-4"."""

    def __init__(self, folder):
        super().__init__()
        self.home = Home(folder)
        self.home.charter_path.write_bytes(self.ledger.charter_file)
        self.write_card(self.nodes["mia"])
        self.programs = {node.public: THIS for node in self.nodes.values()}
        self.desk = RequestRouter(self.ledger, self.index, self.nodes["mia"].public, programs=lambda: self.programs)
        self.node = _MemoryNode(self)
        for name, (agency, unit) in STAFF.items():
            self.hire(name, agency, unit)

    def write_card(self, node):
        """Make the home that of this node of mia."""
        self.home.card_path.write_bytes(encode_card_file(Card("node", node.public, "node", "mia"), node))

    def hire(self, name, agency, unit=""):
        self.officers[name] = self.join(agency, "officer", name, unit)

    def dismiss(self, name):
        """Revoke an officer's key. What they have written still counts."""
        key = self.public(name)
        self.revoke(self.key(self.standing(name).agency), key, self.place(key).prev)

    def public(self, name):
        return self.officers[name].public

    def standing(self, name):
        return self.ledger.authority.of(self.public(name))

    # -- readers ----------------------------------------------------------------------------------

    def grantee(self, text):
        agency, _slash, unit = text.partition("/")
        if agency in self.ledger.authority.agencies:
            return Grantee(self.key(agency).public, unit)
        return Grantee(self.key(self.standing(text).agency).public, name=text)

    def audience(self, *readers):
        return definition(map(self.grantee, readers))

    def make_list(self, author, name, *readers):
        """Return a new list of the author's agency. It has only these readers."""
        reader_list = list_definition(self.key(self.standing(author).agency).public, name)
        self.sign(self.officers[author], state(self.held(), reader_list))
        self.change_list(author, reader_list, add=readers)
        return reader_list

    def change_list(self, author, reader_list, *, add=(), remove=(), knowing=None):
        """Return the ids of the changes. `knowing` is an earlier catalogue, for an author who has heard no more."""
        drafts = change_list(knowing or self.held(), reader_list, map(self.grantee, add), map(self.grantee, remove))
        return self.write(self.officers[author], drafts)

    def directory(self, name):
        catalogue = self.held()
        return Directory(catalogue, catalogue.people, self.public(name))

    # -- records ----------------------------------------------------------------------------------

    def report(self, author, *readers, **fields):
        return self.add(author, "intel", self.audience(*readers), **fields)

    def envelopes(self, *entry_ids):
        return [envelope_of(self.ledger.entry(entry_id)) for entry_id in entry_ids]

    def fetch(self):
        return fetch(self.home, self.node)

    def view_of(self, name):
        return self.fetch().open(self.officers[name])

    def decrypted_by(self, name):
        return set(self.view_of(name).opened.records.items)

    def session(self, name, **options):
        standing, path = self.standing(name), Path(f"{name}.key")
        owner = KeyOwner(standing.key, "officer", name, standing.agency, standing.unit)
        session = _MemorySession(key_option=path, **options)
        session.staff = self
        session.memory.unlocked[path] = self.officers[name], owner
        session.memory.certified[owner] = owner
        return session


@pytest.fixture
def staff(tmp_path):
    return Staff(tmp_path)


class _MemoryNode:
    running = False

    def __init__(self, staff):
        self.coverage, self._staff = Coverage(), staff

    def ask(self, op, **fields):
        if op == "log":  # the only request here whose answer has what the node decrypts
            return self._staff.ask_node(op, **fields)
        self._staff.index_all()
        return self._staff.desk.look_up({"op": op, **fields})


class _MemorySession(Session):
    """Needs neither a key file nor a store."""

    @property
    def home(self):
        return self.staff.home

    @property
    def key(self):
        return self.key_option, self.memory.unlocked[self.key_option][1]

    def node(self):
        return nullcontext(self.staff.node)

    def sign(self, _node, signer, _key_path, _kind, drafts, *, spaces=()):
        sign_one = partial(self.staff.draft, signer)
        spaces = spaces or [None] * len(drafts)
        return [sign_one(kind, space, body, refs) for (kind, body, refs), space in zip(drafts, spaces, strict=True)]


class Conversation(Prompter):
    """Keeps in `lines` each notice and each question, and at the end the error, if there was one."""

    def __init__(self, answers, *, is_present, has_keyboard):
        self._answers, self._is_present, self._has_keyboard = list(answers), is_present, has_keyboard
        self.lines = []

    def is_present(self):
        return self._is_present

    def can_ask_passphrase(self):
        return self._has_keyboard

    def notify(self, notice):
        self.lines.append(notice.text)

    def confirm_signing(self):
        if not self._is_present and not self._has_keyboard:
            return super().confirm_signing()
        return self.agree("Sign this?", default=False)

    def agree(self, question, *, default):
        self.lines.append(str(question))
        return self._answers.pop(0) == "yes"

    def choose(self, question, options):
        self.lines.append(f"{question} {' | '.join(options)}")
        return options.index(self._answers.pop(0))


@contextmanager
def talking(*answers, is_present=True, has_keyboard=False):
    """Give these answers, and yield the lines of the `Conversation`. A HamkorError ends the block."""
    conversation = Conversation(answers, is_present=is_present, has_keyboard=has_keyboard)
    with prompting(conversation):
        try:
            yield conversation.lines
        except HamkorError as error:
            conversation.lines.append(notice_of(error).text)


def scripted():
    """The same if nobody is there."""
    return talking(is_present=False)
