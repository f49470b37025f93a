"""Renders scale.md from the records of the parts that have run."""
from statistics import geometric_mean
from typing import Any, Iterator, Mapping, Optional, Sequence

from bench.common.tables import markdown
from bench.report.pages import number

Record = Mapping[str, Any]
HEADINGS = ("Measurement", "Result", "Baseline", "Ratio")
REPLAY_TOLERANCE = 0.15
SYSTEMS = ("gradmill", "LightGBM", "H2O-3")


def _row(name: str, result: float, baseline: float) -> list[str]:
    return [name, number(result), number(baseline), f"{result / baseline:.3f}"]


def _cpu(run: Record) -> float:
    return sum(run["cpu_seconds"].values())


def loss_summary(part: Record) -> str:
    """Returns the table that the README shows too."""
    def relative(run: Record, system: str, key: str) -> Optional[float]:
        return run[system][key] and run[system][key] / run["LightGBM"][key]

    def cells(ratios: Sequence[Optional[float]]) -> list[str]:
        return ["no model" if ratio is None else f"{ratio:.{digits}f}" for ratio, digits in zip(ratios, (3, 3, 1))]

    columns = (("gradmill", "loss"), ("H2O-3", "loss"), ("gradmill", "cpu_seconds"))
    ratios = {name: [relative(run, *column) for column in columns] for name, run in part["tables"].items()}
    means = [geometric_mean(filter(None, column)) if any(column) else None for column in zip(*ratios.values())]
    return markdown(("Relative to LightGBM", "Rows", "gradmill's test loss", "H2O-3's test loss", "gradmill's CPU time"),
                    [*([name, f"{part['tables'][name]['rows']:,}", *cells(row)] for name, row in ratios.items()),
                     ["Geometric mean", "", *cells(means)]])


def _loss(part: Record) -> Iterator[str]:
    yield "## Real tables"
    yield ("Every system runs on one thread. gradmill is given only the label, and the time column if the test rows are the "
           "latest. The peers are also told which columns are categories, and get calendar features. LightGBM has 127 leaves "
           "and stops early. The time limit of H2O-3's AutoML is the CPU time that gradmill took, and excludes reading and "
           "predicting. Its mean omits the tables on which it had no model in time.")
    yield loss_summary(part)
    if "sepsis" in part["tables"]:
        yield ("The patients of `sepsis` have no ID column, so LightGBM's early stopping overfits, whereas gradmill "
               "keeps each patient in one fold. That gain dominates the mean.")
    yield markdown(("Table", "Metric", "gradmill", "LightGBM", "H2O-3", "gradmill, CPU s", "LightGBM, CPU s", "H2O-3, s"), (
        [name, run["metric"], *(number(run[system]["loss"]) if run[system]["loss"] else "" for system in SYSTEMS),
         *(number(run[system]["cpu_seconds"]) for system in SYSTEMS[:2]), number(run["H2O-3"]["seconds"])]
        for name, run in part["tables"].items()))


def _strategies(part: Record) -> Iterator[str]:
    yield "## Rounds against ensembles"
    yield markdown(("Table", "Loss, rounds", "Loss, ensemble", "Ratio", "CPU s, rounds", "CPU s, ensemble"), (
        [*_row(name, runs["rounds"]["loss"], runs["ensemble"]["loss"]),
         *(number(runs[strategy]["cpu_seconds"]) for strategy in ("rounds", "ensemble"))]
        for name, runs in part["tables"].items()))


def _replays(series: Mapping[str, list[Record]]) -> str:
    def cells(name: str, run: Record, baseline: Record) -> list[str]:
        slot_seconds = run["nodes"] * run["slots"] * run["seconds"]
        return [name, f"{run['nodes']} × {run['slots']}", number(run["seconds"]), f"{baseline['seconds'] / run['seconds']:.1f}",
                number(run["preparation_seconds"]),
                *(f"{run[key] / slot_seconds:.0%}" for key in ("compute_seconds", "transfer_seconds")),
                number(run["bytes"] / 1e6), f"{run['coordinator_bytes'] / run['bytes']:.1%}", f"{run['shard_copies']:.1f}"]

    return markdown(("Store and links", "Nodes × slots", "Seconds", "Speed-up", "Before fitting, s", "Slots computing",
                     "Slots transferring", "MB", "Through the coordinator", "Transfers per shard"),
                    (cells(name, run, runs[0]) for name, runs in series.items() for run in runs))


def _verdict(real: Sequence[Record], replayed: Sequence[Record]) -> str:
    error = max(abs(model["seconds"] / run["seconds"] - 1) for run, model in zip(real, replayed))
    return (f"The replay gives the same weights as the real runs, and its times differ by up to {error:.0%}."
            + (" **The real runs do not confirm the simulated times.**" if error > REPLAY_TOLERANCE else ""))


