"""Measures --recipe-from and --max-latency against the default, on one thread.

The recipe is retrained on the same rows with another seed, so that its loss shows the noise. The latency limit is a
tenth of the default's estimate. Losses are the log loss or RMSE on the test rows. The stated loss is the
estimate in the summary. "nan" means that no candidate fits the limit; the means omit those tables.
"""
import argparse
import json
import math
import os
import resource
import tempfile
from pathlib import Path

import numpy as np
import pandas as pd

from bench.common.processes import BIN, Failed, run, values
from bench.common.tables import aligned

HEADINGS = ["table", "recipe CPU", "recipe loss", "default us", "over estimate", "limited loss", "stated loss",
            "limited us", "over limit"]


def train(table: Path, model: Path, *options: str) -> float:
    """Returns the CPU seconds."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    run([BIN / "gradmill", "train", table / "train.csv.gz", "--threads", "1", "--output", model, *options], 3600)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def test_loss(table: Path, model: Path) -> float:
    report = json.loads(run([BIN / "gradmill", "evaluate", model, table / "test.csv.gz", "--format", "json"]).stdout)
    metrics = report["models"][0]["metrics"]
    return (metrics.get("log_loss") or metrics["rmse"])["value"]


def latency(table: Path, model: Path) -> dict[str, float]:
    return values(run([BIN.parent / "bench/row_latency", model, table / "test.csv.gz"]).stdout.splitlines())


def measure(table: Path, label: str, task: str, scratch: Path) -> list[float]:
    """Returns the numbers under HEADINGS."""
    default, repeated, limited = (scratch / f"{name}.safetensors" for name in ("default", "repeated", "limited"))
    target = ["--label", label, "--task", "regression" if task == "regression" else "classification"]
    default_seconds = train(table, default, *target)
    repeated_seconds = train(table, repeated, "--recipe-from", str(default), "--seed", "2")
    usual = latency(table, default)
    limit = usual["estimated"] / 10
    loss = test_loss(table, default)
    numbers = [repeated_seconds / default_seconds, test_loss(table, repeated) / loss, usual["measured"],
               usual["measured"] / usual["estimated"]]
    try:
        train(table, limited, *target, "--max-latency", f"{limit:.2f}us")
    except Failed as error:
        if "the fastest candidate needs" not in str(error):
            raise
        return [*numbers, *[math.nan] * 4]
    measured = latency(table, limited)["measured"]
    shown = json.loads(run([BIN / "gradmill", "model", "show", limited, "--format", "json"]).stdout)
    stated = 1 + shown["leaderboard"]["loss_increase"]
    return [*numbers, test_loss(table, limited) / loss, stated, measured, measured / limit]


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow controls", description=__doc__)
    parser.add_argument("--tables", type=Path, default=os.environ.get("GRADMILL_TABLES"), metavar="DIR",
                        help="tables listed in index.tsv (default: GRADMILL_TABLES)")
    parser.add_argument("--only", nargs="+", metavar="TABLE", help="the tables to measure (default: all)")
    options = parser.parse_args()
    if not options.tables:
        parser.error("--tables or GRADMILL_TABLES is required")

    results = {}
    for row in pd.read_csv(options.tables / "index.tsv", sep="\t").itertuples():
        if not options.only or row.name in options.only:
            with tempfile.TemporaryDirectory() as scratch:
                results[row.name] = measure(options.tables.resolve() / row.name, row.label, row.task, Path(scratch))
    results["geometric mean"] = np.exp(np.log(pd.DataFrame(results)).mean(axis="columns")).tolist()
    print(aligned(HEADINGS, ([name, *(f"{number:.3f}" for number in numbers)] for name, numbers in results.items())))


if __name__ == "__main__":
    main()
