"""Image classification by transfer learning, or with a small CNN."""

import os
import sys
from pathlib import Path
from typing import Any, ClassVar, Self

import numpy as np
from numpy.typing import NDArray
from sklearn.base import BaseEstimator, ClassifierMixin
from sklearn.utils import Tags

from gradmill import _cluster, _core
from gradmill._cluster import BaseClient
from gradmill._diagnostics import in_python_terms, warn_all
from gradmill._display import ModelDisplay
from gradmill._item_model import ItemModel
from gradmill._items import read_items
from gradmill._labels import check_labels, class_options, parse_labels
from gradmill._leaderboard import Leaderboard
from gradmill._progress import progress_bar
from gradmill._recipe import RECIPE_CONSTRAINTS, option_values, with_training_options
from gradmill._threads import thread_count


@with_training_options(without={"tables"})
class ImageClassifier(ModelDisplay, ItemModel, ClassifierMixin, BaseEstimator):
    """A classifier on a frozen or fine-tuned pretrained network, or a CNN trained from scratch.

    It trains the same model as `gradmill train DIRECTORY` and needs `gradmill[pretrained]`.
    A frozen network's embeddings are cached, so further fits on the same images are fast.
    Parameters that are not described here have the same meaning as in `AutoClassifier`.

    Parameters
    ----------
    backbone : str or path-like, default=None
        A model file, a source for `import_model` or, with `cluster`, a registered model.
        The default is "dinov2", or "resnet18" with `fine_tune`.
    fine_tune : bool, default=None
        Whether to update all weights of the backbone. Needs `gradmill[finetune]`.
    architecture : {"auto", "cnn"}, default=None
        "cnn" trains a small network without a backbone. Needs `gradmill[finetune]`.

    Attributes
    ----------
    classes_ : ndarray of shape (n_classes,)
        The sorted class labels.
    leaderboard_ : list of dict
        The score, weight and training time of each candidate. It prints as a table.
    metrics_ : dict of str to float
        The validation metrics, such as "accuracy" and "log_loss".
    history_ : dict of str to list of float
        The "training_loss", "training_accuracy", "validation_loss" and "validation_accuracy" of
        each epoch. Empty if only a head was trained, or if the model was loaded.
    notes_ : list of Diagnostic
        The choices that `fit` made.
    parameters_sha256_ : str
        The SHA-256 of the head's weights.
    """

    _parameter_constraints: ClassVar[dict[str, Any]] = RECIPE_CONSTRAINTS

    def __init__(
        self,
        backbone: str | os.PathLike[str] | None = None,
        *,
        preset: str | None = None,
        random_state: int | np.random.RandomState | None = 1,
        n_jobs: int | None = None,
        cluster: str | BaseClient | None = None,
        verbose: bool | None = None,
        **options: Any,
    ) -> None:
        self.backbone = backbone
        self.preset = preset
        self.random_state = random_state
        self.n_jobs = n_jobs
        self.cluster = cluster
        self.verbose = verbose
        for name, value in options.items():
            setattr(self, name, value)

    def fit(self, X: Any, y: Any = None, *, X_val: Any = None, y_val: Any = None) -> Self:
        """Train the classifier. Unreadable images are skipped with a warning.

        Parameters
        ----------
        X : path-like or sequence of length n_samples
            A directory with a folder per class, or images as for `predict`.
            The class folders may be inside `train`, next to an optional `validation`.
        y : array-like of shape (n_samples,), default=None
            The labels, unless `X` is a directory. Folder names are converted as in `load`.
        X_val : path-like or sequence, default=None
            Validation images for `metrics_`. By default, the metrics are cross-validated;
            fine-tuning and CNNs hold out a part of `X` instead.
        y_val : array-like, default=None
            The labels of `X_val`, unless it is a directory.

        Returns
        -------
        self : object
            The fitted estimator.
        """
        self._validate_params()
        options = _core.TrainOptions()
        if isinstance(X, (str, os.PathLike)):
            X, options.validation_images = _split_directory(Path(X))
        images, labels = _labelled_images(X, y)
        values = option_values(self.get_params(deep=False))
        options.values = values | class_options(labels, self.class_weight)
        if X_val is not None:
            options.validation_images = _labelled_images(X_val, y_val)[0]
        elif y_val is not None:
            raise ValueError("y_val requires X_val")

        with progress_bar(type(self).__name__, self.verbose) as advance:
            if self.cluster is None:
                result = _core.train_images(images, options, thread_count(self.n_jobs), advance)
            else:
                result = _cluster.train_images(self.cluster, images, options, advance)
        self._set_model(result.model, labels)
        self.history_ = result.history
        self.leaderboard_ = Leaderboard(result.leaderboard)
        if self.verbose:
            print(self.leaderboard_, file=sys.stderr)
        self.notes_ = [in_python_terms(note) for note in result.notes]
        warn_all(result.warnings)
        return self

    def score(self, X: Any, y: Any = None, sample_weight: Any = None) -> float:
        """Return the accuracy on labelled images, which are given as for `fit`."""
        self._fitted_model()
        if y is None:
            images, y = _labelled_images(X, None)
            X = [image.path for image in images if image.label]
            # Folder names that look like numbers are still text if the classes are.
            if self.classes_.dtype.kind in "OU":
                y = y.astype(str)
        return float(super().score(X, y, sample_weight))

    def __sklearn_tags__(self) -> Tags:
        tags = super().__sklearn_tags__()
        tags.input_tags.two_d_array = False
        tags.input_tags.three_d_array = True
        tags.input_tags.string = True
        return tags

    def _set_model(self, model: _core.Model, targets: NDArray[Any] | None) -> None:
        super()._set_model(model, targets)
        self.metrics_ = model.metrics
        self.leaderboard_ = Leaderboard(model.leaderboard)
        self.parameters_sha256_ = model.parameters_sha256
        self.history_ = {}
        self.notes_ = []


def _split_directory(root: Path) -> tuple[Path, list[_core.InputItem]]:
    """Return the training directory and the validation images, as `gradmill train` finds them."""
    training = _core.list_image_folders(str(root / "train"))[0] if (root / "train").is_dir() else []
    if len({image.label for image in training if image.label}) < 2:
        return root, []  # "train" may be the name of a class.
    validation = []
    for name in "validation", "valid", "val":
        if (root / name).is_dir():
            validation += _list_images(root / name)
    return root / "train", validation


def _list_images(directory: str | os.PathLike[str]) -> list[_core.InputItem]:
    images, skipped = _core.list_image_folders(os.fspath(directory))
    warn_all(skipped, stacklevel=4)
    return images


def _labelled_images(X: Any, y: Any) -> tuple[list[_core.InputItem], NDArray[Any]]:
    """Return the images and the labels. Images outside of a class folder have no label."""
    if isinstance(X, (str, os.PathLike)) != (y is None):
        raise ValueError("pass a directory with a folder per class, or a list of images and labels")
    if y is None:
        os.stat(X)  # Raises the OSError that Python users expect.
        images = _list_images(X)
        return images, parse_labels([image.label for image in images if image.label])
    images, labels = read_items(X, _core.ModelInput.image), check_labels(y)
    if len(images) != len(labels):
        raise ValueError(f"there are {len(labels)} labels for {len(images)} images")
    for image, label in zip(images, labels.tolist(), strict=True):
        image.label = str(label)
    return images, labels
