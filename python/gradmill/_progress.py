"""Displays the progress that a job reports, in a terminal or a notebook."""

import multiprocessing
import sys
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

from gradmill._core import JobProgress

_AUTOMATIC_DELAY_SECONDS = 2
_FORMAT = "{l_bar}{bar}| [{elapsed}{postfix}]"


def _is_interactive() -> bool:
    # The workers of a parallel search share a terminal and would overwrite each other's bars.
    if multiprocessing.parent_process() is not None or sys.stderr is None:
        return False
    return sys.stderr.isatty() or type(sys.stderr).__module__.startswith("ipykernel")


def _open_bar(description: str, is_requested: bool) -> Any:
    with warnings.catch_warnings():
        # Without ipywidgets, tqdm falls back to a text bar, which is good enough.
        warnings.filterwarnings("ignore", "IProgress not found")
        from tqdm.auto import tqdm

    delay = 0 if is_requested else _AUTOMATIC_DELAY_SECONDS
    return tqdm(
        desc=description,
        total=100,
        bar_format=_FORMAT,
        delay=delay,
        leave=is_requested,
        miniters=0,  # Redraw even while the percentage stays the same.
    )


def _draw(bar: Any, progress: JobProgress) -> None:
    details = [progress.stage]
    if progress.unit:
        details.append(f"{progress.done}/{progress.total} {progress.unit}")
    if progress.seconds_left is not None:
        details.append(f"{bar.format_interval(max(1, progress.seconds_left))} left")
    bar.set_postfix_str(", ".join(details), refresh=False)
    bar.update(int(100 * progress.fraction) - bar.n)


@contextmanager
def progress_bar(
    description: str, show: bool | None
) -> Iterator[Callable[[JobProgress], None] | None]:
    """Yield a function that displays a job's progress, or None if there is no bar.

    If `show` is None, a temporary bar appears in a terminal or notebook once the work takes long.
    A failure to draw the bar is ignored, because it must not end the training.
    """
    bar = None
    with suppress(Exception):
        if _is_interactive() if show is None else show:
            bar = _open_bar(description, bool(show))
    if bar is None:
        yield None
        return

    def advance(progress: JobProgress) -> None:
        with suppress(Exception):
            _draw(bar, progress)

    try:
        yield advance
    finally:
        with suppress(Exception):
            bar.close()
