"""Trains every kind of model through each interface, with default options, and predicts new data through the same one."""

import hashlib
import json
import re
import shlex
from collections.abc import Callable
from dataclasses import dataclass, field

import numpy as np
import pandas as pd
import pytest
from sklearn import datasets, metrics

import inputs
from user import ROOT

pytestmark = pytest.mark.timeout(1500)
API = "http://127.0.0.1:9080/api/v1"


@dataclass
class Kind:
    """`table` returns the rows, whose `labels` are to be predicted. A kind without a table is trained on images."""

    estimator: str
    table: Callable[[], pd.DataFrame] | None = None
    labels: tuple[str, ...] = ("label",)
    options: dict = field(default_factory=dict)  # What selects this kind.
    least_score: float = 0.9  # Accuracy, or R² for a regressor.


def penguins():
    return pd.read_csv(ROOT / "data/penguins/penguins.csv").dropna()


def padded_customers():
    """Returns few rows in a file that is large enough to be read in partitions."""
    table, draw = inputs.customers(1600), np.random.default_rng(0)
    return table.assign(customerID=[draw.bytes(12_000).hex() for _ in table.index])


KINDS = {
    "binary": Kind("AutoClassifier", lambda: datasets.load_breast_cancer(as_frame=True).frame, ("target",)),
    "multiclass": Kind("AutoClassifier", penguins, ("species",)),
    "multi-label": Kind("AutoClassifier", lambda: penguins().assign(heavy=lambda table: np.where(table.pop("body_mass_g") > 4500, "yes", "no")),
                        ("sex", "heavy"), least_score=0.8),
    "regression": Kind("AutoRegressor", lambda: datasets.load_diabetes(as_frame=True).frame, ("target",), least_score=0.3),
    "multi-output": Kind("AutoRegressor", penguins, ("bill_length_mm", "bill_depth_mm"), least_score=0.7),
    "rounds": Kind("AutoClassifier", penguins, ("species",), {"strategy": "rounds"}),
    "partitions": Kind("AutoClassifier", padded_customers, ("Churn",), least_score=0.75),
    "text": Kind("AutoClassifier", lambda: inputs.tickets(160), ("team",)),
    "text-backbone": Kind("AutoClassifier", lambda: inputs.tickets(160), ("team",), {"backbone": "minilm"}),
    "image-backbone": Kind("ImageClassifier"),
    "fine-tuning": Kind("ImageClassifier", options={"backbone": "resnet18", "fine_tune": True}),
    "cnn": Kind("ImageClassifier", options={"architecture": "cnn"}),
}


