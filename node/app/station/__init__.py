"""What an admin does for a station, the machine that serves the page to paired browsers (`node/web/station`).

The commands and the server share only the files in one folder of the account. Start reading at `devices.py`.
"""
