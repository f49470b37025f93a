"""Fine-tuning and the small CNN, with real backbones and Fashion-MNIST.

Only the workers that train have PyTorch. This interpreter lacks it, and serves the results.
"""

import gzip
import json
import os
import subprocess
import sys
import time
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

import numpy as np
import onnxruntime
import pytest
from harness import Deployment
from PIL import Image
from servers import wait_until
from servers.process import http_request

from gradmill import Client, ImageClassifier

pytestmark = pytest.mark.timeout(900)

ROOT = Path(__file__).resolve().parents[3]
TORCH_PYTHON = Path(os.environ.get("GRADMILL_PEERS", ROOT / "build/peers"), "bin/python")
FASHION = Path("/usr/share/datasets/fashion-mnist")
FINE_TUNE = "--fine-tune", "--image-size", 32
RESNET = "--backbone", "resnet18", *FINE_TUNE, "--epochs", 4


def read_idx(name, offset):
    path = FASHION / f"t10k-{name}-ubyte.gz"
    return np.frombuffer(gzip.decompress(path.read_bytes()), np.uint8, offset=offset)


IMAGES, LABELS = read_idx("images-idx3", 16).reshape(-1, 28, 28), read_idx("labels-idx1", 8)


def write_images(directory, rows):
    for n in rows:
        (directory / f"class {LABELS[n]}").mkdir(parents=True, exist_ok=True)
        Image.fromarray(IMAGES[n]).save(directory / f"class {LABELS[n]}/{n}.png")


@pytest.fixture(scope="module")
def cluster():
    """Two nodes with PyTorch, and a coordinator without it."""
    cache = os.environ.get("GRADMILL_CACHE", str(ROOT / "build/finetune"))
    variables = {"GRADMILL_CACHE": cache, "GRADMILL_PYTHON": sys.executable}
    with Deployment(environment=variables) as place, pytest.MonkeyPatch.context() as patch:
        place.add_coordinator("--capacity-timeout", "20s")
        patch.setenv("GRADMILL_PYTHON", str(TORCH_PYTHON))
        place.environment["GRADMILL_PYTHON"] = str(TORCH_PYTHON)
        for threads in 1, 2:
            place.add_node(task_delay=None, slots=1, options=["--threads", threads])
        place.wait_for_nodes()
        write_images(place.directory / "images/train", range(600))
        write_images(place.directory / "images/validation", range(600, 800))
        write_images(place.directory / "few", range(80))
        yield place


def served_accuracy(cluster, model):
    arguments = "predict", model, "images/validation", "--labelled", "--format", "json"
    done = cluster.run("gradmill", *arguments, GRADMILL_PYTHON=sys.executable)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["metrics"]["accuracy"]


def submit(cluster, job, *arguments):
    cluster.client("job", "submit", "train", "--id", job, "--no-wait", "--data", *arguments)


def running_fit(cluster, job, fraction):
    def find():
        time.sleep(0.2)
        fits = cluster.client("job", "show", job).get("fits", [])
        return next((fit for fit in fits if fit["fraction"] > fraction), None)

    return wait_until(find, f"{fraction} of the fit", seconds=200)


def preempt(cluster, job, fraction):
    """Makes the fit save a checkpoint after `fraction` of its work."""
    address = running_fit(cluster, job, fraction)["node"]
    urgent = "--data", "data", "--preset", "fast", "--priority", 5, "--node", address
    cluster.client("job", "submit", "train", *urgent)


def wait_for_end(cluster, job, checkpoint):
    """Fails if the fit repeats work from before the fraction `checkpoint`."""

    def has_ended():
        status = cluster.client("job", "show", job)
        assert not any(0 < fit["fraction"] < checkpoint for fit in status.get("fits", []))
        time.sleep(0.5)
        return status["ended"]

    wait_until(has_ended, "the job", seconds=600)


def test_a_step_matches_plain_pytorch():
    subprocess.run([TORCH_PYTHON, Path(__file__).with_name("reference_step.py")], check=True)


@pytest.fixture(scope="module")
def tuned(cluster):
    """The report of fine-tuning without a cluster, on all cores."""
    return cluster.client("train", "images", *RESNET, "--output", "tuned.safetensors", at="")


