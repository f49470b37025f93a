"""Renders scale.md from the records of the parts that have run."""
from __future__ import annotations

from statistics import geometric_mean
from typing import Any, Iterator, Mapping

from bench.common.tables import markdown
from bench.report.pages import number

Record = Mapping[str, Any]
HEADINGS = ("Measurement", "Result", "Baseline", "Ratio")
REPLAY_TOLERANCE = 0.15


def _row(name: str, result: float, baseline: float) -> list[str]:
    return [name, number(result), number(baseline), f"{result / baseline:.3f}"]


def _cpu(run: Record) -> float:
    return sum(run["cpu_seconds"].values())


def _loss(part: Record) -> Iterator[str]:
    yield "## Loss against rows"
    yield ("Both systems read, train and predict on one thread. gradmill is given only the label. LightGBM has 63 "
           "leaves, early stopping, and target encoding of the ID columns. Clicks, sales and terrain are synthetic.")
    yield "![Test loss against training rows](scale_loss.svg)"
    yield markdown(("Table", "Rows", "Metric", "gradmill", "LightGBM", "Ratio", "gradmill, CPU s", "LightGBM, CPU s"), (
        [name, f"{run['rows']:,}", *_row(run["metric"], run["gradmill"]["loss"], run["LightGBM"]["loss"]),
         *(number(run[system]["cpu_seconds"]) for system in ("gradmill", "LightGBM"))]
        for name, runs in (part["synthetic"] | part["real"]).items() for run in runs))
    ratio = geometric_mean(runs[-1]["gradmill"]["cpu_seconds"] / runs[-1]["LightGBM"]["cpu_seconds"]
                           for runs in part["synthetic"].values())
    yield f"On the largest synthetic tables, gradmill takes {ratio:.2f} times LightGBM's CPU time (geometric mean)."


def _strategies(part: Record) -> Iterator[str]:
    yield "## Rounds against ensembles"
    yield markdown(("Table", "Loss, rounds", "Loss, ensemble", "Ratio", "CPU s, rounds", "CPU s, ensemble"), (
        [*_row(name, runs["rounds"]["loss"], runs["auto"]["loss"]),
         *(number(runs[strategy]["cpu_seconds"]) for strategy in ("rounds", "auto"))]
        for name, runs in part["tables"].items()))


def _replays(runs: list[Record]) -> str:
    def cells(run: Record) -> list[str]:
        slot_seconds = run["nodes"] * run["seconds"]
        has_baseline = run["link_seconds_per_byte"] == runs[0]["link_seconds_per_byte"]  # One node on the same links.
        return [str(run["nodes"]), f"{8e-9 / run['link_seconds_per_byte']:g}", number(run["seconds"]),
                f"{runs[0]['seconds'] / run['seconds']:.2f}" if has_baseline else "", number(run["preparation_seconds"]),
                *(f"{run[key] / slot_seconds:.0%}" for key in ("compute_seconds", "transfer_seconds")),
                number(run["coordinator_seconds"]),
                *(number(run[key] / 1e6) for key in ("sent_bytes", "shard_bytes", "received_bytes"))]

    return markdown(("Simulated nodes", "Gbit/s", "Seconds", "Speed-up", "Before fitting, s", "Slots computing",
                     "Slots transferring", "Coordinator, CPU s", "MB sent", "Shards, MB sent", "MB received"),
                    map(cells, runs))


def _cluster(part: Record) -> Iterator[str]:
    for strategy, runs in part["strategies"].items():
        yield f"## {part['rows']:,} stored clicks with `--strategy {strategy}`"
        rows = [_row("Seconds from submission to model: one node over two", *(run["seconds"] for run in runs["real"]))]
        errors = []
        for name, real, replayed in zip(("One node", "Two nodes"), runs["real"], runs["replayed"]):
            coordinator = real["cpu_seconds"]["coordinator"]
            rows += [_row(f"{name}: CPU s outside the nodes over all",
                          coordinator + real["cpu_seconds"]["client"], _cpu(real)),
                     _row(f"{name}: CPU s over that in process", _cpu(real), _cpu(runs["local"])),
                     _row(f"{name}: replayed seconds over real", replayed["seconds"], real["seconds"]),
                     _row(f"{name}: coordinator's replayed CPU s over real",
                          replayed["coordinator_seconds"], coordinator)]
            errors.append(abs(replayed["seconds"] / real["seconds"] - 1))
        yield markdown(HEADINGS, rows)
        yield (f"The replay gives the same weights as the real runs, and its times differ by up to {max(errors):.0%}."
               + (" **The real runs do not confirm the simulated times.**" if max(errors) > REPLAY_TOLERANCE else ""))
        yield _replays(runs["simulated"])


def _simulation(part: Record) -> Iterator[str]:
    for name, runs in part["tables"].items():
        yield f"## {part['rows']:,} stored rows of {name} in rounds, simulated"
        yield _replays([*runs["simulated"], runs["faster_link"]])
        yield f"The tasks really ran, and their model has a test loss of {number(runs['loss'])}."


def _letters(part: Record) -> Iterator[str]:
    yield "## The letters on two nodes"
    yield markdown(HEADINGS, [_row("Seconds on one node over two, median of 3 runs", *part["seconds"])])


def _encoding(part: Record) -> Iterator[str]:
    yield f"## Reading and encoding {part['rows']:,} rows of 28 numbers"
    yield "The result is the client's CPU time in `gradmill job submit train`, which includes the upload."
    yield markdown(HEADINGS, [_row("CPU s over Polars and LightGBM's `Dataset`, median of 3 runs",
                                   part["gradmill"], part["peer"])])


def _memory(part: Record) -> Iterator[str]:
    yield f"## Memory during one epoch on {part['rows']:,} rows of 28 numbers"
    yield markdown(("Process", "Peak anonymous MB"),
                   ([name, f"{peak:.0f}"] for name, peak in part["megabytes"].items()))


def _torch(part: Record) -> Iterator[str]:
    yield "## The letters to 3 % error"
    yield markdown(HEADINGS, [_row("Seconds of PyTorch over two nodes, median of 5 runs",
                                   part["peer"], part["gradmill"])])


SECTIONS = {"loss": _loss, "strategies": _strategies, "cluster": _cluster, "simulation": _simulation,
            "letters": _letters, "encoding": _encoding, "memory": _memory, "torch": _torch}


def render(record: Record) -> str:
    """Returns the Markdown of the page. `record` maps the names of parts to their results."""
    names = [name for name in SECTIONS if name in record]
    blocks = ["# Scaling with rows and nodes",
              "Recorded by `scripts/bench --scale`. Each value comes from a single run, unless noted. A node has "
              "one slot, and the real nodes share one machine with the coordinator. See "
              "[what is simulated](../../docs/how-to/benchmark.md#simulated-clusters)."]
    if record.keys() & {"cluster", "simulation"}:
        blocks.append("![Speed-up against nodes](scale_nodes.svg)")
    for name in names:
        blocks += SECTIONS[name](record[name])
    blocks += ["## Environment", markdown(("Part", *record[names[0]]["environment"]),
                                          ([name, *record[name]["environment"].values()] for name in names))]
    return "\n\n".join(blocks) + "\n"
