"""A program that loads one sheet of an open workbook with limited memory, and exits with 0.

calamine copies a shared or repeated text for each cell that has it, so a small file can ask for any amount of memory.
When it gets none, it aborts the process. Trying it here first keeps that from happening to the import itself.

    python -m node.app.tables.workbooks.trial_load FILE_DESCRIPTOR SHEET_INDEX MEMORY_BYTES
"""

import os
import resource
import sys
from contextlib import suppress

from python_calamine import CalamineError, CalamineWorkbook


def main(descriptor: int, sheet_index: int, memory_bytes: int) -> None:
    _soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_AS)
    limit = memory_bytes if hard_limit == resource.RLIM_INFINITY else min(memory_bytes, hard_limit)
    resource.setrlimit(resource.RLIMIT_AS, (limit, limit))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    with os.fdopen(descriptor, "rb") as file, suppress(CalamineError):  # the import reports such an error itself
        CalamineWorkbook.from_filelike(file).get_sheet_by_index(sheet_index, load_merged_cells=False)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
