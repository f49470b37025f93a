"""LightGBM, H2O-3 and Polars on one thread. The first two are imported on demand, because the tests run without them."""
import time
from typing import Optional

import numpy as np
import pandas as pd
import polars

from bench.common.h2o_automl import fit_predict
from bench.scale import tables


def _features(table: tables.Table) -> tuple[pd.DataFrame, pd.Series, pd.DataFrame]:
    """Returns the training features, their labels and the test features, prepared as an experienced user would."""
    (train, labels), (test, _) = tables.read(table, table.train), tables.read(table, table.test)
    columns = []
    for name, column in pd.concat([train, test], ignore_index=True).items():
        if pd.api.types.is_datetime64_any_dtype(column):
            columns += [(column - column.min()).dt.total_seconds(), column.dt.day_of_year, column.dt.day_of_week,
                        (column - column.dt.normalize()).dt.total_seconds()]
        elif name in table.categories or not pd.api.types.is_numeric_dtype(column):
            columns.append(column.astype("string").astype("category"))
        else:
            columns.append(column)
    features = pd.DataFrame({f"x{index}": column for index, column in enumerate(columns)})
    return features[:len(train)], labels, features[len(train):]


def _loss(table: tables.Table, values: np.ndarray, classes: Optional[pd.Index]) -> float:
    if classes is None:
        return tables.loss(table, pd.DataFrame({table.label: values}))
    return tables.loss(table, pd.DataFrame(values, columns=classes).add_prefix("probability of "))


def lightgbm(table: tables.Table) -> dict[str, float]:
    """Reads, trains with early stopping, and predicts. A table that is ordered in time is validated on its latest rows,
    and then fitted again with them."""
    from lightgbm import LGBMClassifier, LGBMRegressor, early_stopping

    start = time.process_time()
    features, labels, test = _features(table)
    classes = None
    if not table.is_regression:
        codes, classes = labels.factorize()
        labels = pd.Series(codes)
    if table.time:
        order = np.argsort(tables.read(table, table.train)[0][table.time].to_numpy(), kind="stable")
    else:
        order = np.random.default_rng(1).permutation(len(labels))
    fitted, held_out = np.split(order, [-min(100_000, len(labels) // 10)])
    fitted.sort()
    model = (LGBMRegressor if table.is_regression else LGBMClassifier)(
        n_estimators=1000, num_leaves=127, min_child_samples=50, colsample_bytree=0.8, n_jobs=1, verbose=-1)
    model.fit(features.iloc[fitted], labels.iloc[fitted], eval_X=features.iloc[held_out], eval_y=labels.iloc[held_out],
              callbacks=[early_stopping(20, verbose=False)])
    if table.time:
        model.set_params(n_estimators=model.best_iteration_).fit(features, labels)
    values = model.predict(test) if table.is_regression else model.predict_proba(test)
    return {"cpu_seconds": time.process_time() - start, "loss": _loss(table, values, classes)}


def h2o_automl(table: tables.Table, seconds: float) -> dict[str, Optional[float]]:
    """Runs AutoML with a time limit, which excludes reading and predicting. The loss is None if no model is ready in time.
    `seconds` in the result is the time that it really took."""
    seconds, predicted = fit_predict(*_features(table), table.is_regression, seconds)
    if predicted is None:
        return {"seconds": seconds, "loss": None}
    values = predicted.to_numpy()
    return {"seconds": seconds,
            "loss": _loss(table, values[:, 0], None) if table.is_regression else _loss(table, values, predicted.columns)}


def encode(table: tables.Table) -> float:
    """Returns the CPU time of reading a numeric table and binning it into a Dataset."""
    from lightgbm import Dataset

    start = time.process_time()
    frame = polars.read_csv(table.train)
    Dataset(frame.drop(table.label).to_numpy(), frame[table.label].to_numpy(),
            params={"num_threads": 1, "verbose": -1}).construct()
    return time.process_time() - start
