"""No CSV output has a formula, and gradmill understands the escaped text when it reads it back."""

import csv
import io
import json
import urllib.request

import pyarrow.parquet
import pytest

from test_pretrained_cli import Workspace

FORMULAS = ["=1+1", "+A1", "-A1", "@SUM(A1)", " =1", "\t=1", '=HYPERLINK("a","b")', "\uff1d1+1"]
HARMLESS = ["-1.5", "+3e4", "-5%", "-", "a=b", "007"]
NOTES = FORMULAS + HARMLESS
ESCAPED = [f"'{text}" for text in FORMULAS] + HARMLESS
HEADER = ["=note", "+x", "@kind", "-y"]


def rows_of(text):
    return list(csv.reader(io.StringIO(text.removeprefix("\ufeff"), newline="")))


@pytest.fixture(scope="module")
def cluster():
    with Workspace() as started:
        started.environment["GRADMILL_TEST_PARTITION_BYTES"] = "600"
        started.serve()
        started.start_node()
        rows = [
            [
                NOTES[n % len(NOTES)],
                "--" if n == 1 else n % 9 - 4.5,
                *[["=a", "-B"], ["b", "=C1"]][n % 2],
            ]
            for n in range(5 * len(NOTES))
        ]
        with open(started.directory / "t.csv", "w", newline="") as file:
            csv.writer(file, quoting=csv.QUOTE_STRINGS).writerows([HEADER, *rows])
        options = "--members 2 --hidden 8 --epochs 30 --model m --output m.safetensors"
        started.text(f"train t.csv --label last --ignore 1 {options}")
        started.text("file put t.csv t.csv")
        yield started


@pytest.mark.parametrize(
    "command",
    [
        "predict m.safetensors t.csv --output {}",
        "job submit predict --model m@1 --data t.csv --output {}",
        "job submit predict --model m@1 --data store:t.csv --output store:{}",
    ],
)
def test_csv_is_escaped_and_parquet_is_exact(cluster, command):
    for name in "out.csv", "out.parquet":
        (cluster.directory / name).unlink(missing_ok=True)
        cluster.text(command.format(name) + " --keep =note")
        if "store:" in command:
            cluster.text(f"file get {name} {name}")
    header, *rows = rows_of((cluster.directory / "out.csv").read_text())
    assert header[:2] == ["'=note", "'-y"]
    assert [row[0] for row in rows] == ESCAPED * 5
    assert {row[1] for row in rows} == {"'-B", "'=C1"}
    table = pyarrow.parquet.read_table(cluster.directory / "out.parquet").to_pydict()
    assert (table["=note"], set(table["-y"])) == (NOTES * 5, {"-B", "=C1"})


def test_json_is_exact(cluster):
    rows = cluster.json("predict m.safetensors t.csv --keep =note")["predictions"]
    assert [row["input"]["=note"] for row in rows] == NOTES * 5
    assert {row["label"] for row in rows} == {"-B", "=C1"}


def test_a_response_is_escaped_and_means_the_same_when_read_back(cluster):
    request = urllib.request.Request(
        f"http://127.0.0.1:{cluster.coordinators[0].http_port}/api/v1/predictions?model=m@1",
        (cluster.directory / "t.csv").read_bytes(),
        {"Content-Type": "text/csv", "Accept": "text/csv"},
    )
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        text = response.read().decode()
    header, *rows = rows_of(text)
    assert header[:4] == [f"'{name}" for name in HEADER]
    assert [row[0] for row in rows] == ESCAPED * 5
    assert [row[1:4] for row in rows[:2]] == [["-4.5", "'=a", "'-B"], ["'--", "b", "'=C1"]]

    (cluster.directory / "back.csv").write_text(text)
    original, back = (
        json.loads(cluster.text(f"predict m.safetensors {name} --labelled --format json").stdout)
        for name in ("t.csv", "back.csv")
    )
    assert back == original
