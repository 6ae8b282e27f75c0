"""What other systems of an agency follow: the change feed and the wanted list."""
