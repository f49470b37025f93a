"""Times `gradmill describe` on one table as Parquet and as CSV, including the start of the worker process."""
import argparse
import json
import pathlib
import statistics
import subprocess
import tempfile
import time

import numpy
import pandas


def mixed_table(rows):
    """Returns 10 columns with four decimals, 5 of integers, 4 of categories, and a label."""
    random = numpy.random.default_rng(1)
    categories = [f"category {n}" for n in range(20)]
    return pandas.DataFrame({
        **{f"measure{n}": random.normal(50, 20, rows).round(4) for n in range(10)},
        **{f"count{n}": random.integers(0, 1000, rows) for n in range(5)},
        **{f"kind{n}": random.choice(categories, rows) for n in range(4)},
        "label": random.choice(["no", "yes"], rows),
    })


def main():
    parser = argparse.ArgumentParser("scripts/bench --workflow parquet_load", description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, default="build/release/bin")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--repeats", type=int, default=5)
    options = parser.parse_args()
    seconds, columns = {"csv": [], "parquet": []}, {}
    with tempfile.TemporaryDirectory() as directory:
        table = mixed_table(options.rows)
        table.to_csv(f"{directory}/table.csv", index=False)
        table.to_parquet(f"{directory}/table.parquet")
        for _ in range(options.repeats):
            for kind, times in seconds.items():
                start = time.perf_counter()
                output = subprocess.check_output(
                    [options.bin / "gradmill", "describe", f"{directory}/table.{kind}", "--format", "json"])
                times.append(time.perf_counter() - start)
                columns[kind] = json.loads(output)["columns"]
    assert columns["csv"] == columns["parquet"], "the two files were read differently"
    csv, parquet = map(statistics.median, seconds.values())
    print(f"loading {options.rows} rows: Parquet {parquet:.2f} s, CSV {csv:.2f} s, "
          f"ratio {parquet / csv:.2f}")


if __name__ == "__main__":
    main()
