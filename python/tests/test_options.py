"""Walks the option table: each option has an effect, and the same effect in every interface."""

import functools
import json
import re
import urllib.error
import urllib.request

import numpy as np
import pandas as pd
import pytest
from servers import wait_until

from gradmill import AutoClassifier, AutoRegressor
from gradmill._diagnostics import parameter_name
from test_pretrained_cli import Workspace

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

COMMON = {"label": "y", "hidden": [4], "epochs": 4}
ENSEMBLE = COMMON | {"members": 2, "batch_size": 16}
ROUNDS = COMMON | {"rounds": 4, "metric": "log_loss"}
NOISY = ROUNDS | {"rounds": 12, "validate_every": 1, "preset": "fast", "learning_rate": 0.5}
MANUAL = ROUNDS | {"learning_rate": 0.001}
REGRESSION = ENSEMBLE | {"task": "regression"}
# For an option, a value and the job that it must change. Other options get a value from their type.
CASES = {
    "label": ("z", ENSEMBLE),
    "ignore": (["a, b"], ENSEMBLE),
    "as": ({"level": "category"}, ENSEMBLE),
    "group": ("level", ENSEMBLE),
    "time": ("a, b", ENSEMBLE),
    "sample_weight": ("level", ENSEMBLE),
    "class_weight": ({0: 5}, ENSEMBLE),
    "preset": ("fast", ENSEMBLE),
    "strategy": ("rounds", COMMON),
    "learners": (["mlp", "trees"], ENSEMBLE),
    "recipe_from": ("earlier@1", {"label": "y"}),
    "max_latency": ("3us", ENSEMBLE | {"members": 8}),
    "monotone": ({"level": "increasing"}, {"label": "y", "members": 2, "learners": ["trees"]}),
    "metric": ("error", ROUNDS | {"rounds": 12, "validate_every": 1}),
    "hidden": ([3, 2], ENSEMBLE),
    "activation": ("tanh", ENSEMBLE),
    "backbone": ("sentiment", ENSEMBLE),
    "targets": (2, REGRESSION | {"label": None}),
    "steps_per_round": (3, ROUNDS | {"epochs": None}),
    "standardize": (True, MANUAL),
    "server_optimizer": ("average", ROUNDS),
    "validate_every": (12, NOISY),
    "early_stop": (1, NOISY | {"validate_every": None}),
    "optimizer": ("sgd", ENSEMBLE | {"learning_rate": 0.01}),
    "schedule": ("constant", ENSEMBLE),
    "momentum": (0.25, ROUNDS),
    "min_loss_change": (1000, MANUAL),
    "smooth_start": (5, ENSEMBLE),
}
# The order of the columns seeds the order of the rows, and an estimator appends these to X.
MOVED = {"label", "sample_weight"}
# The suite `integrations` tests them.
IMAGE_ONLY = {"fine_tune", "architecture", "image_size", "augmentation", "shards"}
# Its result depends on timing.
PLANNED = {"budget"}


def make_frame(rows=240):
    random = np.random.default_rng(0)
    size = random.normal(size=rows).round(3)
    words = ["good", "bad", "great", "awful", "we", "love", "it", "so"]
    return pd.DataFrame(
        {
            "a, b": size,
            "level": random.integers(1, 7, rows),
            "shop": [f"s{row % 40}" for row in range(rows)],
            "review": [" ".join(random.choice(words, 6)) for _ in range(rows)],
            "z": random.integers(0, 2, rows),
            "y": (size + random.normal(size=rows) > 0).astype(int),
        }
    )


def flags_of(options):
    for name, value in options.items():
        yield "--" + name.replace("_", "-")
        if isinstance(value, dict):
            yield ",".join(f"{key}={entry}" for key, entry in value.items())
        elif isinstance(value, list):
            yield ",".join(str(element).replace(",", r"\,") for element in value)
        elif value is not True:
            yield value


