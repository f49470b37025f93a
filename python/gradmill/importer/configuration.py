"""Interprets the configuration files of transformers, timm and sentence-transformers.

Those libraries are not needed, so a model with an ONNX file can be imported without PyTorch.
Unknown settings are refused, because wrong preprocessing would silently reduce accuracy.
"""

import re
from dataclasses import asdict, dataclass
from typing import Any

from PIL import Image

from gradmill._backbone.images import ImageTransform
from gradmill.importer.source import Source

CONFIG_FILES = ("config.json", "preprocessor_config.json", "tokenizer_config.json")
TOKENIZER_FILES = ("tokenizer.json", "vocab.txt", "vocab.json", "merges.txt", "spiece.model")

_CLASSIFIERS = ("ForImageClassification", "ForSequenceClassification")
_ENCODERS = ("Model", "ForMaskedLM", "ForPreTraining")
_WITH_CLASS_TOKEN = ("deit", "dinov2", "dinov2_with_registers", "vit")
_POOLING_MODES = {"cls": "first", "cls_token": "first", "mean": "mean", "mean_tokens": "mean"}
# The supported image processors of transformers, with the defaults that their files may omit.
_PROCESSORS: dict[str, dict[str, Any]] = {
    "Bit": {"square": False, "resample": Image.Resampling.BICUBIC, "do_center_crop": True},
    "ConvNext": {"square": False, "resample": Image.Resampling.BICUBIC, "crop_pct": 0.875},
    "DeiT": {"square": True, "resample": Image.Resampling.BICUBIC, "do_center_crop": True},
    "MobileNetV2": {"square": False, "resample": Image.Resampling.BILINEAR, "do_center_crop": True},
    "ViT": {"square": True, "resample": Image.Resampling.BILINEAR},
}
_CONVNEXT_UNCROPPED_SIZE = 384


@dataclass(frozen=True)
class Configuration:
    """What the configuration files say about a model."""

    input: str
    """``image`` or ``text``."""
    architecture: str
    is_classifier: bool
    labels: list[str]
    """Empty if the files do not name the classes."""
    preprocessing: dict[str, Any]
    """The fields of an `ImageTransform`, or ``max_tokens`` and ``prompt``. Empty for bare ONNX."""
    pooling: str = "none"
    normalize: bool = False
    is_timm: bool = False


def read_configuration(source: Source) -> Configuration:
    """Read and check the configuration, before any weights are downloaded."""
    for name in CONFIG_FILES:
        if "auto_map" in source.config(name):
            raise source.refusal(f"{name} asks for remote code, which gradmill never runs")
    config = source.config("config.json")
    if "pretrained_cfg" in config:
        return _read_timm(source, config)

    is_classifier = _is_classifier(source, config)
    architecture = config.get("model_type", "onnx")
    names = config.get("id2label", {}) if is_classifier else {}
    labels = [names[str(index)] for index in range(len(names))]
    if any(map(source.find, TOKENIZER_FILES)):
        pooling = ("none", False) if is_classifier else _sentence_pooling(source)
        settings = {"max_tokens": _max_tokens(source, config), "prompt": _default_prompt(source)}
        return Configuration("text", architecture, is_classifier, labels, settings, *pooling)

    processor = source.config("preprocessor_config.json")
    if "model_type" in config and not processor:
        raise source.refusal("it has neither preprocessor_config.json nor a tokenizer")
    transform = asdict(_image_transform(source, processor)) if processor else {}
    token = "first" if architecture in _WITH_CLASS_TOKEN and not is_classifier else "none"
    return Configuration("image", architecture, is_classifier, labels, transform, token)


def _is_classifier(source: Source, config: dict[str, Any]) -> bool:
    if not config.get("architectures"):
        return "model_type" not in config  # A bare ONNX file is assumed to classify.
    name: str = config["architectures"][0]
    generates = config.get("is_encoder_decoder") or "LMHead" in name
    if generates or not name.endswith(_CLASSIFIERS + _ENCODERS):
        raise source.refusal(f"{name} is not supported; use a classifier or an encoder")
    if config.get("problem_type") not in (None, "single_label_classification"):
        raise source.refusal(f"{config['problem_type']} is not supported")
    return name.endswith(_CLASSIFIERS)


