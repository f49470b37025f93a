"""Parquet, Arrow IPC, Excel, JSON Lines and zip files, on the command line and as uploads."""

import csv
import io
import json
import shlex
import urllib.error
import urllib.request
import zipfile
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from uuid import UUID

import numpy as np
import openpyxl
import pandas as pd
import polars
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from harness import Deployment

import gradmill

SMALL = "--hidden 8 --members 2 --epochs 2"
WRITERS = {
    "csv.zip": lambda frame, path: frame.to_csv(path, index=False),
    "parquet": lambda frame, path: frame.set_index("order").to_parquet(path, row_group_size=50),
    "feather": lambda frame, path: frame.astype({"zone": "category"}).to_feather(path),
    "arrows": lambda frame, path: polars.from_pandas(frame).write_ipc_stream(path),
    "jsonl.gz": lambda frame, path: frame.astype({"sent": str}).to_json(
        path, orient="records", lines=True
    ),
    "xlsx": lambda frame, path: frame.to_excel(path, index=False),
}


def orders(rows=120):
    random = np.random.default_rng(1)
    weight = random.normal(15, 4, rows).round(2)
    return pd.DataFrame(
        {
            "order": [f"A{n}" for n in range(rows)],
            "weight": np.where(np.arange(rows) % 9, weight, np.nan),
            "parcels": random.integers(1, 40, rows),
            "zone": random.choice(["Süd", 'North, "far"', None], rows),
            "express": random.random(rows) < 0.5,
            "sent": pd.date_range("2024-01-01", periods=rows, freq="12h"),
            "late": np.where(weight > 15, "yes", "no"),
        }
    )


class Files(Deployment):
    def __truediv__(self, name):
        return self.directory / name

    def json(self, command, at=""):
        return self.client(*shlex.split(command), at=at)

    def error(self, command, **variables):
        done = self.run("gradmill", *shlex.split(command), **variables)
        assert done.returncode == 2 and done.stderr.count("\n") == 1, done.stderr
        return done.stderr

    def predictions(self, arguments):
        done = self.run("gradmill", *f"predict m.safetensors {arguments} --output -".split())
        assert done.returncode == 0, done.stderr
        return list(csv.DictReader(io.StringIO(done.stdout)))

    def http(self, path, body=None, kind="application/octet-stream"):
        url = f"http://127.0.0.1:{self.coordinators[0].http_port}/api/v1/{path}"
        request = urllib.request.Request(url, body, {"Content-Type": kind})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(request, timeout=120) as response:
            return response.read()

    def upload(self, name):
        return json.loads(self.http(f"data?name={name}", (self / name).read_bytes()))["data_id"]


@pytest.fixture(scope="module")
def files():
    with Files() as started:
        started.add_coordinator("--state-dir", "state", "--max-table-bytes", "1000000")
        started.add_node(task_delay=None)
        orders().to_csv(started / "orders.csv", index=False)
        for extension, write in WRITERS.items():
            write(orders(), started / f"orders.{extension}")
        started.trained = started.json(f"train orders.csv {SMALL} --output m.safetensors")
        yield started


@pytest.mark.parametrize("extension", WRITERS)
def test_same_weights_as_csv(files, extension):
    job = files.json(f"train orders.{extension} {SMALL} --output other.safetensors")
    assert job["parameters_sha256"] == files.trained["parameters_sha256"]


def test_libreoffice_workbook(files):
    tables = Path(__file__).parents[2] / "tests/data/tables"
    workbook, text = (
        files.client("describe", tables / f"libreoffice.{e}") for e in ("xlsx", "csv")
    )
    assert workbook["rows"] == text["rows"]
    assert [c["type"] for c in workbook["columns"]] == [c["type"] for c in text["columns"]]


def test_directory_of_parts_with_several_batches(files):
    frame = orders(34_000).drop(columns=["order", "sent"]).sample(frac=1, random_state=1)
    frame.to_csv(files / "whole.csv", index=False)
    (files / "parts").mkdir()
    frame[:33_000].to_parquet(files / "parts/0.parquet")
    frame[33_000:].to_parquet(files / "parts/1.parquet")
    assert files.json("describe parts")["columns"] == files.json("describe whole.csv")["columns"]


