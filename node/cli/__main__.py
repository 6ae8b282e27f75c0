"""`python -m node.cli`: the `hamkor` command where it is not installed."""

import sys

from node.cli.run import main

sys.exit(main())
