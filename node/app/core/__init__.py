"""What every action needs: the session, the officer's key, and the way to ask the person."""
