"""Builds a backbone from a source, and tests it with the code that workers run."""

import hashlib
import io
from collections import Counter
from dataclasses import asdict
from typing import TYPE_CHECKING

import numpy as np
from PIL import Image

from gradmill._backbone.model_file import FINE_TUNABLE, MAX_GRAPH_BYTES, Backbone, network_digest
from gradmill._backbone.network import Network, pool
from gradmill._errors import InvalidInputError, blame_input
from gradmill._extras import require_extra
from gradmill.importer import dinov2, graph
from gradmill.importer.configuration import Configuration, read_configuration
from gradmill.importer.source import PICKLE_REFUSAL, PICKLE_SUFFIXES, WEIGHTS, Source, open_source

if TYPE_CHECKING:
    from gradmill.importer.conversion import Original

# Relative to the largest output. Rounding stays near 1e-5; a crop off by one pixel exceeds 1e-2.
_TOLERANCE = 1e-3


def assemble(name: str, labels: list[str] | None) -> tuple[Backbone, list[str]]:
    """Return the backbone for a source, and its class names, which `labels` overrides."""
    with blame_input(f"cannot import {name}"):
        source = open_source(name)
        configuration = read_configuration(source)
        example, *probes = _sample_items(configuration.input)
        labels = labels or configuration.labels
        if ready := _ready_files(source, configuration) or _built_files(source, configuration):
            backbone = _describe(source, configuration, *ready)
            network = Network(backbone)
        else:
            _check_convertible(source, configuration)
            print(f"converting {source.name} to ONNX")
            from gradmill.importer import conversion

            original = conversion.load(source, configuration)
            exported = conversion.export(original, configuration, example)
            backbone = _describe(source, configuration, exported, original.tokenizer)
            network = Network(backbone)
            difference = max(_verify(network, original, configuration, item) for item in probes)
            print(f"verified against PyTorch: largest relative difference {difference:.1e}")
            labels = labels or original.labels

        sizes = _output_sizes(network, example)
        if sizes != _output_sizes(network, probes[0]):
            raise source.refusal("the size of its output depends on the input")
        backbone.description.update(sizes)
        if configuration.is_timm and configuration.architecture in FINE_TUNABLE:
            backbone.weights = _original_weights(source)
            backbone.description["weights_sha256"] = hashlib.sha256(backbone.weights).hexdigest()
        return backbone, _class_names(source, labels, sizes["classes"])


def _ready_files(source: Source, configuration: Configuration) -> tuple[bytes, bytes] | None:
    """Return the source's own ONNX graph and tokenizer, if they can be used."""
    path = source.chosen_graph or source.find("model.onnx")
    tokenizer = source.find("tokenizer.json")
    if path is None:
        return None
    # The export of a masked language model predicts tokens instead of returning embeddings.
    architectures = str(source.config("config.json").get("architectures"))
    predicts_tokens = "ForMaskedLM" in architectures and not source.find("modules.json")
    lacks_tokenizer = configuration.input == "text" and not tokenizer
    convertible = WEIGHTS in source.files and not source.chosen_graph
    if convertible and (predicts_tokens or lacks_tokenizer):
        return None
    if lacks_tokenizer:
        raise source.refusal("a text model in ONNX format needs tokenizer.json")
    _check_size(source, path)
    return source.fetch(path).read_bytes(), source.fetch(
        tokenizer
    ).read_bytes() if tokenizer else b""


def _built_files(source: Source, configuration: Configuration) -> tuple[bytes, bytes] | None:
    """Return a graph and an empty tokenizer, if gradmill implements the architecture itself."""
    if WEIGHTS not in source.files or not dinov2.is_supported(source.config("config.json")):
        return None
    _check_size(source, WEIGHTS)
    return dinov2.build(source, *configuration.preprocessing["crop"]), b""


def _original_weights(source: Source) -> bytes:
    """Return a timm model's safetensors file, or no bytes if workers cannot rebuild its network."""
    config = source.config("config.json")
    is_default = config.get("global_pool", "avg") == "avg" and not config.get("model_args")
    if not is_default or source.chosen_graph or WEIGHTS not in source.files:
        return b""
    _check_size(source, WEIGHTS)
    return source.fetch(WEIGHTS).read_bytes()


