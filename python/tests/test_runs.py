"""The name, tags and note of a run, what it records about its data, and its live leaderboard."""

import numpy as np
import pandas as pd
import pytest
from harness import Deployment
from servers.process import wait_until

import gradmill
from one_node import cluster_fixture  # noqa: F401


def write_table(directory, rows=200):
    x = np.random.default_rng(1).normal(size=(rows, 2)).round(2)
    table = pd.DataFrame({"a": x[:, 0], "b": x[:, 1], "y": np.where(x.sum(1) > 0, "up", "down")})
    table.to_csv(directory / "moves.csv", index=False)
    return table


def test_a_description_can_change_and_outlasts_a_crash():
    with Deployment() as cluster:
        coordinator = cluster.add_coordinator("--state-dir", "state")
        cluster.add_node(task_delay=None)
        write_table(cluster.directory)
        options = ["--preset", "fast", "--name", "First try", "--tags", "a,b", "--note", "1\n2"]
        job = cluster.client("train", cluster.directory / "moves.csv", *options)["job_id"]
        cluster.client("job", "set", job, "--tags", " kept")
        coordinator.kill()
        coordinator.start()
        [listed] = cluster.client("job", "list")
        assert listed["training_rows"] == 200
        assert listed["run"] == {
            "name": "First try",
            "tags": ["kept"],
            "note": "1\n2",
            "data": "moves.csv",
            "options": {"preset": "fast"},
        }
        for reference, data in ("moves@1", "moves.csv"), ("moves.safetensors", ""):
            model = cluster.client("model", "show", reference)
            assert (model["data"], model["training_rows"]) == (data, 200)
            assert model["options"]["preset"] == "fast"


def test_runs_are_numbered_unless_they_have_a_name_or_an_id(cluster):
    write_table(cluster.directory)
    for more in [], [], ["--id", "nightly"]:
        cluster.client("train", "moves.csv", "--preset", "fast", *more)
    names = [job["run"]["name"] for job in cluster.client("job", "list")]
    assert names[:3] == ["nightly", "moves-2", "moves-1"]


def test_python_describes_its_fits(cluster):
    table = write_table(cluster.directory)
    client = gradmill.Client(cluster.addresses, run_name="From Python", tags=["py"], note="first")
    model = gradmill.AutoClassifier(preset="fast", cluster=client).fit(table[["a", "b"]], table.y)
    job = client.jobs()[0]["job_id"]
    client.annotate_job(job, tags=[], note="second")
    run = client.job(job)["run"]
    assert (run["name"], run["tags"], run["note"]) == ("From Python", [], "second")
    imported = client.model(client.register_model("imported", model))
    assert (imported["training_rows"], imported["options"]["preset"]) == (200, "fast")
    for invalid in {"name": ""}, {"name": "a\nb"}, {"tags": ["a", "a"]}, {"note": "x" * 2001}:
        with pytest.raises(ValueError, match=r"name|tags|note"):
            client.annotate_job(job, **invalid)
    with pytest.raises(LookupError):
        client.annotate_job("absent", note="")
    assert client.job(job)["run"] == run


def test_an_unfinished_job_has_a_leaderboard(cluster):
    write_table(cluster.directory)
    command = ["job", "submit", "train", "--data", "moves.csv", "--preset", "best", "--no-wait"]
    job = cluster.client(*command)["job_id"]
    client = gradmill.Client(cluster.addresses)

    def candidates():
        return (client.job(job)["provisional_leaderboard"] or {}).get("candidates", [])

    wait_until(lambda: len(candidates()) > 1, "two candidates")
    client.cancel_job(job)
    assert all(0 < entry["score"] < 0.7 for entry in candidates())
    assert sum(entry["weight"] for entry in candidates()) == pytest.approx(1)
    assert (
        "candidates so far"
        in cluster.run(
            "gradmill", "job", "show", job, GRADMILL_COORDINATOR=cluster.addresses
        ).stdout
    )
