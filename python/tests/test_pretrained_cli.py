"""The commands for images and texts, locally and against real coordinators, nodes and workers."""

import contextlib
import csv
import gzip
import os
import pathlib
import shlex
import signal

import numpy as np
import pytest
from harness import BIN, Deployment
from numpy.testing import assert_allclose, assert_array_equal
from PIL import Image
from servers import wait_until

import tiny_networks
from worker_client import faulty_python

PYTHON = str(BIN / "gradmill-python")
COLOURS = ["blue"] * 4 + ["green"] * 4 + ["red"] * 4
JOB = "job submit predict --model colours"


class Workspace(Deployment):
    """Has model files, images and texts. Commands run locally until a coordinator is added."""

    def _launch(self):
        super()._launch()
        root = self.directory
        self.environment.update(GRADMILL_PYTHON=PYTHON, GRADMILL_CACHE=str(root / "cache"))
        tiny_networks.image_model(root / "image.safetensors")
        tiny_networks.text_model(root / "text.safetensors")
        tiny_networks.image_folders(root / "photos", 4)
        (root / "photos/LICENSE.txt").write_text("not an image")
        (root / "photos/red/.hidden.png").write_text("not an image")
        (root / "empty").mkdir()
        (root / "mixed").mkdir()
        images = {**tiny_networks.bad_images(), "z.png": tiny_networks.image_bytes("red")}
        for name, content in {**images, "oversized.png": b""}.items():
            (root / "mixed" / name).write_bytes(content)
        os.truncate(root / "mixed/oversized.png", 65 << 20)
        (root / "lines.txt").write_bytes(b"good, great\r\n\nbad")
        reviews = b'id,review,label\n1,"good, we love it",positive\n2,so bad,0\n3,awful,POSITIVE\n'
        (root / "reviews.csv.gz").write_bytes(gzip.compress(reviews + b"4,great,\n"))

    def serve(self):
        self.add_coordinator("--state-dir", "state")
        self.json("model import image.safetensors --model colours")

    def start_node(self, python=PYTHON, item_timeout=60, delay=None):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("GRADMILL_PYTHON", python)
            patch.setenv("GRADMILL_ITEM_TIMEOUT", str(item_timeout))
            self.add_node(task_delay=delay, slots=1)
        self.wait_for_nodes()

    def json(self, command):
        return self.client(*shlex.split(command))

    def text(self, command, code=0):
        done = self.run("gradmill", *shlex.split(command), GRADMILL_COORDINATOR=self.addresses)
        assert done.returncode == code, done.stderr
        return done

    def rows(self, command):
        self.text(f"{command} --output out.csv")
        return list(csv.DictReader((self.directory / "out.csv").read_text().splitlines()))

    def matrix(self, command):
        self.text(f"{command} --output out.npy")
        return np.load(self.directory / "out.npy")


@pytest.fixture
def workspace():
    with Workspace() as started:
        yield started
        print(started.logs())


@pytest.fixture(scope="module")
def cluster():
    with Workspace() as started:
        started.serve()
        started.start_node()
        started.json("model import text.safetensors --model sentiment")
        yield started


def column(rows, name):
    return [row[name] for row in rows]


def worker_of(node):
    def children():
        for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                state, parent = stat.read_text().rpartition(")")[2].split()[:2]
                if int(parent) == node.process.pid and state != "Z":
                    yield int(stat.parent.name)

    (worker,) = children()
    return worker


def test_imports_and_predicts_without_a_coordinator(workspace):
    tiny_networks.image_source(workspace.directory / "source")
    (workspace.directory / "names.txt").write_text("rot\ngrün\nblau\n")
    workspace.text("model import source --model mine --labels names.txt")
    assert workspace.json("model show mine")["backbone"]["embedding"] == 8
    assert "mlp (" not in workspace.text("model show mine").stdout
    lines = workspace.text("predict mine photos/green/0.png --top 5").stdout.splitlines()
    rows = list(csv.DictReader(line.replace("  ", ",") for line in lines))
    assert column(rows, "name") == ["photos/green/0.png"] * 3
    assert rows[0]["label"] == "grün"
    probabilities = [float(row["probability"]) for row in rows]
    assert probabilities == sorted(probabilities, reverse=True)
    assert "accuracy" not in workspace.json("predict mine photos")  # Other class names.


