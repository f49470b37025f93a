"""`gradmill train` on the embeddings of tiny networks, locally and on a cluster."""

import itertools
import re
import shutil
import subprocess

import pytest
from harness import BIN, Deployment
from servers import wait_until

import gradmill
import tiny_networks


@pytest.fixture(scope="module")
def inputs(tmp_path_factory):
    directory = tmp_path_factory.mktemp("inputs")
    tiny_networks.image_model(directory / "vision.safetensors")
    tiny_networks.text_model(directory / "language.safetensors", classes=False)
    tiny_networks.image_folders(directory / "colours", 8)
    # `team` and `score` depend on both the text and `size`.
    rows = ["text,size,mood,team,score"]
    for (word, mood), ending, size in itertools.product(
        tiny_networks.SENTIMENTS.items(), ["you", "it", "this", "the film"], [1, 2, 8, 9]
    ):
        rows.append(f"we {word} {ending},{size},m{mood},t{mood}{size > 5},{10.5 * mood + size}")
    (directory / "tickets.csv").write_text("\n".join(rows) + "\n")
    return directory


@pytest.fixture
def place(inputs):
    """A deployment without servers, with a copy of the inputs and its own cache."""
    with Deployment() as deployment:
        shutil.copytree(inputs, deployment.directory, dirs_exist_ok=True)
        deployment.environment["GRADMILL_CACHE"] = str(deployment.directory / "cache")
        yield deployment
        print(deployment.logs())


def train_images(place, *options, data="colours"):
    return place.client("train", data, "--backbone", "vision", *options)


def train_tickets(place, label, ignored, *options):
    columns = ["--label", label, "--ignore", ignored]
    return place.client("train", "tickets.csv", "--backbone", "language", *columns, *options)


def extraction(report):
    return report["table"]["notes"][0]["message"]


def labels(place, *arguments):
    return [row["label"] for row in place.client("predict", *arguments)["predictions"]]


@pytest.mark.parametrize("names", [["01", "1", "NA"], ["2", "0", "1"]])
def test_folders_replace_the_classes_of_the_backbone(place, names):
    for colour, name in zip(tiny_networks.COLOURS, names, strict=True):
        (place.directory / "colours" / colour).rename(place.directory / "colours" / name)
        (place.directory / f"{colour}.png").write_bytes(tiny_networks.image_bytes(colour, 99))
    assert train_images(place)["validation_error"] == 0
    (place.directory / "vision.safetensors").unlink()
    assert labels(place, "colours.safetensors", "red.png", "green.png", "blue.png") == names


def test_options_apply_and_epochs_are_reported(place):
    first = train_images(place, "--epochs", 6)
    assert [epoch["epoch"] for epoch in first["epochs"]] == [1, 2, 3, 4, 5, 6]
    assert first["epochs"][-1]["loss"] < first["epochs"][0]["loss"]
    assert first["epochs"][-1]["accuracy"] > 0.9
    for option in ["--batch-size", 4], ["--learning-rate", 0.002]:
        other = train_images(place, "--epochs", 6, *option)
        assert other["parameters_sha256"] != first["parameters_sha256"]


def test_cache_is_keyed_by_content_and_backbone(place):
    first = train_images(place)
    red = place.directory / "colours/red"
    (red / "0.png").rename(red / "z.png")
    renamed = train_images(place)
    assert extraction(renamed) == "embeddings: 0 computed, 24 from the cache"
    assert renamed["parameters_sha256"] == first["parameters_sha256"]

    (segment,) = place.directory.glob("cache/features/*/*")
    segment.write_bytes(segment.read_bytes()[:-4] + b"rot!")
    repaired = train_images(place)
    assert extraction(repaired) == "embeddings: 24 computed, 0 from the cache"
    assert repaired["parameters_sha256"] == first["parameters_sha256"]

    (red / "z.png").write_bytes(tiny_networks.image_bytes("red", 99))
    assert extraction(train_images(place)) == "embeddings: 1 computed, 23 from the cache"
    tiny_networks.image_model(place.directory / "vision.safetensors", classes=False)
    assert extraction(train_images(place)) == "embeddings: 24 computed, 0 from the cache"


def test_bad_images_and_an_unwritable_cache_only_warn(place):
    (place.directory / "colours/red/corrupt.jpg").write_text("not an image")
    (place.directory / "colours/red/empty.jpg").touch()
    (place.directory / "colours/LICENSE.txt").write_text("CC0")
    (place.directory / "cache").touch()
    table = train_images(place)["table"]
    assert table["rows"] == 24
    assert "were not cached" in table["warnings"][1]["message"]
    assert "skipped: 2, e.g. colours/red/corrupt.jpg" in table["warnings"][0]["message"]


def test_validation_folder_is_used(place):
    shutil.copytree(place.directory / "colours", place.directory / "split/train")
    folder = place.directory / "split/val/red"
    folder.mkdir(parents=True)
    for colour in "red", "blue":
        (folder / f"{colour}.png").write_bytes(tiny_networks.image_bytes(colour, 99))
    assert train_images(place, data="split")["validation_error"] == 0.5
    assert train_images(place, "--validation", "split/val")["validation_error"] == 0.5


@pytest.mark.parametrize("options", [[], ["--rounds", 20]])
def test_single_text_column_takes_sentences(place, options):
    train_tickets(place, "mood", "size,team,score", *options)
    assert labels(place, "tickets", "--text", "we love it") == ["m1"]
    assert labels(place, "tickets", "--text", "we hate it") == ["m-1"]


