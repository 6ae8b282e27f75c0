"""How does it run? The engine, which is pure, and around it all that touches the world.

    engine       decides: what to commit, send, ask        daemon       runs it: disk, links, indexer, control socket
    transport    links to other nodes, over libp2p         requests     what can be asked of a ledger, as plain values
    stick        sync without a link, by a sealed file
    client       reaches the node of a home, or its store  commands     what the commands do
    cli          the words of the command line             pages        reports, proofs and audits as HTML
    web          `hamkor page`, above all other rooms    package      builds the .deb and the .tar.gz

Imports every floor below. Only `transport` knows libp2p; only `clock.py` reads a clock; `cli`, `client` and `commands`
import neither libp2p nor the engine. Begin with `engine/engine.py`, then `daemon/driver.py`.
"""

import keys.moved  # noqa: F401  # finds modules under their released names
