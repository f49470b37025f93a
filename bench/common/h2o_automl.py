"""Runs H2O-3's AutoML on one thread. H2O-3 is imported on demand, because the tests run without it."""
import contextlib
import io
import socket
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import pandas as pd

# H2O-3 refuses a Java release that is newer than its own list.
JVM_OPTIONS = ["-XX:ActiveProcessorCount=1", "-Dsys.ai.h2o.debug.allowJavaVersions=21,25"]


class Result(NamedTuple):
    seconds: float  # The wall time of the search, without reading and predicting.
    predictions: pd.DataFrame | None  # The values, or a column of probabilities per class; None if no model was ready.


def fit_predict(features: pd.DataFrame, labels: pd.Series, test: pd.DataFrame, is_regression: bool, seconds: float) -> Result:
    """Searches for about `seconds`, and predicts `test` with the leader. The classes are named by str(label)."""
    import h2o
    from h2o.automl import H2OAutoML

    with tempfile.TemporaryDirectory() as directory, contextlib.redirect_stdout(io.StringIO()):
        def upload(frame: pd.DataFrame, name: str) -> h2o.H2OFrame:
            types = {key: "numeric" if pd.api.types.is_numeric_dtype(column) else "enum" for key, column in frame.items()}
            frame.to_csv(Path(directory, name), index=False)
            return h2o.import_file(str(Path(directory, name)), header=1, col_types=types)

        with socket.socket() as probe:  # On the usual port, the client may find the previous server as it shuts down.
            probe.bind(("127.0.0.1", 0))
            port = probe.getsockname()[1]
        h2o.init(port=port, nthreads=1, max_mem_size="12G", ice_root=directory, bind_to_localhost=True, verbose=False,
                 jvm_custom_args=JVM_OPTIONS)
        try:
            h2o.no_progress()
            search = H2OAutoML(max_runtime_secs=round(seconds), sort_metric="RMSE" if is_regression else "logloss", seed=1)
            training = upload(features.assign(y=labels if is_regression else labels.astype(str)), "train.csv")
            start = time.monotonic()
            search.train(y="y", training_frame=training)
            taken = time.monotonic() - start
            if search.leader is None:
                return Result(taken, None)
            values = search.leader.predict(upload(test, "test.csv")).as_data_frame().to_numpy()
            if is_regression:
                return Result(taken, pd.DataFrame(values[:, 0]))
            return Result(taken, pd.DataFrame(values[:, 1:].astype(float), columns=training["y"].levels()[0]))
        finally:
            h2o.cluster().shutdown()
