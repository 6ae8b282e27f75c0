"""Plays a vector for readers at a real node."""

from ledger.compartments.catalogue import Catalogue
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from node.requests.sealed.reader import SealedReader
from tests.vectors.fixtures.ledger import signer


def at_node(ledger: Ledger, index: Projection) -> Catalogue:
    reader = SealedReader(signer("post"), index)
    while index.catch_up(ledger) or reader.follow(ledger):
        continue
    return reader._catalogue
