"""Runs a backbone with ONNX Runtime.

The network runs on one thread, and the result for an item never depends on other items.
"""

import functools
import os
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import numpy as np
import onnxruntime
import tokenizers
from numpy.typing import NDArray

from gradmill._backbone.batching import TextBatcher, group_by_length
from gradmill._backbone.images import ImageTransform
from gradmill._backbone.model_file import Backbone
from gradmill._errors import InvalidInputError, blame_input

Vector = NDArray[np.float32]
Encoded = tuple[dict[str, NDArray[Any]], str]  # The inputs of a graph, and a warning.
Encoder = Callable[[bytes, bool], Encoded]

# The field of the tokenizer's result that feeds each input of a graph.
TEXT_INPUTS = {"input_ids": "ids", "attention_mask": "attention_mask", "token_type_ids": "type_ids"}
# The tokenizer splits a whole text before truncating it, so very long texts are cut first.
_MAX_CHARACTERS_PER_TOKEN = 100
_LOG_FATAL_ONLY = 4


class Output(NamedTuple):
    """The result for an item."""

    values: Vector
    warning: str
    """How the item was changed: ``truncated``, ``rescaled`` or empty."""


class Network:
    """A loaded backbone. An item is the content of an image file, or text in UTF-8.

    All methods raise `InvalidInputError` for a bad model or item.
    """

    def __init__(self, backbone: Backbone) -> None:
        self.description = backbone.description
        with blame_input("invalid ONNX graph or preprocessing settings"):
            self._settings = self.description["preprocessing"]
            self._session = _create_session(backbone.graph)
            self._batcher = TextBatcher(self._session, backbone.graph, self.description)
            inputs = [value.name for value in self._session.get_inputs()]
            if self.description["input"] == "image":
                self._encode = _image_encoder(self._settings, inputs[0])
            else:
                self._encode = _text_encoder(backbone.tokenizer, self._settings, inputs)

    def logits(self, item: bytes) -> Output:
        """Return the unnormalised log-probability of each class."""
        return self._logits([item])[0]

    def classify(self, item: bytes) -> Output:
        """Return the probability of each class."""
        return self.classify_batch([item])[0]

    def embed(self, item: bytes, whole: bool = False) -> Output:
        """Return the item's features. With `whole`, an image is not cropped."""
        return self.embed_batch([item], whole)[0]

    def group(self, texts: Sequence[bytes]) -> NDArray[np.uint32]:
        """Return a batch number for each text. A text with an error or a warning stays alone."""
        return group_by_length([self._batchable_tokens(text) for text in texts])

    def classify_batch(self, items: Sequence[bytes]) -> list[Output]:
        """Classify one item, or a batch that `group` has formed."""
        return [Output(_softmax(values), warning) for values, warning in self._logits(items)]

    def embed_batch(self, items: Sequence[bytes], whole: bool = False) -> list[Output]:
        """Embed one item, or a batch that `group` has formed."""
        if not self._settings["features_output"]:
            raise InvalidInputError("the model's graph does not expose features")
        return [
            Output(pool(values, self._settings["pooling"], self._settings["normalize"]), warning)
            for values, warning in self._run(self._settings["features_output"], items, whole)
        ]

    def _batchable_tokens(self, text: bytes) -> int:
        if not self._batcher.is_enabled:
            return 0
        try:
            inputs, warning = self._encode(text, False)
        except Exception:  # The text reports its error when it runs.
            return 0
        return 0 if warning else inputs["input_ids"].size

    def _logits(self, items: Sequence[bytes]) -> list[Output]:
        if not self._settings["logits_output"]:
            raise InvalidInputError("the model has no classes; use it to embed, or as a backbone")
        outputs = self._run(self._settings["logits_output"], items)
        return [Output(values.ravel(), warning) for values, warning in outputs]

    def _run(self, output: str, items: Sequence[bytes], whole: bool = False) -> list[Output]:
        with blame_input("the network failed"):
            inputs, warnings = zip(*(self._encode(item, whole) for item in items), strict=True)
            if len(items) == 1:
                rows = self._session.run([output], inputs[0])[0][:1]
            else:
                rows = self._batcher.run(output, inputs)
            values = np.asarray(rows, np.float32)
            if not np.isfinite(values).all():
                raise InvalidInputError("the network's output is not finite", "not_finite")
            return [Output(*pair) for pair in zip(values, warnings, strict=True)]


def _softmax(values: Vector) -> Vector:
    logits = values.astype(np.float64)
    weights = np.exp(logits - logits.max())
    return np.asarray(weights / weights.sum(), np.float32)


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

    def encode(item: bytes, whole: bool) -> Encoded:
        pixels, warning = (transform.whole() if whole else transform)(item)
        return {input_name: pixels}, warning

    return encode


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


def _text_encoder(definition: bytes, settings: dict[str, Any], inputs: list[str]) -> Encoder:
    max_tokens, prompt = settings["max_tokens"], settings.get("prompt", "")
    tokenizer = _load_tokenizer(definition, max_tokens)
    # tokenizers 1.0 does not report truncation, so a higher limit has to reveal it.
    longer = functools.cache(lambda: _load_tokenizer(definition, max_tokens + 1))

    def encode(item: bytes, _whole: bool) -> Encoded:
        with blame_input("the text is not valid UTF-8"):
            text = prompt + item.decode()
        start = text[: max_tokens * _MAX_CHARACTERS_PER_TOKEN]
        tokens = tokenizer.encode(start)
        is_truncated = len(start) < len(text) or (
            len(tokens) == max_tokens and len(longer().encode(start)) > max_tokens
        )
        arrays = {name: np.array([getattr(tokens, TEXT_INPUTS[name])], np.int64) for name in inputs}
        return arrays, "truncated" if is_truncated else ""

    return encode
