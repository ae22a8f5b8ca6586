"""Joins two new TUN devices, wg0 and wg-peer. It stands in for WireGuard, which needs a module."""
import contextlib
import fcntl
import os
import select
import struct

TUNSETIFF, IFF_TUN_WITHOUT_HEADER = 0x400454CA, 0x1001

ends = []
for name in (b"wg0", b"wg-peer"):
    ends.append(os.open("/dev/net/tun", os.O_RDWR))
    fcntl.ioctl(ends[-1], TUNSETIFF, struct.pack("16sH22x", name, IFF_TUN_WITHOUT_HEADER))
while True:
    for end in select.select(ends, [], [])[0]:
        with contextlib.suppress(OSError):  # the other end is down
            os.write(ends[1 - ends.index(end)], os.read(end, 65536))
