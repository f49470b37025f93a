#!/usr/bin/env python3
"""The real worker, with faults that the content of an item triggers."""

import os
import time

from gradmill.worker import __main__ as worker
from gradmill.worker.frames import Frame

respond = worker._respond
seen = set()


def respond_with_faults(operations, request):
    item = request.payload
    if item == b"crash" or (item == b"crash if armed" and b"arm" in seen):
        os._exit(70)
    if item == b"hang":
        time.sleep(600)
    seen.add(item)
    response = respond(operations, request)
    faults = {b"short": response.payload[4:], b"nan": b"\xff" * len(response.payload)}
    return Frame(response.header, faults.get(item, response.payload))


worker._respond = respond_with_faults
worker.main()
