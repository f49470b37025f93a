"""The routes that make wide and long inputs cheap give the results of the plain route."""

import os
import signal
import subprocess
import time

import numpy as np
import pandas as pd
import polars as pl
import pytest
import scipy.sparse
from harness import BIN

import gradmill
from test_model_files import Workspace

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

QUICK = {"n_estimators": 2, "hidden_layer_sizes": (4,), "epochs": 2}


def sparse_numbers(seed):
    random = np.random.default_rng(seed)
    return random.normal(size=(60, 12)).round(3) * (random.random((60, 12)) < 0.4)


@pytest.mark.parametrize("seed", range(3))
def test_blocks_and_columns_give_one_model_and_one_prediction(seed):
    matrix = sparse_numbers(seed)
    matrix[:, 3] = np.arange(60) % 4
    matrix[seed, 5] = np.nan
    labels = np.arange(60) % 3
    frame = pd.DataFrame(matrix).add_prefix("x").astype({"x3": np.int8})
    unnamed = [matrix, scipy.sparse.csr_array(matrix), scipy.sparse.coo_matrix(matrix)]
    named = [frame, frame.astype({"x5": "Float64"}), pl.from_pandas(frame), frame.astype(object)]
    models = [gradmill.AutoClassifier(**QUICK).fit(data, labels) for data in unnamed + named]
    assert len({model.parameters_sha256_ for model in models}) == 1
    expected = models[-1].predict_proba(named[-1])
    for model, data in zip(models, unnamed + named, strict=True):
        assert model.predict_proba(data).tolist() == expected.tolist()
        first = (data.tocsr() if scipy.sparse.issparse(data) else data)[:4]
        assert model.predict_proba(first).tolist() == expected[:4].tolist()


def test_one_numeric_row_gets_the_warnings_and_errors_of_a_table():
    frame = pd.DataFrame(sparse_numbers(0)).add_prefix("x")
    model = gradmill.AutoClassifier(**QUICK).fit(frame, np.arange(60) % 2)
    with pytest.warns(gradmill.DiagnosticWarning, match="not seen in training"):
        model.predict(frame[:1].assign(x2=np.nan))
    with pytest.raises(ValueError, match="no value"):
        model.predict(frame[:1] * np.nan)


def test_many_classes_are_predicted_in_chunks_and_through_the_disk():
    random = np.random.default_rng(0)
    matrix = random.normal(size=(15_000, 3)).round(3)
    model = gradmill.AutoClassifier(**QUICK).fit(matrix[:900], np.arange(900) % 300)
    probabilities = model.predict_proba(matrix)
    chosen = probabilities[np.arange(len(matrix)), model.predict(matrix)]
    assert chosen.tolist() == probabilities.max(axis=1).tolist()
    with Workspace() as machine:
        model.save(machine.directory / "m.safetensors")
        np.save(machine.directory / "x.npy", matrix)
        machine.command("predict m.safetensors x.npy --output out.csv")
        written = pd.read_csv(machine.directory / "out.csv")
        assert (machine.directory / "out.csv").stat().st_size > 16 << 20
    np.testing.assert_allclose(written.iloc[:, -300:], probabilities, rtol=1e-6)


@pytest.mark.parametrize("command", ["describe -", "train - --output m.safetensors"])
def test_ctrl_c_ends_a_command_that_waits_for_its_input(command):
    with Workspace() as machine:
        child = subprocess.Popen(
            [BIN / "gradmill", *command.split()],
            stdin=subprocess.PIPE,
            stderr=subprocess.PIPE,
            cwd=machine.directory,
            env=machine.environment,
        )
        with child:
            try:
                child.stdin.write(b"1,2,a\n" * 100_000)  # More than a pipe holds.
                child.stdin.flush()
                time.sleep(0.1)
                os.kill(child.pid, signal.SIGINT)
                assert child.wait(timeout=30) not in (0, -signal.SIGINT)
            finally:
                child.kill()
        assert not (machine.directory / "m.safetensors").exists()
