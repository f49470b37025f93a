"""LightGBM and Polars on one thread. LightGBM is imported on demand, because the tests run without it."""
from __future__ import annotations

import time

import pandas as pd
import polars
from sklearn.model_selection import KFold, train_test_split
from sklearn.preprocessing import TargetEncoder

from bench.scale import tables


def train(table: tables.Table) -> dict[str, float]:
    """Reads, trains and predicts, with early stopping and out-of-fold target encoding of IDs and strings."""
    import lightgbm

    start = time.process_time()
    (features, labels), (test, _) = tables.read(table, table.train), tables.read(table, table.test)
    if not table.is_regression:
        labels, classes = pd.factorize(labels, sort=True)
    codes = [*table.codes, *features.select_dtypes(exclude="number")]
    if codes:
        encoder = TargetEncoder(smooth=20.0, target_type="continuous" if table.is_regression else "auto",
                                cv=KFold(shuffle=True, random_state=1)).set_output(transform="pandas")
        features = features.drop(columns=codes).join(encoder.fit_transform(features[codes], labels))
        test = test.drop(columns=codes).join(encoder.transform(test[codes]))
    x, held_x, y, held_y = train_test_split(features, labels, test_size=min(50_000, len(labels) // 10), random_state=1)
    estimator = lightgbm.LGBMRegressor if table.is_regression else lightgbm.LGBMClassifier
    model = estimator(n_estimators=1000, num_leaves=63, n_jobs=1, verbose=-1)
    model.fit(x, y, eval_X=held_x, eval_y=held_y, callbacks=[lightgbm.early_stopping(20, verbose=False)])
    if table.is_regression:
        predictions = pd.DataFrame({table.label: model.predict(test)})
    else:
        predictions = pd.DataFrame(model.predict_proba(test), columns=classes).add_prefix("probability of ")
    return {"cpu_seconds": time.process_time() - start, "loss": tables.loss(table, predictions)}


def encode(table: tables.Table) -> float:
    """Returns the CPU time of reading a numeric table and binning it into a Dataset."""
    import lightgbm

    start = time.process_time()
    frame = polars.read_csv(table.train)
    lightgbm.Dataset(frame.drop(table.label).to_numpy(), frame[table.label].to_numpy(),
                     params={"num_threads": 1, "verbose": -1}).construct()
    return time.process_time() - start
