"""Detects the optional dependencies without importing them."""

from importlib.util import find_spec

from gradmill._errors import UnavailableError

_MODULES = {
    "pretrained": [
        "huggingface_hub",
        "numpy",
        "onnx",
        "onnxruntime",
        "PIL",
        "safetensors",
        "tokenizers",
    ],
    "convert": ["onnxscript", "timm", "torch", "transformers"],
}
_MODULES["finetune"] = [*_MODULES["pretrained"], "onnxscript", "timm", "torch", "torchvision"]


def has_extra(extra: str) -> bool:
    """Return whether the packages of an extra in pyproject.toml are installed."""
    return all(find_spec(module) for module in _MODULES[extra])


def require_extra(extra: str, purpose: str) -> None:
    """Raise `UnavailableError`, with the install command, if the extra is missing."""
    if not has_extra(extra):
        raise UnavailableError(
            f"{purpose} needs the '{extra}' extra; run scripts/install --extras {extra} "
            f"in the gradmill repository, or pip install 'WHEEL_FILE[{extra}]'"
        )