def test_online_local_and_batch_predictions_agree(cluster):
    local = cluster.json("predict image photos --top 2")
    assert (column(local["predictions"], "label"), local["accuracy"]) == (COLOURS, 1)
    assert len(local["predictions"][0]["top"]) == 2
    assert cluster.json("predict colours photos --top 2")["predictions"] == local["predictions"]
    assert cluster.json(f"{JOB} --data photos --batch-size 5")["accuracy"] == 1
    assert cluster.json("job output latest --top 2")["predictions"] == local["predictions"]
    assert cluster.rows("job output latest") == cluster.rows("predict colours photos")
    expected = [list(row["probabilities"].values()) for row in local["predictions"]]
    assert_allclose(cluster.matrix("job output latest"), expected, rtol=1e-6)


def test_job_reads_a_stored_prefix(cluster):
    cluster.text("file put photos stored --recursive")
    rows = cluster.rows(f"{JOB} --data store:stored/ --limit 5 --top 2")
    assert column(rows, "label") == COLOURS[:5]
    assert rows[4]["name"] == "store:stored/green/0.png"
    assert rows[4]["probability 2"] == rows[4][f"probability of {rows[4]['label 2']}"]


def test_job_without_output_explains_how_to_fetch_it(cluster):
    assert "job output unsaved" in cluster.text(f"{JOB} --data photos --id unsaved").stderr


def test_reads_texts(cluster):
    assert column(cluster.rows("predict sentiment --text 'we love you'"), "label") == ["POSITIVE"]
    rows = cluster.rows("job submit predict --model sentiment --data lines.txt")
    assert column(rows, "name") == ["good, great", "", "bad"]
    assert column(rows, "label")[::2] == ["POSITIVE", "NEGATIVE"]
    for command in ("predict sentiment", "job submit predict --model sentiment --data"):
        assert cluster.json(f"{command} reviews.csv.gz")["accuracy"] == pytest.approx(2 / 3)
    rows = cluster.rows("predict sentiment reviews.csv.gz --text-column id --limit 2")
    assert column(rows, "name") == ["1", "2"]
    (cluster.directory / "one.csv").write_text("text\nwe love you\nwe hate you\nso very bad\n")
    assert cluster.rows("predict sentiment one.csv")[0]["name"] == "we love you"


def test_bad_images_fail_individually(cluster):
    *bad, good = cluster.rows(f"{JOB} --data mixed")
    assert len(bad) == len(tiny_networks.bad_images()) + 1
    assert all(row["error"] and not row["label"] for row in bad)
    assert (good["label"], good["error"]) == ("red", "")
    assert f"without a prediction: {len(bad)} of" in cluster.text("predict colours mixed").stderr


def test_embeddings_are_identical_locally_and_on_the_cluster(cluster):
    local = cluster.matrix("embed image photos mixed")
    assert (local.dtype, local.shape[1]) == (np.float32, 8)
    assert np.isfinite(local[[*range(12), -1]]).all()
    assert np.isnan(local[12:-1]).all()
    assert_array_equal(cluster.matrix("embed colours photos mixed"), local)
    assert cluster.matrix("embed sentiment lines.txt").shape == (3, 8)


def test_pretrained_models_are_ordinary_versions(cluster):
    source = cluster.json("model show colours@1")["backbone"]["source"]
    assert source in cluster.text("model list").stdout
    assert "onnxruntime" in cluster.text("node list").stdout
    cluster.text("model export colours --output copy.safetensors")
    copy, original = (cluster.directory / f"{name}.safetensors" for name in ("copy", "image"))
    assert copy.read_bytes() == original.read_bytes()


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("predict colours --text hello", "takes images"),
        ("predict colours reviews.csv.gz", "takes images"),
        ("predict sentiment photos/red/0.png", "takes texts"),
        ("predict sentiment 'we love you'", "--text 'we love you'"),
        ("predict colours absent.png", "absent.png: cannot be read"),
        ("predict colours photos --output photos/red/0.png", "is inside the input directory"),
        ("predict sentiment lines.txt --output lines.txt", "is an input file"),
        ("predict sentiment reviews.csv.gz --label team", "no column 'team'"),
        (f"{JOB} --data empty", "contains no images"),
        (f"{JOB} --data mixed --labelled", "a folder per class"),
        ("embed colours photos", "--output FILE.npy"),
        ("model import image.safetensors --output image.safetensors", "overwritten"),
    ],
)
def test_rejects_bad_input(cluster, command, message):
    done = cluster.text(command, code=2)
    assert message in done.stderr
    assert not done.stdout


