"""Builds what administrators install: one folder with hamkor and all that it needs, as a .tar.gz and as a .deb.

    folder.py    the folder, from the lock of what runs      hamkor      the command in it
    archives.py  the two files                               debian/     the service, and what dpkg runs

`make package` runs `__main__.py`. Nothing else imports this room. Begin with `folder.py`.
"""
