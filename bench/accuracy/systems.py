"""Trains one system on one table, on one thread, and measures its test error and CPU time."""
import hashlib
import json
import resource
import tempfile
import time
from dataclasses import dataclass, field
from importlib import import_module
from pathlib import Path
from statistics import fmean, median
from typing import Any

import catboost
import lightgbm
import numpy as np
import pandas as pd
import xgboost
from sklearn import metrics
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.linear_model import LogisticRegression
from sklearn.model_selection import train_test_split
from sklearn.pipeline import make_pipeline, make_union
from threadpoolctl import threadpool_limits

from bench.common import h2o_automl
from bench.common.processes import ROOT, run

PRESETS = {"default": [], "fast": ["--preset", "fast"], "accurate": ["--preset", "accurate"], "best": ["--preset", "best"]}
GRADMILL_OPTIONS = PRESETS | {"mlp": ["--learners", "mlp"]} | {f"baseline-{name}": PRESETS[name] for name in ("default", "fast")}
AUTOGLUON_PYTHON = str(ROOT / "build" / "autogluon" / "bin" / "python")
BOOSTERS = ["catboost-defaults", "catboost", "xgboost", "lightgbm"]
TFIDF_MODELS = ["tfidf-words", "tfidf-ngrams"]
H2O_SECONDS = 60
TREES_MAX = 5000
PATIENCE = 50
TIMEOUT_SECONDS = 4 * 3600


@dataclass(frozen=True)
class Table:
    """A data set. Each of its `splits` is a directory with train.csv and test.csv, optionally gzipped."""
    suite: str  # "mixed", "large", "balanced", "text" or "small"
    name: str
    splits: list[Path]
    label: str
    metric: str  # "log_loss", "rmse", "auc_error" (1 - AUC), "error" or "balanced_accuracy"
    reference: float | None = None  # A recorded value of the metric to compare with.
    collection: str = ""  # The name of the directory whose index.tsv lists the table.
    recorded: dict[str, float] = field(default_factory=dict)  # Further losses from index.tsv, by system.

    def result(self, system: str, seed: int, **values: Any) -> dict[str, Any]:
        """Returns a row of the results file."""
        return {"suite": self.suite, "collection": self.collection, "table": self.name, "system": system,
                "seed": seed, "metric": self.metric, "reference": self.reference, **values}


def _file(split: Path, part: str) -> Path:
    plain = split / f"{part}.csv"
    return plain if plain.exists() else split / f"{part}.csv.gz"


def _score(metric: str, truth: Any, predicted: Any, classes: Any) -> float:
    """Scores predicted values, or probabilities with one column for each of `classes`."""
    if metric == "rmse":
        return float(metrics.root_mean_squared_error(truth, predicted))
    is_true = np.asarray(truth)[:, np.newaxis] == np.asarray(classes)
    if metric == "auc_error":
        return float(1 - metrics.roc_auc_score(is_true[:, 0], predicted[:, 0]))
    if metric == "error":
        return float(1 - is_true[np.arange(len(truth)), predicted.argmax(axis=1)].mean())
    return float(-np.log((predicted * is_true).sum(axis=1).clip(1e-15)).mean())


def _score_json(table: Table, test: Path, predictions: list[dict[str, Any]]) -> float:
    """Scores predictions in gradmill's JSON format, with the same code as for the peers."""
    truth = pd.read_csv(test, dtype=str)[table.label]
    if table.metric == "rmse":
        return _score("rmse", truth.astype(float), [row["value"] for row in predictions], None)
    if table.metric == "balanced_accuracy":
        return float(metrics.balanced_accuracy_score(truth, [str(row["label"]) for row in predictions]))
    probabilities = pd.DataFrame(row["probabilities"] for row in predictions)
    return _score(table.metric, truth, probabilities.to_numpy(), probabilities.columns)


def _output(*command: Any) -> str:
    return run(list(map(str, command)), TIMEOUT_SECONDS).stdout


