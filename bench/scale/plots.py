"""Plots the loss against rows and the speed-up against nodes."""
from __future__ import annotations

from pathlib import Path

from matplotlib import pyplot
from matplotlib.ticker import EngFormatter

from bench.common.figures import save
from bench.scale.page import Record


def loss(record: Record, path: Path) -> None:
    tables, largest = record["loss"]["synthetic"], record.get("simulation", {"tables": {}})
    figure, panels = pyplot.subplots(1, len(tables), figsize=(9, 3))
    for axes, (name, runs) in zip(panels, tables.items()):
        curves = {system: {run["rows"]: run[system]["loss"] for run in runs} for system in ("gradmill", "LightGBM")}
        if name in largest["tables"]:
            curves["gradmill"][largest["rows"]] = largest["tables"][name]["loss"]
        for system, curve in curves.items():
            axes.plot(list(curve), list(curve.values()), marker="o", label=system)
        rows = list(curves["gradmill"])
        axes.set(title=f"{name} (synthetic)", xscale="log", xlabel="training rows", ylabel=f"test {runs[0]['metric']}")
        axes.set_xticks(rows, map(EngFormatter(sep=""), rows))
        axes.minorticks_off()
    panels[0].legend()
    save(figure, path)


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
