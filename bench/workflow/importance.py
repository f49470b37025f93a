"""Times `gradmill explain` against the training of its model, both with their default options."""

import argparse
import csv
import os
import statistics
import subprocess
import tempfile
import time
from pathlib import Path


def seconds(*command) -> float:
    start = time.perf_counter()
    done = subprocess.run(command, env={**os.environ, "GRADMILL_COORDINATOR": ""}, capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(done.stderr)
    return time.perf_counter() - start


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow importance", description=__doc__)
    parser.add_argument("--bin", type=Path, default="build/release/bin", help="default: %(default)s")
    parser.add_argument("--tables", type=Path, default=os.environ.get("GRADMILL_TABLES"), metavar="DIR",
                        help="tables listed in index.tsv (default: $GRADMILL_TABLES)")
    parser.add_argument("--table", default="adult", help="default: %(default)s")
    parser.add_argument("--runs", type=int, default=3, help="report the median of this many runs")
    options = parser.parse_args()
    if options.tables is None:
        parser.error("pass --tables DIR or set GRADMILL_TABLES")
    with open(options.tables / "index.tsv", newline="") as index:
        label = {row["name"]: row["label"] for row in csv.DictReader(index, delimiter="\t")}[options.table]
    train, test = (next((options.tables / options.table).glob(f"{part}*")) for part in ("train", "test"))

    program = options.bin / "gradmill"
    with tempfile.TemporaryDirectory() as directory:
        model = Path(directory, "model.safetensors")
        runs = [(seconds(program, "train", train, "--label", label, "--output", model),
                 seconds(program, "explain", model, test),
                 seconds(program, "explain", model, test, "--row", "1")) for _ in range(options.runs)]
    training, importance, shapley = map(statistics.median, zip(*runs))
    print(f"{options.table}: training {training:.2f} s, importance {importance:.2f} s, Shapley values {shapley:.2f} s")
    print(f"importance over training: {importance / training:.3f}")


if __name__ == "__main__":
    main()