def _cpu_seconds(*command: Any) -> float:
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    _output(*command)
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


def _prediction_times(program: Path, model: Path, test: Path, label: str) -> dict[str, float]:
    """Returns the CPU times of whole `predict` commands, which include loading the model."""
    rows = pd.read_csv(test, dtype=str, keep_default_na=False).drop(columns=label)
    source, times = model.with_name("rows.csv"), {}
    for name, count, runs in ("row_seconds", 1, 9), ("batch_seconds", 100_000, 1):
        rows.sample(count, replace=True, random_state=1).to_csv(source, index=False)
        times[name] = median(_cpu_seconds(program, "predict", model, source, "--output", "-") for _ in range(runs))
    return times


def _gradmill(program: Path, system: str, table: Table, split: Path, seed: int) -> dict[str, float]:
    test = _file(split, "test")
    task = "regression" if table.metric == "rmse" else "classification"
    options = GRADMILL_OPTIONS[system] + (["--metric", table.metric] if table.suite == "balanced" else [])
    with tempfile.TemporaryDirectory() as scratch:
        model = Path(scratch, "model.safetensors")
        seconds = _cpu_seconds(program, "train", _file(split, "train"), "--label", table.label, "--task", task,
                               "--seed", seed, "--threads", 1, "--output", model, *options)
        output = json.loads(_output(program, "predict", model, test, "--labelled", "--format", "json"))
        times = _prediction_times(program, model, test, table.label) if table.suite == "mixed" and not options else {}
    loss = (output["metrics"][table.metric] if table.suite == "small"
            else _score_json(table, test, output["predictions"]))
    return {"loss": loss, "cpu_seconds": seconds, **times}


def _autogluon(table: Table, split: Path) -> dict[str, float]:
    test = _file(split, "test")
    output = json.loads(_output(AUTOGLUON_PYTHON, "-B", "-m", "bench.accuracy.autogluon_fit", _file(split, "train"),
                                test, table.label, table.metric))
    return {"loss": _score_json(table, test, output["predictions"]), "cpu_seconds": output["cpu_seconds"]}


def _tree_features(frame: pd.DataFrame, training_rows: int) -> pd.DataFrame:
    """Splits dates into parts, drops identifiers, and declares the other strings as categories."""
    columns = []
    for _, column in frame.items():
        if pd.api.types.is_numeric_dtype(column):
            columns.append(column)
        elif column.dropna().astype(str).str.match(r"\d+[-/]\d+[-/]\d+").all():
            times = pd.to_datetime(column)
            columns.append((times - pd.Timestamp(0)).dt.total_seconds())
            columns += [getattr(times.dt, part) for part in ("year", "month", "day", "dayofweek", "hour")]
        elif not column.iloc[:training_rows].is_unique:
            columns.append(pd.Series(pd.factorize(column, use_na_sentinel=False)[0], dtype="category"))
    return pd.DataFrame({f"x{n}": column for n, column in enumerate(columns)})


def _fit_booster(system: str, X: pd.DataFrame, y: Any, is_regression: bool, seed: int) -> Any:
    kind = "Regressor" if is_regression else "Classifier"
    X_fit, X_val, y_fit, y_val = train_test_split(X, y, test_size=1 / 8, random_state=seed)
    if system.startswith("catboost"):
        model = getattr(catboost, "CatBoost" + kind)(
            cat_features=list(X.select_dtypes("category")), thread_count=1, random_seed=seed, verbose=False,
            allow_writing_files=False)
        if system == "catboost-defaults":
            return model.fit(X, y)
        model.set_params(iterations=TREES_MAX, learning_rate=0.1)
        return model.fit(X_fit, y_fit, eval_set=(X_val, y_val), early_stopping_rounds=PATIENCE)
    shared = {"n_estimators": TREES_MAX, "early_stopping_rounds": PATIENCE, "learning_rate": 0.05, "subsample": 0.8,
              "colsample_bytree": 0.8, "n_jobs": 1, "random_state": seed}
    if system == "xgboost":
        # The default, partition-based splits predict extreme values for rare and unseen categories.
        model = getattr(xgboost, "XGB" + kind)(enable_categorical=True, max_cat_to_onehot=2**20, **shared)
        return model.fit(X_fit, y_fit, eval_set=[(X_val, y_val)], verbose=False)
    model = getattr(lightgbm, "LGBM" + kind)(subsample_freq=1, verbose=-1, **shared)
    return model.fit(X_fit, y_fit, eval_X=X_val, eval_y=y_val)


