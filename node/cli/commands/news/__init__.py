"""Commands for news, the next shift and reviews."""
