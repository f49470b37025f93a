"""Trains AutoGluon's default preset, and prints its test predictions and CPU time as JSON.

usage: build/autogluon/bin/python -m bench.accuracy.autogluon_fit TRAIN TEST LABEL log_loss|rmse
"""
import contextlib
import json
import os
import sys
import tempfile

import pandas as pd
from autogluon.tabular import TabularPredictor


def main(train_file: str, test_file: str, label: str, metric: str) -> None:
    is_regression = metric == "rmse"
    train, test = (pd.read_csv(file, na_values=" ", low_memory=False, dtype={label: float if is_regression else str})
                   for file in (train_file, test_file))
    task = "regression" if is_regression else "binary" if train[label].nunique() == 2 else "multiclass"
    with tempfile.TemporaryDirectory() as scratch, contextlib.redirect_stdout(sys.stderr):
        predictor = TabularPredictor(label, task, metric, path=f"{scratch}/models")
        before = sum(os.times()[:4])
        # Skipping a model that fails would silently weaken the peer.
        predictor.fit(train, num_cpus=1, num_gpus=0, excluded_model_types=["FASTAI"], raise_on_model_failure=True)
        seconds = sum(os.times()[:4]) - before
        rows = ([{"value": value} for value in predictor.predict(test).tolist()] if is_regression
                else [{"probabilities": row} for row in predictor.predict_proba(test).to_dict("records")])
    json.dump({"predictions": rows, "cpu_seconds": seconds}, sys.stdout)


if __name__ == "__main__":
    main(*sys.argv[1:])