def test_arrow_types_are_kept_exactly(files):
    cases = {
        "long": (2**63 - 1, pa.int64(), "9223372036854775807"),
        "round": (10**15, pa.int64(), "1000000000000000"),
        "code": ("007", pa.large_string(), "007"),
        "price": (Decimal("1.50"), pa.decimal128(5, 2), "1.50"),
        "wait": (timedelta(seconds=1.5), pa.duration("ms"), "1.5"),
        "at": (
            datetime(2024, 5, 1, tzinfo=UTC),
            pa.timestamp("us", "CET"),
            "2024-05-01 02:00:00+02:00",
        ),
        "key": (UUID(int=7).bytes, pa.uuid(), str(UUID(int=7))),
        "none": (None, pa.null(), ""),
    }
    table = pa.table(orders()[:2])
    for name, (value, kind, _) in cases.items():
        table = table.append_column(name, pa.array([value, None], kind))
    pq.write_table(table, files / "types.parquet")
    filled, missing = files.predictions(f"types.parquet --keep {','.join(cases)}")
    assert [filled[name] for name in cases] == [text for _, _, text in cases.values()]
    assert {missing[name] for name in cases} == {""}


def test_parquet_output(files):
    frame = orders().assign(code="007", long=2**63 - 1, longer="9" * 20)
    frame.to_csv(files / "kept.csv", index=False)
    kept = ["weight", "zone", "express", "code", "long", "longer"]
    command = f"predict m.safetensors kept.csv --keep {','.join(kept)} --output out.parquet"
    assert files.run("gradmill", *command.split()).returncode == 0
    written = pd.read_parquet(files / "out.parquet")
    pd.testing.assert_frame_equal(written[kept], frame[kept])
    expected = [float(row["probability of yes"]) for row in files.predictions("orders.csv")]
    assert written["probability of yes"].tolist() == expected


def test_parquet_output_keeps_string_columns(files):
    frame = orders().assign(key="123", flag="true", count=123).astype({"flag": "category"})
    frame.to_parquet(files / "keys.parquet")
    command = "predict m.safetensors keys.parquet --keep key,flag,count --output keyed.parquet"
    assert files.run("gradmill", *command.split()).returncode == 0
    written = pq.read_table(files / "keyed.parquet", columns=["key", "flag", "count"])
    assert written.to_pylist()[0] == {"key": "123", "flag": "true", "count": 123}


def test_json_lines_with_absent_keys_and_a_bad_row(files):
    rows = orders().astype({"sent": str}).iterrows()
    lines = [json.dumps(row.dropna().to_dict()) for _, row in rows]
    (files / "bad.jsonl").write_text("\r\n".join([*lines[:3], '{"order": ', *lines[3:]]))
    assert "--on-bad-rows" in files.error("train bad.jsonl")
    assert files.json("describe bad.jsonl --on-bad-rows skip --label late")["rows"] == len(lines)
    predicted = files.predictions("bad.jsonl")
    assert "line 4 is not a valid JSON object" in predicted.pop(3)["error"]
    assert predicted == [row | {"error": ""} for row in files.predictions("orders.csv")]


def test_several_sheets(files):
    with pd.ExcelWriter(files / "book.xlsx") as book:
        orders(30).to_excel(book, sheet_name="May", index=False)
        pd.DataFrame().to_excel(book, sheet_name="Empty")
        orders(40).to_excel(book, sheet_name="June", index=False, startrow=2, startcol=1)
    assert "2 sheets ('May', 'June'); choose one with --sheet" in files.error("train book.xlsx")
    assert "has no sheet 'July'" in files.error("train book.xlsx --sheet July")
    assert files.json("describe book.xlsx --sheet June")["rows"] == 40
    assert len(files.predictions("book.xlsx --sheet May")) == 30


def zipped(entries):
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in entries.items():
            archive.writestr(name, content)
    return file.getvalue()


BAD_FILES = {
    "truncated or corrupt": lambda: orders().to_parquet()[:-99],
    "column 'tags' is nested": lambda: pd.DataFrame({"tags": [[1]], "y": [1]}).to_parquet(),
    "nested value in column 'tags'": lambda: b'{"y": 1, "tags": [1]}\n',
    "zip bomb": lambda: zipped({"a.csv": b"0,0\n" * 9_000_000}),
    "2 table files": lambda: zipped(dict.fromkeys(["a.csv", "b.csv", "README.txt"], "1,2")),
    "not a valid workbook": lambda: zipped({"xl/workbook.xml": "<"}),
    "libsvm": lambda: b"1 1:12.4 5:1\n0 1:22.4 3:1\n",
    "ARFF": lambda: b"@relation r\n@attribute a numeric\n",
}


@pytest.mark.parametrize("message", BAD_FILES)
def test_bad_files(files, message):
    (files / "bad").write_bytes(BAD_FILES[message]())
    assert message in files.error("train bad")


