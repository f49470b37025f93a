"""Time to a validation error: our client on two nodes, and PyTorch's fastest recipe."""
import math
import statistics
from contextlib import ExitStack
from typing import Callable, NamedTuple

from bench.common.cluster import Cluster, Training
from bench.common.processes import AVX512, Peer, has_avx512, values
from bench.training.torch_recipes import ALL_ROWS, PLAIN_ADAM, RECIPES, Recipe

TARGETS = {"4pct": 0.04, "3pct": 0.03}
ENGINES = ("by-hand", "modules")
KEYS = {"modules": "torch", "by-hand": "torch_by_hand", "adam": "torch_adam"}
Curve = list[tuple[float, float]]


class Contender(NamedTuple):
    """A PyTorch recipe, and the engine and threads that run it."""
    recipe: Recipe
    engine: str
    threads: int = 1
    avx512: bool = False

    def __str__(self) -> str:
        threads = "1 thread" if self.threads == 1 else f"{self.threads} threads"
        return f"{threads}{', AVX-512' if self.avx512 else ''}: {self.recipe.name}"


class Torch:
    """Persistent PyTorch processes, one per script and environment."""

    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.peers: dict[tuple[str, int, bool], Peer] = {}

    def train(self, contender: Contender, seed: int) -> tuple[dict[str, float], Curve]:
        key = contender.recipe.script, contender.threads, contender.avx512
        if key not in self.peers:
            self.peers[key] = self.stack.enter_context(
                Peer(contender.recipe.script, pinned=contender.threads == 1, threads=contender.threads,
                     environment=AVX512 if contender.avx512 else {}))
        options = f"{contender.recipe.options} --engine {contender.engine} --threads {contender.threads} --seed {seed}"
        lines: list[str] = []
        for line in self.peers[key].answers(options):
            lines.append(line)
            if line.startswith("end "):
                break
        points = [line.split()[1:] for line in lines if line.startswith("at ")]
        return values(lines), [(float(seconds), float(error)) for seconds, error in points]


def chosen(torch: Torch, log: Callable[[str], None]) -> dict[tuple[str, str], Contender]:
    """The fastest contender for each target and engine, by the median of three seeds."""
    medians: dict[Contender, dict[str, float]] = {}

    def measure(contender: Contender) -> None:
        runs = [torch.train(contender, 1)[0]]
        record = min((m["3pct"] for other, m in medians.items() if other.engine == contender.engine), default=math.inf)
        if 1.5 * record < runs[0]["time_to_4pct_s"] < math.inf:
            return  # Too slow to win either target.
        runs += [torch.train(contender, seed)[0] for seed in (2, 3)]
        medians[contender] = {t: statistics.median(r[f"time_to_{t}_s"] for r in runs) for t in TARGETS}

    def best(target: str, engine: str) -> Contender:
        return min((w for w in medians if w.engine == engine), key=lambda w: medians[w][target])

    for engine in ENGINES:
        log(f"PyTorch's recipes, {engine}")
        for recipe in RECIPES:
            if recipe.script == ALL_ROWS or engine == ENGINES[0]:  # many small steps: by hand only
                measure(Contender(recipe, engine))
        for leader in {best(target, engine) for target in TARGETS}:
            measure(leader._replace(threads=2))
            if has_avx512():
                measure(leader._replace(avx512=True))
    return {(target, engine): best(target, engine) for target in TARGETS for engine in ENGINES}


# With --rounds, a preset trains a single network, as PyTorch does.
ROUNDS_OF = {"fast": "62", "accurate": "160"}


def client(preset: str, seed: int) -> Training:
    """Trains on new servers with empty caches."""
    with Cluster() as cluster:
        return cluster.train("--preset", preset, "--rounds", ROUNDS_OF[preset], "--seed", str(seed))


def finite(metrics: dict[str, float]) -> dict[str, float]:
    """Omits the times to errors that were never reached."""
    return {name: value for name, value in metrics.items() if math.isfinite(value) and value > 0}


def compare(runs: int, log: Callable[[str], None]
            ) -> tuple[dict[str, float], dict[str, str], dict[str, Curve]]:
    """Interleaves gradmill and PyTorch, one seed per run. Returns metrics, notes and the first curves."""
    ours: list[Training] = []
    theirs: dict[tuple[str, str], list[float]] = {}
    curves: dict[str, Curve] = {}
    with ExitStack() as stack:
        torch = Torch(stack)
        contenders = chosen(torch, log)
        contenders |= {(target, "adam"): Contender(PLAIN_ADAM, "modules") for target in TARGETS}
        for seed in range(1, runs + 1):
            log(f"time to error, run {seed} of {runs}")
            ours.append(client("fast", seed))
            for (target, engine), contender in contenders.items():
                metrics, curve = torch.train(contender, seed)
                theirs.setdefault((target, engine), []).append(metrics[f"time_to_{target}_s"])
                curves.setdefault(f"PyTorch {engine}, for {target[0]} %", curve)
    curves["gradmill, fast"] = ours[0].curve
    metrics = {"fast_error": statistics.median(training.curve[-1][1] for training in ours),
               "fast_error_s": statistics.median(training.seconds for training in ours)}
    for target, error in TARGETS.items():
        mine = statistics.median(training.reached(error) for training in ours)
        metrics[f"time_to_{target}_s"] = mine
        times = {engine: statistics.median(theirs[target, engine]) for engine in KEYS}
        for engine, key in KEYS.items():
            metrics[f"{key}_time_to_{target}_s"] = times[engine]
            metrics[f"time_to_{target}_vs_{key}"] = times[engine] / mine
    about = {f"time to {target[0]} % {engine}": str(contender)
             for (target, engine), contender in contenders.items()}
    return finite(metrics), about, curves


def accurate(runs: int, log: Callable[[str], None]) -> tuple[dict[str, float], Curve]:
    trainings: list[Training] = []
    for seed in range(1, runs + 1):
        log(f"accurate preset, run {seed} of {runs}")
        trainings.append(client("accurate", seed))
    return {"best_error": statistics.median(training.curve[-1][1] for training in trainings),
            "best_error_s": statistics.median(training.seconds for training in trainings),
            }, trainings[0].curve
