"""Decides whether the use of a resource has levelled off."""

import statistics
from typing import NamedTuple


class Limit(NamedTuple):
    """The last third of a run may use `factor` times as much as the middle third, plus `slack`."""

    factor: float = 1
    slack: float = 0

    def allows(self, samples):
        """Ignores the warm-up and isolated peaks, but not a steady leak.

        >>> Limit(factor=1.05).allows([10, 50, 90, 100, 100, 100, 104, 200, 104])
        True
        >>> Limit(factor=1.05).allows(range(100, 127, 3))
        False
        >>> [Limit(slack=slack).allows(range(9)) for slack in (2, 3)]
        [False, True]
        """
        _, middle, last = thirds(samples)
        return last <= self.factor * middle + self.slack


def thirds(samples):
    """Returns the median of each third of at least three samples."""
    count = len(samples)
    return [statistics.median(samples[count * n // 3:count * (n + 1) // 3]) for n in range(3)]
