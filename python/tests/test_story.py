"""The tutorial's story in Python and REST. tests/journeys follows the page itself."""

import json
import urllib.request
from pathlib import Path

import pandas as pd
import pytest
from harness import wait_until

import gradmill
from one_node import cluster_fixture  # noqa: F401

ROOT = Path(__file__).resolve().parents[2]
PENGUINS = pd.read_csv(ROOT / "data/penguins/penguins.csv")
TEST = PENGUINS[1::3]
MORE = PENGUINS.drop(TEST.index).query("sex in ['female', 'male']")
FIRST = MORE.query("sex == 'female'")
KILOGRAMS = TEST.assign(body_mass_g=TEST.body_mass_g / 1000)


def call(url, body=None):
    """Send a dict as JSON or a table as CSV, and return the JSON response."""
    if isinstance(body, pd.DataFrame):
        data, kind = body.to_csv(index=False).encode(), "text/csv"
    else:
        data, kind = body and json.dumps(body).encode(), "application/json"
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(url, data, {"Content-Type": kind})) as response:
        return json.load(response)


def assert_warns_of_the_unit(statistics):
    warning = statistics["warnings"][0]
    assert warning["column"] == "body_mass_g"
    assert "check the unit" in warning["message"]


def test_python(cluster, tmp_path):
    client = gradmill.Client(cluster.addresses)
    for rows in FIRST, MORE:
        model = gradmill.AutoClassifier(preset="fast", random_state=1, cluster=client)
        client.register_model("birds", model.fit(rows.drop(columns="species"), rows.species))
    report = client.evaluate(["birds@1", "birds@2"], TEST)
    assert report["models"][1]["difference"]["accuracy"]["value"] > 0
    TEST.to_csv(tmp_path / "birds.csv", index=False)
    client.upload_file(tmp_path / "birds.csv", "held/birds.csv")
    for stored in "store:held/birds.csv@1", "store:held/":
        (scored,) = client.evaluate("birds@1", stored)["models"]
        assert scored["metrics"] == report["models"][0]["metrics"]

    assert client.promote_model("birds@2", validation=TEST)["notes"]
    with pytest.warns(UserWarning, match="check the unit"):
        client.predict("birds", KILOGRAMS)
    assert_warns_of_the_unit(client.model_statistics("birds")["inputs"])
    with gradmill.serve("birds", port=0, coordinator=cluster.addresses) as server:
        assert call(f"{server.url}/predict", TEST[:5])["version"] == 2
        assert not call(f"{server.url}/statistics")["warnings"]
        call(f"{server.url}/predict", KILOGRAMS)
        assert_warns_of_the_unit(call(f"{server.url}/statistics"))

        assert client.rollback_model("birds")["to"] == 1
        wait_until(lambda: call(f"{server.url}/predict", TEST)["version"] == 1, "the rollback")


def test_rest(cluster):
    api = f"http://127.0.0.1:{cluster.coordinators[0].http_port}/api/v1"

    def train(rows):
        data = call(f"{api}/data?name=penguins.csv", rows)["data_id"]
        job = call(f"{api}/jobs", {"data_id": data, "preset": "fast"})["job_id"]
        return wait_until(lambda: call(f"{api}/jobs/{job}")["registered"], "the model")

    versions = [train(FIRST), train(MORE)]
    test = call(f"{api}/data?name=test.csv", TEST)["data_id"]
    report = call(f"{api}/evaluations", {"models": versions, "data_id": test})
    assert report["models"][1]["difference"]["accuracy"]["value"] > 0

    assert call(f"{api}/models/penguins@2:promote", {"validation_id": test})["notes"]
    assert call(f"{api}/predictions?model=penguins", KILOGRAMS)["version"] == 2
    assert_warns_of_the_unit(call(f"{api}/models/penguins/statistics")["inputs"])

    call(f"{api}/models/penguins:rollback", {"from_version": 2})
    assert call(f"{api}/predictions?model=penguins", TEST)["version"] == 1
