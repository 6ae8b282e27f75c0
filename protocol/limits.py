"""Every bound the protocol knows, each with its unit and its reason.

Some bounds are marked as part of validity: nodes with different values would disagree on which entries are valid. The
others are local and may be tightened by a node's settings. The limits on what is shown are in `list_limits.py`.
"""

from typing import Final

# Validity: the same on every node, forever (SPEC.md 2 and 3).
DEPTH_MAX: Final = 16  # nested arrays and maps in one value: no schema here needs more than 8
ITEMS_MAX: Final = 4096  # in one array or map: bounds what a few bytes that promise a long array can allocate
REFS_MAX: Final = 32  # ids an entry builds on: a record with more open heads is settled in steps
SAW_MAX: Final = 256  # authors in the `saw` of one step, at 40 bytes each
MERGE_STEPS_MAX: Final = 1000  # steps on a field since its values parted: a merge replays them all
MERGE_KEYS_MAX: Final = 256  # keys in all the maps of one merged field: the steps are replayed for each
KIND_BYTES_MAX: Final = 24  # a kind is a short ASCII word
BODY_BYTES_MAX: Final = 256 * 1024  # one entry's body; larger things are attachments
ANCHOR: Final = 128  # every 128th entry needs a valid signature of its own, which bounds a fork proof
ROOT_ENTRIES_MAX: Final = 65_536  # entries in a root key's log: they are held even where they are void
HEADER_BYTES_MAX: Final = 2048  # 32 refs and every other field at its largest: about 1,330
TIME_MS_MAX: Final = 2**53 - 1  # whole numbers every language and JSON reader keeps exactly
SEQ_MAX: Final = 2**53 - 1  # the same reason

# Charters and cards: small files that people pass by hand.
AGENCIES_MAX: Final = 64  # founding agencies in one charter
NAME_BYTES_MAX: Final = 200  # names and titles, UTF-8
ROLES_MAX: Final = 8  # roles in one certificate
CHARTER_BYTES_MAX: Final = 64 * 1024
CARD_BYTES_MAX: Final = 4 * 1024
ADDRESSES_MAX: Final = 16  # addresses one node publishes
ADDRESS_BYTES_MAX: Final = 256
INVITATION_BYTES_MAX: Final = 4 * 1024 * 1024  # about 14,000 certificates: fits a mail or the smallest stick
HOPS_MAX: Final = 6  # links in a route: with 8 links a node, 10,000 nodes are 5 apart
INVITATION_ADDRESSES_MAX: Final = 256  # addresses to try first

# Acts: part of validity too, because nodes that read an act differently would differ on who may write.
CODE_CHARS_MAX: Final = 24  # short names of agencies and units, types of records, steps
REASON_BYTES_MAX: Final = 2000  # why a key was revoked
REGIONS_MAX: Final = 64  # regions of one unit

# Compartments: part of the validity of definitions, changes of readers, sealed keys and sealed bodies (SPEC.md 13).
COMPARTMENT_READERS_MAX: Final = 256  # circles and persons in one list: each may cost a box in every epoch
NAMED_ENTRIES_MAX: Final = 1024  # removals that an addition names, places that a key's maker names: one or two a log
PADDED_BYTES_MIN: Final = 256  # of a sealed text: most comments, acknowledgements and short reports look alike
PADDED_BYTES_MAX: Final = 252 * 1024  # the largest padded size that fits in a body beside 89 bytes

# Checkpoints and proofs: part of their validity.
CHECKPOINT_HEADS_MAX: Final = 3600  # heads in one checkpoint entry: 72 bytes each, so that they fit in a body
CONSULTED_MAX: Final = 500  # records in one consultation: a page of results
PROOF_BYTES_MAX: Final = 16 * 1024 * 1024  # a proof's file: a record with a few hundred steps, its files left out

PROOF_ITEMS_MAX: Final = 4096  # acts, entries, and paths of one attestation, in one proof: as in any array
PROOF_ATTESTATIONS_MAX: Final = 256  # two for each agency, with room to spare
PROOF_HASHES_MAX: Final = 64  # in one path: trees of 2^64 leaves

# A node's version statement. These can never grow: released programs would reject a longer list.
PROGRAM_BYTES_MAX: Final = 64  # a program's name and version: a cell of a table
CAN_WORDS_MAX: Final = 256  # capabilities, one word each

ERASED_AT_ONCE_MAX: Final = 4096  # entries that one erasure names: as in any array

