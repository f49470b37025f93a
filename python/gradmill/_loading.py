"""Creates the Python object that suits a model."""

import os

from gradmill import _core
from gradmill._auto import AutoClassifier, AutoRegressor
from gradmill._image_classifier import ImageClassifier
from gradmill._item_model import PretrainedModel

LoadedModel = AutoClassifier | AutoRegressor | ImageClassifier | PretrainedModel


def load(path: str | os.PathLike[str]) -> LoadedModel:
    """Load a model file from `save` or from the `gradmill` command.

    Unlike unpickling, loading executes no code from the file.

    Parameters
    ----------
    path : str or path-like
        A safetensors model file.

    Returns
    -------
    AutoClassifier, AutoRegressor, ImageClassifier or PretrainedModel
        A fitted estimator with default parameters. The file stores labels as text; they are
        converted to integers or Booleans if all of them have that form.

    Raises
    ------
    FileNotFoundError
        If the file does not exist.
    ValueError
        If the file is not a valid model.
    """
    if "://" not in os.fspath(path):
        os.stat(path)  # Raises the OSError that Python users expect.
    return from_model(_core.Model.load(os.fspath(path)))


def import_model(source: str | os.PathLike[str]) -> PretrainedModel:
    """Import a pretrained network with its preprocessing and labels.

    This needs the extra `gradmill[pretrained]`. A source without an ONNX file, other than DINOv2,
    also needs `gradmill[finetune]` (timm) or `gradmill[convert]` (others). Downloads are cached.

    Parameters
    ----------
    source : str or path-like
        A short name such as "resnet18", "hf:OWNER/NAME" or "hf:OWNER/NAME@REVISION" on the
        Hugging Face hub, a directory or an `.onnx` file.

    Returns
    -------
    PretrainedModel
        A model for images or texts.
    """
    return PretrainedModel(_core.Model.import_pretrained(os.fspath(source)))


def from_model(model: _core.Model) -> LoadedModel:
    """Wrap a model, in a fitted estimator if gradmill trained it."""
    if not model.has_trained_weights:
        return PretrainedModel(model)
    estimator: AutoClassifier | AutoRegressor | ImageClassifier
    if model.input == _core.ModelInput.image:
        estimator = _image_classifier(model.backbone)
    else:
        estimator = AutoClassifier() if model.labels or model.target_labels else AutoRegressor()
        estimator.backbone = model.backbone or None
    estimator._set_model(model, None)
    return estimator


def _image_classifier(source: str) -> ImageClassifier:
    """Return an estimator that trains the kind of network that a model file names as its source."""
    if source == "cnn":
        return ImageClassifier(architecture="cnn")
    original = source.removeprefix("fine-tuned ")
    return ImageClassifier(original or None, fine_tune=True if original != source else None)
