"""Measures the test coverage of 90% prediction intervals on each regression table.

For comparison, it applies split conformal prediction to scikit-learn's gradient boosting.
"""
import argparse
import os
import subprocess
import tempfile
from pathlib import Path

import numpy as np
import pandas as pd
from sklearn.ensemble import HistGradientBoostingRegressor
from sklearn.model_selection import train_test_split

COVERAGE = 0.9


def gradmill_intervals(program: Path, table: Path, label: str) -> tuple[np.ndarray, np.ndarray]:
    with tempfile.TemporaryDirectory() as scratch:
        model, output = f"{scratch}/model.safetensors", f"{scratch}/predictions.csv"
        local = {**os.environ, "GRADMILL_COORDINATOR": "", "XDG_CONFIG_HOME": scratch}
        for words in (["train", table / "train.csv.gz", "--label", label, "--output", model],
                      ["predict", model, table / "test.csv.gz", "--interval", str(COVERAGE), "--output", output]):
            done = subprocess.run([program, *words], env=local, capture_output=True, text=True, check=False)
            if done.returncode:
                raise SystemExit(done.stderr)
        predictions = pd.read_csv(output)
    return predictions["lower"].to_numpy(), predictions["upper"].to_numpy()


def boosting_intervals(train: pd.DataFrame, test: pd.DataFrame, label: str) -> tuple[np.ndarray, np.ndarray]:
    features = pd.concat([train, test]).drop(columns=label)
    for name in features.select_dtypes(exclude="number"):
        features[name] = features[name].astype("category").cat.codes
    x, held_x, y, held_y = train_test_split(features.iloc[:len(train)], train[label], random_state=1)
    model = HistGradientBoostingRegressor(random_state=1).fit(x, y)
    residuals = np.sort(np.abs(held_y - model.predict(held_x)))
    half_width = residuals[int(np.ceil((len(residuals) + 1) * COVERAGE)) - 1]
    predicted = model.predict(features.iloc[len(train):])
    return predicted - half_width, predicted + half_width


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow intervals", description=__doc__)
    parser.add_argument("--bin", type=Path, default=Path("build/release/bin"), help="the directory of the programs")
    parser.add_argument("--tables", type=Path, default=os.environ.get("GRADMILL_TABLES"), metavar="DIR",
                        help="tables listed in index.tsv (default: GRADMILL_TABLES)")
    parser.add_argument("--only", nargs="+", metavar="TABLE", help="the tables to measure (default: all)")
    options = parser.parse_args()
    if not options.tables:
        parser.error("--tables or GRADMILL_TABLES is required")

    print(f"coverage of {COVERAGE:.0%} intervals")
    print(f"{'table':<10}{'test rows':>10}  {'system':<14}{'coverage':>8}{'mean width':>12}")
    for row in pd.read_csv(options.tables / "index.tsv", sep="\t").itertuples():
        if row.task != "regression" or (options.only and row.name not in options.only):
            continue
        table = options.tables / row.name
        train, test = (pd.read_csv(table / f"{part}.csv.gz") for part in ("train", "test"))
        systems = {"gradmill": gradmill_intervals(options.bin / "gradmill", table, row.label),
                   "scikit-learn": boosting_intervals(train, test, row.label)}
        for system, (lower, upper) in systems.items():
            coverage = test[row.label].between(lower, upper).mean()
            print(f"{row.name:<10}{len(test):>10}  {system:<14}{coverage:>8.3f}{np.nanmean(upper - lower):>12.5g}",
                  flush=True)


if __name__ == "__main__":
    main()
