"""Checks an ONNX graph and finds its logits and features."""

import math
from collections.abc import Iterator
from typing import Any

import onnx

from gradmill._backbone.images import ImageTransform
from gradmill._backbone.network import TEXT_INPUTS
from gradmill._errors import InvalidInputError, blame_input
from gradmill.importer.configuration import Configuration


def parse(data: bytes) -> onnx.ModelProto:
    """Parse a self-contained ONNX file."""
    with blame_input("not a valid ONNX file"):
        model = onnx.load_model_from_string(data)
    if not model.graph.output:
        raise InvalidInputError("not a valid ONNX file: it has no outputs")
    if any(tensor.data_location == onnx.TensorProto.EXTERNAL for tensor in _tensors(model)):
        raise InvalidInputError(
            "the ONNX file refers to external data, which is refused; save it as a single file"
        )
    return model


def parameter_count(model: onnx.ModelProto) -> int:
    """Return the number of stored weights."""
    return sum(math.prod(tensor.dims) for tensor in model.graph.initializer)


def check_inputs(model: onnx.ModelProto, kind: str) -> None:
    """Check that the graph takes an ``image`` or a ``text``."""
    shapes = _input_shapes(model)
    if kind == "text":
        valid = "input_ids" in shapes and shapes.keys() <= TEXT_INPUTS.keys()
    else:
        valid = len(shapes) == 1 and all(len(s) == 4 and s[1] in (0, 3) for s in shapes.values())
    if not valid:
        raise InvalidInputError(
            f"the ONNX graph has unsupported inputs ({', '.join(shapes)}); expected one image "
            "[batch, 3, height, width], or input_ids with tokenizer.json beside the file"
        )


def default_transform(model: onnx.ModelProto) -> ImageTransform:
    """Return the usual ImageNet preprocessing for the graph's input size."""
    (shape,) = _input_shapes(model).values()
    crop = [side or 224 for side in shape[2:]]
    return ImageTransform(resize=[max(crop) * 256 // 224], crop=crop)


def select_outputs(model: onnx.ModelProto, configuration: Configuration) -> tuple[str, str]:
    """Make the logits and the features outputs, and return their names; empty if there are none.

    The features of a classifier are the input of its last linear layer.
    """
    outputs = [value.name for value in model.graph.output]
    if not configuration.is_classifier:
        per_token = configuration.pooling != "none"
        for name in ("last_hidden_state", "token_embeddings") if per_token else ("pooler_output",):
            if name in outputs:
                return "", name
        raise InvalidInputError(f"the ONNX graph has no embeddings, only {', '.join(outputs)}")

    producers = {name: node for node in model.graph.node for name in node.output}

    def input_of(value: str, *operators: str) -> str:
        node = producers.get(value)
        return node.input[0] if node is not None and node.op_type in operators else ""

    logits = "logits" if "logits" in outputs else outputs[0]
    logits = input_of(logits, "Softmax") or logits
    features = input_of(input_of(logits, "Add") or logits, "Gemm", "MatMul")
    for name in logits, features:
        if name and name not in outputs:
            model.graph.output.add(name=name)
    return logits, features


def _input_shapes(model: onnx.ModelProto) -> dict[str, list[int]]:
    """Return the shape of each input, with 0 for a variable dimension."""
    weights = {tensor.name for tensor in model.graph.initializer}
    return {
        value.name: [dimension.dim_value for dimension in value.type.tensor_type.shape.dim]
        for value in model.graph.input
        if value.name not in weights
    }


def _tensors(message: Any) -> Iterator[onnx.TensorProto]:
    """Yield every tensor, including those in attributes, subgraphs and functions."""
    if isinstance(message, onnx.TensorProto):
        yield message
        return
    for field, value in message.ListFields():
        if field.message_type is not None:
            for child in [value] if hasattr(value, "ListFields") else value:
                yield from _tensors(child)