class Interfaces(Workspace):
    frame = make_frame()

    def http(self, path, body=None):
        is_file = isinstance(body, bytes)
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.coordinators[0].http_port}{path}",
            body if is_file else body and json.dumps(body).encode(),
            {"Content-Type": "application/octet-stream" if is_file else "application/json"},
        )
        try:
            response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return json.load(response)

    @functools.cached_property
    def table(self):
        body = self.http("/openapi.json")["paths"]["/api/v1/jobs"]["post"]["requestBody"]
        fields = body["content"]["application/json"]["schema"]["properties"]
        return {name: schema for name, schema in fields.items() if "x-group" in schema}

    def store(self, name):
        self.client("file", "put", name, name)

    def with_last_column(self, column):
        name = f"{column}.csv"
        moved = self.frame.drop(columns=column).join(self.frame[column])
        moved.to_csv(self.directory / name, index=False)
        self.store(name)
        return name

    def cli(self, options, data="table.csv"):
        return self.client("job", "submit", "train", "--data", data, *flags_of(options))

    def rest(self, options, data="table.csv"):
        accepted = self.http("/api/v1/jobs", {"data_id": f"store:{data}", **options})
        assert "job_id" in accepted, accepted
        path = f"/api/v1/jobs/{accepted['job_id']}"
        wait_until(lambda: self.http(path)["state"] in ("succeeded", "failed"), "the job")
        return self.http(path)

    def python(self, options):
        given = dict(options)
        kind = given.pop("task", None) or given.pop("objective", None)
        estimator = AutoRegressor if kind else AutoClassifier
        X = self.frame.copy()
        labels = given.pop("label", None) or list(X.columns[-given.pop("targets") :])
        weights = X.pop(given.pop("sample_weight")) if "sample_weight" in given else None
        given["categorical_features"] = list(given.pop("as", {}))
        parameters = {parameter_name(name): value for name, value in given.items()}
        model = estimator(cluster=self.addresses, **parameters)
        return model.fit(X.drop(columns=labels), X[labels], weights)


@pytest.fixture(scope="module")
def interfaces():
    with Interfaces() as started, pytest.MonkeyPatch.context() as patch:
        patch.setenv("GRADMILL_CACHE", started.environment["GRADMILL_CACHE"])
        started.serve()
        started.start_node()
        started.json("model import text.safetensors --model sentiment")
        started.frame.to_csv(started.directory / "table.csv", index=False)
        started.store("table.csv")
        started.cli(ENSEMBLE | {"model": "earlier"})
        yield started


def case_of(name, schema):
    if name in CASES:
        return CASES[name]
    value = (
        schema["enum"][-1] if "enum" in schema else {"integer": 3, "number": 0.25}[schema["type"]]
    )
    return value, ROUNDS if schema["x-group"] == "Rounds" else ENSEMBLE


def test_each_option_changes_the_model_alike_in_all_interfaces(interfaces, subtests):
    baseline = functools.cache(
        lambda text, data: interfaces.rest(json.loads(text), data)["parameters_sha256"]
    )
    for name, schema in interfaces.table.items():
        if name in PLANNED | IMAGE_ONLY | {"positive_class"} or schema["x-group"] == "File format":
            continue
        with subtests.test(name):
            value, base = case_of(name, schema)
            options = {key: entry for key, entry in base.items() if entry} | {name: value}
            data = interfaces.with_last_column(value) if name in MOVED else "table.csv"
            expected = interfaces.cli(options, data)["parameters_sha256"]
            assert baseline(json.dumps(base), data) not in (None, expected)
            assert interfaces.rest(options, data)["parameters_sha256"] == expected
            assert interfaces.python(options).parameters_sha256_ == expected


def test_the_positive_class_changes_the_scores_alike_in_all_interfaces(interfaces):
    for label in "01":
        options = ENSEMBLE | {"positive_class": label}
        scores = interfaces.python(options | {"positive_class": int(label)}).metrics_
        for job in interfaces.cli(options), interfaces.rest(options):
            assert job["metrics"]["f1"] == scores["f1"] == scores[f"f1 of {label}"]


