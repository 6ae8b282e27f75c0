"""What can be asked of a ledger? Each request answered as plain values, by a running node or by a command itself.

`table.py` lists them all. Begin with `desk.py`, which answers them; `workflows.py`, `checkpoints.py` and `clocks.py`
hold what takes more room. What is sealed for a node is read in `sealed_reader.py` and joins its answers in `join.py`.
What only a running node can do is in `node/daemon/live_requests.py`.
"""
