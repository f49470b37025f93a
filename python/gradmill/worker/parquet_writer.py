"""Converts CSV to Parquet in bounded memory."""

import io
from collections.abc import Iterator
from typing import BinaryIO

import pyarrow as pa
import pyarrow.csv as csv
import pyarrow.parquet as pq

from gradmill.worker.arrow_types import from_text, parse_type

_BLOCK_BYTES = 32 << 20  # Each block of CSV becomes a row group.


class _Sink(io.RawIOBase):
    """An output file whose contents can be removed while it is written."""

    def __init__(self) -> None:
        self._parts: list[bytes] = []

    def writable(self) -> bool:
        return True

    def write(self, data: bytes) -> int:  # type: ignore[override]
        self._parts.append(bytes(data))
        return len(data)

    def drain(self) -> bytes:
        parts, self._parts = self._parts, []
        return b"".join(parts)


def chunks(file: BinaryIO, names: list[str], types: list[str]) -> Iterator[bytes]:
    """Yield the Parquet file, and close `file`. `types` are for `parse_type`."""
    with file:
        schema = pa.schema(zip(names, map(parse_type, types), strict=True))
        sink = _Sink()
        with pq.ParquetWriter(sink, schema, write_page_checksum=True) as writer:
            for batch in _batches(file, names):
                columns = list(map(from_text, batch.columns, schema.types, strict=True))
                writer.write_batch(pa.record_batch(columns, schema=schema))
                yield sink.drain()
        yield sink.drain()


def _batches(file: BinaryIO, names: list[str]) -> Iterator[pa.RecordBatch]:
    if file.seek(0, io.SEEK_END) == 0:
        return
    file.seek(0)
    yield from csv.open_csv(
        pa.PythonFile(file),
        csv.ReadOptions(column_names=names, block_size=_BLOCK_BYTES, use_threads=False),
        csv.ParseOptions(newlines_in_values=True, ignore_empty_lines=False),
        csv.ConvertOptions(
            column_types=dict.fromkeys(names, pa.string()),
            null_values=[""],
            strings_can_be_null=True,
        ),
    )
