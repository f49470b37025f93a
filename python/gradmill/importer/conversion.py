"""Loads a model with its own library, runs it, and exports it to ONNX. Needs PyTorch."""

import io
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import torch
from PIL import Image

from gradmill._backbone.network import Vector
from gradmill._backbone.torch_export import export_graph
from gradmill.importer.configuration import CONFIG_FILES, TOKENIZER_FILES, Configuration
from gradmill.importer.source import WEIGHTS, Source

_STAGED_FILES = (
    WEIGHTS,
    *CONFIG_FILES,
    *TOKENIZER_FILES,
    "added_tokens.json",
    "special_tokens_map.json",
)


@dataclass(frozen=True)
class Original:
    """A PyTorch model with the preprocessing of its own library."""

    module: torch.nn.Module
    preprocess: Callable[[bytes], dict[str, torch.Tensor]]
    """Returns the keyword arguments of `module` for an item."""
    tokenizer: bytes = b""
    labels: list[str] = field(default_factory=list)
    """The class names that only the library knows."""

    def run(self, item: bytes) -> Vector:
        """Return the logits of a classifier, or the output of an encoder before pooling."""
        with torch.no_grad():
            output: Vector = self.module(**self.preprocess(item))[0].numpy()
        return output


class _SingleOutput(torch.nn.Module):
    """Selects one output of a transformers model."""

    def __init__(self, model: torch.nn.Module, output: str) -> None:
        super().__init__()
        self.model = model
        self.output = output

    def forward(self, x: torch.Tensor, **others: torch.Tensor) -> Any:
        return self.model(x, **others)[self.output]


def load(source: Source, configuration: Configuration) -> Original:
    """Load the model from its safetensors file."""
    if configuration.is_timm:
        return _load_timm(source)
    # The library sees only these files, so it cannot fall back to pickled weights or to code.
    with tempfile.TemporaryDirectory() as directory:
        for name in source.files.intersection(_STAGED_FILES):
            Path(directory, name).symlink_to(source.fetch(name))
        return _load_transformers(source, configuration, directory)


def export(original: Original, configuration: Configuration, example: bytes) -> bytes:
    """Return an ONNX graph for one item. A single text needs neither padding nor a mask."""
    is_text = configuration.input == "text"
    return export_graph(
        original.module,
        original.preprocess(example)["x"],
        "input_ids" if is_text else "pixel_values",
        _output_name(configuration),
        variable_axis=1 if is_text else None,
    )


def _output_name(configuration: Configuration) -> str:
    if configuration.is_classifier:
        return "logits"
    return "pooler_output" if configuration.pooling == "none" else "last_hidden_state"


def _check_complete(source: Source, missing: list[str]) -> None:
    """Refuse a model that the library has completed with random weights."""
    if missing:
        raise source.refusal(f"{WEIGHTS} lacks {len(missing)} tensors, such as {min(missing)}")


def _load_timm(source: Source) -> Original:
    import timm
    from safetensors.torch import load_file

    config = source.config("config.json")
    # Both settings could make timm load other files.
    if config["architecture"] not in timm.list_models() or config.get("model_args"):
        raise source.refusal("only the built-in architectures of timm are supported")
    options = {key: config[key] for key in ("num_classes", "global_pool") if key in config}
    model = timm.create_model(config["architecture"], **options).eval()
    loaded = model.load_state_dict(load_file(source.fetch(WEIGHTS)), strict=False)
    _check_complete(source, loaded.missing_keys)

    settings = timm.data.resolve_data_config(pretrained_cfg=config["pretrained_cfg"])
    transform = timm.data.create_transform(**settings)
    labels = []
    if subset := timm.data.infer_imagenet_subset(config):
        labels = timm.data.ImageNetInfo(subset).label_descriptions()
    return Original(model, lambda item: {"x": transform(_open(item))[None]}, labels=labels)


def _load_transformers(source: Source, configuration: Configuration, directory: str) -> Original:
    import transformers

    transformers.logging.set_verbosity_error()
    transformers.logging.disable_progress_bar()
    safely = {"trust_remote_code": False, "local_files_only": True}
    if not configuration.is_classifier:
        loader = transformers.AutoModel
    elif configuration.input == "text":
        loader = transformers.AutoModelForSequenceClassification
    else:
        loader = transformers.AutoModelForImageClassification
    model, report = loader.from_pretrained(
        directory,
        use_safetensors=True,
        dtype=torch.float32,
        attn_implementation="eager",
        output_loading_info=True,
        **safely,
    )
    output = _output_name(configuration)
    unused = ("pooler.",) if output == "last_hidden_state" else ()
    _check_complete(source, [key for key in report["missing_keys"] if not key.startswith(unused)])
    module = _SingleOutput(model, output).eval()

    if configuration.input == "image":
        processor = transformers.AutoImageProcessor.from_pretrained(
            directory, backend="pil", **safely
        )
        return Original(
            module, lambda item: {"x": processor(_open(item), return_tensors="pt").pixel_values}
        )

    tokenizer = transformers.AutoTokenizer.from_pretrained(directory, **safely)
    limit = configuration.preprocessing["max_tokens"]

    def tokenize(item: bytes) -> dict[str, torch.Tensor]:
        text = configuration.preprocessing["prompt"] + item.decode()
        inputs = tokenizer(text, truncation=True, max_length=limit, return_tensors="pt")
        return {"x": inputs.pop("input_ids"), **inputs}

    return Original(module, tokenize, tokenizer.backend_tokenizer.to_str().encode())


def _open(item: bytes) -> Image.Image:
    return Image.open(io.BytesIO(item))
