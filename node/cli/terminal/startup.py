"""Makes the terminal the process's prompter, without loading it yet."""

from node.text.prompter import Prompter, set_process_prompter
lazy from node.cli.terminal.prompter import TerminalPrompter


def use_terminal() -> None:
    """Send the questions and notices of all actions in this process to its standard streams."""
    set_process_prompter(_create_prompter)


def _create_prompter() -> Prompter:
    return TerminalPrompter()
