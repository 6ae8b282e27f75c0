"""Commands for work between units: alerts, requests, operations, exhibits and news."""
