"""Converts a worksheet to CSV, so that its title and header are detected as in a text file.

A text that could be a number is quoted, because the engine takes an unquoted 1.234 as exact.
"""

import io
import re
from collections.abc import Iterator
from datetime import date, datetime, timedelta
from typing import Any, BinaryIO

from python_calamine import CalamineSheet, CalamineWorkbook, SheetTypeEnum, SheetVisibleEnum

from gradmill._errors import InvalidInputError, blame_input

_CHUNK_CHARACTERS = 1 << 18
_NEEDS_QUOTES = re.compile(r'[0-9,"\r\n]')


def convert(file: BinaryIO, sheet: str) -> tuple[Iterator[bytes], str]:
    """Read the named sheet, or the only visible sheet with data, and close `file`.

    Returns its CSV in chunks and, if no sheet was named, a list of the hidden sheets with data.
    """
    with file, blame_input("is not a valid workbook; save it again"):
        file.seek(0)
        chosen, hidden = _choose_sheet(CalamineWorkbook.from_filelike(file), sheet)
        return _chunks(_unmerged_rows(chosen)), _listed(hidden)


def _chunks(rows: list[list[Any]]) -> Iterator[bytes]:
    # Midnight arrives as a plain date, but a column needs one format.
    timed = {n for row in rows for n, value in enumerate(row) if isinstance(value, datetime)}
    text = io.StringIO()
    for row in rows:
        line = ",".join(_field(value, n in timed) for n, value in enumerate(row))
        text.write((line or '""') + "\r\n")
        if text.tell() >= _CHUNK_CHARACTERS:
            yield text.getvalue().encode()
            text.seek(0)
            text.truncate()
    yield text.getvalue().encode()


def _choose_sheet(workbook: CalamineWorkbook, name: str) -> tuple[CalamineSheet, list[str]]:
    if name in workbook.sheet_names:
        return workbook.get_sheet_by_name(name, load_merged_cells=True), []
    if name:
        raise InvalidInputError(f"has no sheet {name!r}; it has {_listed(workbook.sheet_names)}")
    visible: list[CalamineSheet] = []
    hidden: list[CalamineSheet] = []
    for entry in workbook.sheets_metadata:
        if entry.typ == SheetTypeEnum.WorkSheet:
            sheet = workbook.get_sheet_by_name(entry.name, load_merged_cells=True)
            if sheet.height > 0:
                (visible if entry.visible == SheetVisibleEnum.Visible else hidden).append(sheet)
    # A hidden sheet that starts like a visible one holds more rows of the same table.
    starts = [sheet.to_python(nrows=1) for sheet in visible] if hidden else []
    filled = visible + [sheet for sheet in hidden if sheet.to_python(nrows=1) in starts] or hidden
    if not filled:
        raise InvalidInputError("is empty")
    if len(filled) > 1:
        raise InvalidInputError(
            f"has {len(filled)} sheets ({_listed([sheet.name for sheet in filled])})",
            "several_sheets",
        )
    return filled[0], [sheet.name for sheet in hidden if sheet is not filled[0]]


def _unmerged_rows(sheet: CalamineSheet) -> list[list[Any]]:
    """Return the rows, with the value of each merged range copied to its other cells.

    Merges that are only layout must not create data. A merged row without values of its own is
    part of the row above, and titles, headers and footnotes are not copied sideways.
    """
    rows = sheet.to_python()
    if sheet.start is None:
        return rows
    first_row, first_column = sheet.start
    filled = [len(row) - row.count("") for row in rows]
    header = filled.index(max(filled))  # No title is as wide as the table.
    absorbed = set()
    for start, end in sheet.merged_cell_ranges:
        top, left = start[0] - first_row, start[1] - first_column
        if not (0 <= top < len(rows) and 0 <= left < len(rows[top])):
            continue
        right = end[1] - first_column if top > header and filled[top] > 1 else left
        for n in range(top, min(end[0] - first_row + 1, len(rows))):
            if n > top and not filled[n]:
                absorbed.add(n)
            for column in range(left, min(right + 1, len(rows[n]))):
                rows[n][column] = rows[top][left]
    return [row for n, row in enumerate(rows) if n not in absorbed]


def _listed(names: list[str]) -> str:
    return ", ".join(map(repr, names[:20])) + (", ..." if len(names) > 20 else "")


def _field(value: object, has_time: bool) -> str:
    if isinstance(value, str):
        return '"' + value.replace('"', '""') + '"' if _NEEDS_QUOTES.search(value) else value
    if isinstance(value, timedelta):
        value = value.total_seconds()
    if isinstance(value, float):
        return repr(value).removesuffix(".0")  # Excel stores integers as floats.
    return f"{value} 00:00:00" if has_time and type(value) is date else str(value)
