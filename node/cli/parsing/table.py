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
    "look": noted("look"),
    "write": noted("write"),
    "units": noted("other units"),
    "check": noted("check"),
    "node": noted("node"),
    "trust": noted("keys, trust"),
    "more": noted("more"),
}
COMMANDS: Final[Mapping[str, CommandRow]] = {
    "page": CommandRow("look", "", noted("work in a window, without a terminal")),
    "find": CommandRow("look", "commands.read.find", noted("find records: words, selectors, places, times")),
    "show": CommandRow("look", "commands.read.show", noted("show a record's current state, and what happened to it")),
    "history": CommandRow(
        "look", "commands.read.history", noted("who changed which field when, and its earlier value")
    ),
    "news": CommandRow("look", "commands.teamwork.news", noted("what has arrived since you last looked")),
    "watch": CommandRow("look", "commands.read.watch", noted("print new hits as they arrive")),
    "wanted": CommandRow("look", "commands.read.wanted", noted("the plates, phones and names of all alerts in force")),
    "changes": CommandRow(
        "more", "commands.read.changes", noted("the records that have changed, as JSON for another program")
    ),
    "stats": CommandRow("look", "commands.read.stats", noted("count seizures and add up masses, each event once")),
    "report": CommandRow(
        "look", "commands.import_export.report", noted("the paper on a period's seizures, to print and sign")
    ),
    "searches": CommandRow("look", "commands.read.searches", noted("the saved searches")),
    "log": CommandRow("look", "commands.read.log", noted("entries as they came")),
    "types": CommandRow(
        "look", "commands.read.types", noted("the types of records: fields, codes, an example that works")
    ),
    "consultations": CommandRow(
        "look",
        "commands.access.consultations",
        noted("who read marked records, when, what for, and through which node"),
    ),
    "seizure": CommandRow("write", "commands.write.seizure", noted("write a seizure, question by question")),
    "new": CommandRow("write", "commands.write.new", noted("write any record, question by question")),
    "add": CommandRow("write", "commands.write.add", noted("write a record, or many from a file")),
    "fix": CommandRow(
        "write", "commands.write.fix", noted("correct a record: set fields, add to lists (+=) or take from them (-=)")
    ),
    "comment": CommandRow("write", "commands.write.comment", noted("add a remark to a record")),
    "attach": CommandRow("write", "commands.write.attach", noted("attach a file of up to 64 MiB to a record")),
    "fetch": CommandRow(
        "write", "commands.read.fetch", noted("get a record's files from the nodes that have them, and write them")
    ),
    "tell": CommandRow("write", "commands.access.tell", noted("hand a sealed record on to more readers")),
    "readers": CommandRow(
        "write", "commands.access.readers", noted("lists of readers that change; write for one with --to")
    ),
    "tag": CommandRow("write", "commands.write.tag", noted("add words to find a record by, or take them away")),
    "link": CommandRow("write", "commands.write.link", noted("say how a record relates to another")),
    "same": CommandRow(
        "write",
        "commands.write.same",
        noted("say that two seizures are one event; it counts once when both agencies agree"),
    ),
    "retract": CommandRow(
        "write", "commands.write.retract", noted("take a record back; it stays and is shown as retracted")
    ),
    "accept": CommandRow("write", "commands.write.accept", noted("accept or decline another agency's proposal")),
    "conflicts": CommandRow(
        "write", "commands.write.conflicts", noted("fields with several values, and proposals; settle one with --take")
    ),
    "review": CommandRow(
        "more",
        "commands.teamwork.review",
        noted("records that are due for review: keep them for a reason, or erase them"),
    ),
    "erase": CommandRow(
        "more", "commands.access.erase", noted("erase texts that may no longer be kept; needs two keys of the agency")
    ),
    "erased": CommandRow(
        "more", "commands.access.erased", noted("who erased a text and why, and which nodes have erased it")
    ),
    "unlock": CommandRow(
        "trust", "commands.trust.unlock", noted("open your key for a shift: no other command asks for its passphrase")
    ),
    "lock": CommandRow("trust", "commands.trust.lock", noted("lock your key before the shift ends")),
    "ask": CommandRow("units", "commands.teamwork.ask", noted("ask another unit; its answer comes as news")),
    "reply": CommandRow("units", "commands.teamwork.reply", noted("answer a question that another unit asked")),
    "alert": CommandRow(
        "units", "commands.teamwork.alert", noted("alerts to units, and who has received and read each")
    ),
    "op": CommandRow("units", "commands.teamwork.op", noted("operations, and whether two overlap in place and time")),
    "evidence": CommandRow(
        "units", "commands.teamwork.evidence", noted("exhibits and their handovers, confirmed by both sides")
    ),
    "handover": CommandRow(
        "units",
        "commands.teamwork.handover",
        noted("a page for the next shift: open questions, operations now, exhibits in hand, what changed"),
    ),
    "hit": CommandRow(
        "units",
        "commands.hits.hit",
        noted(
            "ask whether another agency is after a plate, phone or person; "
            "the question is hidden, but a desk can test up to 500 guesses a day"
        ),
    ),
    "hits": CommandRow(
        "units", "commands.hits.hits", noted("your targets, who says to call, and who has asked about them")
    ),
    "rfi": CommandRow(
        "units",
        "commands.teamwork.rfi",
        noted("requests for information, with a clock from receipt: 8 h, 3 days, 7 days"),
    ),
    "sop": CommandRow("units", "commands.teamwork.sop", noted("standing procedures, and who has acknowledged them")),
    "asset": CommandRow("units", "commands.teamwork.asset", noted("equipment, who holds it and its state")),
    "roster": CommandRow("units", "commands.teamwork.roster", noted("who serves where")),
    "sitrep": CommandRow("units", "commands.teamwork.sitrep", noted("situation reports of units")),
    "audit": CommandRow(
        "check", "commands.audit.audit", noted("check every signature chain, trusting only the charter")
    ),
    "verify": CommandRow("check", "commands.audit.verify", noted("check a proof, trusting only the charter")),
    "prove": CommandRow(
        "check", "commands.audit.prove", noted("write a proof of a record: a file that can be checked without a node")
    ),
    "who": CommandRow(
        "check",
        "commands.trust.who",
        noted("the certificates from a key or name up to the charter, and what became of it"),
    ),
    "as-of": CommandRow(
        "check",
        "toplevel.as_of",
        noted("what a node held when it signed a checkpoint: find, show, history, stats, log"),
    ),
    "receipts": CommandRow(
        "check", "commands.audit.receipts", noted("which nodes attest that they hold a record, and since when")
    ),
    "checkpoint": CommandRow("check", "commands.audit.checkpoint", noted("what nodes attest that they hold")),
    "authority": CommandRow(
        "check", "commands.audit.authority", noted("who counts: council, keys, units; now, or as a writer knew it")
    ),
    "forks": CommandRow(
        "check", "commands.audit.forks", noted("keys that signed two entries at one place, with the proof")
    ),
    "status": CommandRow("node", "commands.admin.status", noted("whether this node is well")),
    "run": CommandRow("node", "commands.admin.run", noted("run the node until it is told to stop")),
    "peers": CommandRow(
        "node", "commands.admin.peers", noted("the other nodes: who is linked, who is not, who misbehaved")
    ),
    "metrics": CommandRow("node", "commands.admin.metrics", noted("print this node's state for Prometheus")),
    "setup": CommandRow(
        "node", "commands.enrol.setup", noted("create this machine's node from a code or an invitation")
    ),
    "invite": CommandRow(
        "node",
        "commands.enrol.invite",
        noted("invite a new node or officer: by a code for the telephone, or by a file or text"),
    ),
    "found": CommandRow(
        "node",
        "commands.enrol.found",
        noted("found a network with other agencies over a call: the first gets a code, the others type it"),
    ),
    "init": CommandRow(
        "node", "commands.enrol.init", noted("make a node's home from a charter: its key and card"), main_way="setup"
    ),
    "join": CommandRow("node", "commands.enrol.join", noted("take in an invitation"), main_way="setup"),
    "stick": CommandRow("node", "commands.admin.stick", noted("sync by USB drive, without a link")),
    "offline": CommandRow("node", "commands.admin.offline", noted("close every link until 'online' or a restart")),
    "online": CommandRow("node", "commands.admin.online", noted("open links again")),
    "unlink": CommandRow(
        "node", "commands.admin.unlink", noted("block links with an agency's nodes, even after a restart")
    ),
    "export": CommandRow(
        "node",
        "commands.import_export.export",
        noted("write the ledger, or what another node lacks, to a bundle; or records to a table"),
    ),
    "import": CommandRow(
        "more",
        "commands.import_export.import_",
        noted("import a bundle, a table (CSV, xlsx, ods) or JSON; the format is detected"),
    ),
    "copy": CommandRow("node", "commands.admin.copy", noted("copy this node's home, without its key")),
    "backup": CommandRow(
        "node", "commands.admin.backup", noted("add a dated copy of this node's home to a folder"), main_way="copy"
    ),
    "restore": CommandRow("node", "commands.admin.restore", noted("make a node with a new key from a copy or backup")),
    "heads": CommandRow(
        "node",
        "commands.admin.heads",
        noted("write how far this node holds each log, for 'export --for'"),
        main_way="stick",
    ),
    "officer": CommandRow("trust", "commands.enrol.officer", noted("an officer's key and card")),
    "agency": CommandRow("trust", "commands.enrol.agency", noted("an agency's root key and card")),
    "certify": CommandRow(
        "trust", "commands.enrol.certify", noted("certify nodes, officers or admins of your agency by their cards")
    ),
    "revoke": CommandRow(
        "trust", "commands.trust.revoke", noted("revoke a key: its entries after a chosen one become void")
    ),
    "council": CommandRow(
        "trust", "commands.trust.council", noted("the council of agencies: who belongs to it, and under which key")
    ),
    "charter": CommandRow(
        "trust", "commands.enrol.charter", noted("the root of trust that the founding agencies sign")
    ),
    "text": CommandRow(
        "trust", "commands.enrol.text", noted("print a card, a charter or an invitation as text, for a mail or a chat")
    ),
    "unit": CommandRow("trust", "commands.trust.unit", noted("name a joint team and the regions it covers")),
    "team": CommandRow(
        "trust", "commands.trust.team", noted("name the agencies of a joint team, for your agency's use of --to")
    ),
    "desk": CommandRow(
        "trust", "commands.hits.desk", noted("the agencies' desks for hits; with --key, set up your agency's")
    ),
    "stolen": CommandRow(
        "trust",
        "commands.trust.stolen",
        noted("what a lost key or laptop could read and signed; with --key, close its keys"),
    ),
    "rekey": CommandRow(
        "trust",
        "commands.trust.rekey",
        noted("replace the node's key, or with --key an officer's or agency's; the old one stops signing"),
    ),
    "import-csv": CommandRow(
        "more",
        "commands.import_export.import_csv",
        noted("write a record for each row of a table; safe to repeat"),
        main_way="import",
    ),
    "exercise": CommandRow("more", "", noted("a case that teams work over a network of its own, and a debrief")),
    "step": CommandRow("more", "commands.write.step", noted("add to a record: any step that its type has")),
    "amend": CommandRow(
        "more",
        "commands.write.amend",
        noted("change a record's fields; from another agency's officer it is a proposal"),
        main_way="fix",
    ),
    "demo": CommandRow("more", "", noted("real nodes on this machine play a case")),
    "help": CommandRow("more", "toplevel.help", noted("the commands of a group, or one command")),
    "version": CommandRow("more", "commands.admin.version", noted("print the version of this program")),
    "reindex": CommandRow("more", "commands.admin.reindex", noted("rebuild the search index; may be interrupted")),
    "completion": CommandRow(
        "more", "toplevel.completion", noted("a script that lets your shell complete commands, units and ids")
    ),
    "sim": CommandRow("more", "", noted("a simulated network from a seed, with its invariants checked")),
}
EXTRAS: Final = {name: row.summary for name, row in COMMANDS.items() if not row.module}
