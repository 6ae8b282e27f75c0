"""One file for each command, with a function `declare` for its arguments and a function that runs it.

`node/cli/parsing/table.py` lists them. Only the file of the chosen command is loaded.
"""
