"""Saves Matplotlib figures as reproducible SVG files."""
from pathlib import Path

from matplotlib import pyplot, rc_context

pyplot.switch_backend("svg")  # No display is needed.


def save(figure: pyplot.Figure, path: Path) -> None:
    """Writes and closes the figure. The same data gives the same file."""
    figure.tight_layout()
    with rc_context({"svg.hashsalt": "gradmill"}):
        figure.savefig(path, metadata={"Date": None})
    pyplot.close(figure)
