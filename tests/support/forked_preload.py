"""Loads, once in the fork server, the code that each forked node and its indexer would load for themselves."""

import gc
from importlib import import_module

from node.requests.router import load_all_handlers
from tests.support.forked_indexer import INDEXER

for module in ("node.daemon.main", "node.cli.commands.admin.run", "node.cli.toplevel.dispatch", INDEXER):
    import_module(module)
load_all_handlers()
gc.freeze()  # or each child's first collection would copy every page that it shares
