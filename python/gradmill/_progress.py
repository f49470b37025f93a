"""Progress bars for terminals and notebooks."""

import multiprocessing
import sys
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager

_AUTOMATIC_DELAY_SECONDS = 2
_FORMAT = "{l_bar}{bar}| [{elapsed}<{remaining}]"


def _is_interactive() -> bool:
    # The workers of a parallel search share a terminal and would overwrite each other's bars.
    if multiprocessing.parent_process() is not None or sys.stderr is None:
        return False
    return sys.stderr.isatty() or type(sys.stderr).__module__.startswith("ipykernel")


@contextmanager
def progress_bar(description: str, show: bool | None) -> Iterator[Callable[[float], None] | None]:
    """Yield a function that takes the completed fraction, or None if there is no bar.

    If `show` is None, a temporary bar appears in a terminal or notebook once the work takes long.
    """
    if not (_is_interactive() if show is None else show):
        yield None
        return
    with warnings.catch_warnings():
        # Without ipywidgets, tqdm falls back to a text bar, which is good enough.
        warnings.filterwarnings("ignore", "IProgress not found")
        from tqdm.auto import tqdm

    delay = 0 if show else _AUTOMATIC_DELAY_SECONDS
    with tqdm(
        desc=description, total=1.0, bar_format=_FORMAT, delay=delay, leave=bool(show)
    ) as bar:

        def advance(fraction: float) -> None:
            bar.update(min(fraction, 1.0) - bar.n)

        yield advance
        advance(1.0)  # Early stopping ends a fit before its last epoch.
