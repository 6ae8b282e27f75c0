"""Every command: its group, its file, and a line about it. Help is made from this; only the chosen file is loaded."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from node.text.i18n import noted


class CommandRow(NamedTuple):
    """A row of the table."""

    group: str
    module: str  # below `node.cli`; "": found by entry point, since it lives above this floor
    summary: str
    main_way: str = ""  # the usual command for the same job; if there is one, only `help all` lists this command


GROUPS: Final = {
    "look": noted("search and read"),
    "write": noted("write"),
    "units": noted("other units"),
    "check": noted("check"),
    "node": noted("node"),
    "trust": noted("keys, trust"),
    "more": noted("more"),
    "rare": noted("what few people need"),
}
COMMANDS: Final[Mapping[str, CommandRow]] = {
    "page": CommandRow("look", "", noted("work in a browser, without a terminal")),
    "find": CommandRow("look", "commands.read.find", noted("find records by words, plates, phones, places or times")),
    "show": CommandRow("look", "commands.read.show", noted("show a record's current state and its history")),
    "history": CommandRow(
        "look", "commands.read.history", noted("show who changed which field and when, with the earlier values")
    ),
    "news": CommandRow("look", "commands.news.news", noted("show what has arrived since you last looked")),
    "due": CommandRow("look", "commands.news.due", noted("list everything that is overdue, and who must act")),
    "watch": CommandRow("look", "commands.read.watch", noted("print new hits as they arrive")),
    "wanted": CommandRow(
        "look", "commands.read.wanted", noted("list the plates, phones and names in all active alerts")
    ),
    "changes": CommandRow("rare", "commands.read.changes", noted("print changed records as JSON for another program")),
    "stats": CommandRow("look", "commands.read.stats", noted("count seizures and add up masses, each event once")),
    "report": CommandRow(
        "look", "commands.import_export.report", noted("create a report on a period's seizures, to print and sign")
    ),
    "searches": CommandRow("rare", "commands.read.searches", noted("list saved searches, or delete one")),
    "log": CommandRow("rare", "commands.read.log", noted("list entries in order of arrival")),
    "types": CommandRow("look", "commands.read.types", noted("list the record types, with fields, codes and examples")),
    "consultations": CommandRow(
        "look",
        "commands.access.consultations",
        noted("show who read marked records, when, why, and on which node"),
    ),
    "seizure": CommandRow("write", "commands.write.seizure", noted("write a seizure, question by question")),
    "new": CommandRow("write", "commands.write.new", noted("write any record, question by question")),
    "add": CommandRow("write", "commands.write.add", noted("write a record, or many from a file")),
    "fix": CommandRow(
        "write", "commands.write.fix", noted("correct a record: set fields, add to lists (+=) or take from them (-=)")
    ),
    "comment": CommandRow("write", "commands.write.comment", noted("add a comment to a record")),
    "attach": CommandRow("write", "commands.write.attach", noted("attach a file of up to 64 MiB to a record")),
    "fetch": CommandRow("write", "commands.read.fetch", noted("download a record's attached files and save them")),
    "tell": CommandRow("write", "commands.access.tell", noted("share a sealed record with more readers")),
    "readers": CommandRow("write", "commands.access.readers", noted("manage reader lists; write to a list with --to")),
    "tag": CommandRow("write", "commands.write.tag", noted("add or remove the tags of records")),
    "link": CommandRow("write", "commands.write.link", noted("link records to a related record")),
    "same": CommandRow(
        "write",
        "commands.write.same",
        noted("record two seizures as one event, or two persons as one"),
    ),
    "retract": CommandRow(
        "write", "commands.write.retract", noted("withdraw a record; it stays in the ledger, shown as retracted")
    ),
    "accept": CommandRow("write", "commands.write.accept", noted("accept or decline another agency's proposal")),
    "conflicts": CommandRow(
        "write", "commands.write.conflicts", noted("list conflicts and proposals; resolve a conflict with --take")
    ),
    "review": CommandRow(
        "more",
        "commands.news.review",
        noted("list records due for review; keep them with a reason, or erase them"),
    ),
    "erase": CommandRow(
        "more", "commands.access.erase", noted("erase texts that may no longer be kept; needs two keys of the agency")
    ),
    "erased": CommandRow(
        "more", "commands.access.erased", noted("show who erased a text and why, and which nodes have erased it")
    ),
    "unlock": CommandRow(
        "trust",
        "commands.trust.unlock",
        noted("unlock your key for a shift, so that no command asks for its passphrase"),
    ),
    "lock": CommandRow("trust", "commands.trust.lock", noted("lock your key before the shift ends")),
    "ask": CommandRow("units", "commands.questions.ask", noted("ask another unit; the answer appears in your news")),
    "reply": CommandRow("units", "commands.questions.reply", noted("answer another unit's question")),
    "alert": CommandRow(
        "units", "commands.alerts.alert", noted("send alerts to units, and see who has received and read them")
    ),
    "op": CommandRow(
        "rare", "commands.operations.op", noted("plan operations, and see whether two overlap in place and time")
    ),
    "case": CommandRow("units", "commands.case", noted("open, list, fill, hand over, take and conclude cases")),
    "evidence": CommandRow(
        "units", "commands.exhibits.evidence", noted("register exhibits and their handovers, confirmed by both sides")
    ),
    "handover": CommandRow(
        "units",
        "commands.news.handover",
        noted("print a summary for the next shift: open questions, current operations, exhibits held, changes"),
    ),
    "hit": CommandRow(
        "units",
        "commands.hits.hit",
        noted(
            "ask whether another agency is looking for a plate, phone or person; the question is hidden, but a desk "
            "can test up to 500 guesses a day"
        ),
    ),
    "hits": CommandRow(
        "units", "commands.hits.hits", noted("list your targets, which agencies to call, and who has asked about them")
    ),
    "rfi": CommandRow(
        "units",
        "commands.questions.rfi",
        noted("manage requests for information; the deadline runs from receipt: 8 h, 3 days or 7 days"),
    ),
    "sop": CommandRow(
        "rare", "commands.questions.sop", noted("manage standing procedures, and see who has acknowledged them")
    ),
    "asset": CommandRow("rare", "commands.exhibits.asset", noted("track equipment: who holds it, and its condition")),
    "roster": CommandRow("rare", "commands.operations.roster", noted("keep the roster of who serves where")),
    "sitrep": CommandRow("rare", "commands.operations.sitrep", noted("write and read the situation reports of units")),
    "audit": CommandRow(
        "check", "commands.audit.audit", noted("check every signature chain, trusting only the charter")
    ),
    "verify": CommandRow("check", "commands.audit.verify", noted("check a proof, trusting only the charter")),
    "prove": CommandRow(
        "check", "commands.audit.prove", noted("export a proof of a record: a file that can be checked without a node")
    ),
    "who": CommandRow(
        "check",
        "commands.trust.who",
        noted("show a key's status and its certificates up to the charter"),
    ),
    "as-of": CommandRow(
        "check",
        "toplevel.as_of",
        noted("run find, show, history, stats or log on a node's past state, at one of its checkpoints"),
    ),
    "receipts": CommandRow(
        "check", "commands.audit.receipts", noted("show which nodes attest that they hold a record, and since when")
    ),
    "checkpoint": CommandRow(
        "rare", "commands.audit.checkpoint", noted("work with checkpoints: signed statements of what a node holds")
    ),
    "authority": CommandRow(
        "rare",
        "commands.audit.authority",
        noted("show the valid council, keys and units: now, or as an entry's author knew them"),
    ),
    "forks": CommandRow(
        "rare",
        "commands.audit.forks",
        noted("list keys that signed two different entries with the same number, with the proof"),
    ),
    "status": CommandRow("node", "commands.admin.status", noted("show whether this node is healthy")),
    "run": CommandRow("node", "commands.admin.run", noted("run the node until it is stopped")),
    "peers": CommandRow(
        "node", "commands.admin.peers", noted("list the other nodes: connected, not connected or misbehaving")
    ),
    "metrics": CommandRow("rare", "commands.admin.metrics", noted("print this node's state for Prometheus")),
    "setup": CommandRow(
        "node", "commands.enrol.setup", noted("create this machine's node from a code or an invitation")
    ),
    "invite": CommandRow(
        "node",
        "commands.enrol.invite",
        noted("invite a new node or officer: by a code over the phone, or by a file or text"),
    ),
    "found": CommandRow(
        "node",
        "commands.enrol.found",
        noted("create a network with other agencies during a call: the first gets a code, the others type it"),
    ),
    "init": CommandRow(
        "node",
        "commands.enrol.init",
        noted("create a node folder, with its key and card, from a charter"),
        main_way="setup",
    ),
    "join": CommandRow("node", "commands.enrol.join", noted("accept an invitation"), main_way="setup"),
    "stick": CommandRow("node", "commands.admin.stick", noted("sync by USB drive, without a connection")),
    "offline": CommandRow("node", "commands.admin.offline", noted("close all connections until 'online' or a restart")),
    "online": CommandRow("node", "commands.admin.online", noted("allow connections again")),
    "unlink": CommandRow(
        "rare", "commands.admin.unlink", noted("block connections with an agency's nodes, even after a restart")
    ),
    "export": CommandRow(
        "node",
        "commands.import_export.export",
        noted("export the ledger, or the entries that another node lacks, to a bundle; or export records to a table"),
    ),
    "import": CommandRow(
        "more",
        "commands.import_export.import_",
        noted("import a bundle, a table (CSV, xlsx, ods) or JSON; the format is detected"),
    ),
    "copy": CommandRow(
        "node", "commands.admin.copy", noted("copy this node's folder, without its key"), main_way="backup"
    ),
    "backup": CommandRow("node", "commands.admin.backup", noted("add a dated backup of this node to a folder")),
    "restore": CommandRow(
        "node", "commands.admin.restore", noted("create a node with a new key from a copy or backup")
    ),
    "heads": CommandRow(
        "node",
        "commands.admin.heads",
        noted("save a summary of the entries this node has, for 'export --for'"),
        main_way="stick",
    ),
    "officer": CommandRow("trust", "commands.enrol.officer", noted("manage an officer's key and card")),
    "agency": CommandRow("trust", "commands.enrol.agency", noted("manage an agency's root key and card")),
    "certify": CommandRow(
        "trust", "commands.enrol.certify", noted("certify your agency's nodes, officers or admins from their cards")
    ),
    "revoke": CommandRow(
        "trust", "commands.trust.revoke", noted("revoke a key: its entries after a chosen one become void")
    ),
    "council": CommandRow(
        "trust", "commands.trust.council", noted("show the council's agencies and keys; propose or vote on changes")
    ),
    "charter": CommandRow(
        "trust", "commands.enrol.charter", noted("draft, sign or show the charter: the network's root of trust")
    ),
    "text": CommandRow(
        "rare", "commands.enrol.text", noted("print a card, charter or invitation as text, for email or chat")
    ),
    "unit": CommandRow("trust", "commands.trust.unit", noted("name a joint team and the regions it covers")),
    "team": CommandRow(
        "trust",
        "commands.trust.team",
        noted("set which agencies of a joint team can read what your agency writes to it with --to"),
    ),
    "desk": CommandRow(
        "trust", "commands.hits.desk", noted("list the agencies' desks for hits; with --key, set up your own")
    ),
    "stolen": CommandRow(
        "trust",
        "commands.trust.stolen",
        noted("show what a lost key or laptop could read and has signed; with --key, revoke its keys"),
    ),
    "rekey": CommandRow(
        "trust",
        "commands.trust.rekey",
        noted("replace the node's key, or with --key an officer's or agency's; the old one stops signing"),
    ),
    "exercise": CommandRow("more", "", noted("run a training exercise on a separate network, with a debrief")),
    "step": CommandRow("rare", "commands.write.step", noted("add any step that a record's type allows")),
    "demo": CommandRow("more", "", noted("run a demo case with real nodes on this machine")),
    "help": CommandRow("more", "toplevel.help", noted("show help for a command or a group of commands")),
    "version": CommandRow("more", "commands.admin.version", noted("print the version of this program")),
    "reindex": CommandRow("rare", "commands.admin.reindex", noted("rebuild the search index; may be interrupted")),
    "completion": CommandRow(
        "rare", "toplevel.completion", noted("print a shell completion script for commands, units and ids")
    ),
    "sim": CommandRow("rare", "", noted("simulate a network from a seed and check its invariants")),
}
EXTRAS: Final = {name: row.summary for name, row in COMMANDS.items() if not row.module}
