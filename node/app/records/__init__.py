"""Finds, writes, corrects, links, retracts and erases records."""
