"""A job that reads stored data on the coordinator agrees with training on local files."""

import shlex

import pandas as pd
import pytest

from test_pretrained_cli import Workspace

SMALL = "--members 2 --hidden 4 --epochs 3"


def make_reviews(note):
    words = ["love", "hate"]
    rows = [(n % 7, f"we {words[n % 2]} the film number {n}", note, n % 2) for n in range(60)]
    return pd.DataFrame(rows, columns=["age", "review", "note", "label"])


@pytest.fixture(scope="module")
def cluster():
    """The coordinator has its own cache, and no Python extras."""
    with Workspace() as started:
        root, of_clients = started.directory, started.environment
        started.environment = of_clients | {
            "GRADMILL_PYTHON": "/bin/false",
            "GRADMILL_CACHE": str(root / "cluster-cache"),
        }
        started.serve()
        started.environment = of_clients
        started.start_node()
        make_reviews("public").to_csv(root / "reviews.csv", index=False)
        started.text("file put reviews.csv reviews.csv")
        for directory in "data", "photos":
            started.text(f"file put --recursive {directory} {directory}")
        yield started


def assert_same_as_local(cluster, arguments):
    """Train on the cluster, and in process on the original files. Return the cluster's report."""
    command = f"train {arguments} {SMALL}"
    remote = cluster.json(command)
    local = cluster.client(*shlex.split(command.replace("store:", "")), at="")
    assert remote["parameters_sha256"] == local["parameters_sha256"]
    for stored, read in zip(remote["table"]["columns"], local["table"]["columns"], strict=True):
        assert stored == read or not (stored["used"] or read["used"])
    return remote


@pytest.mark.parametrize(
    "arguments",
    [
        "store:reviews.csv",
        "store:data",
        "store:data/train_1.txt data/train_2.txt --validation data/train_2.txt",
        "store:reviews.csv reviews.csv --ignore age",
        "store:data/train_1.txt data/train_2.txt",
        "data/train_1.txt --validation store:data/validate_1.txt",
        "store:reviews.csv --backbone text.safetensors --ignore age",
    ],
)
def test_stored_and_local_tables_give_the_same_model(cluster, arguments):
    assert_same_as_local(cluster, arguments)


def test_ignored_columns_are_not_uploaded(cluster):
    make_reviews("confidential").to_csv(cluster.directory / "private.csv", index=False)
    command = f"train private.csv --backbone text.safetensors --ignore note {SMALL}"
    local = cluster.client(*shlex.split(command), at="")
    assert cluster.json(command)["parameters_sha256"] == local["parameters_sha256"]
    stored = b"".join(file.read_bytes() for file in cluster.directory.rglob("gradmill.db*"))
    assert b"private.csv" in stored
    assert b"confidential" not in stored


def test_an_ignored_partition_key_is_not_uploaded(cluster):
    for name in ("Zebedee", "Quentin"):
        (directory := cluster.directory / f"visits/patient={name}").mkdir(parents=True)
        make_reviews(name[0]).to_csv(directory / "visit.csv", index=False)
    cluster.json(f"train visits --backbone text.safetensors --ignore patient {SMALL}")
    stored = b"".join(file.read_bytes() for file in cluster.directory.rglob("gradmill.db*"))
    assert b"visit.csv" in stored
    assert b"Zebedee" not in stored


def test_clients_share_the_embeddings_of_the_cluster(cluster, monkeypatch, tmp_path):
    first = assert_same_as_local(cluster, "photos --backbone image.safetensors")
    assert first["table"]["notes"][0]["message"] == "embeddings: 12 computed, 0 from the cache"
    monkeypatch.setitem(cluster.environment, "GRADMILL_CACHE", str(tmp_path))
    second = cluster.json(f"train store:photos/ --backbone image.safetensors {SMALL}")
    assert second["table"]["notes"][0]["message"] == "embeddings: 0 computed, 12 from the cache"
    assert second["parameters_sha256"] == first["parameters_sha256"]


@pytest.mark.parametrize(
    ("name", "row", "options"),
    [("ragged.csv", "1,2,3,4\n", []), ("unlabelled.csv", "", ["--label", "absent"])],
)
def test_bad_stored_data_gives_the_local_error(cluster, name, row, options):
    rows = "".join(f"{n % 7},{n % 2}\n" for n in range(30))
    (cluster.directory / name).write_text(f"x,y\n{rows}{row}{rows}")
    cluster.text(f"file put {name} {name}")
    local = cluster.run("gradmill", "train", name, *options)
    remote = cluster.text(shlex.join(["train", f"store:{name}", *options]), code=2)
    assert (local.returncode, remote.stdout) == (2, "")
    assert remote.stderr.replace(f"store:{name}@1", name).endswith(local.stderr)


def test_the_client_reads_a_format_whose_extra_the_coordinator_lacks(cluster):
    make_reviews("public").to_parquet(cluster.directory / "columnar.parquet")
    cluster.text("file put columnar.parquet columnar.parquet")
    jobs = len(cluster.json("job list"))
    report = assert_same_as_local(cluster, "store:columnar.parquet")
    assert len(cluster.json("job list")) == jobs + 1
    inputs = cluster.json(f"model show {report['registered']}")["inputs"]
    assert inputs == [{"name": "columnar.parquet", "version": 1}]


def test_ignore_refers_to_the_columns_of_the_stored_training_table(cluster):
    swapped = make_reviews("public")[["review", "age", "note", "label"]]
    swapped.to_csv(cluster.directory / "swapped.csv", index=False)
    command = f"train store:reviews.csv --validation swapped.csv --ignore 1 {SMALL}"
    assert (
        cluster.json(command)["metrics"] == cluster.json(command.replace("store:", ""))["metrics"]
    )


def test_an_ignored_group_column_is_not_uploaded_for_a_backbone(cluster):
    command = "train reviews.csv --backbone text.safetensors --ignore age --group age"
    assert "would upload it" in cluster.text(command, code=2).stderr