def test_each_file_format_option_works_alike_in_the_cli_and_rest(interfaces, subtests):
    frame = interfaces.frame[["a, b", "level", "y"]]
    text = frame.to_csv(index=False)
    with pd.ExcelWriter(interfaces.directory / "sheet.xlsx") as workbook:
        for sheet in ("first", "second"):
            frame.to_excel(workbook, sheet_name=sheet, index=False)
    cases = {
        "delimiter": ("!", frame.to_csv(index=False, sep="!").encode()),
        "decimal": (
            ",",
            "".join(
                f"{1 + n % 9}.{n:03};{n % 2}\n" if n % 3 else f"{n};0\n" for n in range(60)
            ).encode(),
        ),
        "header": ("yes", frame.to_csv(index=False, header=False).encode()),
        "encoding": ("IBM037", text.encode("cp037")),
        "na_values": (["3"], text.encode()),
        "date_format": (
            "%d/%m/%Y",
            frame.assign(level=[f"{n}/{n * 5 % 7}/2020" for n in frame.level])
            .to_csv(index=False)
            .encode(),
        ),
        "on_bad_rows": ("skip", f"{text}1,2,3,4,5\n".encode()),
        "sheet": ("second", (interfaces.directory / "sheet.xlsx").read_bytes()),
    }
    base = ENSEMBLE | {"label": "last"}
    for name, schema in interfaces.table.items():
        if schema["x-group"] != "File format":
            continue
        with subtests.test(name):
            value, content = cases[name]
            (interfaces.directory / name).write_bytes(content)
            interfaces.store(name)
            expected = interfaces.cli(base | {name: value}, name)["parameters_sha256"]
            assert interfaces.rest(base | {name: value}, name)["parameters_sha256"] == expected
            without = interfaces.run("gradmill", "train", name, "--format=json", *flags_of(base))
            assert expected not in without.stdout
    assert "does not apply" in interfaces.text("describe table.csv --sheet a", 2).stderr


def test_a_budget_gives_the_same_plan(interfaces):
    base, timing = ENSEMBLE, {"budget": "100d"}

    def plan_of(train, options):
        train(options)
        job = interfaces.http("/api/v1/jobs")["jobs"][0]["job_id"]
        planned = interfaces.http(f"/api/v1/jobs/{job}/specification")["specification"]
        # Only a job that has read its own data has a schema.
        del planned["ensemble"]["schema"]
        return planned

    expected = plan_of(interfaces.cli, base | timing)
    assert plan_of(interfaces.cli, base) != expected
    assert plan_of(interfaces.rest, base | timing) == expected
    assert plan_of(interfaces.python, base | timing) == expected


def test_rest_ignores_a_nested_parquet_column(interfaces):
    frame = interfaces.frame.copy()
    frame.insert(0, "tags", [[n, 1] for n in range(len(frame))])
    data_id = interfaces.http("/api/v1/data?name=nested.parquet", frame.to_parquet())["data_id"]
    describe = f"/api/v1/data/{data_id}:describe"
    assert interfaces.http(describe, {"label": "y"})["diagnostic"]["column"] == "tags"
    assert "schema" in interfaces.http(describe, {"ignore": ["tags"]})
    refused = interfaces.http("/api/v1/jobs", ENSEMBLE | {"data_id": data_id})
    assert refused["diagnostic"]["code"] == "nested_column"
    job = interfaces.rest(ENSEMBLE | {"ignore": ["tags"]}, "nested.parquet")
    assert job["parameters_sha256"] == interfaces.rest(ENSEMBLE)["parameters_sha256"]


def test_each_interface_spells_a_remedy_in_its_own_way(interfaces):
    template = "{}: applies only to training in rounds; omit it, or use {}".format
    printed = interfaces.text("train table.csv --early-stop 3", 2).stderr
    assert template("--early-stop", "--strategy rounds") in printed
    problem = interfaces.http("/api/v1/jobs", {"data_id": "store:table.csv", "early_stop": 3})
    assert problem["detail"] == template("'early_stop'", '"strategy": "rounds"')
    assert problem["diagnostic"]["remedy"]["value"] == "rounds"
    with pytest.raises(ValueError, match=template("early_stop", "strategy='rounds'")) as raised:
        interfaces.python(COMMON | {"early_stop": 3})
    assert raised.value.args[0].code == problem["diagnostic"]["code"] == "inapplicable_option"


def test_the_short_help_has_at_most_25_options(interfaces):
    def listed(flag):
        return set(re.findall(r"--([\w-]+)", interfaces.text(f"train {flag}").stdout))

    assert len(listed("--help")) <= 25
    assert "fine-tune" in listed("--help")
    assert listed("--help-all") >= {name.replace("_", "-") for name in interfaces.table}
    assert "weight" not in listed("--help-all")
