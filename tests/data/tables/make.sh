#!/usr/bin/env bash
# Exports the same table from each program. Needs a PostgreSQL server that psql connects to by default.
set -euo pipefail
cd "$(dirname "$0")"
export LC_ALL=C.UTF-8

/usr/bin/python3 - <<'END'
import pandas
table = pandas.DataFrame({
    "size": [-1.25, None, 1234.5, 0.1 + 0.2, 1e-7],
    "count": [7, 100000, -3, 1700000107, 0],
    "note": ['says "no", twice', "two\nlines", "a;b|c", None, "café"],
    "day": ["2024-01-31", "2024-02-29", None, "1999-12-01", "2024-03-04"],
    "kind": ["elm", "ash", "infant", "elm", "ash"]})
table.to_csv("pandas.csv", index=False)
table.to_csv("pandas_index.csv.gz", compression={"method": "gzip", "mtime": 0})
excel = {"index": False, "lineterminator": "\r\n", "float_format": "%.9G"}
table.to_csv("excel_utf8.csv", encoding="utf-8-sig", **excel)
table.to_csv("excel_german.csv", sep=";", decimal=",", encoding="cp1252", **excel)
table.to_csv("excel_unicode.txt", sep="\t", encoding="utf-16", **excel)
table.to_csv("excel_mac.csv", **{**excel, "lineterminator": "\r", "quoting": 1})
END

Rscript -e 't <- read.csv("pandas.csv", na.strings = "")' -e 'write.csv(t, "r.csv")' \
  -e 'write.csv2(t, "r_csv2.csv")' -e 'write.table(t, "r_table.txt")'

create='create temp table t (size float, count bigint, note text, day date, kind text)'
sqlite3 :memory: "$create" '.import --csv --skip 1 pandas.csv t' '.headers on' \
  '.once sqlite_list.txt' 'select size, count, day, kind from t' \
  '.mode csv' '.once sqlite.csv' 'select * from t'

psql -q -c "$create" -c '\copy t from pandas.csv csv header' \
  -c '\copy t to postgres.csv csv header' -c '\copy t to postgres.txt'

work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
soffice --headless --infilter=CSV:44,34,76 --convert-to xlsx --outdir "$work" pandas.csv
mv "$work/pandas.xlsx" libreoffice.xlsx
soffice --headless --convert-to 'csv:Text - txt - csv (StarCalc):44,34,76' libreoffice.xlsx
