"""The auditor. It recomputes everything from raw bytes, trusts only the charter, and changes nothing.

It shares no code with admission: it parses entries with `protocol`, verifies signatures with `keys`, and implements the
other rules itself. Of `ledger` it imports only `storage`. Start with `audit_source` here, then `state.py`. These are
the checks in the order in which they run, each under the kind of fault that it reports:

 1. `charter`      The charter in the store is complete and signed by every founder.
 2. `network`      The bundle or store belongs to the network of the auditor's charter.
 3. `container`    A bundle is complete (lengths, end mark, checksum). A store has a layout that this program reads.
 4. `fork`         Fork proofs are valid: two chains of one log diverge at one seq, and each ends in a valid signature.
                   A fork is itself a fault, by its author and not by whoever stored it. It is only a note once a
                   cutoff of the key has settled what counts.
 5. `format`       Each row has the right shape, limits and canonical form. A store's blocks of rows are readable; each
                   unreadable block is one fault, which names the lost entries (`ledger/storage/damage.py`).
 6. `gap`          Each log starts at seq 0 and has no gaps.
 7. `link`         Each run starts from the id of the entry before it.
 8. `hash`         A stored row hashes to the id stored with it, so its header, signature and body are unchanged.
 9. `time`         Dates never decrease along a log.
10. `signature`    Every entry's own signature is valid. An entry that fails is reported even if a later entry of its
                   chain makes it authentic. Entries after the last valid signature are unproved, and are reported
                   together at the first of them.
11. `fork`         There is no hidden fork: two versions of an entry without a fork proof. Entries on other branches
                   are set aside and chained together (`branch.py`). The branch that a cutoff endorses counts.
12. `uncertified`  A chain of acts leads from the charter to each author. It is only a note if the author's certificate
                   became invalid later, because it is disputed or lies after its signer's cutoff. Acts by authors who
                   were never certified are not read.
    `unknown-act`  No root key or admin signed an act that this program does not know, which may make the result wrong.
13. `checkpoint`, `checkpoint-note`, `held-back`, `parts`, `differs`, `alarm`
                   What nodes attest matches the source (`checkpoint.py`).
14. `index`        In a store, all other tables match the rows (`store_tables.py`), and the stored entries of other
                   branches hash and chain correctly too.
15. `since`        The entries of an earlier audit, named by a checkpoint, are unchanged. The checkpoint of a signed
                   note is in the source.
16. `sealed`, `boxes`, `given`
                   With a reader's key: sealed entries decrypt, and only readers got their keys (`decryption.py`).
                   Without a key, `sealed_inventory.py` counts them and lists their readers.
17. `hit`          With a key of an agency's desk: the desk's questions match its targets, and it hid no hit
                   (`hit_checks.py`). Without a key, `desk_traffic.py` counts the questions.

`authority.py` derives standing and cutoffs from the authentic acts. What counts of each log, and the ledger root,
follow from them (SPEC.md 4.4.4). `reach.py` says until when each agency's nodes attest the source, and `compare.py`
compares several sources.

A fault that no node would have admitted shows that the source itself is altered. Such faults are listed first, and the
others are then charged to nobody (`Findings.blame_alterations`). If the source only lacks entries, such as
certificates, what these could explain is called unchecked (`Findings.blame_missing_entries`).

Notes are not faults. They report erased or withheld bodies (`erased`), bodies that do not parse (`malformed`), stored
entries that do not count (`void`, `disputed`, `uncertified`), settled forks (`fork`), checkpoints that attest entries
which do not count (`held-back`, `parts`), clocks that disagree (`clock`), correct alarms (`alarm`), what was not
checked again (`since`, `resumed`), entries that a reader sealed so that outsiders can decrypt them (`late`,
`foreign`), entries under a certificate that is no longer their author's present one (`superseded`), and steps by which
a coordinator acts for another agency or unit (`stand-in`).

Checks 1 to 11 run on all cores, one stretch (consecutive rows of one log) at a time (`stretch.py`), and `log.py` joins
the results in order. A faulty stretch is checked row by row. Neither the number of cores nor an interruption changes
the report.

That is the one pass over the source. What is needed of it afterwards waits in scratch space (`scratch.py`): the ids,
the checkpoints, the absent bodies, the orders to erase, and each row without its text (`kept_rows.py`). The checks that
depend on authority go through those rows, at 7 us per entry. Only `--since` reads the source more often: it must find
its checkpoint to know which signatures to skip, and if the older entries have changed it has skipped too many.

Memory: about 3 KB per log, 1 KB per act and per such step of a coordinator, the stretches in progress, the inventory of
compartments, and 500 bytes per entry on another branch (at most 100,000 of them for a bundle). A journal adds 100 bytes
per stretch. Nothing else grows with the entries. Cost: one signature check per entry (56 us) and about 7 us of other
work, spread over all cores.
"""

from typing import BinaryIO, Final

from ledger.audit.earlier_audit import find_mark, look_up_mark
from ledger.audit.finding import Report
from ledger.audit.source import BundleSource, StoreSource
from ledger.audit.state import Audit, Audited, Options
from ledger.storage import Storage
from protocol.charter import Charter
from protocol.checkpoint import Note

AS_USUAL: Final = Options()


def audit_bundle(stream: BinaryIO, charter: Charter, options: Options = AS_USUAL) -> Report:
    """Audit a bundle as a complete ledger, so that entries missing at the start of a log are a gap.

    `stream` is a file at its first byte. It must be seekable, for the progress and for `options.since`.
    Raises UsageError if it is not or `options.since` is of no use, OSError if the disk fails, and LocalError
    if the temporary file cannot be written.
    """
    return audit_source(BundleSource(stream, charter), charter, options).report


def audit_storage(storage: Storage, charter: Charter, options: Options = AS_USUAL) -> Report:
    """Audit a store and its tables within one consistent view.

    Raises StorageError if it cannot be read at all, and UsageError if `options.since` is of no use.
    """
    with storage.read() as view:
        return audit_source(StoreSource(view, charter), charter, options).report


def audit_source(source: "BundleSource | StoreSource", charter: Charter, options: Options) -> Audited:
    """Audit a source. If the part that `options.since` covers has changed, report a fault and audit everything."""
    earlier_audit = None
    if isinstance(options.since, Note):
        earlier_audit = look_up_mark(options.since, charter.network_id, source.marks())
    elif options.since is not None:  # an id that is not there may be mistyped, so it is no fault of the source
        earlier_audit = find_mark(options.since, charter.network_id, source.marks())
    audit = Audit(charter, options, earlier_audit)
    source.read(audit)
    if isinstance(options.since, Note) and earlier_audit is None:
        return audit.conclude(source, absent_note=options.since)
    audited = audit.conclude(source)
    if earlier_audit is None or audit.as_before():
        return audited
    audit = Audit(charter, options, None)
    audit.changed_since(earlier_audit)
    source.read(audit)
    return audit.conclude(source)
