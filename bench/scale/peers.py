"""LightGBM, H2O-3 and Polars on one thread. The first two are imported on demand, because the tests run without them."""
import contextlib
import io
import socket
import tempfile
import time
from pathlib import Path
from typing import Optional

import numpy as np
import pandas as pd
import polars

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
    import h2o
    from h2o.automl import H2OAutoML

    features, labels, test = _features(table)
    with tempfile.TemporaryDirectory() as directory, contextlib.redirect_stdout(io.StringIO()):
        def upload(frame: pd.DataFrame, name: str) -> h2o.H2OFrame:
            types = {key: "numeric" if pd.api.types.is_numeric_dtype(column) else "enum" for key, column in frame.items()}
            frame.to_csv(Path(directory, name), index=False)
            return h2o.import_file(str(Path(directory, name)), header=1, col_types=types)

        with socket.socket() as probe:  # On the usual port, the client may find the previous server as it shuts down.
            probe.bind(("127.0.0.1", 0))
            port = probe.getsockname()[1]
        h2o.init(port=port, nthreads=1, max_mem_size="12G", ice_root=directory, bind_to_localhost=True, verbose=False,
                 jvm_custom_args=["-XX:ActiveProcessorCount=1"])
        try:
            h2o.no_progress()
            search = H2OAutoML(max_runtime_secs=round(seconds), sort_metric="RMSE" if table.is_regression else "logloss", seed=1)
            training = upload(features.assign(y=labels), "train.csv")
            start = time.monotonic()
            search.train(y="y", training_frame=training)
            taken = time.monotonic() - start
            if search.leader is None:
                return {"seconds": taken, "loss": None}
            values = search.leader.predict(upload(test, "test.csv")).as_data_frame().to_numpy()
            if table.is_regression:
                return {"seconds": taken, "loss": _loss(table, values[:, 0], None)}
            return {"seconds": taken, "loss": _loss(table, values[:, 1:].astype(float), pd.Index(training["y"].levels()[0]))}
        finally:
            h2o.cluster().shutdown()


def encode(table: tables.Table) -> float:
    """Returns the CPU time of reading a numeric table and binning it into a Dataset."""
    from lightgbm import Dataset

    start = time.process_time()
    frame = polars.read_csv(table.train)
    Dataset(frame.drop(table.label).to_numpy(), frame[table.label].to_numpy(),
            params={"num_threads": 1, "verbose": -1}).construct()
    return time.process_time() - start
