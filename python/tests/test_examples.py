"""Runs the notebook and the scripts of examples/python."""

import runpy
import sys
from pathlib import Path

import harness
import nbformat
import pytest
from nbclient import NotebookClient
from sklearn.datasets import load_iris

EXAMPLES = Path(__file__).parents[2] / "examples/python"


@pytest.fixture
def accuracy_of(monkeypatch, capsys):
    """Return a function that runs a script and parses the accuracy that it prints last."""

    def run(script, *arguments):
        monkeypatch.setattr(sys, "argv", [script, *map(str, arguments)])
        runpy.run_path(str(EXAMPLES / script), run_name="__main__")
        return float(capsys.readouterr().out.rpartition("accuracy: ")[2])

    return run


def test_train_table(accuracy_of, tmp_path):
    table, model = tmp_path / "iris.csv", tmp_path / "iris.safetensors"
    load_iris(as_frame=True).frame.to_csv(table, index=False)
    assert accuracy_of("train_table.py", table, "target", "--output", model) > 0.9


def test_mlp_pipeline(accuracy_of):
    assert accuracy_of("mlp_pipeline.py") > 0.9


def test_cluster_search(accuracy_of):
    with harness.Deployment() as cluster:
        cluster.add_coordinator("--state-dir", "state")
        cluster.add_node(task_delay=None)
        assert accuracy_of("cluster_search.py", cluster.addresses) > 0.85


def test_notebook(tmp_path, monkeypatch):
    for variable in "IPYTHONDIR", "JUPYTER_DATA_DIR":
        monkeypatch.setenv(variable, str(tmp_path))
    notebook = nbformat.read(EXAMPLES / "getting_started.ipynb", as_version=4)
    NotebookClient(notebook, startup_timeout=200).execute(cwd=tmp_path)
    outputs = [output for cell in notebook.cells for output in cell.get("outputs", [])]
    assert any("AutoRegressor: 100%" in output.get("text", "") for output in outputs)
    assert float(outputs[-1].data["text/plain"]) > 0.85
