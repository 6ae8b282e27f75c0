"""`make soak`: real nodes over real sockets for a given time, with everything going wrong that a machine can do.

    plan.py      what goes wrong, drawn from the seed; figures; what is left of a killed run. Pure
    net.py       the network: namespaces with delay, jitter and loss, or loopback
    nat.py       a laptop behind NAT, on a throttled link that keeps breaking; teams.py: two nodes on such laptops
    relay.py     delay and loss for kernels without netem: a process between two ends of a cable
    officers.py  those who write all the time, by their marks
    index.py     what befalls the search index; clocks.py: nodes by a wrong clock, where Debian's faketime is
    disks.py     a disk that is full; stores.py: one that does not give back a part of a store
    sticks.py    a key on a FAT stick that is pulled; clients.py: commands that follow a node and read nothing
    audits.py    what the audit says of homes, and of copies made while their nodes write
    uploads.py   files of 64 MiB that all fetch meanwhile
    faults.py    doing to the nodes what is planned
    run.py       the run: the two crimes, what must hold at the end

    python -m tests.soak [--seconds N] [--nodes N] [--seed N] [--no-netem]

One seed draws the same faults, links, officers and reports again. When a process gets its turn is the machine's
business: a run repeats what is done to the nodes, not what they make of it to the millisecond.
"""
