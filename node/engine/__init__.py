"""The heart of a node as a pure state machine: events in, outputs out; no clock, no randomness, no I/O.

Imports `ledger`, `protocol`, `keys`. Begin with `events.py` (all its inputs and outputs), then `engine.py`.

| to change                                          | open           |
|----------------------------------------------------|----------------|
| how a peer is chosen, for whatever                 | `peer_choice.py`  |
| who is told what, and whether pushed or announced  | `gossip.py`    |
| what is asked for, and when another is asked       | `sync.py`      |
| a time, a bound, a peer's budget                   | `settings.py`  |
"""
