"""Plots the speed-ups, the learning curves and the throughput of concurrent jobs."""
from pathlib import Path
from typing import Mapping, Sequence

from matplotlib import pyplot

from bench.common.figures import save
from bench.report.layout import TRAINING

Lines = Mapping[str, Sequence[tuple[float, float]]]


def ratios(metrics: Mapping[str, float], path: Path) -> None:
    """Draws each speed-up over a peer as a bar that starts at 1, so that losses point to the left."""
    speed_ups = {f"{row.description}: {row.baseline}": metrics[row.ratio_key]
                 for section in TRAINING.sections for row in section.rows if row.ratio_key in metrics}
    if not speed_ups:
        return
    figure, axes = pyplot.subplots(figsize=(9, 0.32 * len(speed_ups) + 1.2))
    for place, (name, value) in enumerate(speed_ups.items()):
        axes.barh(name, value - 1, left=1, height=0.6, color="tab:blue" if value >= 1 else "tab:red")
        axes.text(max(value, 1), place, f" {value:.2f}", va="center")
    axes.axvline(1, color="grey", linewidth=0.8)
    axes.invert_yaxis()
    axes.set(xscale="log", xlabel="speed-up of gradmill (red: slower)")
    axes.xaxis.set_major_formatter("{x:g}")
    axes.margins(x=0.15)
    save(figure, path)


def curves(lines: Lines, path: Path) -> None:
    figure, axes = pyplot.subplots(figsize=(8, 5))
    for name, points in lines.items():
        if points:
            axes.plot([p[0] for p in points], [100 * p[1] for p in points], marker=".", label=name)
    for error in (4, 3, 2):
        axes.axhline(error, color="grey", linewidth=0.6)
    axes.set_xscale("log")
    limits = axes.get_xlim()  # Setting the ticks would widen the axis.
    axes.set_yscale("log")
    axes.set_yticks([2, 3, 4, 5, 10, 20, 50, 100], [2, 3, 4, 5, 10, 20, 50, 100])
    seconds = [0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10]
    axes.set_xticks(seconds, seconds)
    axes.set_xlim(*limits)
    axes.minorticks_off()
    axes.set_xlabel("seconds (gradmill: including start-up; PyTorch: training only)")
    axes.set_ylabel("validation error, %")
    axes.legend()
    save(figure, path)


def rates(lines: Lines, path: Path) -> None:
    figure, axes = pyplot.subplots(figsize=(8, 4))
    for name, points in lines.items():
        axes.plot([p[0] for p in points], [p[1] for p in points], label=f"{name} batches")
    axes.set_ylim(bottom=0)
    axes.set_xlabel("seconds since both jobs started")
    axes.set_ylabel("rows per second over the last 10 s")
    axes.legend()
    save(figure, path)
