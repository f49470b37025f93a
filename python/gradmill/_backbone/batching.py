"""Runs texts of equal token length together, where that is bit-identical to running them alone.

A run reads all weights from memory, which is about half the time for a short text. Equal lengths
need no padding, but ONNX Runtime chooses its kernels by the CPU and by the tensors' shapes. Each
process therefore probes each shape before it relies on it.
"""

from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

Inputs = dict[str, NDArray[Any]]  # For a text, each input of the graph has the shape [1, tokens].

_MAX_BATCH_TOKENS = 128  # Larger batches are hardly faster, and take longer to probe.
_TEXTS_BEFORE_PROBE = 8  # A rare shape would not repay its probe.
_CONCLUSIVE_VALUES = 32  # Fewer values, such as two logits, can agree by chance.
# A probe proves nothing if the values in a batch determine a quantisation scale, or how many tokens
# reach an expert. The prefix of "MoE" is the protobuf encoding of a node's operator field.
_VALUE_DEPENDENT_OPERATORS = b"DynamicQuantize", b"QuantizeLinear", b"NonZero", b"\x22\x03MoE"


class TextBatcher:
    """Groups and runs the texts of one ONNX Runtime session. A failed probe ends all batching."""

    def __init__(self, session: Any, graph: bytes, description: dict[str, Any]) -> None:
        self._session = session
        self._features = description["preprocessing"]["features_output"]
        self.is_enabled = (
            description["input"] == "text"
            and bool(self._features)
            and all(x.shape and not isinstance(x.shape[0], int) for x in session.get_inputs())
            and not any(name in graph for name in _VALUE_DEPENDENT_OPERATORS)
        )
        self._texts_by_shape: Counter[tuple[str, int, int]] = Counter()
        self._probed_shapes: set[tuple[str, int, int]] = set()
        # The layers after pooling see the same shape for all lengths, so their evidence adds up.
        self._agreed_values: defaultdict[tuple[str, int], set[float]] = defaultdict(set)

    def run(self, output: str, texts: Sequence[Inputs]) -> list[NDArray[Any]]:
        """Return `output` for each of `texts`, which have equal lengths."""
        shape = output, len(texts), texts[0]["input_ids"].size
        self._texts_by_shape[shape] += len(texts)
        agreed = self._agreed_values[output, len(texts)]
        if self.is_enabled and shape in self._probed_shapes and len(agreed) >= _CONCLUSIVE_VALUES:
            return list(self._run_together([output], texts)[0])
        is_varied = any((text["input_ids"] != texts[0]["input_ids"]).any() for text in texts)
        if self.is_enabled and is_varied and self._texts_by_shape[shape] >= _TEXTS_BEFORE_PROBE:
            rows = self._probe(output, texts)
            self.is_enabled = bool(rows)
            if rows:
                self._probed_shapes.add(shape)
                agreed.update(rows[0].ravel()[:_CONCLUSIVE_VALUES].tolist())
                if len(agreed) >= _CONCLUSIVE_VALUES:
                    return rows
        return [self._session.run([output], text)[0][0] for text in texts]

    def _probe(self, output: str, texts: Sequence[Inputs]) -> list[NDArray[Any]]:
        """Return the batch's rows, or none if a text's position or neighbours affect its result."""
        outputs = list(dict.fromkeys([output, self._features]))
        alone = self._session.run(outputs, texts[0])
        try:
            repeated = self._run_together(outputs, [texts[0]] * len(texts))
            mixed = self._run_together(outputs, texts)
        except Exception:  # The graph only declares a variable batch size.
            return []
        agrees = all(
            copies.tobytes() == one.tobytes() * len(texts) and batch[0].tobytes() == one.tobytes()
            for one, copies, batch in zip(alone, repeated, mixed, strict=True)
        )
        return list(mixed[0]) if agrees else []

    def _run_together(self, outputs: list[str], texts: Sequence[Inputs]) -> Any:
        inputs = {name: np.concatenate([text[name] for text in texts]) for name in texts[0]}
        return self._session.run(outputs, inputs)


def group_by_length(lengths: Sequence[int]) -> NDArray[np.uint32]:
    """Return a batch number for each token count. A text with the count 0 stays alone.

    Batch sizes are powers of two, which leaves few shapes to probe.
    """
    batches = np.arange(len(lengths), dtype=np.uint32)
    for length in set(lengths) - {0}:
        rest = np.flatnonzero(np.equal(lengths, length))
        while (limit := min(len(rest), _MAX_BATCH_TOKENS // length)) > 1:
            batch, rest = np.split(rest, [1 << (limit.bit_length() - 1)])
            batches[batch] = batch[0]
    return batches
