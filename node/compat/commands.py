"""Is imported with the released package `node.commands`.

Its functions printed to the terminal and asked there, so importing it makes the terminal the process's prompter.
"""

from node.cli.terminal.startup import use_terminal

use_terminal()
