"""Decrypts the sealed entries of a proof, each with the key given for it (SPEC.md 13.4 and 16, check 8)."""

from dataclasses import replace

from keys.errors import FormatError
from protocol.compartment import Space, parse_definition
from protocol.entry import Entry, NetworkId
from protocol.proof import Seal
from protocol.sealed_body import context_of, open_content


def decrypt_entry(entry: Entry, seal: Seal | None, network_id: NetworkId) -> Entry:
    """Return a sealed entry as it would be if written unencrypted. If `seal` is None, return the entry unchanged.

    Raises FormatError if the entry is not sealed, or the seal has the wrong readers or key. Cost: 15 us.
    """
    if seal is None:
        return entry
    if entry.kind != "sealed" or entry.space is None or entry.body is None:
        raise FormatError("the proof gives a key for an entry that is not sealed")
    space = Space(entry.space)
    if parse_definition(seal.definition).space(network_id) != space:
        raise FormatError("it was sealed for different readers than the proof states")
    content = open_content(entry.body, seal.key, context_of(network_id, entry.key, space))
    if content.kind not in ("record", "step"):
        raise FormatError("the sealed content is neither a record nor a step")
    return replace(entry, kind=content.kind, refs=content.refs, space=None, body=content.body)
