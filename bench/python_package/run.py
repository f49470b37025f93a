"""Measures the Python package against scikit-learn and PyTorch, on the same cores.

Both MLPClassifiers get the same arrays and parameters, and train for the same number of epochs.
Their runs alternate, and the medians are compared.
"""

import argparse
import ctypes
import math
import os
import re
import subprocess
import tempfile
import time
import warnings
from contextlib import ExitStack
from functools import partial
from importlib import metadata
from pathlib import Path
from statistics import mean, median

import numpy as np
from joblib.externals.loky import get_reusable_executor
from sklearn import datasets, neural_network
from sklearn.exceptions import ConvergenceWarning
from sklearn.model_selection import GridSearchCV

import gradmill
from bench.common.processes import ROOT
from bench.peers import data
from bench.training.time_to_error import ENGINES, Contender, Torch
from bench.training.torch_recipes import ALL_ROWS, RECIPES

CLASSIFIERS = (gradmill.MLPClassifier, neural_network.MLPClassifier)

# Our recipe for the letters: one warm-started epoch at each learning rate.
LETTERS_PARAMETERS = {
    "hidden_layer_sizes": (256, 128),
    "solver": "sgd",
    "batch_size": 128,
    "alpha": 0.01,
}
LETTERS_RATES = np.linspace(0.375, 0.025, 8)


def seconds_of(call, repeats=1):
    start = time.perf_counter()
    for _ in range(repeats):
        call()
    return (time.perf_counter() - start) / repeats


def print_row(*cells):
    print("| " + " | ".join(cells) + " |", flush=True)


def report_speed(name, seconds, note=""):
    """Print a row for `seconds`, which holds our times and the peer's."""
    ours, theirs = map(median, seconds)
    print_row(name, f"{ours:.3g} s", f"{theirs:.3g} s", f"{theirs / ours:.2f}", note)


def report_size(name, size):
    print_row(name, f"{size / 1e6:.1f} MB", "", "", "")


def accuracy_note(scores):
    return "accuracy {:.3f} and {:.3f}".format(*map(mean, scores))


def memory_bytes(field):
    return 1024 * int(re.search(rf"{field}:\s*(\d+)", Path("/proc/self/status").read_text())[1])


def reset_memory():
    """Release free heap memory, which would hide growth, reset the peak, and return the RSS."""
    ctypes.CDLL(None).malloc_trim(0)
    Path("/proc/self/clear_refs").write_text("5")
    return memory_bytes("VmRSS")


