"""Boosted trees in the default recipe, on a cluster and in ONNX Runtime."""

import subprocess

import numpy as np
import onnxruntime
import pandas as pd
import pytest
from harness import Deployment, wait_until

import gradmill

FEATURES = ["income", "age", "plan", "shop"]


def customers(rows, seed=1):
    """The targets jump at thresholds. There are enough shops for target statistics."""
    random = np.random.default_rng(seed)
    income, age = random.uniform(0, 10, rows).round(1), random.integers(18, 80, rows)
    plan, shop = random.choice(["basic", "plus", "max"], rows), random.integers(0, 40, rows)
    level = (income > 3.3) * (1 + (age > 41)) + (plan == "max") + (shop % 3 == 0)
    return pd.DataFrame(
        {
            "income": np.where(random.random(rows) < 0.02, np.nan, income),
            "age": age,
            "plan": plan,
            "shop": [f"s{n}" for n in shop],
            "score": level + random.normal(0, 0.1, rows),
            "spend": np.exp(level + random.normal(0, 0.1, rows)),
            "active": np.where(level > 1, "yes", "no"),
            "tier": np.array(["a", "b", "c"])[level % 3],
        }
    )


@pytest.fixture
def machine():
    with Deployment() as started:
        yield started


def write_table(machine, targets, rows=600):
    table = customers(rows)[FEATURES + targets.split(",")]
    table.to_csv(machine.directory / "t.csv", index=False)
    return ["train", "t.csv", "--label", targets, "--output", "m.safetensors"]


def learners_of(machine):
    """Return the learners that were compared, with their weights."""
    candidates = gradmill.load(machine.directory / "m.safetensors").leaderboard_
    return pd.DataFrame(candidates).groupby("learner").weight.sum().to_dict()


def test_the_default_gains_from_trees(machine):
    train, test, errors = write_table(machine, "score"), customers(2000, seed=2).dropna(), []
    for options, expected in (["--learners", "mlp"], {"mlp"}), ([], {"mlp", "trees"}):
        machine.client(*train, *options, at="")
        assert set(learners_of(machine)) == expected
        model = gradmill.load(machine.directory / "m.safetensors")
        errors.append(np.std(model.predict(test[FEATURES]) - test.score))
    assert errors[1] < 0.9 * errors[0]
    assert 0.85 < test.score.between(*model.predict_interval(test[FEATURES], 0.9)).mean() < 0.97


@pytest.mark.parametrize("options", ["--preset fast", "--hidden 8", "--dropout 0"])
def test_some_options_leave_only_networks(machine, options):
    machine.client(*write_table(machine, "active", rows=100), *options.split(), at="")
    assert b"nodes.value" not in (machine.directory / "m.safetensors").read_bytes()


def test_the_client_loads_xgboost_only_to_grow_trees(machine):
    train = write_table(machine, "active")
    machine.client(*train, "--learners", "trees", at="")
    libraries = subprocess.check_output(["ldd", machine.programs / "compute_node"], text=True)
    name = next(word for word in libraries.split() if word.startswith("libxgboost"))
    (machine.directory / name).touch()  # Hides the library behind a file that cannot be loaded.

    if "RPATH" in subprocess.check_output(
        ["readelf", "-d", machine.programs / "client"], text=True
    ):
        pytest.skip("conda-forge's compiler sets a search path that precedes LD_LIBRARY_PATH")

    def without_xgboost(*arguments):
        return machine.run("gradmill", *arguments, LD_LIBRARY_PATH=str(machine.directory))

    assert without_xgboost("predict", "m.safetensors", "t.csv").returncode == 0
    assert without_xgboost(*train, "--preset", "fast").returncode == 0
    failed = without_xgboost(*train)
    assert failed.returncode == 1
    assert f"cannot load {name}" in failed.stderr
    assert "trees" not in learners_of(machine)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--learners forest", "is not 'mlp', 'trees' or 'mlp,trees'"),
        ("--learners trees --rounds 3", "trees cannot train in explicit rounds"),
        ("--learners trees --hidden 8", "applies only to networks"),
    ],
)
def test_a_learner_is_never_ignored(machine, options, message):
    done = machine.run("gradmill", *write_table(machine, "active"), *options.split())
    assert done.returncode == 2
    assert message in done.stderr


@pytest.mark.parametrize("targets", ["active", "tier", "spend", "score,spend"])
def test_onnx_runtime_gives_the_same_predictions(machine, targets):
    options = ["--learners", "trees", "--preset", "accurate", "--members", 2]
    machine.client(*write_table(machine, targets), *options, at="")
    model = gradmill.load(machine.directory / "m.safetensors")
    model.save(machine.directory / "m.onnx")
    rows = customers(500, seed=2)[FEATURES]
    rows.loc[0, ["plan", "shop"]] = "new"
    session = onnxruntime.InferenceSession(machine.directory / "m.onnx")
    types = {"tensor(string)": object, "tensor(float)": np.float32}
    feed = {x.name: rows[[x.name]].to_numpy(types[x.type]) for x in session.get_inputs()}
    expected = getattr(model, "predict_proba", model.predict)(rows).reshape(len(rows), -1)
    np.testing.assert_allclose(session.run(None, feed)[0], expected, rtol=1e-4, atol=1e-5)


@pytest.mark.parametrize("strategy", ["ensemble", "rounds"])
def test_preemption_and_a_lost_node_change_nothing(machine, strategy):
    train = [*write_table(machine, "score", rows=4000), "--learners", "trees", "--members", 8]
    train += ["--strategy", strategy]
    expected = machine.client(*train, "--threads", 1, at="")["parameters_sha256"]
    machine.add_coordinator()
    for _ in range(2):
        machine.add_node(task_delay=None, slots=1)
    machine.wait_for_nodes()
    result = machine.attach(*train)
    wait_until(lambda: any(job["round"] for job in machine.client("job", "list")), "a fit")
    machine.nodes[0].kill()
    urgent = "train t.csv --label score --hidden 8 --rounds 20 --priority 9"
    machine.client(*urgent.split())
    assert result()["parameters_sha256"] == expected


def test_a_node_with_another_xgboost_gets_no_task(machine, monkeypatch):
    source = "void XGBoostVersion(int* a, int* b, int* c) { *a = *b = *c = 9; }"
    library = machine.directory / "version.so"
    subprocess.run(["cc", "-shared", "-xc", "-o", library, "-"], input=source.encode(), check=True)
    machine.add_coordinator("--capacity-timeout", "1s")
    monkeypatch.setenv("LD_PRELOAD", str(library))
    machine.add_node()
    done = machine.run(
        "gradmill", *write_table(machine, "active"), GRADMILL_COORDINATOR=machine.addresses
    )
    assert done.returncode == 1
    assert "xgboost-9.9.9" in done.stderr
