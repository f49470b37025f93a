"""Plots the speed-up against nodes."""
from pathlib import Path

from matplotlib import pyplot

from bench.common.figures import save
from bench.scale.page import Record


def speed_up(record: Record, path: Path) -> None:
    """Draws real runs as filled points, and simulated runs as hollow points on dashed lines."""
    simulated = {"linestyle": "--", "fillstyle": "none", "markersize": 9}
    lines = [(f"simulated {table}: {name}", runs, simulated) for table, job in record["simulation"]["tables"].items()
             for name, runs in job["series"].items() if runs[-1]["slots"] == 1]
    if part := record.get("links"):
        lines.append((f"real nodes: SeaweedFS, {part['link_bits'] / 1e6:g} Mbit/s", part["real"], {"markersize": 5}))
    figure, axes = pyplot.subplots(figsize=(7, 4.5))
    for label, runs, style in lines:
        axes.plot([run["nodes"] for run in runs], [runs[0]["seconds"] / run["seconds"] for run in runs],
                  marker="o", label=label, **style)
    nodes = [run["nodes"] for run in lines[0][1]]
    axes.plot(nodes, nodes, color="grey", linewidth=0.6, label="linear")
    axes.set(xscale="log", yscale="log", xlabel="nodes with one slot", ylabel="speed-up over one node")
    axes.set_xticks(nodes, nodes)
    axes.set_yticks(nodes, nodes)
    axes.minorticks_off()
    axes.legend()
    save(figure, path)
