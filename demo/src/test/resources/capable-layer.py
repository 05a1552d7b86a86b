"""capable-layer.py PARTS LAYER: writes a layer with busybox as /opt/ip, which has CAP_NET_ADMIN. Unlike setcap, it needs no root."""
import struct
import sys
import tarfile

REVISION_2_EFFECTIVE = 0x02000001
NET_ADMIN = 1 << 12

with tarfile.open(sys.argv[1]) as parts, tarfile.open(sys.argv[2], "w") as layer:
    program = parts.getmember("./usr/bin/busybox")
    program.name = "opt/ip"
    capability = struct.pack("<5I", REVISION_2_EFFECTIVE, NET_ADMIN, 0, 0, 0)
    program.pax_headers = {"SCHILY.xattr.security.capability": capability.decode()}
    layer.addfile(program, parts.extractfile(program))
