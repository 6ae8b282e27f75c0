"""The id types of entries and networks. They are not in `entry.py`, so that read-only commands start faster."""

from typing import Final, NewType

EntryId = NewType("EntryId", bytes)  # 32 bytes
NetworkId = NewType("NetworkId", bytes)  # 32 bytes
EXERCISE: Final = "EXERCISE"  # the first word in the name of a network that was founded for training
