#!/usr/bin/env python3
"""The real worker, with faults that the content of an item triggers."""

import os
import signal
import time

from gradmill.worker import __main__ as worker
from gradmill.worker.frames import Frame
from gradmill.worker.pretrained import _items_of

respond = worker._respond
seen = set()


def respond_with_faults(operations, request):
    if request.header["op"] not in ("classify", "embed"):
        return respond(operations, request)
    items = _items_of(request)
    if (
        b"crash" in items
        or (b"crash if armed" in items and b"arm" in seen)
        or items == [b"bad if alone"]
    ):
        os._exit(70)
    if b"killed" in items:
        signal.raise_signal(signal.SIGKILL)  # As by the OOM killer.
    if b"hang for ever and ever" in items:
        time.sleep(600)
    seen.update(items)
    response = respond(operations, request)
    payload = b"\xff" * len(response.payload) if b"nan" in items else response.payload
    return Frame(response.header, payload[4:] if b"short" in items else payload)


worker._respond = respond_with_faults
worker.main()
