"""Nodes read, encode and predict stored tables in partitions, which these tests make tiny."""

import shlex
import time

import numpy as np
import pandas as pd
import pyarrow.parquet as pq
import pytest

from test_pretrained_cli import Workspace

TRAIN = "train --label y --members 2 --hidden 4 --epochs 1"
PREDICT = "job submit predict --model shop --keep note,x"
ROWS = 3000


def write_tables(root):
    x = np.random.default_rng(0).normal(size=ROWS).round(4)
    frame = pd.DataFrame({"id": range(ROWS), "x": x, "y": np.where(x > 0, "up", "down")})
    frame["note"] = np.resize(['a,\n"b"', "007", "c"], ROWS)
    frame["region"] = np.repeat(["east", "west"], ROWS // 2)
    root.mkdir()
    frame.to_csv(root / "t.csv", index=False)
    frame.to_csv(root / "t.csv.gz", index=False)
    frame.to_csv(root / "utf16.csv", index=False, encoding="utf-16")
    frame.to_parquet(root / "groups.parquet", row_group_size=800)
    frame.to_parquet(root / "one.parquet")
    frame.to_parquet(root / "hive", partition_cols=["region"])
    frame[:0].drop(columns="region").to_parquet(root / "hive/region=east/empty.parquet")
    (root / "ragged.csv").write_text((root / "t.csv").read_text() + "last,0.5\n")
    frame.assign(x=frame.x.where(frame.id > 1000, 1e300)).to_csv(root / "burst.csv", index=False)
    frame.assign(x=frame.x.where(frame.id > 600, "soon")).to_csv(root / "run.csv", index=False)
    frame.assign(x="err").to_csv(root / "hopeless.csv", index=False)
    (root / "reordered").mkdir()
    frame.to_csv(root / "reordered/a.csv", index=False)
    frame.iloc[:, ::-1].to_csv(root / "reordered/b.csv", index=False)
    (root / "cut.parquet").write_bytes((root / "one.parquet").read_bytes()[:-100])
    frame.rename(columns={"x": "z"}).to_parquet(root / "other.parquet")


def start(workspace, **node):
    workspace.environment["GRADMILL_TEST_PARTITION_BYTES"] = "12000"
    workspace.serve()
    workspace.start_node(**node)
    write_tables(workspace.directory / "t")
    workspace.text("file put --recursive t t")
    return workspace


@pytest.fixture(scope="module")
def cluster():
    with Workspace() as workspace:
        start(workspace).json(f"{TRAIN} store:t/t.csv --model shop")
        yield workspace


def test_ctrl_c_stops_a_local_read(cluster):
    """The worker of the first partition sends the signal, and then never responds."""
    worker = cluster.directory / "interrupting"
    worker.write_text("#!/bin/sh\nkill -INT $PPID\nexec sleep 600\n")
    worker.chmod(0o755)
    words = shlex.split(f"{TRAIN} t/groups.parquet --threads 1 --local")
    start = time.monotonic()
    ended = cluster.run("gradmill", *words, GRADMILL_PYTHON=str(worker))
    assert (ended.returncode, ended.stdout) == (130, ""), ended.stderr
    assert time.monotonic() - start < 30


def assert_same_as_local(cluster, stored, local):
    remote = cluster.json(f"{TRAIN} store:t/{stored} --model other")
    expected = cluster.client(*shlex.split(f"{TRAIN} t/{local}"), at="")
    assert remote["parameters_sha256"] == expected["parameters_sha256"]
    assert remote["table"]["columns"] == expected["table"]["columns"]
    assert remote["table"]["rows"] == ROWS
    assert "estimated from" in str(remote["table"])
    assert "region" in [column["name"] for column in remote["table"]["columns"]]


@pytest.mark.parametrize("stored", ["t.csv", "t.csv.gz", "utf16.csv", "hive"])
def test_nodes_train_the_same_model_as_one_process(cluster, stored):
    assert_same_as_local(cluster, stored, "t.csv" if ".csv" in stored else stored)


def test_the_coordinator_decodes_parquet_for_nodes_without_the_extra():
    with Workspace() as workspace:
        start(workspace, python="/bin/false")
        assert_same_as_local(workspace, "groups.parquet", "groups.parquet")


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        ("ragged.csv", "line 4002 has 2"),
        ("cut.parquet", "cut.parquet@1: is truncated"),
        ("one.parquet store:t/other.parquet", "other.parquet@1: has no column"),
    ],
)
def test_bad_data_is_one_error(cluster, data, cause):
    assert cause in cluster.text(f"{TRAIN} store:t/{data}", code=2).stderr


