"""The machine under the node: its clock, accounts, network interfaces, child processes and systemd."""
