"""The records that the extension's networks read and write; see gradmill/network_types.h."""

from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from gradmill import _core

type Array = NDArray[Any]
type Network = _core.Network32 | _core.Network64


class Data(NamedTuple):
    """Contiguous arrays. `values`, `targets` and `weights` have the network's dtype."""

    rows: int
    columns: int
    values: Array
    row_starts: Array | None = None
    column_indices: Array | None = None
    labels: Array | None = None
    targets: Array | None = None
    weights: Array | None = None


class FitOptions(NamedTuple):
    """The fields of NetworkFitOptions."""

    solver: _core.Solver
    schedule: _core.RateSchedule
    learning_rate: float
    power_t: float
    momentum: float
    nesterov: bool
    beta1: float
    beta2: float
    epsilon: float
    alpha: float
    dropout: float
    batch_size: int
    max_epochs: int
    shuffle: bool
    seed: int
    patience: int
    tolerance: float
    validation_rows: Array | None


@dataclass
class FitState:
    """The fields of NetworkFitState. The last three describe only the latest fit."""

    first: Array | None = None
    second: Array | None = None
    beta1_power: float = 1.0
    beta2_power: float = 1.0
    learning_rate: float = 0.0
    samples_seen: int = 0
    stale_epochs: int = 0
    best_loss: float = np.inf
    best_score: float = -np.inf
    best_parameters: Array | None = None
    losses: list[float] = field(default_factory=list)
    validation_scores: list[float] = field(default_factory=list)
    converged: bool = False

    def begin_fit(self, *, keep_optimizer: bool) -> None:
        """Clear the history, and optionally restart the optimiser."""
        self.losses, self.validation_scores, self.converged = [], [], False
        if not keep_optimizer:
            self.first = self.second = None
            self.beta1_power = self.beta2_power = 1.0
            self.learning_rate = 0.0


def features_of(X: Any, dtype: np.dtype[Any]) -> Data:
    """Wrap a validated array or CSR matrix, copying only what has another layout or dtype."""
    rows, columns = X.shape
    if isinstance(X, np.ndarray):
        return Data(rows, columns, np.ascontiguousarray(X, dtype))
    return Data(
        rows,
        columns,
        np.ascontiguousarray(X.data, dtype),
        np.ascontiguousarray(X.indptr, np.int64),
        np.ascontiguousarray(X.indices, np.int32),
    )


def split_parameters(parameters: Array, units: list[int]) -> tuple[list[Array], list[Array]]:
    """Return views of each layer's weights, and of each layer's biases."""
    layers = []
    for inputs, outputs in pairwise(units):
        size = (inputs + 1) * outputs
        layers.append(parameters[:size].reshape(inputs + 1, outputs))
        parameters = parameters[size:]
    return [layer[:-1] for layer in layers], [layer[-1] for layer in layers]
