"""Finds out what calamine does not tell about a workbook: what is hidden or merged, error cells, and its extent.

Each sheet is scanned before calamine loads it, so that a sheet beyond the limits is refused before it fills the memory.
There is one scanner for each format. Start with `layout.py`, then `scan.py`.
"""
