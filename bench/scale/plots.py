"""Plots the speed-up against nodes."""
from __future__ import annotations

from pathlib import Path

from matplotlib import pyplot

from bench.common.figures import save
from bench.scale.page import Record


def speed_up(record: Record, path: Path) -> None:
    """Draws real runs as filled points, and simulated runs as hollow points on dashed lines."""
    jobs = []
    if part := record.get("simulation"):
        jobs += [(f"{name}, {part['rows']:,} rows, rounds", runs) for name, runs in part["tables"].items()]
    if part := record.get("cluster"):
        jobs += [(f"clicks, {part['rows']:,} rows, {strategy}", runs) for strategy, runs in part["strategies"].items()]
    styles = {"simulated": {"linestyle": "--", "fillstyle": "none", "markersize": 9}, "real": {"markersize": 5}}
    figure, axes = pyplot.subplots(figsize=(7, 4.5))
    for index, (name, job) in enumerate(jobs):
        for source, style in styles.items():
            if runs := job.get(source):
                axes.plot([run["nodes"] for run in runs], [runs[0]["seconds"] / run["seconds"] for run in runs],
                          marker="o", color=f"C{index}", label=f"{name}: {source}", **style)
    nodes = [run["nodes"] for run in jobs[0][1]["simulated"]]
    axes.plot(nodes, nodes, color="grey", linewidth=0.6, label="linear")
    axes.set(xscale="log", yscale="log", xlabel="nodes with one slot (simulated: 1 Gbit/s links)",
             ylabel="speed-up over one node")
    axes.set_xticks(nodes, nodes)
    axes.set_yticks(nodes, nodes)
    axes.minorticks_off()
    axes.legend()
    save(figure, path)
