"""The indexer: a child process that maintains the search index and decrypts the node's sealed entries.

`main.py` is the child, which loads neither the network nor the engine. `process.py` starts and watches it.
"""
