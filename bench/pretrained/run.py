"""Measures pretrained models on two cores. Run it with scripts/bench --pretrained DIR.

DIR holds flowers/ and groceries/, each with train/CLASS/*.jpg and test/CLASS/*.jpg, and banking77/
and sst2/, each with train.csv.gz and test.csv.gz (columns text and label).
"""

import argparse
import contextlib
import functools
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import numpy as np
import pandas as pd
from harness import BIN, Deployment
from huggingface_hub import snapshot_download
from servers import exit_on_signals, wait_until

from bench.common.measurement import report, scaled, status, timed
from bench.pretrained import baselines
from bench.pretrained.baselines import BATCH_SIZE, CORES
from bench.pretrained.finetuning import cnn, finetuning

MODELS = {
    "resnet50": "microsoft/resnet-50",
    "sentiment": "distilbert/distilbert-base-uncased-finetuned-sst-2-english",
    "dinov2": "facebook/dinov2-small",
    "minilm": "Xenova/all-MiniLM-L6-v2",
}


@functools.cache
def model_path(name):
    """Import a model into the user's cache, where later runs find it."""
    command = [sys.executable, "-m", "gradmill.importer", f"hf:{MODELS[name]}"]
    result = json.loads(subprocess.run(command, stdout=subprocess.PIPE).stdout)
    return result.get("path") or sys.exit(result["error"])


@contextlib.contextmanager
def cluster_with(options, *models):
    """Yield a cluster with one node per core, the registered `models` and no cached features."""
    with Deployment(options.bin.resolve()) as cluster:
        cluster.environment["GRADMILL_CACHE"] = str(cluster.directory / "cache")
        cluster.add_coordinator(policy="load-balancing")
        for _ in range(CORES):
            cluster.add_node(task_delay=None, slots=1)
        cluster.wait_for_nodes()
        for name in models:
            cluster.client("model", "import", model_path(name), "--model", name)
        yield cluster


def write_photographs(options, cluster, count):
    """Fill the directory "photos" with flowers. A trailer makes each file's content unique."""
    directory = cluster.directory / "photos"
    directory.mkdir()
    originals = itertools.cycle(sorted(options.data.glob("flowers/*/*/*.jpg")))
    for number in range(count):
        (directory / f"{number:05}.jpg").write_bytes(next(originals).read_bytes() + b"%d" % number)
    return sorted(map(str, directory.iterdir()))


def submit(cluster, model, data, *arguments):
    job = ["--model", model, "--data", data, "--batch-size", BATCH_SIZE]
    return cluster.client("job", "submit", "predict", *job, *arguments)


def finished_items(job):
    return BATCH_SIZE * sum(node["tasks"] for node in job["nodes"])


def reference(options):
    """Published values, and the original ResNet-50"""
    sentences = options.data / "sst2/test.csv.gz"
    positive = pd.read_csv(sentences).label[: scaled(options, 872)] == "POSITIVE"
    with cluster_with(options, "resnet50", "sentiment") as cluster:
        (love,) = cluster.client("predict", "sentiment", "--text", "we love you")["predictions"]
        percent = 100 * love["probabilities"]["POSITIVE"]
        report('"we love you" is POSITIVE', percent, "%")
        report("  published value", 99.987, "%")

        submit(cluster, "sentiment", sentences, "--limit", len(positive), "--output", "sst2.npy")
        correct = (np.load(cluster.directory / "sst2.npy").argmax(axis=1) == positive).sum()
        report(f"SST-2, correct of {len(positive)}", correct)
        if len(positive) == 872:
            report("  published value", 794)

        paths = write_photographs(options, cluster, scaled(options, 16))
        submit(cluster, "resnet50", "photos", "--output", "photos.npy")
        ours = np.load(cluster.directory / "photos.npy")
        theirs = baselines.transformers_probabilities(MODELS["resnet50"], paths)
    errors = {backend: 1e6 * np.abs(ours - values).max() for backend, values in theirs.items()}
    report("ResNet-50, difference from transformers", errors["pil"], "ppm")
    report("  if torchvision resizes instead of Pillow", errors["torchvision"], "ppm")


def throughput(options):
    """ResNet-50, from submission to output; a cold job also distributes and loads the model"""
    count = CORES * BATCH_SIZE * scaled(options, 12)
    with cluster_with(options, "resnet50") as cluster:
        paths, model = write_photographs(options, cluster, count), model_path("resnet50")

        def job_rate(output, *arguments):
            return count / timed(
                submit, cluster, "resnet50", "photos", "--output", output, *arguments
            )

        def compare(name, theirs, ours):
            report(name, theirs, "/s")
            report("  ratio", ours / theirs)

        cold, warm = job_rate("cold.csv"), job_rate("warm.csv")
        report(f"{count} images on two nodes", warm, "/s")
        compare("one node", job_rate("one.csv", "--node", cluster.nodes[0].address), warm)
        bare = count / baselines.loop_seconds(baselines.OnnxLoop, model, paths)
        compare("ONNX Runtime loop", bare, warm)
        pipeline = count / baselines.loop_seconds(baselines.Pipeline, MODELS["resnet50"], paths)
        compare("transformers pipeline", pipeline, warm)
        report("two nodes, cold", cold, "/s")
        compare("Ray Data, cold", count / baselines.ray_seconds(model, paths), cold)


