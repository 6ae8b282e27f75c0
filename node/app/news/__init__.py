"""What an officer is told unasked: the inbox, the summary for the next shift, and what is due."""
