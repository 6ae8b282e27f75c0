"""Work between units: alerts, requests, operations, exhibits, news and reviews."""
