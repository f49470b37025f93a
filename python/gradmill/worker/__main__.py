"""The worker's request loop."""

import os
import select
import signal
import socket
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress

from gradmill._errors import InvalidInputError, error_response
from gradmill._extras import has_extra
from gradmill.worker import pretrained, tables
from gradmill.worker.frames import Frame, receive, send
from gradmill.worker.sandbox import confine

_PROTOCOL_VERSION = 1
_CHANNEL_DESCRIPTOR = 3


def _hello(isolation: list[str]) -> Frame:
    capable = has_extra("pretrained")
    return Frame(
        {
            "protocol": _PROTOCOL_VERSION,
            "capabilities": ["pretrained"] if capable else [],
            "runtime": pretrained.runtime_fingerprint() if capable else "",
            "isolation": isolation,
        }
    )


def _respond(operations: Mapping[str, Callable[[Frame], Frame]], request: Frame) -> Frame:
    try:
        name = request.header["op"]
        if name not in operations:
            raise InvalidInputError(f"unknown operation {name!r}; upgrade the gradmill package")
        return operations[name](request)
    except Exception as error:
        return Frame(error_response(error))
    finally:
        if request.descriptor is not None:
            os.close(request.descriptor)


def _exit_on_hangup(channel: socket.socket) -> None:
    """End the process when the parent dies, even during an operation that never returns."""
    poll = select.poll()
    poll.register(channel, select.POLLHUP)
    poll.poll()
    os._exit(0)


def main() -> None:
    """Serve requests until the parent closes the socket."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # The parent handles Ctrl-C.
    # A worker occupies one slot of a node.
    os.environ.update(OMP_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1", TOKENIZERS_PARALLELISM="false")
    channel = socket.socket(fileno=_CHANNEL_DESCRIPTOR)
    channel.setblocking(True)
    isolation = confine()
    threading.Thread(target=_exit_on_hangup, args=(channel,), daemon=True).start()

    model = pretrained.ModelOperations()
    table = tables.TableOperations()
    operations: dict[str, Callable[[Frame], Frame]] = {
        "hello": lambda _: _hello(isolation),
        "load": model.load,
        "classify": model.classify,
        "embed": model.embed,
        "thumbnail": pretrained.thumbnail,
        "require": tables.require,
        "read_arrow": table.read_arrow,
        "read_workbook": table.read_workbook,
        "write_parquet": table.write_parquet,
        "next_chunk": table.next_chunk,
    }
    with suppress(EOFError, ConnectionError):
        while True:
            send(channel, _respond(operations, receive(channel)))


if __name__ == "__main__":
    main()
