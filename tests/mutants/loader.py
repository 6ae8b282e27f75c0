"""Compiles source files with switches when they are imported, so that no file is changed."""

import ast
import sys
from importlib.machinery import PathFinder, SourceFileLoader

from tests.mutants.guards import GUARDED, Weakener
from tests.mutants.omissions import AREAS, Omitter, list_constants
from tests.mutants.slips import SOURCE, Slipper
from tests.mutants.switches import ROOT, Switches


def list_files(patterns):
    return sorted({str(path.relative_to(ROOT)) for pattern in patterns for path in ROOT.glob(pattern)})


def list_guarded_files():
    return list_files(GUARDED)


def list_files_of_areas():
    return list_files(pattern for patterns in AREAS.values() for pattern in patterns)


def compile_files(files, changed_lines):
    """Return the switches, and the code of each file that calls them, by path. Changed lines get slips, not guards."""
    switches, codes = Switches(), {}
    guarded, omitting = {*files} & {*list_guarded_files()}, {*files} & {*list_files_of_areas()}
    if changed_lines:
        guarded, omitting = set(), {*files}
    constants = {name for file in omitting for name in list_constants(ast.parse((ROOT / file).read_text()))}
    public_constants = [name for name in constants if not name.startswith("_")]
    for file in list_files(f"{layer}/**/*.py" for layer in SOURCE):
        source = (ROOT / file).read_text()
        if file not in files and not any(name in source for name in public_constants):
            continue
        tree = ast.parse(source)
        if file in guarded:
            tree = Weakener(file, switches).visit(tree)
        tree = Omitter(file, source, switches, constants, has_mutants=file in omitting).visit(tree)
        if file in files and changed_lines:
            tree = Slipper(file, source, switches, changed_lines[file]).visit(tree)
        codes[str(ROOT / file)] = compile(ast.fix_missing_locations(tree), ROOT / file, "exec", dont_inherit=True)
    return switches, codes


def install(files, changed_lines):
    """Make later imports of these files load them with switches, and return the switches."""
    switches, codes = compile_files(files, changed_lines)

    class Loader(SourceFileLoader):
        def exec_module(self, module):
            module._switches = switches
            exec(codes[self.path], module.__dict__)

    class Finder(PathFinder):
        @classmethod
        def find_spec(cls, name, path=None, target=None):
            spec = super().find_spec(name, path, target)
            if spec is None or spec.origin not in codes:
                return None
            spec.loader = Loader(name, spec.origin)
            return spec

    sys.meta_path.insert(0, Finder)
    return switches
