"""The CLI, REST, and Python over the C++ API, agree on predictions, warnings and promotions."""

import csv
import io
import json
import urllib.error
import urllib.request
import warnings

import numpy as np
import pandas as pd
import pytest
from harness import Deployment

import gradmill

TOWNS = {"north": 0, "south": 40, "west": 80}


def houses(count, seed):
    random = np.random.default_rng(seed)
    table = pd.DataFrame({"town": random.choice(list(TOWNS), count)})
    table["area"] = random.uniform(50, 150, count).round(2)
    table["price"] = table.town.map(TOWNS) + 3 * table.area + random.normal(0, 40, count)
    return table


class Interfaces(Deployment):
    def rest(self, path, body=None, kind="application/json"):
        """Return the JSON response, or raise ValueError with the body of an error."""
        url = f"http://127.0.0.1:{self.coordinators[0].http_port}/api/v1/{path}"
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        request = urllib.request.Request(url, data, {"Content-Type": kind})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                request
            ) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as error:
            raise ValueError(error.read().decode()) from None

    def cli(self, line):
        done = self.run("gradmill", *line.split(), "--coordinator", self.addresses)
        if done.returncode != 0:
            raise ValueError(done.stderr)
        return done

    def save(self, name, table):
        """Write a local file and a stored file, and return the content."""
        table.to_csv(self.directory / name, index=False)
        self.cli(f"file put {name} {name}")
        return (self.directory / name).read_bytes()


@pytest.fixture(scope="module")
def cluster():
    """m@2 is better than m@1, but they were validated on different rows."""
    with Interfaces() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        started.wait_for_nodes()
        started.save("train.csv", houses(300, 0))
        for version, ignored in (1, "--ignore area"), (2, ""):
            started.save(f"v{version}.csv", houses(100, version))
            options = f"--preset fast --validation v{version}.csv {ignored}"
            started.cli(f"train train.csv --model m {options}")
        yield started


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, []),
        ({"town": "S"}, [("unseen_values", "town")]),
        ({"area": 1000.0}, [("out_of_range", "area")]),
    ],
)
def test_predictions_and_warnings_agree(cluster, changes, expected):
    table = houses(20, 3).drop(columns="price").assign(**changes)
    content = cluster.save("new.csv", table)
    done = cluster.cli("predict m@2 new.csv --format json")
    shown = json.loads(done.stdout)
    assert [(warning["code"], warning["column"]) for warning in shown["warnings"]] == expected
    messages = [warning["message"] for warning in shown["warnings"]]
    assert done.stderr.splitlines() == [f"warning: {message}" for message in messages]

    assert cluster.rest("predictions?model=m@2", content, "text/csv") == shown
    assert cluster.rest("predictions?model=m@2", {"rows": table.to_dict("records")}) == shown
    saved = json.loads(cluster.cli("predict m@2 new.csv --format json --output out.csv").stdout)
    assert saved["warnings"] == shown["warnings"]
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        values = gradmill.Client(cluster.addresses).predict("m@2", table)
    assert list(values) == [row["value"] for row in shown["predictions"]]
    assert [str(warning.message) for warning in caught] == messages


def test_row_errors_agree(cluster):
    table = pd.DataFrame({"town": "west", "area": ["90", "big"]})
    content = cluster.save("bad.csv", table)
    shown = json.loads(cluster.cli("predict m@2 bad.csv --format json").stdout)
    error = shown["predictions"][1]["error"]
    assert "'area' has 'big'" in error
    assert cluster.rest("predictions?model=m@2", content, "text/csv") == shown
    assert cluster.rest("predictions?model=m@2", {"rows": table.to_dict("records")}) == shown
    with pytest.raises(ValueError, match=error):
        gradmill.Client(cluster.addresses).predict("m@2", table)

    job = cluster.rest("jobs:predict", {"model": "m@2", "data_id": "store:bad.csv"})
    assert error in json.dumps(job["warnings"])
    output = cluster.cli(f"job output {job['job_id']} --output -").stdout
    assert [row["error"] for row in csv.DictReader(io.StringIO(output))] == ["", error]


def promote(cluster, interface, reference, table=None):
    """Move the alias that is named after the interface, and return the notes and warnings."""
    stored = f"store:{table}" if table else ""
    if interface == "cli":
        option = f"--validation {stored}" if table else ""
        return cluster.cli(f"model promote {reference} --alias cli {option}").stderr
    if interface == "rest":
        body = {"alias_name": "rest", "validation_id": stored}
        result = cluster.rest(f"models/{reference}:promote", body)
    else:
        client = gradmill.Client(cluster.addresses)
        with warnings.catch_warnings(record=True):
            warnings.simplefilter("always")
            result = client.promote_model(reference, "python", validation=stored)
    return " ".join(result["notes"] + [warning["message"] for warning in result["warnings"]])


@pytest.mark.parametrize("interface", ["cli", "rest", "python"])
def test_promotions_agree_with_labelled_predictions(cluster, interface):
    rmse = cluster.client("predict", "m@1", "v2.csv", "--labelled")["rmse"]
    cluster.cli(f"model promote m@1 --alias {interface}")
    assert "not comparable" in promote(cluster, interface, "m@2")
    cluster.save("mixed.csv", pd.concat([houses(300, 0), houses(100, 2)]))
    for table in "v2.csv", "mixed.csv":  # The training rows are left out.
        with pytest.raises(ValueError, match=f"worse than m@2 .* 100 rows .*: {rmse:.4g} for m@1"):
            promote(cluster, interface, "m@1", table)
    assert cluster.client("model", "show", f"m@{interface}")["version"] == 2
    assert "m@2 was trained on the rows" in promote(cluster, interface, "m@1", "train.csv")


def test_a_training_table_as_validation_does_not_weaken_the_rule(cluster):
    cluster.save("grown.csv", pd.concat([houses(300, 0), houses(60, 5)]))
    for options in "train.csv", "train.csv --ignore area", "grown.csv --ignore area":
        cluster.cli(f"job submit train --model g --preset fast --data {options}")
    with pytest.raises(ValueError, match="worse than g@1 by rmse on the same validation rows"):
        cluster.cli("model promote g@2 --validation train.csv")
    with pytest.raises(ValueError, match=r"worse than g@1 .* 60 rows .*without 300 training rows"):
        cluster.cli("model promote g@3 --validation grown.csv")


def test_registered_estimators_are_compared(cluster):
    client = gradmill.Client(cluster.addresses)
    train, test = [(t[["area"]].values, list(t.price)) for t in (houses(200, 0), houses(50, 1))]
    for epochs in 30, 1:
        model = gradmill.AutoRegressor(preset="fast", epochs=epochs, random_state=1)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # The second model is poor.
            client.register_model("fitted", model.fit(*train))
    for validation, rows in (None, "the same validation rows"), (test, "50 rows"):
        with pytest.raises(ValueError, match=f"worse than fitted@1 by rmse on {rows}.*force=True"):
            client.promote_model("fitted@2", validation=validation)


def test_retried_promotion_is_not_evaluated_again(cluster):
    cluster.save("gone.csv", houses(50, 4))
    body = {"alias_name": "retried", "validation_id": "store:gone.csv", "call_id": "once"}
    cluster.cli("model promote m@1 --alias retried")
    move = cluster.rest("models/m@2:promote", body)["move"]
    cluster.cli("model rollback m --alias retried")
    gradmill.Client(cluster.addresses).delete_file("gone.csv")
    assert cluster.rest("models/m@2:promote", body)["move"] == move