def _check_convertible(source: Source, configuration: Configuration) -> None:
    if WEIGHTS not in source.files:
        if any(name.endswith(PICKLE_SUFFIXES) for name in source.files):
            raise source.refusal(PICKLE_REFUSAL)
        raise source.refusal("it has neither model.onnx nor model.safetensors")
    if "config.json" not in source.files:
        raise source.refusal("it has no config.json")
    extra = "finetune" if configuration.is_timm else "convert"
    require_extra(extra, f"{source.name} has no ONNX file, and converting it")
    _check_size(source, WEIGHTS)


def _check_size(source: Source, name: str) -> None:
    if source.fetch(name).stat().st_size > MAX_GRAPH_BYTES:
        raise source.refusal(f"{name} exceeds the limit of {MAX_GRAPH_BYTES >> 30} GiB")


def _describe(
    source: Source, configuration: Configuration, onnx_file: bytes, tokenizer: bytes
) -> Backbone:
    model = graph.parse(onnx_file)
    graph.check_inputs(model, configuration.input)
    logits, features = graph.select_outputs(model, configuration)
    if not configuration.preprocessing:
        print("warning: there is no preprocessor_config.json; assuming ImageNet preprocessing")
    preprocessing = {
        **(configuration.preprocessing or asdict(graph.default_transform(model))),
        "logits_output": logits,
        "features_output": features,
        "pooling": configuration.pooling,
        "normalize": configuration.normalize,
    }
    serialized = model.SerializeToString()
    description = {
        "input": configuration.input,
        "source": source.name,
        "revision": source.revision,
        "architecture": configuration.architecture,
        "parameters": graph.parameter_count(model),
        "sha256": network_digest(serialized, tokenizer, preprocessing),
        "preprocessing": preprocessing,
    }
    return Backbone(description, serialized, tokenizer)


def _sample_items(kind: str) -> list[bytes]:
    """Return an example to export with, and two items of other sizes to verify with."""
    if kind == "text":
        texts = "This is an example.", "Naïve café-goers PAID $4.50!", "Too long to fit. " * 120
        return [text.encode() for text in texts]
    items = []
    random = np.random.default_rng(0)
    for size in (256, 256), (403, 300), (211, 317):
        output = io.BytesIO()
        Image.fromarray(random.integers(0, 256, (24, 24, 3), np.uint8)).resize(size).save(
            output, "BMP"
        )
        items.append(output.getvalue())
    return items


def _verify(
    network: Network, original: Original, configuration: Configuration, item: bytes
) -> float:
    """Compare both implementations, including preprocessing, and return the relative difference."""
    expected = pool(original.run(item), configuration.pooling, configuration.normalize)
    actual, _ = network.logits(item) if configuration.is_classifier else network.embed(item)
    difference = float(np.abs(actual - expected).max() / np.abs(expected).max())
    if not difference <= _TOLERANCE:
        raise InvalidInputError(
            f"the converted model differs from the original by {difference:.2%}, "
            "so its architecture or preprocessing is not supported"
        )
    return difference


def _output_sizes(network: Network, item: bytes) -> dict[str, int]:
    settings = network.description["preprocessing"]
    return {
        "classes": len(network.logits(item).values) if settings["logits_output"] else 0,
        "features": len(network.embed(item).values) if settings["features_output"] else 0,
    }


def _class_names(source: Source, labels: list[str], classes: int) -> list[str]:
    """Return one unique name per class. ImageNet, for example, has two classes named crane."""
    if classes == 1:
        raise source.refusal("it has a single output; a classifier needs at least two classes")
    if labels and len(labels) != classes:
        raise source.refusal(f"there are {len(labels)} labels for {classes} classes")
    names = [str(label).strip() for label in labels or range(classes)]
    counts = Counter(names)
    return [name if counts[name] == 1 else f"{name} ({i})" for i, name in enumerate(names)]