def _cluster(part: Record) -> Iterator[str]:
    for strategy, runs in part["strategies"].items():
        yield f"## {part['rows']:,} stored clicks with `--strategy {strategy}`"
        rows = [_row("Seconds from submission to model: one node over two", *(run["seconds"] for run in runs["real"]))]
        for name, real, replayed in zip(("One node", "Two nodes"), runs["real"], runs["replayed"]):
            coordinator = real["cpu_seconds"]["coordinator"]
            rows += [_row(f"{name}: CPU s outside the nodes over all",
                          coordinator + real["cpu_seconds"]["client"], _cpu(real)),
                     _row(f"{name}: CPU s over that in process", _cpu(real), _cpu(runs["local"])),
                     _row(f"{name}: replayed seconds over real", replayed["seconds"], real["seconds"]),
                     _row(f"{name}: coordinator's replayed CPU s over real",
                          replayed["coordinator_seconds"], coordinator)]
        yield markdown(HEADINGS, rows)
        yield _verdict(runs["real"], runs["replayed"])


def _simulation(part: Record) -> Iterator[str]:
    for name, runs in part["tables"].items():
        yield f"## {part['rows']:,} stored rows of {name} in rounds, simulated"
        yield "Each speed-up is over one slot with the same kind of store and the same links."
        yield _replays(runs["series"])
        yield f"The tasks really ran, and their model has a test loss of {number(runs['loss'])}."


def _links(part: Record) -> Iterator[str]:
    yield f"## Real nodes on links of {part['link_bits'] / 1e6:g} Mbit/s"
    yield (f"{part['rows']:,} stored clicks in rounds. The coordinator and each node have a network namespace with such a "
           "link. The store is a SeaweedFS whose link has no limit.")
    yield markdown(("Nodes", "Seconds", "Speed-up", "CPU s", "MB", "Replayed seconds", "Replayed MB"), (
        [str(run["nodes"]), number(run["seconds"]), f"{part['real'][0]['seconds'] / run['seconds']:.2f}", number(_cpu(run)),
         number(run["node_bytes"] / 1e6), number(replayed["seconds"]), number(replayed["bytes"] / 1e6)]
        for run, replayed in zip(part["real"], part["replayed"])))
    yield _verdict(part["real"], part["replayed"])


def _bucket(part: Record) -> Iterator[str]:
    yield f"## {part['rows']:,} clicks in a bucket, on {part['nodes']} real nodes"
    yield (f"The table is a prefix of Parquet files, and the store is a SeaweedFS on the same machine. Training took "
           f"{number(part['seconds'])} s, and the test loss is {number(part['loss'])}.")
    nodes = [name for name in part["cpu_seconds"] if name.startswith("node")]
    cpu, megabytes = part["cpu_seconds"], part["megabytes"]
    yield markdown(HEADINGS, [
        _row("MB on the coordinator's link over those on the nodes' links", part["coordinator_bytes"] / 1e6, part["node_bytes"] / 1e6),
        _row("CPU s of the coordinator over those of the nodes", cpu["coordinator"], sum(cpu[name] for name in nodes)),
        _row("Peak anonymous MB of the coordinator over the largest node's", megabytes["coordinator"],
             max(megabytes[name] for name in nodes))])


def _slots(part: Record) -> Iterator[str]:
    yield "## One machine with many slots, simulated"
    yield "The ratios are the time with one slot over that with more. With unlimited slots, that is work over critical path."
    counts = [run["slots"] for run in next(iter(part["tables"].values()))]
    yield markdown(("Table", "One slot, s", *(f"{count} slots" for count in counts[1:-1]), "Unlimited", "Before fitting, s"), (
        [name, number(runs[0]["seconds"]), *(f"{runs[0]['seconds'] / run['seconds']:.1f}" for run in runs[1:]),
         number(runs[-1]["preparation_seconds"])] for name, runs in part["tables"].items()))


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
            "links": _links, "traffic": _bucket, "large": _bucket,
            "slots": _slots, "letters": _letters, "encoding": _encoding, "memory": _memory, "torch": _torch}


def render(record: Record) -> str:
    """Returns the Markdown of the page. `record` maps the names of parts to their results."""
    names = [name for name in SECTIONS if name in record]
    blocks = ["# Scaling with rows and nodes",
              "Recorded by `scripts/bench --scale`. Each value comes from a single run, unless noted. A real node has "
              "one slot, and shares one machine with the coordinator. See "
              "[what is simulated](../../docs/how-to/benchmark.md#simulated-clusters)."]
    if "simulation" in record:
        blocks.append("![Speed-up against nodes](scale_nodes.svg)")
    for name in names:
        blocks += SECTIONS[name](record[name])
    blocks += ["## Environment", markdown(("Part", *record[names[0]]["environment"]),
                                          ([name, *record[name]["environment"].values()] for name in names))]
    return "\n\n".join(blocks) + "\n"
