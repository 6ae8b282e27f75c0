"""Shortens the pauses between a forked node's rounds of work, for tests in which they are not the subject."""

from node.daemon.indexer import process
from node.daemon.links import delivery_acks
from node.daemon.signing import node_writer
from tests.support.forked_indexer import prepare_indexer


def shorten_pauses():
    """Let this node index, sign receipts and ask for confirmations sooner. It is a value for `Node.before`."""
    process._GAP_S = 0.2
    node_writer._GAP_S = 0.1
    delivery_acks._PROBE_GAP_S = 0.02
    prepare_indexer()
