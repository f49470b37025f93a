"""Fast, reproducible neural networks for tables, with scikit-learn's interface.

The public names are imported on first use (PEP 562). The command-line launchers therefore start
without loading scikit-learn or the extension module.
"""

from importlib import import_module
from typing import TYPE_CHECKING

__all__ = [
    "AutoClassifier",
    "AutoRegressor",
    "Client",
    "DiagnosticWarning",
    "MLPClassifier",
    "MLPRegressor",
    "load",
]
__version__: str

_MODULES = {
    "AutoClassifier": "_auto",
    "AutoRegressor": "_auto",
    "Client": "_client",
    "DiagnosticWarning": "_diagnostics",
    "MLPClassifier": "_mlp",
    "MLPRegressor": "_mlp",
    "load": "_auto",
}

if TYPE_CHECKING:
    from gradmill._auto import AutoClassifier, AutoRegressor, load
    from gradmill._client import Client
    from gradmill._diagnostics import DiagnosticWarning
    from gradmill._mlp import MLPClassifier, MLPRegressor
else:

    def __getattr__(name: str) -> object:
        if name == "__version__":
            return import_module("gradmill._core").VERSION
        if name not in _MODULES:
            raise AttributeError(f"module 'gradmill' has no attribute {name!r}")
        return getattr(import_module(f"gradmill.{_MODULES[name]}"), name)

    def __dir__() -> list[str]:
        return [*__all__, "__version__"]