def test_nodes_without_the_extra_get_no_tasks(workspace):
    workspace.serve()
    workspace.start_node(python="/bin/false")
    for command in (f"{JOB} --data photos", "predict colours photos"):
        hint = "scripts/install --extras pretrained in the gradmill repository"
        assert hint in workspace.text(command, code=1).stderr
    workspace.start_node()
    assert column(workspace.rows(f"{JOB} --data photos --batch-size 1"), "label") == COLOURS
    plain = workspace.json("node list")[0]
    assert (plain["tasks"], plain["failed"]) == (0, 0)


def test_jobs_survive_crashed_and_hung_workers(workspace):
    workspace.serve()
    workspace.start_node(item_timeout=3)
    command = f"{JOB} --data photos --batch-size 12"
    expected = workspace.rows(command)
    os.kill(worker_of(workspace.nodes[0]), signal.SIGKILL)
    assert workspace.rows(command) == expected
    os.kill(worker_of(workspace.nodes[0]), signal.SIGSTOP)
    assert workspace.rows(command) == expected


def test_a_small_node_changes_no_result_and_a_poisonous_image_fails_alone(workspace):
    root = workspace.directory
    small, healthy = (faulty_python(root, kind) for kind in ("small", "healthy"))
    Image.new("RGB", (4000, 3000), "red").save(root / "photos/red/large.jpg")
    (root / "photos/red/poison.png").write_bytes(b"poison")
    workspace.serve()
    workspace.start_node(small)
    assert "seccomp" in workspace.json("node list")[0]["sandbox_missing"]
    assert "incomplete sandbox" in workspace.text("node list").stdout
    job = f"{JOB} --data photos/red --batch-size 8"
    assert "out of memory" in workspace.rows(job)[4]["error"]
    train = "train photos --backbone image.safetensors --model head --epochs 1"
    workspace.environment["GRADMILL_PYTHON"] = small
    assert "out of memory" in workspace.text(f"{train} --local", code=1).stderr
    workspace.environment["GRADMILL_PYTHON"] = faulty_python(root, "broken")
    assert "trivial test input" in workspace.text("predict image photos/red/0.png", code=1).stderr

    workspace.start_node(healthy)
    rows = workspace.rows(job)
    assert column(rows, "label") == ["red"] * 5 + [""]
    assert "crashed" in rows[5]["error"]
    assert workspace.rows("predict colours photos/red") == rows
    nodes = workspace.json("node list")
    assert column(nodes, "failed") == [2, 1]
    assert column(nodes, "status_message") == ["", ""]
    report = workspace.json(train)
    assert report["table"]["notes"][0]["message"].startswith("embeddings: 13 computed")
    assert "worker_faults" in column(report["table"]["warnings"], "code")


def test_job_resumes_after_a_restart_with_a_new_batch_size(workspace, monkeypatch):
    monkeypatch.setenv("GRADMILL_PYTHON", PYTHON)  # For the restarted node.
    tiny_networks.image_folders(workspace.directory / "many", 100)
    workspace.serve()
    workspace.start_node(delay="200ms")
    workspace.text(f"{JOB} --data many --batch-size 1 --id slow --no-wait")
    wait_until(lambda: workspace.json("job show slow")["rows_done"] > 1, "the first predictions")
    assert workspace.json("job show slow")["accuracy"] == 1
    for server in (*workspace.coordinators, *workspace.nodes):
        server.kill()
    workspace.coordinators[0].start()
    workspace.text("job set slow --batch-size 100")
    workspace.nodes[0].start()
    assert workspace.rows("job output slow") == workspace.rows("predict image many")
    assert workspace.json("node list")[0]["tasks"] < 10


@pytest.mark.slow
def test_job_output_spans_shards_of_large_images(cluster):
    (cluster.directory / "large").mkdir()
    colours = ["blue", "green", "red"]
    for colour in colours:
        padded = tiny_networks.image_bytes(colour).ljust((8 << 20) - 8192, b"\0")
        (cluster.directory / f"large/{colour}.png").write_bytes(padded)
    rows = cluster.rows(f"{JOB} --data large")
    assert column(rows, "name") == [f"large/{colour}.png" for colour in colours]
    assert column(rows, "label") == colours


