"""Answers for auditors: checkpoints, readings, who knew what, and what was removed."""
