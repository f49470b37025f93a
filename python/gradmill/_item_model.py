"""Models that take a list of images or texts."""

import os
from typing import Any

import numpy as np
from numpy.typing import NDArray
from sklearn.exceptions import NotFittedError

from gradmill import _core
from gradmill._diagnostics import raise_row_error, warn_all, warn_row_errors
from gradmill._items import read_items
from gradmill._labels import Threshold, match_classes, predicted_classes
from gradmill._threads import thread_count


def _with_path(item: _core.InputItem, reason: str) -> str:
    """Prefix an error with the item's file: an index does not identify an image in a folder."""
    return f"{item.path}: {reason}" if item.path else reason


class ItemModel:
    """The methods that ImageClassifier and PretrainedModel share."""

    n_jobs: int | None

    def predict(self, X: Any, *, threshold: Threshold = None) -> NDArray[Any]:
        """Predict the class of each image or text.

        Parameters
        ----------
        X : sequence of length n_samples
            Images as paths, the bytes of files, PIL images or arrays; for a text model, strings.
            An image array has the shape (height, width) or (height, width, 1, 3 or 4 channels),
            and holds uint8 or floats from 0 to 1. `X` may be one array of such images.
        threshold : float or dict, default=None
            Overrides the model's decision: the positive class, or the class in ``{label: p}``,
            is predicted if and only if it has at least this probability.

        Returns
        -------
        ndarray of shape (n_samples,)
            Elements of `classes_`.

        Raises
        ------
        ValueError
            If an image is unreadable. `predict_proba` continues instead.
        """
        model = self._fitted_model()
        items = read_items(X, model.input)
        result = model.predict_items(items, thread_count(self.n_jobs))
        warn_all(result.warnings)
        raise_row_error({row: _with_path(items[row], why) for row, why in result.errors.items()})
        classes = self.classes_[self._class_of_output]
        return predicted_classes(result, classes, model.positive_class, threshold)

    def predict_proba(self, X: Any) -> NDArray[np.float32]:
        """Predict the class probabilities of each image or text.

        Parameters
        ----------
        X : sequence of length n_samples
            See `predict`.

        Returns
        -------
        ndarray of shape (n_samples, n_classes)
            In the order of `classes_`. An unreadable image gives a row of NaN and a warning.
        """
        model = self._fitted_model()
        result = model.predict_items(read_items(X, model.input), thread_count(self.n_jobs))
        warn_all(result.warnings)
        warn_row_errors(result.errors)
        probabilities = np.zeros((len(result.values), len(self.classes_)), dtype=np.float32)
        probabilities[:, self._class_of_output] = result.values
        return probabilities

    def embed(self, X: Any) -> NDArray[np.float32]:
        """Compute the pretrained network's embedding of each image or text.

        Parameters
        ----------
        X : sequence of length n_samples
            See `predict`.

        Returns
        -------
        ndarray of shape (n_samples, n_dimensions)
            An unreadable image gives a row of NaN and a warning.
        """
        model = self._fitted_model()
        result = model.embed(read_items(X, model.input), thread_count(self.n_jobs))
        warn_all(result.warnings)
        warn_row_errors(result.errors)
        return result.values.astype(np.float32)

    def save(self, path: str | os.PathLike[str]) -> None:
        """Write the whole model as a safetensors file, for `load` and the `gradmill` command.

        If `path` ends in `.onnx`, an image classifier is exported as one ONNX graph instead.
        """
        self._fitted_model().save(os.fspath(path))

    def _set_model(self, model: _core.Model, targets: NDArray[Any] | None) -> None:
        """Set the fitted attributes. `targets` is None for a model from a file."""
        self._model = model
        self.classes_, self._class_of_output = match_classes(model.labels, targets)

    def _fitted_model(self) -> _core.Model:
        if not hasattr(self, "_model"):
            raise NotFittedError(f"this {type(self).__name__} is not fitted yet; call fit first")
        return self._model


class PretrainedModel(ItemModel):
    """A pretrained network for images or texts, as returned by `import_model`.

    Attributes
    ----------
    classes_ : ndarray of shape (n_classes,)
        The sorted class labels; empty if the network only computes embeddings.
    n_jobs : int or None
        The number of worker processes; by default, one per core. It does not affect the result.
    """

    def __init__(self, model: _core.Model) -> None:
        self.n_jobs = None
        self._set_model(model, None)

    def __repr__(self) -> str:
        return f"<PretrainedModel {self._model.backbone} for {self._model.input.name}s>"
