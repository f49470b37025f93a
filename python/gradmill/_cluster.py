"""The connection settings of a cluster, and the fits of estimators that have a `cluster`."""

import os
from collections.abc import Callable, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import timedelta

from gradmill import _core

Progress = Callable[[_core.JobProgress], None] | None
StrPath = str | os.PathLike[str]


class _OwnAddress(str):
    """The address of a discovered `gradmill up`, which is valid only while that command runs."""


def _default_address() -> str:
    if (address := os.getenv("GRADMILL_COORDINATOR")) is not None:
        return address
    return ",".join(_core.login_coordinators()) or _OwnAddress(_core.own_coordinator())


@dataclass(frozen=True)
class BaseClient:
    """The part of `Client` that estimators depend on. `Client` documents the fields."""

    address: str = field(default_factory=_default_address)
    _: KW_ONLY
    tls_cert: StrPath = field(default_factory=lambda: os.getenv("GRADMILL_TLS_CERT", ""))
    tls_key: StrPath = field(default_factory=lambda: os.getenv("GRADMILL_TLS_KEY", ""))
    tls_ca: StrPath = field(default_factory=lambda: os.getenv("GRADMILL_TLS_CA", ""))
    tls_coordinators: Sequence[str] = ("coordinator",)
    reconnect_timeout: float = 60
    priority: int = 0
    node_filter: Sequence[str] = ()
    run_name: str = ""
    tags: Sequence[str] = ()
    note: str = ""

    def __post_init__(self) -> None:
        if not isinstance(self.address, str) or not self.address:
            raise ValueError(
                f"the cluster's address must be 'HOST:PORT', not {self.address!r}; "
                "specify it, or run gradmill up or gradmill login"
            )
        self._handle()  # Validates the options.

    def _handle(self) -> _core.Client:
        options = _core.ClientOptions()
        options.coordinators = as_list(self.address)
        options.own_cluster_only = isinstance(self.address, _OwnAddress)
        options.tls_cert = os.fspath(self.tls_cert)
        options.tls_key = os.fspath(self.tls_key)
        options.tls_ca = os.fspath(self.tls_ca)
        options.tls_coordinators = as_list(self.tls_coordinators)
        options.reconnect_timeout = timedelta(seconds=self.reconnect_timeout)
        options.priority = self.priority
        options.nodes = as_list(self.node_filter)
        options.run_name, options.tags, options.note = self.run_name, as_list(self.tags), self.note
        return _core.Client(options)


def train(
    cluster: str | BaseClient,
    data: _core.Dataset,
    options: _core.TrainOptions,
    on_progress: Progress,
) -> _core.TrainResult:
    """Run the default recipe. It leaves `data` empty."""
    return _handle_of(cluster).train(data, options, on_progress or _ignore)


def train_on_files(
    cluster: str | BaseClient,
    path: str,
    validation: str,
    options: _core.TrainOptions,
    on_progress: Progress,
) -> _core.TrainResult:
    """Run the default recipe on the table at `path`."""
    return _handle_of(cluster).train_on_files(path, validation, options, on_progress or _ignore)


def train_images(
    cluster: str | BaseClient,
    images: list[_core.InputItem],
    options: _core.TrainOptions,
    on_progress: Progress,
) -> _core.TrainResult:
    """Embed labelled images and train a head on the embeddings."""
    return _handle_of(cluster).train_images(images, options, on_progress or _ignore)


def _handle_of(cluster: str | BaseClient) -> _core.Client:
    return (cluster if isinstance(cluster, BaseClient) else BaseClient(cluster))._handle()


def as_list(names: Sequence[str]) -> list[str]:
    """Accept names as a sequence, or as one string with commas."""
    if isinstance(names, str) and names:
        return [name.strip() for name in names.split(",")]
    return list(names)


def _ignore(progress: _core.JobProgress) -> None:
    pass
