"""Evaluates and compares models on labelled data."""

import json
import os
import warnings
from collections.abc import Mapping, Sequence
from numbers import Integral
from pathlib import Path
from typing import Any

import numpy as np
from sklearn.utils import check_scalar

from gradmill import _core
from gradmill._auto_base import AutoEstimator, check_target_names
from gradmill._columns import format_object
from gradmill._diagnostics import Diagnostic, DiagnosticWarning
from gradmill._display import framed_report
from gradmill._item_model import ItemModel
from gradmill._items import read_items
from gradmill._loading import LoadedModel, load
from gradmill._recipe import engine_seed
from gradmill._tables import is_path
from gradmill._threads import thread_count

ModelOrPath = LoadedModel | str | os.PathLike[str]


class Evaluation(dict[str, Any]):
    """The result of `evaluate`: a dict with the fields of ``gradmill evaluate --format json``.

    Each entry of ``result["models"]`` has `metrics` and their `difference` from the first model,
    as ``{name: {"value": ..., "lower": ..., "upper": ...}}``. It also has `classes` and
    `confusion`, or `residuals`. Each entry of ``result["groups"]`` has `models` of its own.
    ``result["baseline"]`` has the metrics of a constant prediction. A notebook shows the report.
    """

    def save_html(self, path: str | os.PathLike[str]) -> None:
        """Write a self-contained page with all tables and plots."""
        Path(path).write_text(_core.report_html(json.dumps(self)), encoding="utf-8")

    def _repr_html_(self) -> str:
        return framed_report(self, "Evaluation")

    def __repr__(self) -> str:
        lines = [f"Evaluation on {self['rows']} rows"]
        main = {"regression": "rmse", "multi_label": "hamming_loss"}.get(self["task"], "accuracy")
        for n, model in enumerate(self["models"]):
            lines.append(f"{model['model']}:")
            others = sorted(model["metrics"].keys() - {main, "error"})
            lines += [_metric_line(name, model, name) for name in (main, *others)]
            if self["groups"]:
                lines.append(f"{main} of {model['model']} by {self['by'] or 'group'}:")
            for group in self["groups"]:
                lines.append(_metric_line(repr(group["group"]), group["models"][n], main))
        return "\n".join(lines)


def evaluate(
    models: ModelOrPath | Sequence[ModelOrPath] | Mapping[str, ModelOrPath],
    X: Any,
    y: Any = None,
    *,
    by: Any = None,
    sample_weight: Any = None,
    n_resamples: int = 1000,
    random_state: int | np.random.RandomState | None = 1,
    n_jobs: int | None = None,
) -> Evaluation:
    """Measure models on the same rows, with 95% bootstrap intervals.

    Parameters
    ----------
    models : fitted model or path, or a list or dict of them
        The others are compared with the first. A dict names them.
    X : table, list of images or texts, or path
        Data that no model was trained on. A path is a table, or a folder of class folders, and
        may be an ``s3://`` or ``https://`` URL.
    y : array-like of shape (n_samples,) or (n_samples, n_targets), default=None
        The targets, unless `X` includes them. With a path, `y` may only repeat their names.
    by : str or array-like of shape (n_samples,), default=None
        A column of `X`, or each row's group. Each of up to 100 groups gets results of its own.
    sample_weight : str or array-like of shape (n_samples,), default=None
        A column of `X`, or each row's weight. By default, a model's weight column, if any.
    n_resamples : int, default=1000
        The maximum number of bootstrap resamples; 0 omits the intervals.
    random_state : int, RandomState instance or None, default=1
        Controls the bootstrap.
    n_jobs : int, default=None
        The number of threads; by default, one per core. It does not affect the result.

    Returns
    -------
    Evaluation
    """
    options = _core.EvaluationOptions()
    options.resamples = check_scalar(n_resamples, "n_resamples", Integral, min_val=0)
    options.seed = engine_seed(random_state)
    if isinstance(by, str):
        options.by = by
    elif by is not None:
        options.groups = [format_object(group) for group in by]
    if isinstance(sample_weight, str):
        options.weight = sample_weight
    elif sample_weight is not None:
        options.weights = [float(weight) for weight in sample_weight]
    inputs = [_input(name, model, X, y) for name, model in _named(models)]
    result = Evaluation(json.loads(_core.evaluate(inputs, options, thread_count(n_jobs))))
    for warning in result["warnings"]:
        diagnostic = Diagnostic(warning["message"], warning["code"], warning["column"] or None)
        warnings.warn(DiagnosticWarning(diagnostic), stacklevel=2)
    return result


def _named(models: Any) -> list[tuple[str, Any]]:
    if isinstance(models, Mapping):
        return [(str(name), model) for name, model in models.items()]
    listed = models if isinstance(models, Sequence) and not is_path(models) else [models]
    return [
        (os.fspath(model) if is_path(model) else f"model {n}", model)
        for n, model in enumerate(listed, start=1)
    ]


def _input(name: str, model: Any, X: Any, y: Any) -> _core.EvaluationInput:
    model = load(model) if is_path(model) else model
    if not isinstance(model, (AutoEstimator, ItemModel)):
        raise TypeError(f"cannot evaluate a {type(model).__name__}; use sklearn.metrics")
    fitted = model._fitted_model()
    given = _core.EvaluationInput(name, fitted)
    if is_path(X):
        check_target_names(y, fitted)
        if "://" not in os.fspath(X):
            os.stat(X)  # Raises the OSError that Python users expect.
        given.path = os.fspath(X)
    elif isinstance(model, AutoEstimator):
        given.data = model._read_input(X).to_dataset()
        for values in () if y is None else model._check_targets(y).T:
            model._add_target(given.targets, "", values)
    else:
        items = read_items(X, fitted.input)
        if y is None or len(y) != len(items):
            raise ValueError(f"y must have a label for each of the {len(items)} inputs")
        for item, label in zip(items, y, strict=True):
            item.label = label if isinstance(label, str) else format_object(label)
        given.items = items
    return given


def _metric_line(caption: str, model: Mapping[str, Any], metric: str) -> str:
    line = f"  {caption:<18} {_estimate_text(model['metrics'][metric], '#.4g'):<31}"
    if difference := model["difference"].get(metric):
        line += f" difference {_estimate_text(difference, '+.2g')}"
    return line.rstrip()


def _estimate_text(estimate: Mapping[str, Any], style: str) -> str:
    value, lower, upper = estimate["value"], estimate["lower"], estimate["upper"]
    return f"{value:{style}}" + ("" if lower is None else f" ({lower:{style}} to {upper:{style}})")
