"""Lists the leakage and drift warnings on tables whose test rows are a random split.

It predicts all test rows, and then batches of the sizes that a server's window has. Leakage warnings do not depend on
the preset, so it trains with `fast`.
"""
import argparse
import json
import os
import tempfile
from pathlib import Path

import pandas as pd

from bench.common.processes import BIN, run

CODES = {"target_leakage", "input_drift", "prediction_drift", "out_of_range", "missing_values", "unseen_values"}
BATCH_ROWS = [100, 250, 250, 250, 500]


def alarms(*command: str | Path) -> list[str]:
    report = json.loads(run([BIN / "gradmill", *command, "--format", "json"], 3600).stdout)
    return [warning["message"] for warning in report.get("table", report)["warnings"] if warning["code"] in CODES]


def table_alarms(table: Path, label: str, task: str, scratch: Path) -> list[str]:
    model, batch = scratch / "model.safetensors", scratch / "batch.csv"
    found = alarms("train", next(table.glob("train.*")), "--label", label, "--preset", "fast", "--output", model,
                   "--task", "regression" if task == "regression" else "classification")
    if (table / "test.parquet").exists():
        rows = pd.read_parquet(table / "test.parquet")
    else:
        rows = pd.read_csv(table / "test.csv.gz", dtype=str, keep_default_na=False)
    for seed, size in enumerate([min(len(rows), 100_000), *(size for size in BATCH_ROWS if size < len(rows))]):
        rows.sample(size, random_state=seed).to_csv(batch, index=False)
        found += [f"{size} rows: {message}" for message in alarms("predict", model, batch)]
    return found


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow false_alarms", description=__doc__)
    parser.add_argument("--tables", type=Path, default=os.environ.get("GRADMILL_TABLES"), metavar="DIR",
                        help="tables listed in index.tsv (default: GRADMILL_TABLES)")
    options = parser.parse_args()
    if not options.tables:
        parser.error("--tables or GRADMILL_TABLES is required")

    for row in pd.read_csv(options.tables / "index.tsv", sep="\t").itertuples():
        with tempfile.TemporaryDirectory() as scratch:
            found = table_alarms(options.tables.resolve() / row.name, row.label, row.task, Path(scratch))
        print(f"{row.name}: {len(found)} warnings", *found, sep="\n  ", flush=True)


if __name__ == "__main__":
    main()
