"""The command `hamkor`, except that a node which it creates listens at a free port of the loopback only."""

import sys

from node.app.enrolment import new_home
from node.cli import main

if __name__ == "__main__":
    new_home.listen_addresses = lambda _plan: ("/ip4/127.0.0.1/tcp/0",)
    sys.exit(main())
