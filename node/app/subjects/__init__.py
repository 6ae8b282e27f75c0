"""Everything that is on record about one plate, phone or person."""