def rates(options):
    """ResNet-50 beside DistilBERT; each rate is the least-squares slope of the job's progress"""
    jobs = {"resnet50": "photos", "sentiment": options.data / "sst2/train.csv.gz"}
    window = 2 * BATCH_SIZE * scaled(options, 20)
    with cluster_with(options, *jobs) as cluster:
        write_photographs(options, cluster, window + 300)
        for name, data in jobs.items():
            submit(cluster, name, data, "--id", name, "--no-wait")

        def progress():
            states = [status(cluster, name) for name in jobs]
            assert all(job["state"] in ("queued", "running") for job in states), states
            return [finished_items(job) for job in states]

        wait_until(lambda: min(progress()) >= 3 * BATCH_SIZE, "both models to load")
        times, counts = [time.monotonic()], [progress()]
        while counts[-1][0] < counts[0][0] + window:
            time.sleep(0.2)
            times.append(time.monotonic())
            counts.append(progress())
    slopes = np.polyfit(np.array(times) - times[0], counts, 1)[0]
    for name, slope in zip(jobs, slopes, strict=True):
        report(name, slope, "/s")
    report("difference", 100 * (1 - slopes.min() / slopes.max()), "%")


def worker_megabytes(cluster, field):
    """Return the largest value of a field in /proc/PID/status among the children of the nodes."""
    nodes = {node.process.pid for node in cluster.nodes}
    sizes = []
    for path in Path("/proc").glob("[0-9]*/status"):
        with contextlib.suppress(OSError):
            fields = dict(re.findall(r"(\w+):\s+(\d+)", path.read_text()))
            if int(fields["PPid"]) in nodes:
                sizes.append(int(fields[field]) * 1024 / 1e6)
    return max(sizes)


def memory(options):
    """Resident memory of the larger of two ResNet-50 workers"""
    count = scaled(options, 2000)
    warm_up = CORES * BATCH_SIZE * scaled(options, 4)
    with cluster_with(options, "resnet50") as cluster:
        write_photographs(options, cluster, max(count, warm_up))
        submit(cluster, "resnet50", "photos", "--limit", warm_up)
        before = worker_megabytes(cluster, "VmRSS")
        submit(cluster, "resnet50", "photos", "--limit", count)
        after, peak = worker_megabytes(cluster, "VmRSS"), worker_megabytes(cluster, "VmHWM")
    report(f"after {warm_up} images", before, "MB")
    report(f"growth over {count} more", after - before, "MB")
    report("peak, including loading", peak, "MB")


def copy_split(options, cluster, name, split):
    """Copy a share of each class, and return the copy's path and its labels in row order."""

    def share(items):
        return items[: max(5, scaled(options, len(items)))]

    if (options.data / name / split).is_dir():
        copy = cluster.directory / f"{name}-{split}"
        for folder in (options.data / name / split).iterdir():
            (copy / folder.name).mkdir(parents=True)
            for path in share(sorted(folder.iterdir())):
                shutil.copy(path, copy / folder.name)
        return copy, [path.parent.name for path in sorted(copy.glob("*/*"), key=str)]
    table = pd.read_csv(options.data / name / f"{split}.csv.gz")
    table = pd.concat(share(rows) for _, rows in table.groupby("label"))
    copy = cluster.directory / f"{name}-{split}.csv"
    table.to_csv(copy, index=False)
    return copy, table.label.tolist()


def tuned_logistic_regression(features, labels):
    """Choose the regularisation by the cross-validated log loss on the training set."""
    from sklearn.linear_model import LogisticRegression
    from sklearn.model_selection import GridSearchCV, StratifiedKFold

    grid = {"C": np.logspace(0.5, 3.5, 4) / features.var(axis=0).sum()}
    folds = StratifiedKFold(3, shuffle=True, random_state=0)
    search = GridSearchCV(
        LogisticRegression(max_iter=1000), grid, scoring="neg_log_loss", cv=folds, n_jobs=CORES
    )
    return search.fit(features, labels)