def test_a_fit_survives_preemption_and_a_lost_node(cluster, tuned):
    submit(cluster, "moved", "images", *RESNET)
    preempt(cluster, "moved", 0.3)
    address = running_fit(cluster, "moved", 0.45)["node"]
    (node,) = (node for node in cluster.nodes if node.address == address)
    node.kill()
    wait_for_end(cluster, "moved", checkpoint=0.3)
    node.start()
    cluster.wait_for_nodes()
    moved = cluster.client("job", "follow", "moved")
    assert moved["parameters_sha256"] == tuned["parameters_sha256"]
    for resumed, whole in zip(moved["epochs"], tuned["epochs"], strict=True):
        assert resumed["seconds"] > 0
        assert resumed | {"seconds": whole["seconds"]} == whole


def test_a_failed_job_resumes_from_its_checkpoint(cluster, tuned):
    submit(cluster, "resumed", "images", *RESNET)
    preempt(cluster, "resumed", 0.3)
    for node in cluster.nodes:
        node.stop()
    with pytest.raises(AssertionError, match="job resume resumed"):
        cluster.client("job", "follow", "resumed")
    for node in cluster.nodes:
        node.start()
    cluster.wait_for_nodes()
    cluster.client("job", "resume", "resumed")
    wait_for_end(cluster, "resumed", checkpoint=0.3)
    resumed = cluster.client("job", "follow", "resumed")
    assert resumed["parameters_sha256"] == tuned["parameters_sha256"]


def test_rounds_use_all_nodes_and_survive_a_restart(cluster):
    (cluster.directory / "idx").mkdir()
    for name, array in ("images-idx3", IMAGES[:600]), ("labels-idx1", LABELS[:600]):
        header = np.array([0x800 + array.ndim, *array.shape], ">u4").tobytes()
        (cluster.directory / f"idx/train-{name}-ubyte").write_bytes(header + array.tobytes())
    recipe = "idx", "--architecture", "cnn", "--epochs", 12, "--strategy", "rounds"
    alone = cluster.client("train", *recipe, "--node", cluster.nodes[0].address)
    assert alone["metrics"]["accuracy"] > 0.65
    assert sum(node["tasks"] > 0 for node in alone["nodes"]) == 1

    submit(cluster, "shared", *recipe)
    running_fit(cluster, "shared", 0.2)
    cluster.coordinators[0].kill()
    cluster.coordinators[0].start()
    shared = cluster.client("job", "follow", "shared")
    assert shared["parameters_sha256"] == alone["parameters_sha256"]
    assert sum(node["tasks"] > 0 for node in shared["nodes"]) == 2


@pytest.mark.parametrize("strategy", [[], ["--strategy", "rounds", "--shards", 2]])
def test_the_loss_is_reported_by_batch_and_the_time_by_epoch(cluster, strategy):
    # With so many batches, an epoch outlasts the interval at which nodes report their progress.
    job, options = f"logged-{len(strategy)}", ["--batch-size", 2, *strategy]
    submit(cluster, job, "images", "--architecture", "cnn", "--epochs", 2, *options)

    def status():
        path = f"/api/v1/jobs/{job}?with_tasks=true"
        return json.loads(http_request(cluster.coordinators[0].http_port, path)[1])

    def first_losses():
        return next((fit for fit in status()["fits"] if fit["training_log"]), None)

    fit = wait_until(first_losses, "the first batches", seconds=200)
    assert fit["training_log"]["losses"][0]["loss"] > 0
    assert fit["fraction"] < 1 / 2

    report = cluster.client("job", "follow", job)
    times = [epoch["seconds"] for epoch in report["epochs"]]
    assert report["seconds_per_epoch"] == pytest.approx(np.mean(times))
    assert 0 < sum(times) < report["seconds"]
    log = status()["finished"][0]["tasks"][0]["training_log"]
    assert log["epoch_seconds"] == times
    assert 100 < len(log["losses"]) <= 256


def test_fine_tuning_beats_its_frozen_head_and_exports(cluster, tuned):
    metrics = tuned["metrics"]
    assert {"loss", "accuracy", "training_accuracy", "validation_loss"} <= set(tuned["epochs"][3])
    assert metrics["accuracy"] == pytest.approx(max(e["accuracy"] for e in tuned["epochs"]))
    assert metrics["error"] == metrics["fine_tuned_error"] < metrics["frozen_error"] < 0.5
    assert tuned["epochs"][0]["training_accuracy"] > 0.5  # The head survives the first steps.
    assert served_accuracy(cluster, "tuned.safetensors") == metrics["accuracy"]

    cluster.client("model", "export", "tuned.safetensors", "--output", "tuned.onnx", at="")
    session = onnxruntime.InferenceSession(cluster.directory / "tuned.onnx")
    steps = json.loads(session.get_modelmeta().custom_metadata_map["preprocessing"])
    hits = []
    for n in range(600, 800):
        image = Image.fromarray(IMAGES[n]).convert("RGB").resize(steps["resize"])
        pixels = (np.asarray(image) * steps["scale"] - steps["mean"]) / steps["deviation"]
        batch = pixels.transpose(2, 0, 1)[None].astype(np.float32)
        hits.append(session.run(None, {"pixel_values": batch})[1][0] == f"class {LABELS[n]}")
    assert np.mean(hits) == pytest.approx(metrics["accuracy"])


