"""Makes the smallest JPEG files that have, or lack, a position."""

import struct
from pathlib import Path


def write_photo(path: str, *, has_position: bool = True) -> str:
    """Write a photo whose Exif data holds a latitude, or only the version of its GPS tags. Return the path."""
    latitude, version = struct.pack(">HHII", 2, 5, 3, 44), struct.pack(">HHI4B", 0, 1, 4, 2, 3, 0, 0)
    gps = struct.pack(">H12sI6I", 1, latitude if has_position else version, 0, 41, 1, 18, 1, 40, 1)
    tiff = b"MM\0*" + struct.pack(">IHHHIII", 8, 1, 0x8825, 4, 1, 26, 0) + gps
    Path(path).write_bytes(b"\xff\xd8\xff\xe1" + struct.pack(">H", len(tiff) + 8) + b"Exif\0\0" + tiff + b"\xff\xd9")
    return path
