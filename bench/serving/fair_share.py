"""Compares the throughput of two concurrent prediction jobs whose batches differ in cost."""
import json
import time
from pathlib import Path
from typing import Callable, NamedTuple

from bench.common.cluster import Cluster
from bench.common.processes import Failed
from bench.serving.two_models import MODELS, train, write_rows

SECONDS = 60.0  # of the measurement
SETTLING = 5.0  # from when both jobs run
WINDOW = 10.0
BATCH_ROWS = 100
ROWS = 2_000_000  # more than the nodes can predict during the measurement

Curve = list[tuple[float, float]]


class Sample(NamedTuple):
    """The rows predicted per model at one point in time."""
    seconds: float
    rows: dict[str, float]


def _predicted_rows(cluster: Cluster, model: str) -> float:
    """Counts a running job's predicted rows, including rows that are not durable yet."""
    job = json.loads(cluster.client("job", "show", model, "--format", "json"))
    if job["state"] != "running":
        raise Failed(f"job {model} {job['state']} before the measurement ended")
    return float(BATCH_ROWS * sum(node["tasks"] for node in job["nodes"]))


def samples() -> list[Sample]:
    with Cluster() as cluster:
        folder = Path(cluster.folder.name)
        train(cluster, folder)
        rows = folder / "rows.csv"
        write_rows(rows, ROWS)
        # The costly job starts first, because the cheap job alone would finish too soon.
        for model in MODELS:
            cluster.client("job", "submit", "predict", "--model", model, "--data", str(rows), "--id",
                           model, "--batch-size", str(BATCH_ROWS), "--no-wait")
        taken: list[Sample] = []
        start = time.monotonic()
        while not taken or taken[-1].seconds < SETTLING + SECONDS:
            counts = {model: _predicted_rows(cluster, model) for model in MODELS}
            taken.append(Sample(time.monotonic() - start, counts))
            time.sleep(0.25)
        return taken


def rates(taken: list[Sample], model: str) -> Curve:
    """Returns the rows per second in a sliding window, after the warm-up."""
    curve: Curve = []
    for last in taken:
        first = next((s for s in reversed(taken) if last.seconds - s.seconds >= WINDOW), None)
        if first and first.seconds >= SETTLING:
            curve.append((last.seconds, (last.rows[model] - first.rows[model])
                           / (last.seconds - first.seconds)))
    return curve


def measure(log: Callable[[str], None]) -> tuple[dict[str, float], dict[str, Curve]]:
    """Returns the relative difference of the rates, and their time series."""
    log(f"fair share, {SETTLING + SECONDS:g} s")
    taken = samples()
    curves = {model: rates(taken, model) for model in MODELS}
    apart = [abs(value - other) / max(value, other)
             for (_, value), (_, other) in zip(*curves.values())]
    return {"fair_share_apart_max": max(apart),
            "fair_share_apart_mean": sum(apart) / len(apart)}, curves
