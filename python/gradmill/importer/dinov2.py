"""Builds the ONNX graph of DINOv2, the default image backbone, without PyTorch.

Its publisher provides only safetensors weights. The graph follows `Dinov2Model` of transformers,
with which test_real_models.py compares it.
"""

from typing import Any

import numpy as np
from numpy.typing import ArrayLike, NDArray
from onnx import NodeProto, TensorProto, helper, numpy_helper
from safetensors.numpy import load_file

from gradmill._errors import blame_input
from gradmill.importer.source import WEIGHTS, Source

# The publisher's settings that the graph implements. PyTorch converts models with other values.
_FIXED_SETTINGS = {
    "architectures": ["Dinov2Model"],
    "hidden_act": "gelu",
    "num_channels": 3,
    "qkv_bias": True,
    "use_swiglu_ffn": False,
}
_SIZES = {
    "hidden_size",
    "image_size",
    "layer_norm_eps",
    "mlp_ratio",
    "num_attention_heads",
    "num_hidden_layers",
    "patch_size",
}
_TRAINING_ONLY = {"embeddings.mask_token"}
_OPSET, _IR_VERSION = 20, 9


def is_supported(config: dict[str, Any]) -> bool:
    """Return whether `build` implements the model that a config.json describes."""
    precision = config.get("dtype") or config.get("torch_dtype") or "float32"
    return (
        precision == "float32"
        and all(config.get(name) == value for name, value in _FIXED_SETTINGS.items())
        and all(isinstance(config.get(name), int | float) for name in _SIZES)
    )


def build(source: Source, height: int, width: int) -> bytes:
    """Return an ONNX graph from an image [1, 3, height, width] to its class token [1, 1, features].

    Raises `InvalidInputError` if the names, shapes or types of the weights do not match the
    source's config.json.
    """
    config = source.config("config.json")
    graph = _Graph(source, config)
    tokens = _embeddings(graph, config, height, width)
    layers = config["num_hidden_layers"]
    for index in range(layers):
        tokens = _layer(graph, config, f"encoder.layer.{index}", tokens, index == layers - 1)
    graph.layer_norm("layernorm", tokens)
    return graph.serialize([1, 3, height, width], [1, 1, config["hidden_size"]])


