"""The commands `hit`, `hits` and `desk`."""
