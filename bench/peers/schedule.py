"""Learning rates over a whole training, by the number of its steps."""
import math


def one_cycle(learning_rate: float, steps: int, warm_up: float = 0.3, start: float = 25.0,
              end: float = 1e4) -> list[float]:
    """Cosine up from learning_rate / start, then down to learning_rate / start / end, as torch's OneCycleLR."""
    def between(a: float, b: float, share: float) -> float:
        return b + (a - b) / 2 * (1 + math.cos(math.pi * share))
    low, top = learning_rate / start, max(1.0, warm_up * steps - 1)
    rest = max(1.0, steps - 1 - top)
    return [between(low, learning_rate, k / top) if k <= top
            else between(learning_rate, low / end, min(1.0, (k - top) / rest)) for k in range(steps)]


def cosine(learning_rate: float, steps: int) -> list[float]:
    return [learning_rate / 2 * (1 + math.cos(math.pi * k / steps)) for k in range(steps)]


def constant(learning_rate: float, steps: int) -> list[float]:
    return [learning_rate] * steps


SCHEDULES = {"one-cycle": one_cycle, "cosine": cosine, "constant": constant}
