"""Runs the training and serving benchmarks, and writes their pages in bench/results."""
import argparse
import datetime
import json
import signal
import statistics
import sys
from pathlib import Path
from typing import Callable

from bench.common.processes import BIN, RESULTS, ROOT, Failed, Peer, run, values
from bench.report import layout, machine, pages, plots
from bench.serving import fair_share, first_task
from bench.training import ensemble, kernel, time_to_error

CLUSTER_BENCH = ROOT / "build" / "release" / "bench" / "cluster_bench"
PREDICT_BENCH = ROOT / "build" / "release" / "bench" / "predict_bench"
PREDICT_METRICS = ("bare_two_hop_p50_us_at_2000", "bare_two_hop_p99_us_at_2000",
                   "bare_two_hop_rps_64_connections", "predict_p50_us_at_2000",
                   "predict_p99_us_at_2000", "predict_rps_64_connections",
                   "predict_p99_us_while_training", "predict_batch4096_rows_per_s")
CLUSTER_METRICS = ("wall_example_s", "task_overhead_us", "wire_bytes_ratio", "durability_cost",
                   "heartbeat_cost")


def log(text: str) -> None:
    print(f"== {text}", file=sys.stderr, flush=True)


class Session:
    """The metrics and failures so far."""

    def __init__(self, runs: int) -> None:
        self.runs = runs
        self.metrics: dict[str, float] = {}
        self.variants: dict[str, str] = {}
        self.curves: dict[str, time_to_error.Curve] = {}
        self.rates: dict[str, fair_share.Curve] = {}
        self.failures: list[str] = []

    def part(self, name: str, measure: Callable[[], None]) -> None:
        """Runs one benchmark. A failure does not stop the other benchmarks."""
        try:
            measure()
        except Failed as error:
            self.failures.append(f"{name}: {error}")

    def kernel(self) -> None:
        metrics, variants = kernel.measure(self.runs, log)
        self.metrics |= metrics
        self.variants |= variants

    def sklearn(self) -> None:
        log("scikit-learn")
        with Peer("sklearn_steps.py") as peer:
            for name in peer.answer("?").split():
                rates = [float(peer.answer(name).split()[1]) for _ in range(self.runs)]
                self.metrics[f"{name}_samples_per_s"] = statistics.median(rates)

    def cluster(self) -> None:
        ours = kernel.Ours()
        for _ in range(self.runs):
            ours.measure(("kernel_example_s",), pinned=False)
        self.metrics["kernel_example_s"] = statistics.median(ours.runs["kernel_example_s"])
        self._program(CLUSTER_BENCH, CLUSTER_METRICS, runs=1)  # It repeats its measurements itself.

    def predictions(self) -> None:
        self._program(PREDICT_BENCH, PREDICT_METRICS, self.runs)

    def _program(self, program: Path, expected: tuple[str, ...], runs: int) -> None:
        """Records the medians of the `name value` lines that a benchmark program prints."""
        samples: dict[str, list[float]] = {}
        for number in range(runs):
            log(f"{program.name}, run {number + 1} of {runs}")
            for name, value in values(run([str(program)]).stdout.splitlines()).items():
                samples.setdefault(name, []).append(value)
        self.metrics |= {name: statistics.median(measured) for name, measured in samples.items()}
        if missing := [name for name in expected if name not in samples]:
            raise Failed(f"{program.name} did not print {', '.join(missing)}")

    def fair_share(self) -> None:
        metrics, self.rates = fair_share.measure(log)
        self.metrics |= metrics

    def first_task(self) -> None:
        self.metrics |= first_task.measure(log)

    def time_to_error(self) -> None:
        metrics, variants, curves = time_to_error.compare(self.runs, log)
        self.metrics |= metrics
        self.variants |= variants
        self.curves |= curves

    def ensembles(self) -> None:
        self.metrics |= ensemble.measure(log)

    def accurate(self) -> None:
        metrics, self.curves["gradmill, accurate"] = time_to_error.accurate(self.runs, log)
        self.metrics |= metrics


def write_pages(session: Session, with_training: bool) -> None:
    record = {"version": run([str(BIN / "gradmill"), "--version"]).stdout.split()[1],
              "date": datetime.date.today().isoformat(), "runs": session.runs, "environment": machine.description(),
              "variants": {}, "metrics": session.metrics}
    pages.write(layout.SERVING, record)
    if session.rates:
        plots.rates(session.rates, RESULTS / "fair_share.svg")
    if with_training:
        record["environment"]["kernel variant"] = session.variants.pop("kernel_isa", "?")
        pages.write(layout.TRAINING, record | {"variants": session.variants})
        plots.ratios(session.metrics, RESULTS / "ratios.svg")
        if session.curves:
            plots.curves(session.curves, RESULTS / "time_to_error.svg")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/bench", description=__doc__)
    modes = parser.add_mutually_exclusive_group()
    modes.add_argument("--quick", dest="mode", action="store_const", const="quick", help="only the kernel")
    modes.add_argument("--serving", dest="mode", action="store_const", const="serving", help="only predictions")
    parser.add_argument("--runs", type=int, default=5, metavar="N", help="report the median of N runs (default: 5)")
    parser.set_defaults(mode="all")
    options = parser.parse_args()
    if options.runs < 1:
        parser.error("--runs must be at least 1")
    return options


def main() -> int:
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda got, _: sys.exit(128 + got))
    options = parse_arguments()
    mode, session = options.mode, Session(options.runs)
    if mode != "serving":
        session.part("kernels", session.kernel)
    if mode == "all":
        session.part("scikit-learn", session.sklearn)
        session.part("two nodes", session.cluster)
        session.part("time to error", session.time_to_error)
        session.part("accurate preset", session.accurate)
        session.part("ensembles", session.ensembles)
    if mode != "quick":
        session.part("predictions", session.predictions)
        session.part("fair share", session.fair_share)
        session.part("first task", session.first_task)
    (ROOT / "build" / "bench.json").write_text(json.dumps(session.metrics, indent=2) + "\n")
    if mode != "quick":
        session.part("pages", lambda: write_pages(session, with_training=mode == "all"))
    sections = {"all": layout.TRAINING.sections + layout.SERVING.sections, "serving": layout.SERVING.sections,
                "quick": layout.KERNEL_SECTIONS}[mode]
    print(pages.for_terminal(sections, session.metrics))
    for failure in session.failures:
        print(f"not measured: {failure}", file=sys.stderr)
    return 1 if session.failures else 0


if __name__ == "__main__":
    sys.exit(main())