def test_output_columns_do_not_depend_on_the_input_format(place):
    train_tickets(place, "mood", "size,team,score")
    (place.directory / "new.txt").write_text("we love it\nwe hate it\n")
    (place.directory / "new.csv").write_text("text\nwe love it\nwe hate it\n")
    for options in [], ["--format", "json"], ["--output", "-"]:
        lines, table = (
            place.run("gradmill", "predict", "tickets", name, *options).stdout
            for name in ("new.txt", "new.csv")
        )
        assert "we love it" in lines
        assert lines == table
    assert table.startswith("name,mood,probability,probability of m-1,")


def test_text_joins_the_other_features(place):
    (place.directory / "new.csv").write_text("size,text\n9,we love it\n1,we hate it\n2,\n")
    assert train_tickets(place, "team", "mood,score")["validation_error"] == 0
    assert labels(place, "tickets", "new.csv")[:2] == ["t1True", "t-1False"]
    assert train_tickets(place, "score", "mood,team")["epochs"][-1]["rmse"] < 2
    rows = place.client("predict", "tickets-score", "new.csv")["predictions"]
    assert [row["value"] for row in rows[:2]] == pytest.approx([19.5, -9.5], abs=2)


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        ("colours --backbone language", 2, "takes text"),
        ("tickets.csv --backbone vision", 2, "takes images"),
        ("tickets.csv --backbone language --ignore text", 2, "--as COLUMN=text"),
        ("colours/red --backbone vision", 2, "a folder per class"),
        ("tickets.csv --backbone language --output head.onnx", 2, "only be saved as .safetensors"),
        ("colours --backbone absent", 6, "there is no backbone"),
    ],
)
def test_mistakes_fail_before_the_extraction(place, arguments, code, message):
    done = place.run("gradmill", "train", *arguments.split())
    assert (done.returncode, done.stdout) == (code, "")
    assert message in done.stderr
    assert not (place.directory / "cache/features").exists()


@pytest.mark.slow
def test_cluster_trains_the_same_heads(place):
    images = train_images(place, "--output", "local.safetensors")
    texts = train_tickets(place, "team", "mood,score")
    shutil.rmtree(place.directory / "cache")
    place.add_coordinator("--state-dir", "state")
    for _ in range(2):
        place.add_node(task_delay=None, slots=1)
    place.wait_for_nodes()

    remote = train_images(place, "--model", "head")
    assert extraction(remote) == "embeddings: 24 computed, 0 from the cache"
    assert remote["parameters_sha256"] == images["parameters_sha256"]
    assert remote["epochs"] == images["epochs"]
    assert labels(place, "head@1", "colours/blue/0.png") == ["blue"]
    place.client("job", "output", remote["job_id"], "--output", "fetched.safetensors")
    fetched, saved = (place.directory / f"{name}.safetensors" for name in ("fetched", "head"))
    assert fetched.read_bytes() == saved.read_bytes()

    place.client("file", "put", "--recursive", "colours", "stored")
    stored = place.client("train", "store:stored/", "--backbone", "./vision.safetensors")
    assert extraction(stored) == "embeddings: 0 computed, 24 from the cache"
    assert stored["parameters_sha256"] == images["parameters_sha256"]
    assert len(place.client("model", "list", "vision")) == 1

    remote = train_tickets(place, "team", "mood,score")
    assert remote["parameters_sha256"] == texts["parameters_sha256"]
    train_tickets(place, "team", "mood,score", "--seed", 2)
    promotion = ["model", "promote", "tickets@2", "--validation", "tickets.csv"]
    done = place.run("gradmill", *promotion, "--coordinator", place.addresses)
    losses = re.search(r"were trained on\): (\S+) for tickets@2, (\S+) for tickets@1", done.stderr)
    assert max(map(float, losses.groups())) < 0.01

    train_images(place, "--model", "head", "--seed", 2)
    client = gradmill.Client(place.addresses)
    for folder in place.directory / "colours", "store:stored/":
        assert "on 24 rows" in client.promote_model("head@2", validation=folder)["notes"][0]
        client.rollback_model("head")


def test_training_survives_its_client_and_a_coordinator_crash(place):
    images, batch = 96, 8
    tiny_networks.image_folders(place.directory / "colours", images // 3)
    small = ["--members", "2", "--epochs", "4"]
    expected = train_images(place, *small)["parameters_sha256"]
    shutil.rmtree(place.directory / "cache")
    coordinator = place.add_coordinator("--state-dir", "state")
    arguments = ["train", "colours", "--backbone", "vision", "--id", "job", *small]
    arguments += ["--coordinator", place.addresses]
    assert "scripts/install --extras pretrained" in place.run("gradmill", *arguments).stderr
    place.add_node(task_delay="500ms", slots=1)
    place.wait_for_nodes()

    client = place.enter_context(
        subprocess.Popen([BIN / "gradmill", *arguments], cwd=place.directory, env=place.environment)
    )
    place.callback(client.kill)
    wait_until(lambda: place.client("job", "list"), "the job")
    client.kill()
    seen = wait_until(lambda: place.client("job", "show", "job")["items_done"], "the first batch")
    coordinator.kill()
    place.nodes[0].kill()
    coordinator.start()
    restored = place.client("job", "show", "job")
    assert (restored["stage"], restored["items"]) == ("embedding", images)
    assert restored["items_done"] >= seen

    place.add_node(task_delay=None, slots=1)
    assert place.client("job", "follow", "job")["parameters_sha256"] == expected
    fits = place.client("job", "show", "job")["round"]
    tasks = sum(node["tasks"] for node in place.client("node", "list"))
    assert tasks == (images - restored["items_done"]) // batch + fits
    assert labels(place, "colours@1", "colours/blue/0.png") == ["blue"]
