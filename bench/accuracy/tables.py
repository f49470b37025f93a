"""Compares the test loss and CPU time of `gradmill train` with gradient boosting, H2O-3, AutoGluon and TabArena's records.

Each result is saved at once and replaces an earlier one for the same table, system and seed. The
report covers all saved results; without a data directory, only the report is regenerated.
docs/how-to/benchmark.md describes the directories.
"""
import argparse
import contextlib
import fcntl
import os
import sys
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor, as_completed
from dataclasses import replace
from pathlib import Path
from typing import Any

import pandas as pd

from bench.accuracy import page
from bench.accuracy.systems import BOOSTERS, GRADMILL_OPTIONS, TFIDF_MODELS, Table, measure, version
from bench.common.processes import BIN, RESULTS, ROOT

# The systems that each suite runs by default, and those that it runs only if --systems names them.
SYSTEMS = {"mixed": [*GRADMILL_OPTIONS, *BOOSTERS, "h2o"], "large": ["fast", "baseline-fast", "baseline-default"],
           "balanced": ["default", "baseline-default"], "text": ["default", *TFIDF_MODELS], "small": ["default"]}
OPTIONAL = dict.fromkeys(SYSTEMS, [*GRADMILL_OPTIONS]) | {"mixed": ["autogluon"]}
# The column of index.tsv that holds the loss of each recorded system.
RECORDED = {"recorded-autogluon": "autogluon", "recorded-catboost": "catboost", "recorded-0.2": "gradmill_0.2"}
# The same for an index of TabArena's tasks, which is recognised by its column `metric`.
TABARENA = {"tabarena-autogluon": "autogluon_best", "tabarena-realmlp": "realmlp_tuned", "tabarena-tabm": "tabm",
            "tabarena-catboost": "catboost"}
KEY = ["suite", "collection", "table", "system", "seed"]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/bench --tables", description=__doc__, allow_abbrev=False)
    parser.add_argument("directories", nargs="*", type=Path, metavar="DIR", help="mixed tables, listed in index.tsv")
    parser.add_argument("--large", type=Path, metavar="DIR", help="tables for --preset fast, listed in index.tsv")
    parser.add_argument("--balanced", nargs="+", default=[], metavar="TABLE",
                        help="also train these tables with --metric balanced_accuracy")
    parser.add_argument("--text", type=Path, metavar="DIR", help="a text data set, such as BANKING77")
    parser.add_argument("--small", type=Path, metavar="DIR", help="small tables, listed in limits.txt")
    parser.add_argument("--only", nargs="+", metavar="TABLE", help="the tables to measure (default: all)")
    parser.add_argument("--systems", nargs="+", choices=[*SYSTEMS["mixed"], *TFIDF_MODELS, "autogluon"],
                        metavar="SYSTEM", help="any of %(choices)s (default: all but autogluon)")
    parser.add_argument("--seeds", nargs="+", type=int, default=[1], metavar="SEED", help="default: 1")
    parser.add_argument("--resume", action="store_true", help="skip what the same version or build has measured")
    parser.add_argument("--jobs", type=int, default=1, help="concurrent measurements, each on one thread")
    parser.add_argument("--program", type=Path, default=BIN / "client", metavar="FILE",
                        help="measure this gradmill program, and build nothing")
    parser.add_argument("--baseline", type=Path, metavar="FILE", help="another version's program to compare with")
    parser.add_argument("--output", type=Path, default=RESULTS, metavar="DIR",
                        help="where to keep tables.csv, tables.md and tables.svg (default: bench/results)")
    parser.add_argument("--readme", action="store_true", help="also update the summary in README.md")
    options = parser.parse_args()
    if not options.baseline and any(system.startswith("baseline-") for system in options.systems or []):
        parser.error("the baseline systems need --baseline")
    return options


def read_index(suite: str, directory: Path) -> list[Table]:
    index = pd.read_csv(directory / "index.tsv", sep="\t", na_values="-")
    recorded = TABARENA if "metric" in index else RECORDED
    return [Table(suite, row["name"], [directory / row["name"]], row["label"],
                  "rmse" if row["task"] == "regression" else "auc_error" if row.get("metric") == "auc" else "log_loss",
                  row.get("xgboost"), directory.resolve().name,
                  {system: row[column] for system, column in recorded.items() if pd.notna(row.get(column))})
            for row in index.to_dict("records")]


def find_tables(options: argparse.Namespace) -> list[Table]:
    tables = [table for directory in options.directories for table in read_index("mixed", directory)]
    if options.large:
        tables += read_index("large", options.large)
    if len({(table.collection, table.name) for table in tables}) < len(tables):
        sys.exit("two directories have the same name; rename one, because results are saved by name")
    tables += [replace(table, suite="balanced", metric="balanced_accuracy", reference=None, recorded={})
               for table in tables if table.name in options.balanced]
    if options.text:
        tables.append(Table("text", options.text.name, [options.text], "label", "error"))
    if options.small:
        limits = pd.read_csv(options.small / "limits.txt", sep=" ", comment="#", header=None)
        for name, metric, limit in limits.itertuples(index=False):
            tables.append(Table("small", name, sorted((options.small / name).iterdir()), "last", metric, limit))
    if unknown := {*(options.only or []), *options.balanced} - {table.name for table in tables}:
        sys.exit(f"there is no table named {', '.join(sorted(unknown))} in the given directories")
    return [table for table in tables if not options.only or table.name in options.only]


@contextlib.contextmanager
def locked(path: Path) -> Iterator[list[dict[str, Any]]]:
    """Yields the saved results while holding a lock, which lets concurrent runs share the files."""
    with path.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield pd.read_csv(path).fillna({"collection": ""}).to_dict("records") if path.stat().st_size else []


def save(row: dict[str, Any], path: Path) -> None:
    """Adds or replaces a result."""
    with locked(path) as saved:
        results = pd.DataFrame([*saved, row]).drop_duplicates(KEY, keep="last").sort_values(KEY)
        results.to_csv(path, index=False, float_format="%.6g")


def pending(options: argparse.Namespace, table: Table, path: Path) -> Iterator[tuple[str, Path, int]]:
    """Yields the system, program and seed of each measurement to make on a table."""
    with locked(path) as saved:
        versions = {tuple(row[name] for name in KEY): row.get("version") for row in saved if options.resume}
    for system in options.systems or SYSTEMS[table.suite]:
        program = options.baseline if system.startswith("baseline-") else options.program
        if program and system in SYSTEMS[table.suite] + OPTIONAL[table.suite]:
            for seed in options.seeds:
                earlier = versions.get((table.suite, table.collection, table.name, system, seed))
                if not earlier or earlier != version(system, program):
                    yield system, program, seed


def measure_all(options: argparse.Namespace, path: Path) -> bool:
    """Runs the selected measurements, and returns whether all of them succeeded."""
    tables = find_tables(options)
    for table in tables:
        for system, loss in table.recorded.items():
            save(table.result(system, 1, loss=loss), path)
    with ProcessPoolExecutor(options.jobs) as pool:
        names = {pool.submit(measure, table, system, program, seed): f"{table.name}, {system}"
                 for table in tables for system, program, seed in pending(options, table, path)}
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
    with locked(path) as saved:
        results = pd.DataFrame(saved)
        if "cpu_seconds" not in results:
            sys.exit(f"there are no measurements in {path}; see --help")
        report = page.report(results)
        (options.output / "tables.md").write_text(report)
        page.plot(results, options.output / "tables.svg")
        if options.readme:
            page.update_readme(results, ROOT / "README.md")
    print(report)
    sys.exit(not succeeded)


if __name__ == "__main__":
    main()
