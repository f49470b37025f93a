"""The table of the candidates that training compared."""

from collections.abc import Callable
from typing import Any

from gradmill import _core
from gradmill._display import framed_report

_FORMATS: dict[str, Callable[[Any], str]] = {
    "candidate": str,
    "learner": str,
    "score": lambda value: f"{value:.0f}" if 1000 <= abs(value) < 1e9 else f"{value:#.4g}",
    "weight": "{:.0%}".format,
    "seconds": "{:.1f}".format,
    "folds": str,
    "kept_epoch": str,
    "settings": str,
}


class Leaderboard(list[dict[str, Any]]):
    """A dict per candidate, which prints as a table. `pandas.DataFrame` accepts it.

    Attributes
    ----------
    metric : str
        The name of the scores.
    validation : str
        How they were measured: "cross-validated", "out-of-time", or "" for a validation set.
    score, baseline : float or None
        The scores of the whole model and of a constant prediction.
    latency : float or None
        The estimated seconds to predict one row on one core.
    unlimited_latency : float or None
        With `max_latency`, the latency that the model would have without the limit.
    loss_increase : float or None
        With `max_latency`, its estimated cost: 0.05 means a 5 % higher log loss or RMSE.
    """

    def __init__(self, board: _core.Leaderboard) -> None:
        keys = [*_FORMATS, "hyperparameters"]
        super().__init__({key: getattr(entry, key) for key in keys} for entry in board.candidates)
        self.metric = board.metric
        self.validation = board.validation
        self.score = board.score
        self.baseline = board.baseline
        self.latency = board.latency
        self.unlimited_latency = board.unlimited_latency
        self.loss_increase = board.loss_increase

    def _repr_html_(self) -> str | None:
        return framed_report({**vars(self), "candidates": self}, "Leaderboard") if self else None

    def __repr__(self) -> str:
        columns = []
        for key, to_text in _FORMATS.items():
            if any(row[key] is not None for row in self):
                cells = [self.metric if key == "score" else key]
                cells += ["-" if row[key] is None else to_text(row[key]) for row in self]
                pad = str.ljust if isinstance(self[0][key], str) else str.rjust
                columns.append([pad(cell, max(map(len, cells))) for cell in cells])
        lines = ["  ".join(line).rstrip() for line in zip(*columns, strict=True)]
        if self.score is not None and self.baseline is not None:
            score, baseline = map(_FORMATS["score"], (self.score, self.baseline))
            lines.append(f"{self.metric} {score}; a constant prediction scores {baseline}")
        if self.latency and self.unlimited_latency and self.loss_increase is not None:
            lines.append(
                f"about {self.latency * 1e6:.0f} us per row instead of "
                f"{self.unlimited_latency * 1e6:.0f} us; "
                f"the limit raises the loss by about {self.loss_increase:.1%}"
            )
        return "\n".join(lines) or "[]"
