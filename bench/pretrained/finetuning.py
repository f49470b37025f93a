"""The parts of the benchmark that train whole networks, on Debian's dataset-fashion-mnist."""

import contextlib
import gzip
import json
import subprocess
import sys
import time
from pathlib import Path

import numpy as np
from harness import Deployment
from PIL import Image

from bench.common.measurement import report, scaled

FASHION = Path("/usr/share/datasets/fashion-mnist")
EPOCHS, SIDE = 3, 64


def write_images(directory, prefix, first, count):
    """Store some images of an IDX file as class folders."""
    pixels = gzip.decompress((FASHION / f"{prefix}-images-idx3-ubyte.gz").read_bytes())
    labels = gzip.decompress((FASHION / f"{prefix}-labels-idx1-ubyte.gz").read_bytes())[8:]
    images = np.frombuffer(pixels, np.uint8, offset=16).reshape(-1, 28, 28)
    for n in range(first, first + count):
        (directory / str(labels[n])).mkdir(parents=True, exist_ok=True)
        Image.fromarray(images[n]).save(directory / f"{labels[n]}/{n}.png")


@contextlib.contextmanager
def cluster_of(options, nodes):
    """Yield a cluster whose nodes have one thread each, and no running workers."""
    with Deployment(options.bin.resolve()) as cluster:
        cluster.command_timeout = 3600
        cluster.add_coordinator(policy="load-balancing")
        for _ in range(nodes):
            cluster.add_node(task_delay=None, slots=1)
        cluster.wait_for_nodes()
        yield cluster


def train_and_test(cluster, test, *arguments):
    """Return the seconds of the whole command, the test accuracy and the validation metrics."""
    start = time.monotonic()
    job = cluster.client("train", *arguments, "--model", "network")
    seconds = time.monotonic() - start
    scores = cluster.client("predict", job["registered"], test, "--labelled")["metrics"]
    return seconds, scores["accuracy"], job["metrics"]


def finetuning(options):
    """ResNet-18 at 64 pixels; the times are those of whole commands, with one core per node"""
    count = scaled(options, 3000)
    with Deployment() as place:
        data = place.directory / "fashion"
        write_images(data / "train", "train", 0, count)
        write_images(data / "validation", "train", count, count // 6)
        write_images(data / "test", "t10k", 0, count)

        def fine_tune(nodes, *arguments):
            recipe = ["--backbone", "resnet18", "--fine-tune", "--image-size", SIDE, *arguments]
            with cluster_of(options, nodes) as cluster:
                cluster.client("model", "import", "resnet18")
                return train_and_test(cluster, data / "test", data, *recipe, "--epochs", EPOCHS)

        # The plain loop has the other core meanwhile, so both see the same machine.
        command = [sys.executable, "-m", "bench.pretrained.plain_finetuning", data, EPOCHS, SIDE]
        with subprocess.Popen(map(str, command), stdout=subprocess.PIPE) as loop:
            seconds, accuracy, metrics = fine_tune(1)
            plain = json.load(loop.stdout)
        report(f"{EPOCHS} epochs of {count} images, one fit", EPOCHS * count / seconds, "/s")
        report("  test accuracy", accuracy)
        report("  its standard error", np.sqrt(accuracy * (1 - accuracy) / count))
        report("  validation error over frozen", metrics["error"] / metrics["frozen_error"])
        report("  test error over frozen", (1 - accuracy) / (1 - plain["frozen_accuracy"]))
        report("plain PyTorch", EPOCHS * count / plain["seconds"], "/s")
        report("  ratio", plain["seconds"] / seconds)
        report("  test accuracy", plain["accuracy"])
        shared_seconds, shared_accuracy, _ = fine_tune(2, "--strategy", "rounds")
        report("rounds on two nodes, speed-up", seconds / shared_seconds)
        report("  test accuracy", shared_accuracy)


def cnn(options):
    """The small CNN on all of Fashion-MNIST, for three epochs"""
    recipe = [FASHION, "--architecture", "cnn", "--epochs", scaled(options, 3)]
    for name, nodes, strategy in ("one fit", 1, "auto"), ("rounds on two nodes", 2, "rounds"):
        with cluster_of(options, nodes) as cluster:
            test = FASHION / "t10k-images-idx3-ubyte.gz"
            seconds, accuracy, _ = train_and_test(cluster, test, *recipe, "--strategy", strategy)
        report(name, seconds, "s")
        report("  test accuracy", accuracy)
