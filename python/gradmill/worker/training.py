"""The operations behind ``ml::NetworkTrainer``.

Images arrive as bytes [rows, side, side, 3], and other arrays travel as float32. A worker imports
this module before it confines itself, because PyTorch's imports probe for a temporary directory.
"""

import ctypes
from collections.abc import Callable
from typing import Any

import numpy as np
import torch

from gradmill._training.export import backbone_file
from gradmill._training.linear_probe import fit_head
from gradmill._training.trainer import Settings, Trainer
from gradmill.worker.frames import Frame

_M_TRIM_THRESHOLD, _M_TOP_PAD, _M_MMAP_THRESHOLD = -1, -2, -3  # See mallopt(3).


class TrainingOperations:
    """Holds the one network that a worker trains. ``load_weights`` must be the first request."""

    _trainer: Trainer

    def __init__(self) -> None:
        self._settings: Settings | None = None
        # Every step allocates the same buffers. Returning them to the system costs a tenth of it.
        for parameter, mib in (_M_TRIM_THRESHOLD, 1024), (_M_TOP_PAD, 64), (_M_MMAP_THRESHOLD, 32):
            ctypes.CDLL(None).mallopt(parameter, mib << 20)

    def by_name(self) -> dict[str, Callable[[Frame], Frame]]:
        """Return the handler of each operation."""
        return {
            "load_weights": self._load_weights,
            "load_optimizer_state": self._load_optimizer_state,
            "weights": lambda _: Frame(payload=self._trainer.weights()),
            "optimizer_state": lambda _: Frame(payload=self._trainer.optimizer_state()),
            "features": lambda request: _floats(self._trainer.infer(self._images(request), False)),
            "logits": lambda request: _floats(self._trainer.infer(self._images(request), True)),
            "adapt_statistics": self._adapt_statistics,
            "fit_head": self._fit_head,
            "step": self._step,
            "head": lambda _: _floats(*self._trainer.network.head.parameters()),
            "backbone": self._backbone,
        }

    def _load_weights(self, request: Frame) -> Frame:
        settings = Settings(**request.header["settings"])
        if settings != self._settings or not request.payload:
            self._trainer, self._settings = Trainer(settings), settings
        if request.payload:
            self._trainer.load_weights(request.payload)
        return Frame()

    def _load_optimizer_state(self, request: Frame) -> Frame:
        self._trainer.load_optimizer_state(request.payload)
        return Frame()

    def _adapt_statistics(self, request: Frame) -> Frame:
        self._trainer.adapt_statistics(self._images(request))
        return Frame()

    def _fit_head(self, request: Frame) -> Frame:
        head = self._trainer.network.head
        features = _tensor(request, np.float32).view(-1, head.in_features)
        weight, bias = fit_head(features, *_targets(request), head.out_features)
        head.load_state_dict({"weight": weight, "bias": bias})
        return Frame()

    def _step(self, request: Frame) -> Frame:
        rate, seed = request.header["learning_rate"], request.header["seed"]
        totals = self._trainer.step(self._images(request), *_targets(request), rate, seed)
        return _floats(torch.tensor(totals))

    def _backbone(self, request: Frame) -> Frame:
        return Frame(payload=backbone_file(self._trainer, request.header["source"]))

    def _images(self, request: Frame) -> torch.Tensor:
        side = self._trainer.settings.image_size
        return _tensor(request, np.uint8).view(-1, side, side, 3).permute(0, 3, 1, 2)


def _tensor(request: Frame, dtype: Any) -> torch.Tensor:
    return torch.tensor(np.frombuffer(request.payload, dtype))


def _targets(request: Frame) -> tuple[torch.Tensor, torch.Tensor]:
    return torch.tensor(request.header["labels"]), torch.tensor(request.header["weights"])


def _floats(*tensors: torch.Tensor) -> Frame:
    return Frame(payload=b"".join(tensor.detach().numpy().tobytes() for tensor in tensors))
