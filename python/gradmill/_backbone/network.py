"""Runs a backbone with ONNX Runtime.

Items run one at a time on one thread, so that a result does not depend on the rest of a batch.
"""

import os
from collections.abc import Callable
from typing import Any

import numpy as np
import onnxruntime
import tokenizers
from numpy.typing import NDArray

from gradmill._backbone.images import ImageTransform
from gradmill._backbone.model_file import Backbone
from gradmill._errors import InvalidInputError, blame_input

Vector = NDArray[np.float32]
Encoder = Callable[[bytes], dict[str, NDArray[Any]]]

# The field of the tokenizer's result that feeds each input of a graph.
TEXT_INPUTS = {"input_ids": "ids", "attention_mask": "attention_mask", "token_type_ids": "type_ids"}
# The tokenizer splits a whole text before truncating it, so very long texts are cut first.
_MAX_CHARACTERS_PER_TOKEN = 100
_LOG_FATAL_ONLY = 4


class Network:
    """A loaded backbone. An item is the content of an image file, or text in UTF-8.

    All methods raise `InvalidInputError` for a bad model or item.
    """

    def __init__(self, backbone: Backbone) -> None:
        self.description = backbone.description
        with blame_input("invalid ONNX graph or preprocessing settings"):
            self._settings = self.description["preprocessing"]
            self._session = _create_session(backbone.graph)
            inputs = [value.name for value in self._session.get_inputs()]
            if self.description["input"] == "image":
                self._encode = _image_encoder(self._settings, inputs[0])
            else:
                self._encode = _text_encoder(
                    backbone.tokenizer, self._settings["max_tokens"], inputs
                )

    def logits(self, item: bytes) -> Vector:
        """Return the unnormalised log-probability of each class."""
        if not self._settings["logits_output"]:
            raise InvalidInputError("the model has no classes; use it to embed, or as a backbone")
        return self._run(self._settings["logits_output"], item).ravel()

    def classify(self, item: bytes) -> Vector:
        """Return the probability of each class."""
        logits = self.logits(item).astype(np.float64)
        weights = np.exp(logits - logits.max())
        return np.asarray(weights / weights.sum(), np.float32)

    def embed(self, item: bytes) -> Vector:
        """Return the item's features."""
        if not self._settings["features_output"]:
            raise InvalidInputError("the model's graph does not expose features")
        output = self._run(self._settings["features_output"], item)
        return pool(output, self._settings["pooling"], self._settings["normalize"])

    def _run(self, output: str, item: bytes) -> Vector:
        with blame_input("the network failed"):
            values = np.asarray(self._session.run([output], self._encode(item))[0][0], np.float32)
        if not np.isfinite(values).all():
            raise InvalidInputError("the network's output is not finite", "not_finite")
        return values


def pool(output: Vector, pooling: str, normalize: bool) -> Vector:
    """Reduce one item's output to a vector, optionally of length 1.

    `pooling` is ``first`` or ``mean`` for the shape [tokens, features], otherwise ``none``.
    """
    values = output.astype(np.float64)
    if pooling != "none":
        values = values[0] if pooling == "first" else values.mean(axis=0)
    if normalize:
        values /= max(np.sqrt(np.square(values).sum()), 1e-12)
    return values.astype(np.float32).ravel()


def _create_session(graph: bytes) -> Any:
    onnxruntime.set_default_logger_severity(_LOG_FATAL_ONLY)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = options.inter_op_num_threads = 1
    options.add_session_config_entry("session.load_model_format", "ONNX")
    # A model file need not come from the importer, which refuses references to other files.
    options.add_session_config_entry(
        "session.model_external_initializers_file_folder_path", os.devnull
    )
    session = onnxruntime.InferenceSession(
        graph, options, ["CPUExecutionProvider"], enable_fallback=False
    )
    session._model_bytes = None  # This copy of the weights serves only to change providers.
    return session


def _image_encoder(settings: dict[str, Any], input_name: str) -> Encoder:
    transform = ImageTransform(
        **{key: settings[key] for key in ImageTransform.__dataclass_fields__}
    )
    return lambda item: {input_name: transform(item)}


def _load_tokenizer(definition: bytes, max_tokens: int) -> Any:
    """Return a tokenizer that truncates to `max_tokens` and does not pad."""
    tokenizer: Any = tokenizers.Tokenizer.from_str(definition.decode())
    # transformers, and therefore the convert extra, still requires the interface before 1.0.
    if tokenizers.__version__.startswith("0."):
        tokenizer.no_padding()
        tokenizer.enable_truncation(max_tokens)
        return tokenizer
    tokenizers.set_max_threads(1)
    tokenizer.padding = None
    tokenizer.truncation = tokenizers.Truncation(max_tokens)
    return tokenizer.compile()


def _text_encoder(definition: bytes, max_tokens: int, inputs: list[str]) -> Encoder:
    tokenizer = _load_tokenizer(definition, max_tokens)

    def encode(item: bytes) -> dict[str, NDArray[Any]]:
        with blame_input("the text is not valid UTF-8"):
            text = item.decode()
        tokens = tokenizer.encode(text[: max_tokens * _MAX_CHARACTERS_PER_TOKEN])
        return {name: np.array([getattr(tokens, TEXT_INPUTS[name])], np.int64) for name in inputs}

    return encode
