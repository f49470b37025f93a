"""Converts between the class labels of Python and those of the engine, which are text."""

import re
import unicodedata
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray
from sklearn.utils import assert_all_finite, column_or_1d
from sklearn.utils.multiclass import check_classification_targets

from gradmill import _core
from gradmill._recipe import option_text

Threshold = float | Mapping[Any, float] | None


def check_labels(y: Any) -> NDArray[Any]:
    """Validate the targets of a classifier and return them as a vector."""
    labels: NDArray[Any] = column_or_1d(y, warn=True)
    if labels.dtype == object and not all(isinstance(label, str) for label in labels):
        raise ValueError(
            "Unknown label type: y must have a numeric type or contain only strings; "
            "drop the rows whose label is missing"
        )
    assert_all_finite(labels, input_name="y")
    check_classification_targets(labels)
    return labels


def check_label_columns(matrix: NDArray[Any]) -> NDArray[Any]:
    """Validate multi-label targets, whose columns may differ in type."""
    for column in matrix.T:
        is_boxed = column.dtype == object and not any(isinstance(label, str) for label in column)
        check_labels(column.tolist() if is_boxed else column)
    return matrix


def class_options(
    targets: NDArray[Any] | None, weights: Mapping[Any, float] | str | None
) -> dict[str, str]:
    """Return the options that select classification and key `class_weight` by the labels' text."""
    values = {"task": "classification"}
    known = weights if isinstance(weights, Mapping) else ()  # A file's labels are unknown here.
    labels = known if targets is None else targets.ravel().tolist()
    classes = {label: _normalized(label) for label in set(labels)}
    if targets is not None and len(classes) == 1:
        raise ValueError("y has only one class; a classifier needs at least two")
    if isinstance(weights, Mapping):
        # A cross-validation fold may lack a class, so surplus labels alone are not an error.
        if (unknown := weights.keys() - classes) and classes.keys() - weights:
            raise ValueError(f"class_weight has labels that are not in y: {unknown}")
        by_text = {text: float(weights.get(label, 1)) for label, text in classes.items()}
        values["class_weight"] = option_text(
            _core.OptionType.mapping, dict(sorted(by_text.items()))
        )
    return values


def match_classes(
    labels: Sequence[str], targets: NDArray[Any] | None
) -> tuple[NDArray[Any], NDArray[np.intp]]:
    """Return the sorted classes, and the position among them of each of a model's `labels`."""
    classes = np.unique(parse_labels(labels) if targets is None else targets)
    if len(classes) < len(labels):  # `n_classes` has added some.
        classes = np.unique(parse_labels(labels))
    key = float if are_exact_doubles(classes) else _normalized
    positions = {key(label): n for n, label in enumerate(classes.tolist())}
    return classes, np.array([positions[key(label)] for label in labels], dtype=np.intp)


def _normalized(label: Any) -> str:
    return unicodedata.normalize("NFC", str(label))


def predicted_classes(
    result: _core.PredictionResult,
    classes: NDArray[Any],
    positive_class: int | None,
    threshold: Threshold,
) -> NDArray[Any]:
    """Return each row's element of `classes`, which are in the order of the model's outputs."""
    if isinstance(threshold, Mapping):
        if len(threshold) != 1 or next(iter(threshold)) not in classes.tolist():
            raise ValueError(f"threshold must name exactly one of the classes, got {threshold}")
        ((label, least),) = threshold.items()
        result.apply_threshold(classes.tolist().index(label), least)
    elif threshold is not None:
        if positive_class is None or len(classes) != 2:
            raise ValueError(f"the model has {len(classes)} classes; use threshold={{label: p}}")
        result.apply_threshold(positive_class, threshold)
    return np.asarray(classes[result.classes])


def reject_threshold(threshold: Threshold) -> None:
    """Raise ValueError if a model that predicts no single class is given a threshold."""
    if threshold is not None:
        raise ValueError("threshold requires a classifier with a single target")


def match_targets(
    labels: Sequence[Sequence[str]], targets: NDArray[Any] | None
) -> tuple[NDArray[Any], NDArray[np.intp]]:
    """Apply `match_classes` to each target of a multi-label model, giving (n_targets, 2) arrays."""
    columns = [None] * len(labels) if targets is None else list(targets.T)
    classes, positions = zip(*map(match_classes, labels, columns, strict=True), strict=True)
    return np.stack(classes), np.stack(positions)


def predicted_targets(
    outputs: NDArray[np.float64], classes: NDArray[Any], positions: NDArray[np.intp]
) -> NDArray[Any]:
    """Convert a multi-label model's outputs to classes, given the result of `match_targets`."""
    negative, positive = np.take_along_axis(classes, positions, axis=1).T
    return np.asarray(np.where(outputs > 0.5, positive, negative))


def target_probabilities(
    outputs: NDArray[np.float64], positions: NDArray[np.intp]
) -> NDArray[np.float32]:
    """Convert a multi-label model's outputs to the probability of each target's greater class."""
    return np.where(positions[:, 1] == 1, outputs, 1 - outputs).astype(np.float32)


def parse_labels(labels: Sequence[str]) -> NDArray[Any]:
    """Convert the labels of a model file to Booleans or whole numbers, if all of them allow it."""
    if set(labels) <= {"False", "True"}:
        return np.array([label == "True" for label in labels])
    if all(re.fullmatch("0|-?[1-9][0-9]*", label) for label in labels):
        return np.array([int(label) for label in labels])
    if all(re.fullmatch(r"(0|-?[1-9][0-9]{0,14})\.0", label) for label in labels):
        return np.array([float(label) for label in labels])
    return np.array(labels, dtype=object)


def are_exact_doubles(labels: NDArray[Any]) -> bool:
    """Return whether the labels are numbers that float64 represents exactly."""
    return labels.dtype.kind in "iuf" and bool(
        np.abs(labels.astype(np.float64)).max(initial=0) < 2**53
    )
