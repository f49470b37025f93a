"""What training reports: the summary, the leaderboard and the curves of the chosen metric."""

import json
import os
import pickle
import pty
import re
import subprocess
import urllib.request
from contextlib import suppress
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from harness import Deployment
from scipy.stats import entropy

import gradmill

PENGUINS = Path(__file__).parents[2] / "data/penguins/penguins.csv"


@pytest.fixture(scope="module")
def machine():
    with Deployment() as started:
        started.add_coordinator()
        started.add_node(task_delay=None)
        unused = {f"c{n}": 1 for n in range(9)} | {"id": [f"x{n}" for n in range(344)]}
        table = pd.read_csv(PENGUINS).assign(**unused).dropna()[::3]
        table.to_csv(started.directory / "t.csv", index=False)
        yield started


def screen(machine, command):
    """Return the lines that a command leaves on a terminal."""
    reader, writer = pty.openpty()
    arguments = [machine.programs / "gradmill", *command.split()]
    with subprocess.Popen(
        arguments, cwd=machine.directory, env=machine.environment, stdout=writer, stderr=writer
    ) as process:
        os.close(writer)
        output = b""
        with suppress(OSError):  # Linux reports the end of the output as EIO.
            while chunk := os.read(reader, 4096):
                output += chunk
    os.close(reader)
    assert process.returncode == 0, output
    lines = output.decode().replace("\x1b[K", "").split("\r\n")[:-1]
    return [line.split("\r")[-1] for line in lines]


def test_a_default_training_fits_one_screen(machine):
    lines = screen(machine, f"train t.csv --label species --coordinator {machine.addresses}")
    assert len(lines) <= 20
    text = "\n".join(lines)
    assert re.search(r"^CANDIDATE +LOG_LOSS +WEIGHT +TIME +FOLDS +KEPT EPOCH", text, re.M)
    assert "similar notes omitted" in text
    shares = pd.read_csv(machine.directory / "t.csv").species.value_counts(normalize=True)
    assert f"(cross-validated); a constant prediction scores {entropy(shares):.3f}" in text
    assert lines[-1] == "next: gradmill predict t@1 NEW_DATA"

    shown = []
    for command in "model show t@1", "model list", "job list", "node list", "node stats":
        shown += screen(machine, f"{command} --coordinator {machine.addresses}")
    assert max(map(len, lines + shown)) <= 100
    assert text.split("\n\n")[1] in "\n".join(shown)

    registered = machine.client("model", "show", "t@1")["leaderboard"]["candidates"]
    assert sum(entry["weight"] for entry in registered) == 1
    assert all(entry["seconds"] > 0 for entry in registered)
    loaded = gradmill.load(machine.directory / "t.safetensors").leaderboard_
    assert loaded == [entry | {"seconds": None} for entry in registered]

    predicted = screen(machine, "predict t.safetensors t.csv")
    [column] = [line.index("probability") for line in predicted if line.endswith("probability")]
    assert sum(bool(re.fullmatch(r"[01]\.\d{4}", line[column:])) for line in predicted) > 100


@pytest.mark.parametrize(
    "options", ["--hidden 8", "--learners trees", "--hidden 8 --strategy rounds"]
)
def test_curves_and_lists_have_the_chosen_metric(machine, options):
    train = f"train t.csv --label body_mass_g --model mass --metric mae --members 2 {options}"
    result = machine.client(*train.split())
    api = f"http://127.0.0.1:{machine.coordinators[0].http_port}/api/v1"
    with urllib.request.urlopen(f"{api}/jobs/{result['job_id']}?with_tasks=true") as response:
        job = json.load(response)
    score = job["leaderboard"]["score"]
    assert score == job["finished"][-1]["score"] == result["metrics"]["mae"]
    fits = [fit["tasks"][0] for fit in job["finished"]]
    kept = [p["score"] for fit in fits for p in fit["curve"] if p["epoch"] == fit["epochs"]]
    assert np.mean(kept) == pytest.approx(score, rel=0.01)
    mass = pd.read_csv(machine.directory / "t.csv").body_mass_g
    assert job["leaderboard"]["baseline"] == pytest.approx((mass - mass.median()).abs().mean())
    for command in "job list", "model list mass":
        newest = screen(machine, f"{command} --coordinator {machine.addresses}")[1]
        assert f"mae {score:.1f}" in newest


def test_an_estimator_keeps_the_times():
    table = pd.read_csv(PENGUINS)[::3]
    model = gradmill.AutoClassifier("fast").fit(table.drop(columns="species"), table.species)
    board = pickle.loads(pickle.dumps(model)).leaderboard_
    assert board[0]["score"] == board.score == model.metrics_["log_loss"] < board.baseline
    assert pd.DataFrame(board).seconds.min() > 0
    assert repr(board).split()[:5] == ["candidate", "learner", "log_loss", "weight", "seconds"]
