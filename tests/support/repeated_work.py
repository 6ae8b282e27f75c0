"""Spares the thousands of commands that tests run in one process the work that comes out the same in all of them."""

import atexit
import sqlite3
from functools import cache, lru_cache
from importlib import import_module
from types import FunctionType

from ledger.search.sqlite.projection import MemoryIndex, Projection
from node.cli.parsing.table import COMMANDS
from node.cli.toplevel import parser
from node.text.i18n import language
from node.text.prompter import current_prompter
from protocol import charter


def remember_repeated_work():
    """Keep parsers, the tables of an empty index and the verdicts on charters for the rest of this process."""
    _remember_parsers()
    _remember_empty_index()
    charter.verify = lru_cache(maxsize=1000)(charter.verify)


def _remember_parsers():
    build_parser = parser.build_parser

    @cache
    def build_once(command, _language, _is_at_terminal, _functions):
        return build_parser([command], whole=False)

    def find_parser(words=(), *, whole=True):
        command = parser.command_in(words)
        if whole or command not in COMMANDS or not COMMANDS[command].module:
            return build_parser(words, whole=whole)
        # A parser holds the command's functions, and a test may have replaced one of them.
        members = vars(import_module(f"node.cli.{COMMANDS[command].module}")).values()
        functions = tuple(member for member in members if isinstance(member, FunctionType))
        parser.use_terminal()
        return build_once(command, language(), current_prompter().is_present(), functions)

    parser.build_parser = find_parser


def _remember_empty_index():
    empty = sqlite3.connect(":memory:", check_same_thread=False)
    atexit.register(empty.close)
    with MemoryIndex().connection() as db:
        db.backup(empty)

    def copy_tables(index, db):
        empty.backup(db)
        db.execute("UPDATE identity SET number = random()")
        db.execute("PRAGMA journal_mode = WAL").fetchone()
        index._postings = None

    Projection._make_tables = copy_tables
