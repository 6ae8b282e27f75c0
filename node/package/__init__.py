"""Builds and installs hamkor: one folder with all that it needs, as a .tar.gz and as a .deb, or below a user's prefix.

    folder.py    the folder, from the lock of what runs      hamkor      the command, with hamkor-start
    archives.py  the two files                               debian/     the service, and what dpkg runs
    share.py     docs, man page, completion and licences     install.py  `make install`
    version.py   the version of a build                      bundle.py   libp2p, inside the wheel

`make package` runs `__main__.py`. The program itself imports only `version.py`, for `--version`. Nothing here imports a
third-party package, because `make install` and setup.py run before any is installed. Begin with `folder.py`.
"""
