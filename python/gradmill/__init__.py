"""Fast, reproducible neural networks and boosted trees for tables, with scikit-learn's interface.

The public names are imported on first use (PEP 562). The command-line launchers therefore start
without loading scikit-learn or the extension module.
"""

import os
import sys
from importlib import import_module
from typing import TYPE_CHECKING

__all__ = [
    "AutoClassifier",
    "AutoRegressor",
    "Client",
    "Diagnostic",
    "DiagnosticWarning",
    "Evaluation",
    "ImageClassifier",
    "MLPClassifier",
    "MLPRegressor",
    "PretrainedModel",
    "Server",
    "evaluate",
    "import_model",
    "load",
    "serve",
]
__version__: str

# The extension and the programs start their workers with this interpreter, which has the package.
os.environ.setdefault("GRADMILL_PYTHON", sys.executable)

_MODULES = {
    "AutoClassifier": "_auto",
    "AutoRegressor": "_auto",
    "Client": "_client",
    "Diagnostic": "_diagnostics",
    "DiagnosticWarning": "_diagnostics",
    "Evaluation": "_evaluation",
    "ImageClassifier": "_image_classifier",
    "MLPClassifier": "_mlp",
    "MLPRegressor": "_mlp",
    "PretrainedModel": "_item_model",
    "Server": "_serving",
    "evaluate": "_evaluation",
    "import_model": "_loading",
    "load": "_loading",
    "serve": "_serving",
}

if TYPE_CHECKING:
    from gradmill._auto import AutoClassifier, AutoRegressor
    from gradmill._client import Client
    from gradmill._diagnostics import Diagnostic, DiagnosticWarning
    from gradmill._evaluation import Evaluation, evaluate
    from gradmill._image_classifier import ImageClassifier
    from gradmill._item_model import PretrainedModel
    from gradmill._loading import import_model, load
    from gradmill._mlp import MLPClassifier, MLPRegressor
    from gradmill._serving import Server, serve
else:

    def __getattr__(name: str) -> object:
        if name == "__version__":
            return import_module("gradmill._core").VERSION
        if name not in _MODULES:
            raise AttributeError(f"module 'gradmill' has no attribute {name!r}")
        return getattr(import_module(f"gradmill.{_MODULES[name]}"), name)

    def __dir__() -> list[str]:
        return [*__all__, "__version__"]