# Hits: part of the validity of what officers and desks write (SPEC.md 20).
SELECTORS_MAX: Final = 200  # in one target: an officer's daily quota
FORMS_MAX: Final = 500  # in one target, and items in one question: a desk's daily quota of kept items
SELECTOR_FORMS_MAX: Final = 4  # a person's two names, each of which may sound in two ways
WHY_BYTES_MAX: Final = 240  # these three fit in a question's box, whose size is fixed
PHONE_BYTES_MAX: Final = 32
ASKER_NAME_BYTES_MAX: Final = 80
ASKED_MS: Final = 86_400_000  # a question is valid for a day
KEPT_MS: Final = 180 * 86_400_000  # a kept question is valid for half a year, as in police pointer indexes
ROUND_MS_MIN: Final = 1000  # between a desk's rounds
ROUND_MS_MAX: Final = 86_400_000

# Clocks: not part of validity. A writer's program checks its clock against these before it signs (SPEC.md A.4).
CLOCK_OFF_MS: Final = 3_600_000  # 1 hour: a smaller error hardly moves a deadline; a larger one is reported
CLOCK_WRONG_MS: Final = 86_400_000  # 1 day: a clock in the wrong time zone is off by less, and should not stop signing
CLOCK_QUIET_MS: Final = 30 * 86_400_000  # a node may be off this long; a longer silence is reported
CLOCK_ASLEEP_MS: Final = 366 * 86_400_000  # a ledger is hardly ever silent for a year: a wrong year is likelier
NEVER_MS: Final = TIME_MS_MAX + 1  # stands for "no deadline" in the index and in answers: it sorts after every time
CLOCK_FIRST_MS: Final = 1_735_689_600_000  # 2025-01-01: no network is older than the protocol
CLOCK_SAID_MS_MIN: Final = 1_000_000  # a smaller number in a ping is a counter, not a time
# 1 minute, the precision of shown times: if a log is less far ahead, bodies get no time
CLOCK_CARRIED_MS: Final = 60_000

# The order of an exhibit's handovers (SPEC.md 11.4). Beyond these, a program says that the order is open.
CUSTODY_TRIALS_MAX: Final = 20_000  # steps that are tried in the search for all orders: about 0.1 s
CUSTODY_RECEIPTS_MAX: Final = 256  # of one place, with which a handover is compared if the search finds no order

# Queries: not part of validity. Commands and nodes refuse more at once.
QUERY_CHARS_MAX: Final = 4000  # two pages of text
QUERY_WORDS_MAX: Final = 256  # a long paragraph: each word may cost a search of its own
WORD_CHARS_MAX: Final = 256  # between spaces, commas, colons or quotes: twice a SHA-512 in digits
QUERIES_MAX: Final = 1024  # alternatives in one request

# Frames and messages: what one peer may make another hold before anything is checked.
FRAME_ENTRIES_MAX: Final = 4096  # entries in one frame: bounds the work of one transaction
FRAME_RUNS_MAX: Final = 1024  # logs in one frame: each run costs one signature check
FRAME_BYTES_TARGET: Final = 512 * 1024  # a sender closes a frame at this size, before compression
FRAME_BYTES_MAX: Final = 1024 * 1024  # a receiver refuses more, before decompression and after
MESSAGE_BYTES_MAX: Final = FRAME_BYTES_MAX + 4096  # one message on the link
CHUNK_BYTES_MAX: Final = 256 * 1024  # one piece of an attached file: one message, one file on disk
FILE_BYTES_MAX: Final = 64 * 1024 * 1024  # an attached file: 256 chunks
RANGES_MAX: Final = 1024  # ranges in one reconciliation message
HEADS_MAX: Final = 4096  # heads in one message
WANTS_MAX: Final = 1024  # logs asked for in one message

# The file on a stick (SPEC.md 21).
STICK_BYTES_MIN: Final = 64 * 1024  # a day's few hundred entries look like none
STICK_BYTES_MAX: Final = 15 << 28  # 3.75 GiB: a file on FAT must be smaller than 4 GiB
STICK_BOXES_MAX: Final = 65_536  # nodes that can read one file: a reader searches 3 MiB for its box
STICK_WORDS_BYTES_MAX: Final = 8 * 1024 * 1024  # in one part, unpacked: one word may name 160,000 logs
STICK_PART_BYTES_MAX: Final = STICK_WORDS_BYTES_MAX + 64 * 1024  # such a part if compression makes it larger
STICK_FILES_MAX: Final = 4096  # in each list of a word: 128 KiB
STICK_SPANS_MAX: Final = 64  # stretches with missing bodies in a word
