"""Small tools for a long-running process: its log file, signals, and restarting a failed part."""
