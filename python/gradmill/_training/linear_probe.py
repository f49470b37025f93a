"""Logistic regression on frozen features, from which fine-tuning starts (Kumar et al. 2022)."""

import torch
from torch import Tensor
from torch.nn.functional import cross_entropy, linear

_PENALTIES = 0.3, 0.03, 0.003
_ITERATIONS = 60


def fit_head(
    features: Tensor, labels: Tensor, weights: Tensor, classes: int
) -> tuple[Tensor, Tensor]:
    """Return the weight [classes, width] and the bias of a head for `features` [rows, width].

    The L2 penalty is chosen on every fifth row, so the job's held-out images play no part.
    """
    mean = features.mean(0)
    scale = (features - mean).square().sum(1).mean().sqrt().clamp(min=1e-12)
    inputs, weights = (features - mean) / scale, weights / weights.mean()

    def loss(head: Tensor, rows: tuple[Tensor, ...]) -> Tensor:
        x, y, w = rows
        return (cross_entropy(linear(x, head[:, 1:], head[:, 0]), y, reduction="none") * w).sum()

    def fit(penalty: float, rows: tuple[Tensor, ...]) -> Tensor:
        head = torch.zeros(classes, 1 + inputs.shape[1], requires_grad=True)
        solver = torch.optim.LBFGS(
            [head], max_iter=_ITERATIONS, history_size=10, line_search_fn="strong_wolfe"
        )

        def objective() -> Tensor:
            solver.zero_grad()
            total = loss(head, rows) + penalty / 2 * head.square().sum()
            total.backward()
            return total.detach()

        solver.step(objective)
        return head.detach()

    everything = inputs, labels, weights
    is_held_out = torch.arange(len(labels)) % 5 == 4
    held_out = tuple(part[is_held_out] for part in everything)
    others = tuple(part[~is_held_out] for part in everything)
    best = min(_PENALTIES, key=lambda penalty: float(loss(fit(penalty, others), held_out)))
    head = fit(best, everything)
    weight = head[:, 1:] / scale
    return weight, head[:, 0] - weight @ mean