def test_merged_cells(files):
    rows = [[f"zone {n // 4}", n % 3, n % 3, n / 8] for n in range(24)]
    header = ["zone", "low", "high", "y"]
    pd.DataFrame(rows, columns=header).to_csv(files / "merged.csv", index=False)
    book = openpyxl.Workbook()
    for row in [[], ["Quarterly report"], header, [], *rows]:
        book.active.append([None, *row])
    layout = ["B2:E2", "H40:J41", *(f"{column}3:{column}4" for column in "BCDE")]
    for cells in [*layout, "C6:D6", *(f"B{n}:B{n + 3}" for n in range(5, 29, 4))]:
        book.active.merge_cells(cells)
    book.save(files / "merged.xlsx")
    merged, plain = (files.json(f"describe merged.{kind}") for kind in ("xlsx", "csv"))
    assert merged["columns"] == plain["columns"]


def test_partition_directories(files):
    frame = orders()[["zone", "order", "weight", "late"]]
    frame.to_csv(files / "whole.csv", index=False)
    frame.to_parquet(files / "zones", partition_cols=["zone"], basename_template="{i}.parquet")
    (files / "zones/_SUCCESS").touch()
    files.client("file", "put", "--recursive", "zones", "zones")
    parts = sorted(str(path.relative_to(files.directory)) for path in (files / "zones").glob("*/*"))

    expected = files.json(f"train whole.csv {SMALL}")["parameters_sha256"]
    assert files.json(f"train {' '.join(parts)} {SMALL}")["parameters_sha256"] == expected
    assert files.client(*f"train store:zones {SMALL}".split())["parameters_sha256"] == expected

    def predict(path):
        rows = files.client("predict", "whole.safetensors", path, "--keep", "zone")["predictions"]
        return {(*sorted(row["input"].items()), row["probability"]) for row in rows}

    assert predict("zones") == predict("store:zones") == predict("whole.csv")
    assert predict(f"store:{parts[0]}") < predict("whole.csv")
    assert len(files.json(f"describe {parts[0]}")["columns"]) == 3
    frame.to_csv(files / "zones/stray.csv")
    assert "not partitioned alike" in files.error("train zones")


@pytest.mark.parametrize("kind", ["parquet", "feather"])
def test_unused_columns_may_be_nested(files, kind):
    frame = orders()
    frame.insert(1, "tags", [[1, 2]] * len(frame))
    WRITERS[kind](frame, files / "nested")
    assert "--ignore tags" in files.error("train nested")
    files.json(f"train nested --ignore tags {SMALL}")
    assert len(files.json("predict nested.safetensors nested")["predictions"]) == len(frame)
    assert files.predictions("nested") == files.predictions("orders.csv")
    assert "is nested" in files.error("predict m.safetensors nested --keep tags")


def test_unused_columns_of_a_frame_may_be_nested():
    X = orders()[["weight"]].assign(tags=[[1, 2]] * 120)
    model = gradmill.AutoClassifier("fast", ignored_features=["tags"]).fit(X, orders()["late"])
    assert list(model.predict(X)) == list(model.predict(X[["weight"]]))
    with pytest.raises(TypeError, match="'weight' contains list"):
        model.predict(X.assign(weight=X["tags"]))


def test_without_python(files):
    assert "--extras parquet" in files.error("train orders.parquet", GRADMILL_PYTHON="/bin/false")
    assert "scripts/install" in files.error("train orders.xlsx", GRADMILL_PYTHON="/no/python")


def test_uploads_and_stored_files(files):
    expected = files.json("describe orders.csv")["columns"]
    assert files.client("describe", files.upload("orders.xlsx"))["columns"] == expected
    files.client("model", "import", "m.safetensors", "--model", "m")
    tables = []
    for name in "orders.csv.zip", "orders.parquet":
        request = json.dumps({"data_id": files.upload(name), "model": "m"}).encode()
        job = json.loads(files.http("jobs:predict", request, "application/json"))["job_id"]
        files.client("job", "follow", job)
        tables.append(pd.read_csv(io.BytesIO(files.http(f"jobs/{job}/table"))))
    pd.testing.assert_frame_equal(*tables)


@pytest.mark.parametrize("name", ["large.parquet", "large.csv.zip"])
def test_upload_limit_applies_after_decompression(files, name):
    frame = pd.DataFrame({"order": 1, "text": ["x" * 1000] * 2000})
    WRITERS[name.removeprefix("large.")](frame, files / name)
    with pytest.raises(urllib.error.HTTPError) as refused:
        files.upload(name)
    with refused.value as response:
        assert response.code == 400 and b"after decompression" in response.read()
