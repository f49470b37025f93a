"""Trains with the gradmill program in $GRADMILL_BIN, and scores its predictions with scikit-learn."""
import json
import os
import subprocess
from pathlib import Path

import pandas as pd
from sklearn import metrics

PROGRAM = Path(os.environ.get("GRADMILL_BIN", Path(__file__).parents[2] / "build/release/bin"), "gradmill").absolute()


def gradmill(directory, *arguments):
    """Runs a command without a cluster or a saved login, and returns its output."""
    environment = os.environ | {"GRADMILL_COORDINATOR": "", "XDG_CONFIG_HOME": str(directory)}
    done = subprocess.run([PROGRAM, *map(str, arguments)], cwd=directory, env=environment, capture_output=True,
                          text=True)
    if done.returncode != 0:
        raise RuntimeError(f"gradmill {arguments[0]}: exit code {done.returncode}: {done.stderr}")
    return done.stdout


def train_and_score(directory, data, options):
    """Returns the metrics of a new model on the held-out rows. Lower is better for all of them."""
    gradmill(directory, "train", *data.training, *options, "--output", "model.safetensors")
    output = gradmill(directory, "predict", "model.safetensors", data.test_file, "--format", "json")
    predictions = json.loads(output)["predictions"]
    if data.is_regression:
        return {"rmse": metrics.root_mean_squared_error(data.truth, [row["value"] for row in predictions])}
    probabilities = pd.DataFrame(row["probabilities"] for row in predictions).sort_index(axis="columns")
    probabilities = probabilities.div(probabilities.sum(axis="columns"), axis="index")  # The output is rounded.
    truth = data.truth.astype(str)
    return {"error": metrics.zero_one_loss(truth, probabilities.idxmax(axis="columns")),
            "log_loss": metrics.log_loss(truth, probabilities, labels=probabilities.columns)}