class Journey:
    """One kind's data in the user's directory. Each interface saves model.safetensors, and returns its predictions."""

    def __init__(self, user, kind):
        self.user, self.kind = user, kind
        if kind.table:
            table = kind.table().sample(frac=1, random_state=0)
            training, new = table[len(table) // 4:], table[:len(table) // 4]
            training.to_csv(user.files / "train.csv", index=False)
            new.drop(columns=list(kind.labels)).to_csv(user.files / "new.csv", index=False)
            self.training, self.new, self.expected = "train.csv", "new.csv", new[list(kind.labels)]
            self.options = {"label": ",".join(kind.labels)} | kind.options
        else:
            inputs.write_photographs(user.files / "train", 40 if "architecture" in kind.options else 5)
            inputs.write_photographs(user.files / "new", 3, seed=1)
            self.images = sorted(str(path.relative_to(user.files)) for path in user.files.glob("new/*/*"))
            self.training, self.new, self.expected = "train", "new", pd.DataFrame(path.split("/")[1] for path in self.images)
            self.options = kind.options

    def cli(self, cluster):
        flags = " ".join(f"--{name.replace('_', '-')} {'' if value is True else value}" for name, value in self.options.items())
        output = self.user.shell.run(f"gradmill train {self.training} {flags} --model cli --output model.safetensors")
        assert ("on the cluster" if cluster else "on this machine") in output
        assert all(float(percentage) <= 100 for percentage in re.findall(r"([\d.]+) ?%", output))
        self.user.run(f"gradmill predict {'cli@1' if cluster else 'model'} {self.new} --output predictions.csv")
        return self._read_predictions()

    def python(self, cluster):
        if self.kind.table:
            data = f"""X = pd.read_csv("train.csv")
y = X[{list(self.kind.labels)}].squeeze()
data, new = (X.drop(columns={list(self.kind.labels)}), y), pd.read_csv("new.csv")"""
        else:
            data = f'data, new = ["train"], {self.images}'
        self.user.python(f"""
import gradmill, pandas as pd
{data}
client = gradmill.Client() if {cluster} else None
model = gradmill.{self.kind.estimator}(cluster=client, **{self.kind.options}).fit(*data)
model.save("model.safetensors")
predictions = client.predict(client.register_model("python", model), new) if client else model.predict(new)
pd.DataFrame(predictions, columns={list(self.kind.labels)}).to_csv("predictions.csv", index=False)
""")
        return self._read_predictions()

    def rest(self, _cluster):
        def post(route, body):
            return json.loads(self.user.output(f"curl -s {API}/{route} --json {shlex.quote(json.dumps(body))}"))

        self.user.run(f'find {self.training} -type f | while read -r path; do curl -s -T "$path" {API}/files/"${{path//\\//%2F}}"; done >/dev/null')
        post("jobs", {"job_id": "rest", "model": "rest", "data_id": f"store:{self.training}{'' if self.kind.table else '/'}"} | self.options)
        events = self.user.output(f"curl -sN {API}/events?job_id=rest")
        assert '"state":"succeeded"' in events, events[-2000:]
        self.user.run(f"curl -s {API}/jobs/rest/output -o model.safetensors")
        if not self.kind.table:
            response = self.user.output(f"curl -s {API}/predictions?model=rest " + " ".join(f"-F file=@{path}" for path in self.images))
            return pd.DataFrame(row["label"] for row in json.loads(response)["predictions"])
        self.user.run(f"curl -s -T new.csv {API}/files/new.csv")
        post("jobs:predict", {"job_id": "new", "model": "rest", "data_id": "store:new.csv"})
        self.user.run(f"curl -sN {API}/events?job_id=new >/dev/null && curl -s {API}/jobs/new/output -o predictions.csv")
        return self._read_predictions()

    def _read_predictions(self):
        return pd.read_csv(self.user.files / "predictions.csv")[list(self.kind.labels)]

    def check(self, interface, cluster):
        """Trains and predicts, checks the score, and returns the model's weights."""
        print(f"\n===== {interface.__name__}, {'on a cluster' if cluster else 'locally'}")
        predictions = interface(cluster).to_numpy()
        expected = self.expected.to_numpy()
        assert predictions.shape == expected.shape
        is_regression = self.kind.estimator == "AutoRegressor"
        assert (metrics.r2_score(expected, predictions) if is_regression else np.mean(predictions == expected)) >= self.kind.least_score
        model = (self.user.files / "model.safetensors").read_bytes()
        self.user.run("rm model.safetensors")
        return hashlib.sha256(model[8 + int.from_bytes(model[:8], "little"):]).hexdigest()


@pytest.mark.parametrize("name", KINDS)
def test_kind(user, name):
    journey = Journey(user, KINDS[name])
    local = [journey.check(interface, cluster=False) for interface in (journey.cli, journey.python)]
    user.run("gradmill up")
    on_cluster = [journey.check(interface, cluster=True) for interface in (journey.cli, journey.python, journey.rest)]
    assert on_cluster[:2] == local


def test_mlp_estimators(user):
    user.python("""
import warnings
from sklearn import datasets, exceptions, preprocessing
from gradmill import MLPClassifier, MLPRegressor

warnings.simplefilter("ignore", exceptions.ConvergenceWarning)
X, y = datasets.load_digits(return_X_y=True)
X = preprocessing.minmax_scale(X)
for estimator in MLPClassifier, MLPRegressor:
    assert estimator(random_state=0).fit(X[::2], y[::2]).score(X[1::2], y[1::2]) > 0.7
""")
