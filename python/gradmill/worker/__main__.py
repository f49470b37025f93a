"""The worker's request loop."""

import os
import select
import signal
import socket
import sys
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
_TRAINING_MEMORY_BYTES = 16 << 30
_RUNTIME_PACKAGES = {
    "pretrained": ("onnxruntime", "pillow", "tokenizers", "numpy"),
    "finetune": ("torch", "torchvision", "timm", "pillow", "numpy"),
}


def _runtime(extra: str) -> str:
    return pretrained.runtime_fingerprint(*_RUNTIME_PACKAGES[extra]) if has_extra(extra) else ""


def _hello(isolation: list[str]) -> Frame:
    return Frame(
        {
            "protocol": _PROTOCOL_VERSION,
            "capabilities": ["pretrained"] if has_extra("pretrained") else [],
            "runtime": _runtime("pretrained"),
            "finetune_runtime": _runtime("finetune"),
            "isolation": isolation,
        }
    )


def _general_operations(isolation: list[str]) -> dict[str, Callable[[Frame], Frame]]:
    model = pretrained.ModelOperations()
    table = tables.TableOperations()
    return {
        "hello": lambda _: _hello(isolation),
        "load": model.load,
        "group": model.group,
        "classify": model.classify,
        "embed": model.embed,
        "thumbnail": pretrained.thumbnail,
        "resize": pretrained.resize,
        "require": tables.require,
        "read_arrow": table.read_arrow,
        "read_workbook": table.read_workbook,
        "write_parquet": table.write_parquet,
        "next_chunk": table.next_chunk,
    }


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


def _close_leaked_descriptors() -> None:
    """Close what another thread of the parent opened while it was starting this process."""
    for descriptor in map(int, os.listdir("/proc/self/fd")):
        with suppress(OSError):
            if descriptor > _CHANNEL_DESCRIPTOR and os.get_inheritable(descriptor):
                os.close(descriptor)


def main() -> None:
    """Serve requests until the parent closes the socket."""
    for number in signal.SIGINT, signal.SIGHUP:  # The parent handles the terminal's signals.
        signal.signal(number, signal.SIG_IGN)
    _close_leaked_descriptors()
    # A worker occupies one slot of a node.
    os.environ.update(OMP_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1", TOKENIZERS_PARALLELISM="false")
    channel = socket.socket(fileno=_CHANNEL_DESCRIPTOR)
    channel.setblocking(True)
    if "--training" in sys.argv:
        from gradmill.worker.training import TrainingOperations

        operations = TrainingOperations().by_name()
        confine(_TRAINING_MEMORY_BYTES)
    else:
        operations = _general_operations(confine())
    threading.Thread(target=_exit_on_hangup, args=(channel,), daemon=True).start()
    with suppress(EOFError, ConnectionError):
        while True:
            send(channel, _respond(operations, receive(channel)))


if __name__ == "__main__":
    main()