@pytest.fixture(params=["workspace", "cluster"])
def anywhere(request):
    """Runs a test locally and on a cluster. Also returns the image and the text classifier."""
    models = ("colours", "sentiment") if request.param == "cluster" else ("image", "text")
    return request.getfixturevalue(request.param), *models


def warnings_of(report):
    return {warning["code"]: warning["message"] for warning in report["warnings"]}


def test_a_photo_of_50_megabytes(anywhere):
    place, model, _ = anywhere
    os.truncate(tiny_networks.image_folders(place.directory / "phone", 4) / "red/1.png", 50 << 20)
    assert column(place.rows(f"predict {model} phone"), "label") == COLOURS
    assert_array_equal(place.matrix(f"embed {model} phone"), place.matrix(f"embed {model} photos"))
    assert place.json(f"train phone --backbone {model} --preset fast")["table"]["rows"] == 12


def test_images_are_recognised_by_content_and_other_files_are_reported(anywhere):
    place, model, _ = anywhere
    root = tiny_networks.image_folders(place.directory / "scraped", 4)
    for image, suffix in zip(sorted(root.glob("blue/*")), ["", ".php", ".jfif", ".1"], strict=True):
        image.rename(image.with_suffix(suffix))
    (root / "red/clip.MOV").write_bytes(b"\0\0\0\x14ftypqt  ")
    (root / "white").mkdir()
    (root / "white/cut.HEIC").write_bytes(b"\0\0\0\x18ftypheic")
    sources = ["scraped"]
    if place.addresses:
        place.text("file put --recursive scraped scraped")
        sources.append("store:scraped")
    for source in sources:
        table = place.json(f"train {source} --backbone {model} --preset fast")["table"]
        assert table["rows"] == 12
        for part in "1 .mov", "1 .heic", "'white'":
            assert part in " ".join(column(table["warnings"], "message"))
        predicted = place.json(f"predict {model} {source}")
        assert [row.get("label") for row in predicted["predictions"]] == [*COLOURS, None]
        assert "1 .mov" in warnings_of(predicted)["files_skipped"]


def test_no_usable_image_is_bad_input(anywhere):
    place, model, _ = anywhere
    for image in tiny_networks.image_folders(place.directory / "broken", 2).glob("*/*"):
        image.write_text("corrupt")
    place.text(f"predict {model} broken", code=2)
    place.text(f"embed {model} broken --output out.npy", code=2)
    place.text(f"train broken --backbone {model}", code=2)


def test_only_a_trained_classifier_sees_the_edges(anywhere):
    place, model, _ = anywhere
    for path in tiny_networks.image_folders(place.directory / "wide", 4).glob("*/*"):
        canvas = Image.new("RGB", (120, 24))
        canvas.paste(Image.open(path))
        canvas.save(path)
    assert np.ptp(place.matrix(f"embed {model} wide"), axis=0).max() == 0
    place.json(f"train wide --backbone {model} --output edges.safetensors")
    assert column(place.rows("predict edges.safetensors wide"), "label") == COLOURS


def test_truncation_and_the_choice_of_a_column_are_reported(anywhere):
    place, _, model = anywhere
    lengths = range(tiny_networks.MAX_TOKENS - 9, tiny_networks.MAX_TOKENS + 1)
    rows = [f"{(word + ' ') * n},a film,{word}" for word in ("good", "bad") for n in lengths]
    (place.directory / "long.csv").write_text("\n".join(["body,title,mood", *rows]))
    warnings = warnings_of(place.json(f"predict {model} long.csv"))
    assert "2 of 20" in warnings["texts_truncated"]
    assert "'body'" in warnings["text_column_inferred"]
    chosen = place.json(f"predict {model} long.csv --text-column title")
    assert warnings_of(chosen) == {}
    assert "2 of 20" in place.text(f"embed {model} long.csv --output out.npy").stderr
    for seed in 1, 2:  # The second job finds its embeddings in the cache.
        options = f"--label mood --ignore title --backbone {model} --preset fast --seed {seed}"
        table = place.json(f"train long.csv {options}")["table"]
        assert "2 of 20" in warnings_of(table)["texts_truncated"]