class Benchmarks:
    """Each public method is one choice of --only."""

    def __init__(self, options):
        self.options = options
        self.seeds = range(1, options.runs + 1)
        raw = data.joined(data.letters_shards())
        self.train = self._cast(*data.standardized(raw, raw))
        self.test = self._cast(*data.standardized(data.letters_validation(), raw))
        self.iris = self._cast(*datasets.load_iris(return_X_y=True))

    def _cast(self, x, labels):
        return data.Rows(x.astype(self.options.dtype), labels)

    def _scaled(self, count):
        return math.ceil(count * self.options.scale)

    def _epochs(self, count):
        return {"max_iter": self._scaled(count), "n_iter_no_change": self._scaled(count)}

    def _compare_fits(self, name, train, test, **parameters):
        seconds, scores = ([], []), ([], [])
        for seed in self.seeds:
            for side, classifier in enumerate(CLASSIFIERS):
                model = classifier(random_state=seed, **parameters)
                time.sleep(0.2)  # The peer's BLAS threads spin for a while after their last call.
                seconds[side].append(seconds_of(partial(model.fit, *train)))
                scores[side].append(model.score(*test))
        report_speed(name, seconds, accuracy_note(scores))

    def fit(self):
        for hidden, epochs in ((24,), 30), ((256, 128), 10):
            parameters = {"hidden_layer_sizes": hidden, "batch_size": 64, **self._epochs(epochs)}
            name = f"letters, {hidden}, batch 64"
            self._compare_fits(name, self.train, self.test, **parameters)
        x, y = self._cast(
            *datasets.make_classification(
                10_000, 784, n_informative=60, n_classes=10, class_sep=2, random_state=0
            )
        )
        train, test = (x[:8000], y[:8000]), (x[8000:], y[8000:])
        parameters = {"hidden_layer_sizes": (512,), **self._epochs(5)}
        self._compare_fits("784-512-10, synthetic", train, test, **parameters)
        self._compare_fits("iris", self.iris, self.iris, **self._epochs(200))

    def grid(self):
        grid = {
            "hidden_layer_sizes": [(24,), (64,), (100,), (64, 32)],
            "learning_rate_init": [0.001, 0.003, 0.01],
            "alpha": [1e-4, 1e-2],
        }
        seconds, scores = [], []
        for classifier in CLASSIFIERS:
            # Start the worker processes and their imports before timing.
            GridSearchCV(classifier(max_iter=1), grid, cv=2, n_jobs=2).fit(*self.iris)
            model = classifier(batch_size=64, random_state=1, **self._epochs(10))
            search = GridSearchCV(model, grid, cv=5, n_jobs=2)
            seconds.append([seconds_of(partial(search.fit, *self.train))])
            scores.append([search.score(*self.test)])
        get_reusable_executor(reuse=True).shutdown()
        report_speed("grid search, 24 × 5 fits, two cores", seconds, accuracy_note(scores))

    def predict(self):
        models = [make(max_iter=2, random_state=1).fit(*self.train) for make in CLASSIFIERS]
        for rows, repeats in (1, self._scaled(2000)), (self._scaled(1e6), 1):
            x = np.resize(self.test.x, (rows, self.test.x.shape[1]))
            seconds = ([], [])
            for _ in self.seeds:
                for side, model in enumerate(models):
                    seconds[side].append(seconds_of(partial(model.predict_proba, x), repeats))
            report_speed(f"predict_proba, 16-100-26, batch of {rows:,}", seconds)

    def _our_time_to_error(self, seed):
        """Return the training time to 3 % error. As for PyTorch, validation is not timed."""
        model = gradmill.MLPClassifier(
            max_iter=1, warm_start=True, random_state=seed, **LETTERS_PARAMETERS
        )
        seconds = 0
        for rate in LETTERS_RATES:
            model.set_params(learning_rate_init=rate)
            seconds += seconds_of(partial(model.fit, *self.train))
            if model.score(*self.test) >= 0.97:
                return seconds
        return math.inf

    def torch(self):
        recipes = [recipe for recipe in RECIPES if recipe.script == ALL_ROWS]
        with ExitStack() as stack:
            peer = Torch(stack)

            def their_time(contender, seed):
                return peer.train(contender, seed)[0]["time_to_3pct_s"]

            def fastest(contenders):
                return min(contenders, key=lambda c: median(their_time(c, s) for s in self.seeds))

            best = fastest(Contender(r, "by-hand") for r in recipes[: self._scaled(len(recipes))])
            best = fastest(best._replace(engine=e, threads=t) for e in ENGINES for t in (1, 2))
            runs = [(self._our_time_to_error(seed), their_time(best, seed)) for seed in self.seeds]
        note = f"PyTorch {best.engine}, {best}"
        report_speed("letters to 3 % error", zip(*runs, strict=True), note)

    def memory(self):
        small_fit = partial(gradmill.MLPClassifier(max_iter=5).fit, *self.iris)
        seconds_of(small_fit, self._scaled(100))
        before = reset_memory()
        seconds_of(small_fit, self._scaled(1000))
        report_size(f"memory growth over {self._scaled(1000):,} fits", reset_memory() - before)

        x = np.random.default_rng(0).random((self._scaled(1e6), 32), dtype=np.float32)
        y = x[:, :10].argmax(axis=1)
        before = reset_memory()
        gradmill.MLPClassifier(max_iter=1).fit(x, y)
        name = f"extra memory of a fit on {x.nbytes / 1e6:.0f} MB"
        report_size(name, memory_bytes("VmHWM") - before)

    def wheel(self):
        build = Path(gradmill.__file__).parents[2]
        with tempfile.TemporaryDirectory() as output:
            command = [ROOT / "scripts/package", "wheel", "--from", build, "--output", output]
            report_size("wheel", os.path.getsize(subprocess.check_output(command).strip()))


def main():
    names = [name for name in vars(Benchmarks) if not name.startswith("_")]
    parser = argparse.ArgumentParser("scripts/bench --python", description=__doc__)
    parser.add_argument("--only", nargs="+", choices=names, default=names)
    parser.add_argument("--runs", type=int, default=3, help="runs per median")
    parser.add_argument("--scale", type=float, default=1, help="factor for epochs and sizes")
    parser.add_argument("--dtype", choices=["float32", "float64"], default="float32")
    options = parser.parse_args()
    warnings.simplefilter("ignore", ConvergenceWarning)

    peers = ", ".join(f"{name} {metadata.version(name)}" for name in ("scikit-learn", "torch"))
    print(f"{peers}; {options.dtype}; {len(os.sched_getaffinity(0))} cores\n")
    print_row("Measurement", "gradmill", "Peer", "Speed-up", "Notes")
    print_row(*["---"] * 5)
    benchmarks = Benchmarks(options)
    for name in options.only:
        getattr(benchmarks, name)()


if __name__ == "__main__":
    main()
