"""`hamkor page --serve`: the page for officers' own phones and PCs, over TLS on a private network.

The keys stay on this machine, which is called the station. Each paired browser gets a `Workplace` and a `PageApp` of
its own, for one key. Start reading at `server.py`. Pairing and the certificate are in `node/app/station`.
`ringer.py` and `ntfy.py` ring a phone whose page is not on its screen.
"""