def test_a_date_format_allows_partitions_without_dates(cluster):
    days = pd.Series(pd.date_range("2010-01-01", periods=ROWS))
    frame = pd.DataFrame({"day": days.where(days.index < 500), "y": days.dt.day_name()})
    frame.to_csv(cluster.directory / "days.csv", index=False, date_format="%m/%d/%Y")
    cluster.text("file put days.csv days.csv")
    cluster.json(f"{TRAIN} days.csv --model days")
    options = "--model days@1 --data store:days.csv --date-format %m/%d/%Y --output store:d.csv"
    assert cluster.json(f"job submit predict {options}")["rows"] == ROWS


def test_prediction_never_reads_points_in_two_ways(cluster):
    rows = (f"{2 + np.sin(n):.{2 if n > 5000 else 3}f};c;east;0,5;1,5\n" for n in range(6000))
    (cluster.directory / "points.csv").write_text("x;note;region;a;b\n" + "".join(rows))
    cluster.text("file put points.csv points.csv")
    command = f"{PREDICT} --data store:points.csv --output store:points-out.csv"
    cluster.text(command)
    cluster.text("file get points-out.csv points-out.csv")
    cluster.text(f"{PREDICT} --data points.csv --decimal . --output fractions.csv")
    found, expected = (cluster.directory / name for name in ("points-out.csv", "fractions.csv"))
    assert found.read_bytes() == expected.read_bytes()


def test_nodes_write_the_same_intervals_as_the_client(cluster):
    x, noise = np.random.default_rng(0).normal(size=(2, 3000)).round(4)
    frame = pd.DataFrame({"x": x, "y": noise * np.where(x > 0, 10, 1)})
    frame.to_csv(cluster.directory / "noisy.csv", index=False)
    cluster.text("file put noisy.csv noisy.csv")
    cluster.text("train store:noisy.csv --preset fast --model noisy")
    command = "job submit predict --model noisy@1 --interval 0.9"
    cluster.text(f"{command} --data noisy.csv --output direct.csv")
    cluster.text(f"{command} --data store:noisy.csv --output store:bounds.csv")
    cluster.text("file get bounds.csv bounds.csv")
    bounds = pd.read_csv(cluster.directory / "bounds.csv")
    assert bounds.equals(pd.read_csv(cluster.directory / "direct.csv"))
    width = bounds.upper - bounds.lower
    assert width[x > 0].mean() > 4 * width[x < 0].mean()


def test_nodes_apply_a_threshold(cluster):
    label = cluster.json("model show shop")["labels"][0]
    cluster.text(f"{PREDICT} --data store:t/t.csv --output store:all.csv --threshold {label}=0")
    cluster.text("file get all.csv all.csv")
    assert (pd.read_csv(cluster.directory / "all.csv", dtype=str) == label).all().any()


def test_prediction_names_the_stored_file(cluster):
    command = f"{PREDICT} --data store:t/t.csv --output store:named.csv"
    assert "saved to store:named.csv@1" in cluster.text(command).stdout


def test_prediction_needs_a_usable_row_in_some_partition(cluster):
    command = f"{PREDICT} --data store:t/hopeless.csv --output store:none.csv"
    assert "no row is usable: line 2 of" in cluster.text(command, code=2).stderr


@pytest.mark.parametrize(
    ("data", "output", "options"),
    [
        ("t.csv", "p.csv", "--labelled --top 2"),
        ("ragged.csv", "p.csv", ""),
        ("ragged.csv", "p.parquet", ""),
        ("burst.csv", "p.csv", "--labelled"),
        ("burst.csv", "p.parquet", ""),
        ("run.csv", "p.csv", ""),
        ("reordered", "p.csv", ""),
        ("reordered", "p.parquet", ""),
        ("groups.parquet", "p.csv", ""),
        ("one.parquet", "p.csv", ""),
        ("hive", "p.parquet", ""),
    ],
)
def test_nodes_write_the_same_predictions_as_the_client(cluster, data, output, options):
    expected = cluster.json(f"{PREDICT} {options} --data t/{data} --output local-{output}")
    job = cluster.json(f"{PREDICT} {options} --data store:t/{data} --output store:{output}")
    assert (job["rows"], job["accuracy"]) == (expected["rows"], expected["accuracy"])
    assert "has written a file" in cluster.text(f"job output {job['job_id']}", code=2).stderr
    cluster.text(f"file get {output} stored-{output}")
    cluster.text(f"job output {job['job_id']} --output fetched-{output}")
    local, stored, fetched = (
        cluster.directory / f"{kind}-{output}" for kind in ("local", "stored", "fetched")
    )
    assert stored.read_bytes() == fetched.read_bytes()
    if output.endswith(".csv"):
        assert stored.read_bytes() == local.read_bytes()
    else:
        assert pq.read_metadata(stored).num_rows == job["rows"]
        assert pq.read_table(stored, page_checksum_verification=True) == pq.read_table(local)
    stored.unlink()
