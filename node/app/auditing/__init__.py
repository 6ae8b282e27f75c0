"""What an auditor can do beyond checking signatures: check the answers, and ask who knew or did what."""
