"""Answers the requests to a node, in the daemon or, if none runs, in the command's own process.

Start with `dispatch.py`, which takes a request through its steps. The actions that only a running node has are in
`node/daemon/control/handlers.py`; those of a stopped node are in `node/client/offline.py`.
"""