def _fit_tfidf(system: str, texts: pd.Series, y: Any) -> Any:
    features = [TfidfVectorizer(ngram_range=(1, 2), min_df=2, sublinear_tf=True)]
    if system == "tfidf-ngrams":
        features.append(TfidfVectorizer(analyzer="char_wb", ngram_range=(3, 4), min_df=2, sublinear_tf=True))
    return make_pipeline(make_union(*features), LogisticRegression(C=30, max_iter=200)).fit(texts, y)


def _h2o(metric: str, X: pd.DataFrame, y: Any, rows: int) -> dict[str, float]:
    """Its limit is on wall time, which equals its CPU time if it has a core to itself."""
    seconds, predicted = h2o_automl.fit_predict(X[:rows], pd.Series(y[:rows]), X[rows:], metric == "rmse", H2O_SECONDS)
    if predicted is None:
        raise TimeoutError(f"H2O-3 finished no model in {H2O_SECONDS} s")
    return {"loss": _score(metric, y[rows:], predicted.to_numpy(), predicted.columns.astype(int)), "cpu_seconds": seconds}


def _peer(system: str, table: Table, split: Path, seed: int) -> dict[str, float]:
    parts = [pd.read_csv(_file(split, part), na_values=" ", low_memory=False) for part in ("train", "test")]
    rows = len(parts[0])
    frame = pd.concat(parts, ignore_index=True)
    is_regression = table.metric == "rmse"
    y = frame.pop(table.label).to_numpy() if is_regression else pd.factorize(frame.pop(table.label))[0]
    X = frame["text"] if system in TFIDF_MODELS else _tree_features(frame, rows)
    if system == "h2o":
        return _h2o(table.metric, X, y, rows)
    with threadpool_limits(1):
        before = time.process_time()
        model = (_fit_tfidf(system, X[:rows], y[:rows]) if system in TFIDF_MODELS
                 else _fit_booster(system, X[:rows], y[:rows], is_regression, seed))
        seconds = time.process_time() - before
    loss = (_score("rmse", y[rows:], model.predict(X[rows:]), None) if is_regression
            else _score(table.metric, y[rows:], model.predict_proba(X[rows:]), model.classes_))
    return {"loss": loss, "cpu_seconds": seconds}


def version(system: str, program: Path) -> str:
    """Identifies the software of a system. A hash distinguishes builds of gradmill with the same version."""
    if system in GRADMILL_OPTIONS:
        return f"{_output(program, '--version').strip()} {hashlib.sha256(program.read_bytes()).hexdigest()[:8]}"
    if system == "autogluon":
        return _output(AUTOGLUON_PYTHON, "-c", "from importlib.metadata import version\n"
                       "print('autogluon', version('autogluon.tabular'))").strip()
    library = "sklearn" if system in TFIDF_MODELS else system.removesuffix("-defaults")
    return f"{library} {import_module(library).__version__}"


def measure(table: Table, system: str, program: Path, seed: int) -> dict[str, Any]:
    """Returns a row of the results file, with means over the table's splits. Needs a process to itself."""
    row = table.result(system, seed, version=version(system, program))
    if system in GRADMILL_OPTIONS:
        results = [_gradmill(program, system, table, split, seed) for split in table.splits]
    elif system == "autogluon":
        results = [_autogluon(table, split) for split in table.splits]
    else:
        results = [_peer(system, table, split, seed) for split in table.splits]
    return row | {name: fmean(result[name] for result in results) for name in results[0]}
