"""Answers about operations, rosters, situation reports and equipment."""