def _embeddings(graph: _Graph, config: dict[str, Any], height: int, width: int) -> str:
    """Add the class token and one token per patch, with their positions: [1, tokens, features]."""
    features, patch = config["hidden_size"], config["patch_size"]
    side = config["image_size"] // patch

    name = "embeddings.patch_embeddings.projection"
    kernel = graph.constant(graph.weight(f"{name}.weight", features, 3, patch, patch))
    bias = graph.constant(graph.weight(f"{name}.bias", features))
    patches = graph.node("Conv", "pixel_values", kernel, bias, strides=[patch, patch])

    # The positions were learned for another image size. ONNX Runtime resizes them once, when it
    # loads the graph; its cubic mode has the same defaults as PyTorch's bicubic interpolation.
    positions = graph.weight("embeddings.position_embeddings", 1, 1 + side * side, features)
    learned = graph.constant(positions[0, 1:].T.reshape(1, features, side, side))
    size = graph.constant([1, features, height // patch, width // patch])
    resized = graph.node("Resize", learned, "", "", size, mode="cubic")

    class_token = graph.weight("embeddings.cls_token", 1, 1, features) + positions[:, :1]
    patches = graph.reshape(graph.node("Add", patches, resized), 1, features, -1)
    patch_tokens = graph.node("Transpose", patches, perm=[0, 2, 1])
    return graph.node("Concat", graph.constant(class_token), patch_tokens, axis=1)


def _layer(graph: _Graph, config: dict[str, Any], name: str, tokens: str, is_last: bool) -> str:
    """Add a transformer layer. The last layer computes only the class token."""
    features, heads = config["hidden_size"], config["num_attention_heads"]
    hidden = int(features * config["mlp_ratio"])

    def project(role: str, x: str, order: list[int]) -> str:
        x = graph.linear(f"{name}.attention.attention.{role}", x, features, features)
        return graph.node(
            "Transpose", graph.reshape(x, 1, -1, heads, features // heads), perm=order
        )

    def add_scaled(residual: str, x: str, scale: str) -> str:
        factors = graph.constant(graph.weight(f"{name}.{scale}.lambda1", features))
        return graph.node("Add", residual, graph.node("Mul", x, factors))

    context = queries = graph.layer_norm(f"{name}.norm1", tokens)
    if is_last:
        first = graph.constant([0])
        tokens, queries = (graph.node("Gather", x, first, axis=1) for x in (tokens, queries))
    scores = graph.node(
        "MatMul", project("query", queries, [0, 2, 1, 3]), project("key", context, [0, 2, 3, 1])
    )
    scores = graph.node("Mul", scores, graph.constant(np.float32((features // heads) ** -0.5)))
    x = graph.node("MatMul", graph.node("Softmax", scores), project("value", context, [0, 2, 1, 3]))
    x = graph.reshape(graph.node("Transpose", x, perm=[0, 2, 1, 3]), 1, -1, features)
    x = graph.linear(f"{name}.attention.output.dense", x, features, features)
    tokens = add_scaled(tokens, x, "layer_scale1")

    x = graph.linear(f"{name}.mlp.fc1", graph.layer_norm(f"{name}.norm2", tokens), features, hidden)
    x = graph.linear(f"{name}.mlp.fc2", graph.node("Gelu", x), hidden, features)
    return add_scaled(tokens, x, "layer_scale2")


class _Graph:
    """Collects ONNX nodes, and checks each weight that they use. Values are passed by name."""

    def __init__(self, source: Source, config: dict[str, Any]) -> None:
        self._source = source
        self._config = config
        self._nodes: list[NodeProto] = []
        self._constants: list[TensorProto] = []
        path = source.fetch(WEIGHTS)
        with blame_input(f"cannot read {WEIGHTS} of {source.name}"):
            self._unused: dict[str, NDArray[Any]] = load_file(path)

    def weight(self, name: str, *shape: int) -> NDArray[np.float32]:
        """Take a float32 tensor of the given shape from the checkpoint."""
        if name not in self._unused:
            raise self._mismatch(f"{name} is missing")
        tensor = self._unused.pop(name)
        if tensor.dtype != np.float32 or tensor.shape != shape:
            found = f"{tensor.dtype} {list(tensor.shape)}"
            raise self._mismatch(f"{name} is {found} instead of float32 {list(shape)}")
        return tensor

    def constant(self, values: ArrayLike) -> str:
        name = f"constant{len(self._constants)}"
        self._constants.append(numpy_helper.from_array(np.asarray(values), name))
        return name

    def node(self, operator: str, *inputs: str, **attributes: Any) -> str:
        name = f"{operator}{len(self._nodes)}"
        self._nodes.append(helper.make_node(operator, inputs, [name], **attributes))
        return name

    def reshape(self, x: str, *shape: int) -> str:
        return self.node("Reshape", x, self.constant(shape))

    def linear(self, name: str, x: str, inputs: int, outputs: int) -> str:
        x = self.node("MatMul", x, self.constant(self.weight(f"{name}.weight", outputs, inputs).T))
        return self.node("Add", x, self.constant(self.weight(f"{name}.bias", outputs)))

    def layer_norm(self, name: str, x: str) -> str:
        features, epsilon = self._config["hidden_size"], self._config["layer_norm_eps"]
        scale = self.constant(self.weight(f"{name}.weight", features))
        bias = self.constant(self.weight(f"{name}.bias", features))
        return self.node("LayerNormalization", x, scale, bias, epsilon=epsilon)

    def serialize(self, input_shape: list[int], output_shape: list[int]) -> bytes:
        """Return the ONNX file, whose output is the result of the last node."""
        if unused := self._unused.keys() - _TRAINING_ONLY:
            raise self._mismatch(f"{min(unused)} is not part of the model")
        self._nodes[-1].output[0] = output = "last_hidden_state"
        graph = helper.make_graph(
            self._nodes,
            "dinov2",
            [helper.make_tensor_value_info("pixel_values", TensorProto.FLOAT, input_shape)],
            [helper.make_tensor_value_info(output, TensorProto.FLOAT, output_shape)],
            self._constants,
        )
        opsets = [helper.make_opsetid("", _OPSET)]
        model = helper.make_model(graph, ir_version=_IR_VERSION, opset_imports=opsets)
        return bytes(model.SerializeToString())

    def _mismatch(self, detail: str) -> Exception:
        return self._source.refusal(f"{WEIGHTS} does not match config.json: {detail}")
