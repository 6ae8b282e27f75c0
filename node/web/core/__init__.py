"""What every screen needs: the request, the officer's login, dialogs and templates."""
