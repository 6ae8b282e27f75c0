"""What can be asked of a node? Each request is answered in plain values, by a daemon or by a command itself.

Begin with `table.py`: one row for each request, which names the file that answers it. `dispatch.py` takes a request
through its steps: `desk.py` looks it up in `sources.py`, `join.py` adds what `sealed_reader.py` opened, and
`disclosure.py` guards marked records. The actions of a running node are in `node/daemon/live_requests.py`, those of a
stopped one in `node/client/direct.py`.
"""
