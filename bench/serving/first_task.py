"""Measures the queueing time of a new job's first task while another job holds every slot."""
import json
import statistics
import time
from pathlib import Path
from typing import Any, Callable

from bench.common.cluster import Cluster
from bench.common.processes import Failed
from bench.serving.two_models import train, write_rows

JOBS = 25
BATCH_ROWS = 100  # of the job that holds the slots
ROWS = 1_000_000  # more than the nodes can predict during the measurement
WARM_UP = 50  # batches


def _predict(cluster: Cluster, job: str, model: str, rows: Path, *options: str) -> None:
    cluster.client("job", "submit", "predict", "--model", model, "--data", str(rows), "--id", job,
                   *options)


def _tasks(cluster: Cluster, job: str) -> dict[str, Any]:
    tasks: dict[str, Any] = json.loads(
        cluster.client("job", "stats", job, "--format", "json"))["tasks"]
    return tasks


def measure(log: Callable[[str], None]) -> dict[str, float]:
    """Returns the new jobs' queueing times and the other job's task duration, in milliseconds."""
    log(f"first tasks of {JOBS} jobs")
    with Cluster() as cluster:
        folder = Path(cluster.folder.name)
        train(cluster, folder)
        many, single = folder / "many.csv", folder / "one.csv"
        write_rows(many, ROWS)
        write_rows(single, 1)
        _predict(cluster, "holder", "costly", many, "--batch-size", str(BATCH_ROWS), "--no-wait")
        # The first batches wait for the model.
        while _tasks(cluster, "holder")["queries"] < WARM_UP:
            time.sleep(0.05)
        waits = []
        for number in range(JOBS):
            _predict(cluster, f"new-{number}", "cheap", single)
            waits.append(1000 * _tasks(cluster, f"new-{number}")["queue_seconds"]["mean"])
        if json.loads(cluster.client("job", "show", "holder", "--format", "json"))["state"] != "running":
            raise Failed("the job that holds the slots ended before the measurement")
        held = 1000 * _tasks(cluster, "holder")["compute_seconds"]["p95"]
    return {"holding_task_p95_ms": held, "first_task_p50_ms": statistics.median(waits),
            "first_task_max_ms": max(waits)}
