"""The core of a node as a pure state machine: it takes events, returns outputs, and does no I/O.

The time and randomness are passed in. It imports `ledger`, `protocol` and `keys`. Start reading at `events.py`, which
has all inputs and outputs, then `engine.py`.

| to change                                         | open             |
|---------------------------------------------------|------------------|
| how a peer is chosen for any purpose              | `peer_choice.py` |
| which peers get a push, and which an announcement | `gossip.py`      |
| what is requested, and when another peer is asked | `sync.py`        |
| how large a frame is, and how many are under way  | `send_window.py` |
| a timeout, a limit, or a peer's budget            | `settings.py`    |
"""
