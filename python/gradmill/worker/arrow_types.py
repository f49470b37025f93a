"""Carries a column's Arrow type through the engine, which holds its values as text."""

import base64
import uuid
from contextlib import suppress
from functools import lru_cache

import pyarrow as pa
import pyarrow.compute as pc

TICKS_PER_SECOND = {"s": 1.0, "ms": 1e3, "us": 1e6, "ns": 1e9}
HEX_PREFIX = "\\x"  # Precedes bytes that are not text, as in PostgreSQL.


def is_binary(kind: pa.DataType) -> bool:
    """Return whether the values of a type are bytes."""
    varying = (pa.binary(), pa.large_binary(), pa.binary_view())
    return kind in varying or bool(pa.types.is_fixed_size_binary(kind))


@lru_cache
def type_text(kind: pa.DataType) -> str:
    """Serialise a type as ASCII without commas: its name if that suffices, or else its schema."""
    with suppress(ValueError):
        if pa.type_for_alias(str(kind)) == kind:
            return str(kind)
    return "=" + base64.b64encode(pa.schema([("", kind)]).serialize()).decode()


def parse_type(text: str) -> pa.DataType:
    """Reverse `type_text`. A dictionary loses its order, because its values come in any order."""
    if not text.startswith("="):
        return pa.type_for_alias(text)
    kind = pa.ipc.read_schema(pa.py_buffer(base64.b64decode(text[1:]))).field(0).type
    return pa.dictionary(kind.index_type, kind.value_type) if pa.types.is_dictionary(kind) else kind


def from_text(column: pa.Array, kind: pa.DataType) -> pa.Array:
    """Convert the strings that `arrow_reader` made of a column back to its type."""
    if pa.types.is_dictionary(kind):
        return from_text(column, kind.value_type).dictionary_encode().cast(kind)
    if pa.types.is_null(kind):
        return pa.nulls(len(column))
    if pa.types.is_floating(kind):
        return column.cast(pa.float64()).cast(kind)
    if pa.types.is_integer(kind):
        with suppress(pa.ArrowInvalid):
            return column.cast(kind)
        return column.cast(pa.float64()).cast(kind)  # A round number may have an exponent.
    if pa.types.is_duration(kind):
        ticks = pc.multiply(column.cast(pa.float64()), TICKS_PER_SECOND[kind.unit])
        return pc.round(ticks).cast(pa.int64(), safe=False).view(kind)
    if pa.types.is_time(kind):
        times = pc.binary_join_element_wise("1970-01-01 ", column, "")
        return times.cast(pa.timestamp(kind.unit)).cast(kind)
    if kind == pa.uuid():
        return pa.array([text and uuid.UUID(text).bytes for text in column.to_pylist()], kind)
    if is_binary(kind):
        return pa.array(map(_bytes_of, column.to_pylist()), kind)
    return column.cast(kind)


def _bytes_of(text: str | None) -> bytes | None:
    if text is None:
        return None
    return bytes.fromhex(text[2:]) if text.startswith(HEX_PREFIX) else text.encode()
