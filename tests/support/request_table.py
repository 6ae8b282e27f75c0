"""The rows of all requests, and of those that a ledger and its index answer."""

from node.api.table import load_all_specs

TABLE = load_all_specs()
REQUESTS = {op: row for op, row in TABLE.items() if row.answered_in}
