"""Hit or no hit: `hit`, `hits` and `desk`. `asking.py` has the plain functions behind them, which print nothing."""
