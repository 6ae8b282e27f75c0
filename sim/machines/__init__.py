"""Simulated disks, connections and nodes."""
