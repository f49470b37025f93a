"""The real worker, whose decoder crashes on the item b"poison".

With the argument ``small``, the machine has no libseccomp, and 16 MiB to spare for each request.
With ``broken``, the decoder crashes on every item.
"""

import os
import resource
import sys
from pathlib import Path

from gradmill.worker import __main__ as worker
from gradmill.worker import sandbox

IS_SMALL = "small" in sys.argv
respond = worker._respond


def respond_with_faults(operations, request):
    if request.payload == b"poison" or (request.payload and "broken" in sys.argv):
        os.abort()
    if IS_SMALL and request.header["op"] not in ("hello", "load", "require"):
        used = int(Path("/proc/self/statm").read_text().split()[5]) * resource.getpagesize()
        _, hard = resource.getrlimit(resource.RLIMIT_DATA)
        resource.setrlimit(resource.RLIMIT_DATA, (used + (16 << 20), hard))
    return respond(operations, request)


def lack_libseccomp():
    raise OSError


if IS_SMALL:
    sandbox._restrict_system_calls = lack_libseccomp
worker._respond = respond_with_faults
worker.main()