def measure_head(options, name, backbone):
    with cluster_with(options, backbone) as cluster:
        train, train_labels = copy_split(options, cluster, name, "train")
        test, test_labels = copy_split(options, cluster, name, "test")

        def embed(data):
            cluster.client("embed", backbone, data, "--output", data.with_suffix(".npy"))
            return np.load(data.with_suffix(".npy"))

        label = [] if train.is_dir() else ["--label", "label"]
        training = ["train", train, *label, "--backbone", backbone, "--model", name]
        report(f"training on {len(train_labels)} items", timed(cluster.client, *training), "s")
        submit(cluster, name, test, "--output", "predicted.csv")
        ours = (pd.read_csv(cluster.directory / "predicted.csv").label == test_labels).mean()
        if train.is_dir():
            seconds = timed(cluster.client, *training, "--seed", 2)
            report("retraining with cached features", seconds, "s")
            local = ["train", train, "--backbone", model_path(backbone), "--seed", 3]
            seconds = timed(functools.partial(cluster.client, at=""), *local)
            report("  without a cluster", seconds, "s")
        theirs = tuned_logistic_regression(embed(train), train_labels).predict(embed(test))
    baseline = (theirs == test_labels).mean()
    report("accuracy of the head", ours)
    report("accuracy of tuned logistic regression", baseline)
    report("  difference", ours - baseline)


def flowers(options):
    """A head on DINOv2-small"""
    measure_head(options, "flowers", "dinov2")


def groceries(options):
    """A head on DINOv2-small"""
    measure_head(options, "groceries", "dinov2")


def banking77(options):
    """A head on MiniLM"""
    measure_head(options, "banking77", "minilm")


def clocks():
    """Return the wall time, and the CPU time of the child processes that have ended."""
    times = os.times()
    return np.array([times.elapsed, times.children_user + times.children_system])


def embed_locally(programs, texts, environment=None):
    """Return the embeddings, and the wall and CPU time of the whole command."""
    model = "embedder.safetensors"
    with Deployment(programs.resolve(), environment) as place:
        # Each version imports the model itself, because the file format changes.
        place.environment["GRADMILL_CACHE"] = str(place.directory / "cache")
        place.client("model", "import", f"hf:{MODELS['minilm']}", "--output", model)
        texts.to_csv(place.directory / "texts.csv", index=False)
        start = clocks()
        place.client("embed", model, "texts.csv", "--output", "texts.npy")
        seconds = clocks() - start
        return np.load(place.directory / "texts.npy"), seconds


def text(options):
    """Embedding banking77 with MiniLM; the times include starting and loading, unless noted"""
    texts = pd.read_csv(options.data / "banking77/train.csv.gz").text
    texts = texts[: scaled(options, len(texts))]
    embeddings, ours = embed_locally(options.bin, texts)
    report(f"{len(texts)} texts", len(texts) / ours[0], "/s")
    report("  per CPU second", len(texts) / ours[1], "/s")

    def compare(name, theirs):
        report(name, len(texts) / theirs[0], "/s")
        report("  ratio", theirs[0] / ours[0])
        report("  ratio by CPU time", theirs[1] / ours[1])

    if options.baseline:
        workers = {"PYTHONPATH": str(options.baseline.resolve() / "python")}
        expected, theirs = embed_locally(options.baseline / "build/release/bin", texts, workers)
        compare("baseline", theirs)
        report("  embeddings that differ", (embeddings != expected).any(axis=1).sum())
    name = "sentence-transformers/all-MiniLM-L6-v2"
    directory = snapshot_download(name, allow_patterns=["*.json", "model.safetensors"])
    start = clocks()
    warm = baselines.loop_times(baselines.SentenceEncoder, directory, texts.tolist())
    compare("sentence-transformers", clocks() - start)
    compare("sentence-transformers, already loaded", warm)


def main():
    functions = reference, throughput, rates, memory, flowers, groceries, banking77, text
    parts = {part.__name__: part for part in (*functions, finetuning, cnn)}
    parser = argparse.ArgumentParser(prog="scripts/bench --pretrained", description=__doc__)
    add = parser.add_argument
    add("data", type=lambda path: Path(path).resolve(), metavar="DIR", help="the data sets")
    add("--bin", type=Path, default=BIN, metavar="DIR", help="programs to measure")
    add("--baseline", type=Path, metavar="DIR", help="a built checkout to compare with, for text")
    add("--scale", type=float, default=1, metavar="X", help="factor for the workloads (default: 1)")
    add("--only", nargs="+", choices=parts, metavar="PART", help=", ".join(parts))
    options = parser.parse_args()
    if options.scale <= 0:
        parser.error("--scale must be positive")
    if not (options.data / "flowers").is_dir():
        parser.error(f"{options.data} has no directory named flowers")
    os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:CORES])
    os.environ.update(GRADMILL_PYTHON=sys.executable, HF_HUB_DISABLE_PROGRESS_BARS="1")
    exit_on_signals()
    for name in options.only or parts:
        print(f"{name}: {parts[name].__doc__}", flush=True)
        parts[name](options)


if __name__ == "__main__":
    main()
