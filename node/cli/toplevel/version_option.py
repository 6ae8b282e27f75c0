"""The option `--version`."""

import argparse
import sys

lazy from node.package.version import build_version


class PrintVersion(argparse.Action):
    """Prints the version and exits. Unlike argparse's own action, it looks the version up only when it is asked for."""

    def __init__(self, option_strings: list[str], dest: str, help: str) -> None:  # noqa: A002  # argparse's name
        super().__init__(option_strings, dest, nargs=0, default=argparse.SUPPRESS, help=help)

    def __call__(self, parser: argparse.ArgumentParser, *_arguments: object, **_options: object) -> None:
        sys.stdout.write(f"hamkor {build_version()}\n")
        parser.exit()
