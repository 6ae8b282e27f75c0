"""Alerts, sightings and other signals, and the cards that show them. Start with `alerts.py` or `alarm_cards.py`."""
