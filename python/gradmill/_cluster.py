"""Runs the fits of estimators that have a `cluster`."""

from collections.abc import Callable

from gradmill import _core
from gradmill._client import Client

Progress = Callable[[float], object] | None


def train(
    cluster: str | Client, data: _core.Dataset, options: _core.TrainOptions, on_progress: Progress
) -> _core.TrainResult:
    """Run the default recipe. It leaves `data` empty."""
    return _handle_of(cluster).train(data, options, on_progress or _ignore)


def fit_network(cluster: str | Client, data: bytes, fit: bytes, on_progress: Progress) -> bytes:
    """Run a serialised fit of one network, and return the finished fit."""
    return _handle_of(cluster).fit_network(data, fit, on_progress or _ignore)


def _handle_of(cluster: str | Client) -> _core.Client:
    return (cluster if isinstance(cluster, Client) else Client(cluster))._handle()


def _ignore(fraction: float) -> None:
    pass
