"""Measures whether the costs of wide rows, many files and many classes follow their size."""

import argparse
import statistics
import subprocess
import sys
import tempfile
import time
import warnings
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import lightgbm
import numpy as np
import pandas as pd
import scipy.sparse

QUICK = ["--hidden", "4", "--epochs", "1", "--members", "2", "--output", "m.safetensors"]


def median_seconds(calls: list[Callable[[], object]], runs: int) -> list[float]:
    """Return the median time of each call. The calls take turns."""
    times: list[list[float]] = [[] for _ in calls]
    for _ in range(runs):
        for call, own in zip(calls, times, strict=True):
            start = time.perf_counter()
            call()
            own.append(time.perf_counter() - start)
    return [statistics.median(own) for own in times]


def wide_rows(gradmill: Any, width: int) -> None:
    """Time one row with the default models of both libraries."""
    random = np.random.default_rng(1)
    matrix = random.normal(size=(300, width)) * (random.random((300, width)) < 0.2)
    labels = matrix[:, :20].sum(axis=1) > 0
    frame = pd.DataFrame(matrix).add_prefix("x")
    for kind, data in (("frame", frame), ("sparse", scipy.sparse.csr_matrix(matrix))):
        models = gradmill.AutoClassifier(), lightgbm.LGBMClassifier(verbose=-1)
        calls = [partial(model.fit(data, labels).predict_proba, data[:1]) for model in models]
        ours, theirs = median_seconds([*calls], 101)
        print(
            f"one row of {width} columns, {kind}: {1e3 * ours:.2f} ms, "
            f"LightGBM {1e3 * theirs:.2f} ms, ratio {ours / theirs:.2f}",
            flush=True,
        )


def peak_megabytes(program: Path, directory: Path, *arguments: str) -> float:
    """Run a command, and return its peak memory."""
    command = ["time", "-o", "usage", "-f", "%M", str(program), *arguments]
    subprocess.run(command, cwd=directory, check=True, capture_output=True)
    return int((directory / "usage").read_text()) / 1e3


def many_files(run: Callable[..., float], directory: Path) -> None:
    """Compare the memory for 1,000 files of 1,000 columns with that for one file."""
    table = pd.DataFrame(np.random.default_rng(1).random((2000, 1000)).round(2)).add_prefix("x")
    header, *rows = table.assign(y=table.x0 > 0.5).to_csv(index=False).splitlines(keepends=True)
    (directory / "whole.csv").write_text(header + "".join(rows))
    (directory / "parts").mkdir()
    for n in range(1000):
        (directory / f"parts/{n:03}.csv").write_text(header + "".join(rows[2 * n : 2 * n + 2]))
    for command in ("train {} " + " ".join(QUICK), "describe {}", "predict m {} --output out.csv"):
        whole, parts = (run(*command.format(path).split()) for path in ("whole.csv", "parts"))
        print(
            f"{command.split()[0]}: {parts:.0f} MB for 1,000 files, {whole:.0f} MB for one, "
            f"ratio {parts / whole:.2f}",
            flush=True,
        )


def many_classes(run: Callable[..., float], directory: Path) -> None:
    """Time the intervals of `evaluate`, and measure the memory of `predict`."""
    random = np.random.default_rng(1)
    for rows in (10_000, 40_000):
        table = pd.DataFrame(random.normal(size=(rows, 8)).round(3)).add_prefix("x")
        labels = [f"class {n % 1000}" for n in range(rows)]
        table.assign(y=labels).to_csv(directory / f"{rows}.csv", index=False)
    run("train", "10000.csv", *QUICK)
    for rows in (10_000, 40_000):
        evaluate = partial(run, "evaluate", "m", f"{rows}.csv")
        full, bare = median_seconds([evaluate, partial(evaluate, "--resamples", "0")], 3)
        memory = run("predict", "m", f"{rows}.csv", "--output", "out.csv")
        print(
            f"{rows} rows of 1,000 classes: evaluate {full:.2f} s, without intervals {bare:.2f} s, "
            f"ratio {full / bare:.2f}; predict {memory:.0f} MB",
            flush=True,
        )


def main() -> None:
    """Print every measurement."""
    parser = argparse.ArgumentParser("scripts/bench --workflow input_costs", description=__doc__)
    parser.add_argument("--build", type=Path, default="build/release")
    build = parser.parse_args().build.resolve()
    sys.path.insert(0, str(build / "python"))
    warnings.simplefilter("ignore")
    for width in (1000, 10_000):
        wide_rows(__import__("gradmill"), width)
    for measure in (many_files, many_classes):
        with tempfile.TemporaryDirectory() as name:
            measure(partial(peak_megabytes, build / "bin/gradmill", Path(name)), Path(name))


if __name__ == "__main__":
    main()
