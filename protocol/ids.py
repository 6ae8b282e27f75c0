"""What entries and networks are known by. Apart from `entry.py`, so that a command that only looks starts sooner."""

from typing import Final, NewType

EntryId = NewType("EntryId", bytes)  # 32 bytes
NetworkId = NewType("NetworkId", bytes)  # 32 bytes
EXERCISE: Final = "EXERCISE"  # the first word in the name of a network that was founded for a training