@pytest.mark.parametrize("backbone", ["resnet50", "mobilenet", "efficientnet"])
def test_each_backbone_keeps_the_better_model(cluster, backbone):
    recipe = "--backbone", backbone, *FINE_TUNE, "--epochs", 1, "--strategy", "rounds"
    files = "--validation", "images/validation", "--output", f"own-{backbone}.safetensors"
    metrics = cluster.client("train", "few", *recipe, *files)["metrics"]
    assert metrics["error"] == min(metrics["frozen_error"], metrics["fine_tuned_error"]) < 0.75
    assert served_accuracy(cluster, files[-1]) == pytest.approx(metrics["accuracy"], abs=0.011)


def test_a_frozen_model_that_is_kept_becomes_the_champion(cluster):
    recipe = *FINE_TUNE, "--epochs", 1, "--lr", 0.1, "--model", "kept"
    metrics = cluster.client("train", "few", *recipe)["metrics"]
    assert metrics["error"] == metrics["frozen_error"] < metrics["fine_tuned_error"]
    assert "backbone is unchanged" in str(cluster.client("model", "show", "kept@champion"))


def test_fine_tuning_over_http(cluster):
    cluster.client("file", "put", "--recursive", "few", "few")
    cluster.client("model", "import", "resnet18", "--model", "stored")
    job = {"job_id": "web", "data_id": "store:few/", "model": "web", "backbone": "stored"}
    request = Request(
        f"http://127.0.0.1:{cluster.coordinators[0].http_port}/api/v1/jobs",
        json.dumps({**job, "fine_tune": True, "epochs": 1, "image_size": 32}).encode(),
        {"Content-Type": "application/json"},
    )
    build_opener(ProxyHandler({})).open(request, timeout=120).close()
    assert "fine_tuned_error" in cluster.client("job", "follow", "web")["metrics"]
    cluster.client("model", "export", "web@1", "--output", "web.safetensors")
    assert served_accuracy(cluster, "web.safetensors") > 0.2


def test_a_validation_class_whose_training_images_are_unreadable(cluster):
    write_images(cluster.directory / "broken", range(80))
    for path in (cluster.directory / "broken/class 0").iterdir():
        path.write_bytes(path.read_bytes()[:60])
    recipe = "broken", "--validation", "images/validation", "--architecture", "cnn"
    done = cluster.run("gradmill", "train", *recipe)
    assert (done.returncode, "without readable training" in done.stderr) == (2, True), done.stderr


def test_the_estimator_takes_arrays(cluster):
    client = Client(cluster.addresses)
    model = ImageClassifier(fine_tune=True, image_size=32, epochs=1, cluster=client)
    assert model.fit(IMAGES[:200], LABELS[:200]).score(IMAGES[600:800], LABELS[600:800]) > 0.5
    assert len(model.history_) > 0


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        (["--architecture", "cnn", "--lr", 1000], 1, "smaller learning rate"),
        (["--fine-tune", "--batch-size", 5000], 2, "exceed the memory for a batch"),
    ],
)
def test_bad_settings(cluster, arguments, code, message):
    done = cluster.run("gradmill", "train", "few", *arguments, "--coordinator", cluster.addresses)
    assert (done.returncode, message in done.stderr) == (code, True), done.stderr


def test_a_worker_without_enough_memory(cluster):
    limited = cluster.directory / "limited-python"
    limited.write_text(f'#!/bin/sh\nulimit -d 1500000\nexec {TORCH_PYTHON} "$@"\n')
    limited.chmod(0o755)
    arguments = "train", "few", "--architecture", "cnn", "--image-size", 512
    done = cluster.run("gradmill", *arguments, GRADMILL_PYTHON=str(limited))
    assert done.returncode == 1
    assert "memory" in done.stderr and "smaller image size" in done.stderr, done.stderr
