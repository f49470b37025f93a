"""Interleaved kernel benchmarks of gradmill and its peers."""
import functools
import json
import statistics
from contextlib import ExitStack
from typing import Callable

from bench.common.processes import AVX512, ROOT, Peer, has_avx512, one_core, run

MICRO_BENCH = ROOT / "build" / "release" / "bench" / "micro" / "micro_bench"
COMPARED = {
    "letters_full": ("torch", "numpy"),
    "letters_b64": ("torch",),
    "mlp_16_256_128_26_b64": ("torch",),
    "mnist_784_512_10_b256": ("torch",),
}
# The workloads whose FLOP rate is reported beside their workload rate.
GFLOPS = ("letters_full", "mlp_16_256_128_26_b64", "mnist_784_512_10_b256")
ALONE = ("peak_f32_gflops", "peak_f64_gflops", "predict_letters_rows_per_s",
         "batch_32_over_128", "double_letters_full_gflops", "eigen_mnist_784_512_10_b256_gflops")
BOTH_CORES = ("letters_full_threads2",)


def metric(name: str, result: Callable[[str], dict]) -> float:
    """Computes a metric of report/layout.py. `result` returns the JSON result of a micro-benchmark."""

    def train(workload: str, threads: int = 1) -> dict:
        return result(f"train/{workload}/threads:{threads}")

    derived = {
        "peak_f32_gflops": lambda: result("fma_peak<float>")["FLOP"] / 1e9,
        "peak_f64_gflops": lambda: result("fma_peak<double>")["FLOP"] / 1e9,
        "predict_letters_rows_per_s": lambda: result("predict/mlp_16_24_26/rows:4096")["rows"],
        "batch_32_over_128": lambda: train("mlp_16_256_256_26_b32")["rows"] / train("mlp_16_256_256_26_b128")["rows"],
        "letters_full_threads2": lambda: train("letters_full", 2)["rows"] / train("letters_full")["rows"],
        "kernel_example_s": lambda: result("letters_example")["real_time"] / 1e6,
    }
    if name in derived:
        return derived[name]()
    if name.endswith("_gflops"):
        return train(name.removesuffix("_gflops"))["FLOP"] / 1e9
    return train(name.removesuffix("_samples_per_s"))["rows"]


class Ours:
    """Measures gradmill's kernel and collects the values of each metric over several runs."""

    def __init__(self) -> None:
        self.runs: dict[str, list[float]] = {}
        self.isa = ""

    def measure(self, names: tuple[str, ...], pinned: bool = True) -> dict[str, float]:
        @functools.cache
        def result(benchmark: str) -> dict:
            report = json.loads(run([*(one_core() if pinned else []), str(MICRO_BENCH), "--benchmark_format=json",
                                     f"--benchmark_filter=^{benchmark}", "--benchmark_min_time=0.2"]).stdout)
            self.isa = report["context"]["kernel_isa"]
            return report["benchmarks"][0]

        found = {name: metric(name, result) for name in names}
        for name, value in found.items():
            self.runs.setdefault(name, []).append(value)
        return found


class Candidate:
    """One implementation of a workload in a peer's process."""

    def __init__(self, peer: Peer, where: str, name: str) -> None:
        self.peer, self.name = peer, name
        self.variant = name.split("/")[1] + where
        self.plain = self.variant.startswith(("modules", "rows"))

    def rate(self, seconds: float) -> float:
        return float(self.peer.answer(f"{self.name} {seconds}").split()[1])


def candidates(stack: ExitStack, peer: str) -> list[Candidate]:
    """All variants of a peer, each in a persistent process."""
    environments = [("", {})]
    if peer == "torch" and has_avx512():
        environments.append((", AVX-512", AVX512))
    result: list[Candidate] = []
    for where, environment in environments:
        process = stack.enter_context(Peer(f"{peer}_steps.py", environment=environment))
        result += [Candidate(process, where, name) for name in process.answer("?").split()]
    return result


def best_of(found: list[Candidate], workload: str, plain: bool = False) -> Candidate:
    """Returns the fastest variant of a workload. Each gets a short run, and the best three get a second run."""
    fitting = [c for c in found if c.name.startswith(workload + "/") and (c.plain or not plain)]
    rates = {c: c.rate(0.05) for c in fitting}
    leaders = sorted(fitting, key=lambda c: -rates[c])[:3]
    return max(leaders, key=lambda c: max(rates[c], c.rate(0.1)))


def measure(runs: int, log: Callable[[str], None]) -> tuple[dict[str, float], dict[str, str]]:
    """Returns the metrics, and notes on the peers' variants and gradmill's instruction set."""
    ours = Ours()
    metrics: dict[str, float] = {}
    about: dict[str, str] = {}
    with ExitStack() as stack:
        log("choosing the peers' fastest variants")
        chosen: dict[tuple[str, str], Candidate] = {}
        for peer in ("torch", "numpy"):
            found = candidates(stack, peer)
            for workload, peers in COMPARED.items():
                if peer in peers:
                    chosen[workload, peer] = best_of(found, workload, plain=True)
                    chosen[workload, f"{peer}_by_hand"] = best_of(found, workload)
        rates: dict[tuple[str, str], list[float]] = {key: [] for key in chosen}
        ratios: dict[tuple[str, str], list[float]] = {key: [] for key in chosen}
        for number in range(runs):
            log(f"kernels, run {number + 1} of {runs}")
            for workload in COMPARED:
                names = (f"{workload}_samples_per_s",) + ((f"{workload}_gflops",) if workload in GFLOPS else ())
                mine = ours.measure(names)[names[0]]
                for key in (key for key in chosen if key[0] == workload):
                    theirs = chosen[key].rate(0.2)
                    rates[key].append(theirs)
                    ratios[key].append(mine / theirs)
            for name in ALONE:
                ours.measure((name,))
            for name in BOTH_CORES:
                ours.measure((name,), pinned=False)
    for name, measured in ours.runs.items():
        metrics[name] = statistics.median(measured)
    for (workload, peer), candidate in chosen.items():
        metrics[f"{peer}_{workload}_samples_per_s"] = statistics.median(rates[workload, peer])
        metrics[f"{workload}_vs_{peer}"] = statistics.median(ratios[workload, peer])
        about[f"{workload} {peer}"] = candidate.variant
    about["kernel_isa"] = ours.isa
    return metrics, about
