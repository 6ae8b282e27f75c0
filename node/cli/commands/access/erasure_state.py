"""Whether a text is here, closed or erased: what `erase` and `erased` both show."""
