"""Compares the test loss and CPU time of `gradmill train` with gradient boosting.

Each result is saved at once and replaces an earlier one for the same table, system and seed. The
report covers all saved results; without a data directory, only the report is regenerated.
docs/how-to/benchmark.md describes the directories.
"""
from __future__ import annotations

import argparse
import fcntl
import os
import sys
from concurrent.futures import ProcessPoolExecutor, as_completed
from pathlib import Path
from typing import Any

import pandas as pd

from bench.accuracy import page
from bench.accuracy.systems import BOOSTERS, GRADMILL_OPTIONS, TFIDF_MODELS, Table, measure
from bench.common.processes import BIN, RESULTS, ROOT

SYSTEMS = {"mixed": [*GRADMILL_OPTIONS, *BOOSTERS], "text": ["default", *TFIDF_MODELS], "small": ["default"]}
KEY = ["suite", "table", "system", "seed"]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/bench --tables", description=__doc__)
    parser.add_argument("directory", nargs="?", type=Path, metavar="DIR", help="mixed tables, listed in index.tsv")
    parser.add_argument("--text", type=Path, metavar="DIR", help="a text data set, such as BANKING77")
    parser.add_argument("--small", type=Path, metavar="DIR", help="small tables, listed in limits.txt")
    parser.add_argument("--only", nargs="+", metavar="TABLE", help="the tables to measure (default: all)")
    parser.add_argument("--systems", nargs="+", choices=[*SYSTEMS["mixed"], *TFIDF_MODELS], metavar="SYSTEM",
                        help="any of %(choices)s (default: all)")
    parser.add_argument("--seeds", nargs="+", type=int, default=[1], metavar="SEED", help="default: 1")
    parser.add_argument("--resume", action="store_true", help="skip the measurements that are already saved")
    parser.add_argument("--jobs", type=int, default=1, help="concurrent measurements, each on one thread")
    parser.add_argument("--bin", type=Path, default=BIN, help="the directory of the programs")
    parser.add_argument("--output", type=Path, default=RESULTS, metavar="DIR",
                        help="where to keep tables.csv, tables.md and tables.svg (default: bench/results)")
    parser.add_argument("--readme", action="store_true", help="also update the summary in README.md")
    return parser.parse_args()


def find_tables(options: argparse.Namespace) -> list[Table]:
    tables = []
    if options.directory:
        for row in pd.read_csv(options.directory / "index.tsv", sep="\t").to_dict("records"):
            tables.append(Table("mixed", row["name"], [options.directory / row["name"]], row["label"],
                                "rmse" if row["task"] == "regression" else "log_loss", row.get("xgboost")))
    if options.text:
        tables.append(Table("text", options.text.name, [options.text], "label", "error"))
    if options.small:
        limits = pd.read_csv(options.small / "limits.txt", sep=" ", comment="#", header=None)
        for name, metric, limit in limits.itertuples(index=False):
            tables.append(Table("small", name, sorted((options.small / name).iterdir()), "last", metric, limit))
    if unknown := set(options.only or []) - {table.name for table in tables}:
        sys.exit(f"--only: no table named {', '.join(sorted(unknown))} in the given directories")
    return [table for table in tables if not options.only or table.name in options.only]


def save(row: dict[str, Any], path: Path) -> None:
    """Adds or replaces a result. The lock lets concurrent runs share the file."""
    with path.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        saved = pd.read_csv(path).to_dict("records") if path.stat().st_size else []
        results = pd.DataFrame([*saved, row]).drop_duplicates(KEY, keep="last").sort_values(KEY)
        results.to_csv(path, index=False, float_format="%.6g")


def measure_all(options: argparse.Namespace, path: Path) -> bool:
    """Runs the selected measurements, and returns whether all of them succeeded."""
    done = set(pd.read_csv(path, index_col=KEY).index) if options.resume and path.exists() else set()
    with ProcessPoolExecutor(options.jobs) as pool:
        names = {pool.submit(measure, table, system, options.bin / "client", seed): f"{table.name}, {system}"
                 for table in find_tables(options) for system in SYSTEMS[table.suite] for seed in options.seeds
                 if (not options.systems or system in options.systems)
                 and (table.suite, table.name, system, seed) not in done}
        try:
            for future in as_completed(names):
                if error := future.exception():
                    print(f"{names[future]} failed: {error!r}", file=sys.stderr)
                    continue
                row = future.result()
                save(row, path)
                print(f"{names[future]}: {row['metric']} {row['loss']:.5g}, {row['cpu_seconds']:.1f} s", file=sys.stderr)
        finally:
            pool.shutdown(cancel_futures=True)
    return not any(future.exception() for future in names)


def main() -> None:
    options = parse_arguments()
    os.environ.pop("GRADMILL_COORDINATOR", None)
    options.output.mkdir(parents=True, exist_ok=True)
    path = options.output / "tables.csv"
    succeeded = measure_all(options, path)
    if not path.exists():
        sys.exit(f"there are no results in {path}; see --help")
    results = pd.read_csv(path)
    report = page.report(results)
    print(report)
    (options.output / "tables.md").write_text(report)
    page.plot(results, options.output / "tables.svg")
    if options.readme:
        page.update_readme(results, ROOT / "README.md")
    sys.exit(not succeeded)


if __name__ == "__main__":
    main()
