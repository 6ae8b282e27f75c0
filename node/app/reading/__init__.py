"""Reads from the node for an officer, including the sealed and marked records that they may see."""
