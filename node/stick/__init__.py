"""One stop of a stick: take in what is on it, and leave what other nodes lack (SPEC.md 21). Begin with `stop.py`.

folder.py    the files on the stick               words.py      what visitors said, as the home keeps it
intake.py    from a file into the node            receipts.py   the node has met another, and says what it got
needs.py     who lacks what                       load.py       from the node into a file
attached.py  attached files, and who has them

All of it runs in the command's process, which may see a stick that the daemon does not. It reads the store beside the
daemon, and hands entries in as bundles.
"""
