"""A network and its optimiser.

PyTorch's own threads change the order of sums. A step is therefore divided into fixed
micro-batches, which run on one thread each and are summed in order, as in data-parallel training.
The result does not depend on the number of threads.
"""

import copy
import math
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any

import safetensors.torch
import torch
from torch import Tensor, nn
from torch.nn.functional import cross_entropy
from torchvision.transforms import v2

from gradmill._errors import InvalidInputError
from gradmill._training import architectures

_MOMENTS = "exp_avg", "exp_avg_sq"


@dataclass(frozen=True)
class Settings:
    """The part of ``ml::CnnConfig`` that a worker needs, and the number of threads."""

    architecture: str
    image_size: int
    classes: int
    mean: list[float]
    deviation: list[float]
    augmentation: str
    weight_decay: float
    label_smoothing: float
    seed: int
    threads: int


class Trainer:
    """Starts with seeded weights. Images are uint8 [rows, 3, side, side]. Not thread-safe."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        side = settings.image_size
        torch.default_generator.manual_seed(settings.seed)
        self.network = architectures.build(settings.architecture, side, settings.classes)
        self.network.to(memory_format=torch.channels_last)
        self._parameters = list(self.network.parameters())
        for parameter in self._parameters:
            parameter.grad = torch.zeros_like(parameter)
        groups = [
            {"params": [p for p in self._parameters if p.ndim > 1]},
            {"params": [p for p in self._parameters if p.ndim == 1], "weight_decay": 0},
        ]
        self._optimizer = torch.optim.AdamW(groups, weight_decay=settings.weight_decay, fused=True)
        self._augment = _augmentation(settings.augmentation, side)
        # Batch normalisation needs more images when each has few pixels.
        self._micro_batch = 8 if side >= 160 else 16 if side >= 48 else 32
        self._replicas: list[nn.Module] = []
        self._pool = ThreadPoolExecutor(settings.threads)

    def weights(self) -> bytes:
        """Return the parameters and batch-normalisation statistics as float32 safetensors."""
        return _save(self._named_weights())

    def load_weights(self, data: bytes) -> None:
        """Load the result of `weights`, or timm's file for the body, and reset the optimiser."""
        tensors = safetensors.torch.load(data)
        for name, weight in self._named_weights().items():
            if name in tensors and tensors[name].shape == weight.shape:
                weight.copy_(tensors[name])
            elif not name.startswith("head."):
                raise InvalidInputError(f"the weights of the backbone have no valid {name}")
        self._optimizer.state.clear()

    def optimizer_state(self) -> bytes:
        """Return Adam's moments and step counts as safetensors."""
        states = enumerate(self._optimizer.state[p] for p in self._parameters)
        return _save({f"{n}.{key}": value for n, state in states for key, value in state.items()})

    def load_optimizer_state(self, data: bytes) -> None:
        """Reverse `optimizer_state`."""
        tensors = safetensors.torch.load(data)
        for n, parameter in enumerate(self._parameters if tensors else []):
            # The fused optimiser needs the moments in the memory layout of their parameter.
            self._optimizer.state[parameter] = {"step": tensors[f"{n}.step"].clone()} | {
                key: torch.empty_like(parameter).copy_(tensors[f"{n}.{key}"]) for key in _MOMENTS
            }

    def infer(self, images: Tensor, with_head: bool) -> Tensor:
        """Return the logits or the features of unchanged images."""
        module = (self.network if with_head else self.network.body).eval()

        def run(part: Tensor) -> Tensor:
            with torch.no_grad():
                return module(self._normalized(part))

        return torch.cat(list(self._pool.map(run, images.split(self._micro_batch))))

    def adapt_statistics(self, images: Tensor) -> None:
        """Give each batch normalisation the statistics of `images`, and keep its function.

        Training normalises by the statistics of the batch. If those of pretraining differed, the
        first step would see other features than the head was fitted to.
        """
        with ExitStack() as hooks, torch.no_grad():
            for layer in self.network.modules():
                if isinstance(layer, nn.BatchNorm2d):
                    hooks.enter_context(layer.register_forward_pre_hook(adapt_batch_norm))
            self.network.eval()(self._normalized(images))

    def step(
        self, images: Tensor, labels: Tensor, weights: Tensor, learning_rate: float, seed: int
    ) -> tuple[float, int]:
        """Take a step of AdamW, and return the summed loss and the number of wrong images."""
        if self._augment:
            torch.default_generator.manual_seed(seed)
            images = torch.stack([self._augment(image) for image in images])
        count = math.ceil(len(images) / self._micro_batch)
        parts = [tensor.tensor_split(count) for tensor in (images, labels, weights / weights.sum())]
        statistics = _statistics(self.network)
        sums = [p.grad for p in self._parameters] + [torch.empty_like(s) for s in statistics]
        loss, errors = 0.0, 0
        for n, (terms, part_loss, part_errors) in enumerate(self._backward_passes(parts)):
            for total, term in zip(sums, terms, strict=True):
                (total.add_ if n else total.copy_)(term)
            loss, errors = loss + part_loss, errors + part_errors
        for statistic, total in zip(statistics, sums[len(self._parameters) :], strict=True):
            torch.div(total, count, out=statistic)
        for group in self._optimizer.param_groups:
            group["lr"] = learning_rate
        self._optimizer.step()
        return loss * len(images), errors

    def _backward_passes(self, parts: list[Any]) -> Iterator[tuple[list[Tensor], float, int]]:
        """Yield the results in order, with at most one per thread in memory."""
        count = len(parts[0])
        threads = min(count, self.settings.threads)
        while len(self._replicas) < threads:  # They share the parameters, but not the statistics.
            shared = {id(parameter): parameter for parameter in self._parameters}
            self._replicas.append(copy.deepcopy(self.network, shared).train())
        for first in range(0, count, threads):
            arguments = (part[first : first + threads] for part in parts)
            yield from self._pool.map(self._backward_pass, self._replicas, *arguments)

    def _backward_pass(
        self, replica: nn.Module, images: Tensor, labels: Tensor, weights: Tensor
    ) -> tuple[list[Tensor], float, int]:
        """Return the gradients followed by the updated statistics, the loss and the errors."""
        statistics = _statistics(replica)
        for own, current in zip(statistics, _statistics(self.network), strict=True):
            own.copy_(current)
        logits = replica(self._normalized(images))
        smoothing = self.settings.label_smoothing
        loss = cross_entropy(logits, labels, reduction="none", label_smoothing=smoothing) @ weights
        gradients = torch.autograd.grad(loss, self._parameters)
        return [*gradients, *statistics], loss.item(), int((logits.argmax(1) != labels).sum())

    def _normalized(self, images: Tensor) -> Tensor:
        pixels = images.to(torch.float32, memory_format=torch.contiguous_format).div_(255)
        v2.functional.normalize(pixels, self.settings.mean, self.settings.deviation, inplace=True)
        return pixels.contiguous(memory_format=torch.channels_last)

    def _named_weights(self) -> dict[str, Tensor]:
        tensors = self.network.state_dict().items()
        return {name.removeprefix("body."): t for name, t in tensors if t.is_floating_point()}


def adapt_batch_norm(layer: nn.BatchNorm2d, inputs: tuple[Tensor]) -> None:
    """Move one layer to the statistics of its input. A forward pre-hook."""
    variance, mean = torch.var_mean(inputs[0], (0, 2, 3))
    slope = layer.weight / (layer.running_var + layer.eps).sqrt()
    layer.bias.add_(slope * (mean - layer.running_mean))
    layer.weight.copy_(slope * (variance + layer.eps).sqrt())
    layer.running_mean.copy_(mean)
    layer.running_var.copy_(variance)


def _statistics(network: nn.Module) -> list[Tensor]:
    return [buffer for buffer in network.buffers() if buffer.is_floating_point()]


def _save(tensors: dict[str, Tensor]) -> bytes:
    return safetensors.torch.save({name: tensor.contiguous() for name, tensor in tensors.items()})


def _augmentation(name: str, side: int) -> Callable[[Tensor], Tensor] | None:
    # Predictions see whole images, so half of the training images stay whole.
    crop = v2.RandomApply([v2.RandomResizedCrop(side, scale=(0.7, 1))])
    choices = {"crop": crop, "crop-flip": v2.Compose([crop, v2.RandomHorizontalFlip()])}
    return choices.get(name)