def _read_timm(source: Source, config: dict[str, Any]) -> Configuration:
    settings = config["pretrained_cfg"]
    channels, height, width = settings["input_size"]
    mode = settings.get("crop_mode", "center")
    if channels != 3 or height != width or mode not in ("center", "squash"):
        raise source.refusal("only square RGB inputs with a centre crop are supported")
    side = int(height / settings["crop_pct"])
    transform = ImageTransform(
        resize=[side] if mode == "center" else [side, side],
        crop=[height, width],
        interpolation=settings["interpolation"],
        mean=settings["mean"],
        deviation=settings["std"],
    )
    return Configuration(
        input="image",
        architecture=config["architecture"],
        is_classifier=config["num_classes"] > 0,
        labels=config.get("label_names", []),
        preprocessing=asdict(transform),
        is_timm=True,
    )


def _image_transform(source: Source, processor: dict[str, Any]) -> ImageTransform:
    name = processor.get("image_processor_type") or processor.get("feature_extractor_type")
    name = name or source.config("config.json").get("model_type", "")
    stem = re.sub("(ImageProcessor|FeatureExtractor).*", "", name).lower()
    family = next((known for known in _PROCESSORS if known.lower() == stem), None)
    if family is None or not processor.get("do_resize", True):
        raise source.refusal(
            f"the image processor {name!r} is not supported; "
            f"use a timm model, or one that resizes like {', '.join(_PROCESSORS)}"
        )
    settings = _PROCESSORS[family] | {k: v for k, v in processor.items() if v is not None}
    resize = _sides(settings["size"], settings["square"])
    crop = _sides(settings["crop_size"], True) if settings.get("do_center_crop") else resize
    if family == "ConvNext":
        side = resize[0]
        crop = [side, side]
        resize = [int(side / settings["crop_pct"])] if side < _CONVNEXT_UNCROPPED_SIZE else crop
    if len(crop) != 2:
        raise source.refusal("its image processor does not produce a fixed size")
    normalize = settings.get("do_normalize", True)
    return ImageTransform(
        resize=resize,
        crop=crop,
        round_crop=False,
        interpolation=Image.Resampling(settings["resample"]).name.lower(),
        scale=settings.get("rescale_factor", 1 / 255) if settings.get("do_rescale", True) else 1,
        mean=settings["image_mean"] if normalize else [0, 0, 0],
        deviation=settings["image_std"] if normalize else [1, 1, 1],
    )


def _sides(size: int | dict[str, int], square: bool) -> list[int]:
    if isinstance(size, int):
        return [size, size] if square else [size]
    return [size["shortest_edge"]] if "shortest_edge" in size else [size["height"], size["width"]]


def _max_tokens(source: Source, config: dict[str, Any]) -> int:
    limits = (
        config.get("max_position_embeddings", 512),
        source.config("tokenizer_config.json").get("model_max_length"),
        source.config("sentence_bert_config.json").get("max_seq_length"),
    )
    return int(min(filter(None, limits)))


def _default_prompt(source: Source) -> str:
    """Return the text that sentence-transformers puts before every input."""
    settings = source.config("config_sentence_transformers.json")
    name, prompts = settings.get("default_prompt_name"), settings.get("prompts") or {}
    if name is not None and name not in prompts:
        raise source.refusal(f"its default prompt {name!r} is not among its prompts")
    prompt = str(prompts.get(name) or "")
    if prompt and not source.config("1_Pooling/config.json").get("include_prompt", True):
        raise source.refusal("pooling that excludes the prompt (include_prompt) is not supported")
    return prompt


def _sentence_pooling(source: Source) -> tuple[str, bool]:
    """Return how token vectors are combined, and whether the result is normalised."""
    modules = [module["type"].rpartition(".")[2] for module in source.config("modules.json")]
    if not modules:
        return "mean", True
    if modules not in (["Transformer", "Pooling"], ["Transformer", "Pooling", "Normalize"]):
        raise source.refusal(f"the sequence of modules {', '.join(modules)} is not supported")
    if source.config("sentence_bert_config.json").get("do_lower_case"):
        raise source.refusal("do_lower_case in sentence_bert_config.json is not supported")
    settings = source.config("1_Pooling/config.json")
    prefix = "pooling_mode_"
    flags = [k.removeprefix(prefix) for k, on in settings.items() if k.startswith(prefix) and on]
    mode = str(settings.get("pooling_mode") or "+".join(flags))
    if mode not in _POOLING_MODES:
        raise source.refusal(f"the pooling mode {mode!r} is not supported")
    return _POOLING_MODES[mode], "Normalize" in modules
