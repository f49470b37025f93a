"""Follows docs/how-to/spark-ray.md, and compares Spark's and Ray's predictions with the CLI's."""

import os
import subprocess
from pathlib import Path

import numpy as np
import pandas as pd
import pyarrow.parquet as pq
import pytest

import gradmill

HERE = Path(__file__).parent
GUIDE = HERE.parents[2] / "docs/how-to/spark-ray.md"

pytestmark = pytest.mark.timeout(900)


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    path = tmp_path_factory.mktemp("guide")
    command = [HERE / "isolated.sh", "python", HERE / "follow_guide.py", GUIDE]
    # In UTC, a conversion to local time would go unnoticed.
    subprocess.run(command, cwd=path, env=os.environ | {"TZ": "Asia/Tokyo"}, check=True)
    return path


@pytest.mark.parametrize("name", ["customers", "new_customers"])
def test_input_has_sparks_special_files(directory, name):
    table = directory / name
    for pattern in "_SUCCESS", "*/.*.crc", "region=__HIVE_DEFAULT_PARTITION__/*.parquet":
        assert any(table.glob(pattern)), pattern
    assert any(pq.read_metadata(part).num_rows == 0 for part in table.glob("*/*.parquet"))


@pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")
def test_every_feature_affects_the_predictions(directory):
    model = gradmill.load(directory / "churn.safetensors")
    rows = pd.read_parquet(directory / "new_customers/region=north").assign(region="north")
    expected = model.predict_proba(rows)
    for name in rows.columns.drop("customer_id"):
        assert (model.predict_proba(rows.assign(**{name: None})) != expected).any(), name


@pytest.mark.parametrize("name", ["spark_scores", "ray_scores"])
def test_scores_equal_the_clis(directory, name):
    expected = pd.read_parquet(directory / "predictions.parquet").sort_values("customer_id")
    actual = pd.read_parquet(directory / name).sort_values("customer_id")
    identifiers = [f"{number:08}" for number in range(500)]
    assert list(actual["customer_id"]) == list(expected["customer_id"]) == identifiers
    np.testing.assert_array_equal(actual["probability"], np.float32(expected["probability of Yes"]))
