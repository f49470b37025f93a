"""The operations on table files. Each converts the request's file to a stream of chunks.

The libraries are imported on first use, so a worker also starts without them.
"""

import fcntl
import sys
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from importlib.util import find_spec
from typing import BinaryIO

from gradmill._errors import InvalidInputError, UnavailableError
from gradmill.worker.frames import Frame


def require(request: Frame) -> Frame:
    """Fail unless the Python module ``module`` is installed."""
    if find_spec(request.header["module"]) is None:
        raise UnavailableError(f"{request.header['module']} is not installed")
    return Frame()


class TableOperations:
    """Holds the conversion in progress, which stays one chunk ahead of the parent."""

    def __init__(self) -> None:
        self._executor = ThreadPoolExecutor(1)
        self._chunks: Iterator[bytes] = iter(())
        self._pending: Future[bytes | None] | None = None

    def read_arrow(self, request: Frame) -> Frame:
        """Start reading a Parquet or Arrow IPC file; see `arrow_reader`."""
        _import_pyarrow()
        from gradmill.worker import arrow_reader

        rows = range(*request.header["rows"]) if "rows" in request.header else None
        return self._start(arrow_reader.chunks(_file_of(request), rows))

    def read_workbook(self, request: Frame) -> Frame:
        """Start converting the worksheet ``sheet`` to CSV, and report the ``hidden_sheets``."""
        from gradmill.worker import workbook

        chunks, hidden = workbook.convert(_file_of(request), request.header["sheet"])
        self._start(chunks)
        return Frame({"hidden_sheets": hidden})

    def write_parquet(self, request: Frame) -> Frame:
        """Start converting headerless CSV, whose columns have ``names`` and ``types``."""
        _import_pyarrow()
        from gradmill.worker import parquet_writer

        names, types = request.header["names"], request.header["types"]
        return self._start(parquet_writer.chunks(_file_of(request), names, types))

    def next_chunk(self, _request: Frame) -> Frame:
        """Return the next chunk as the payload, or a header with ``end``."""
        chunk = self._pending.result() if self._pending else None
        if chunk is None:
            return Frame({"end": True})
        self._prefetch()
        return Frame(payload=chunk)

    def _start(self, chunks: Iterator[bytes]) -> Frame:
        self._chunks = chunks
        self._prefetch()
        return Frame()

    def _prefetch(self) -> None:
        chunks = self._chunks
        self._pending = self._executor.submit(lambda: next(chunks, None))


def _import_pyarrow() -> None:
    """Import pyarrow without NumPy and pandas, which take longer to load than most tables."""
    hidden = {"numpy", "pandas"} - sys.modules.keys()
    sys.modules.update(dict.fromkeys(hidden))  # type: ignore[arg-type]
    try:
        import pyarrow

        pyarrow.scalar(0)  # The first conversion looks for pandas.
        import pyarrow.compute
    finally:
        for name in hidden:
            del sys.modules[name]
    pyarrow.enable_signal_handlers(False)  # They need a pipe, which the sandbox forbids.


def _file_of(request: Frame) -> BinaryIO:
    if request.descriptor is None:
        raise InvalidInputError("the request has no file")
    # The request loop closes the original, and the sandbox forbids the call behind os.dup().
    return open(fcntl.fcntl(request.descriptor, fcntl.F_DUPFD), "rb")
