"""The indexer: a process beside the daemon that maintains the search index and opens the node's sealed entries.

It loads neither the network nor the engine. Begin with `indexer.py`; `node/daemon/indexer_process.py` starts it.
"""
