"""The meaning of the estimators' `n_jobs` parameter."""

import os

from joblib import cpu_count


def thread_count(n_jobs: int | None) -> int:
    """Convert `n_jobs` to RunOptions::threads, where 0 stands for all usable cores.

    The default honours OMP_NUM_THREADS, by which joblib divides the cores among its workers.
    """
    if n_jobs == 0:
        raise ValueError("n_jobs must not be 0; use None or -1 for all cores")
    if n_jobs is None or n_jobs == -1:
        limit = os.environ.get("OMP_NUM_THREADS", "")
        return int(limit) if limit.isdecimal() else 0
    return int(n_jobs if n_jobs > 0 else max(1, cpu_count() + 1 + n_jobs))
