"""The `cluster` parameter and Client, against real coordinators and nodes."""

import contextlib
import signal
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import joblib
import numpy as np
import pandas as pd
import pytest
from harness import Deployment
from numpy.testing import assert_array_equal
from proxy import Proxy
from servers import PostgreSQL, wait_until
from servers.process import ROOT
from sklearn.base import clone
from sklearn.model_selection import GridSearchCV

from gradmill import (
    AutoClassifier,
    AutoRegressor,
    Client,
    DiagnosticWarning,
)

pytestmark = pytest.mark.filterwarnings(
    "ignore::sklearn.exceptions.ConvergenceWarning", "ignore::gradmill.DiagnosticWarning"
)

X = np.random.default_rng(0).normal(size=(90, 4))
VALUES = X[:, 0] + X[:, 1]
LABELS = np.array(["low", "medium", "high"])[np.digitize(VALUES, [-0.5, 0.5])]
FRAME = pd.DataFrame(
    {"a": X[:, 0], "b": np.where(X[:, 2] > 1, np.nan, X[:, 1]), "c": ["x", "y"] * 45}
)
SMALL = {"n_estimators": 2, "epochs": 3, "hidden_layer_sizes": (8,)}
AUTO = AutoClassifier(**SMALL)
FOREVER = "60min"  # A node with this delay holds its tasks until the test intervenes.


@pytest.fixture(scope="module")
def servers():
    with Deployment() as started:
        started.add_coordinator("--state-dir", "state", policy="load-balancing")
        started.add_node(task_delay=None, slots=1)
        started.add_node(task_delay=None, slots=1)
        started.wait_for_nodes()
        yield started


@pytest.fixture
def client(servers):
    return Client(servers.addresses)


@pytest.fixture
def background():
    pool = ThreadPoolExecutor()
    yield pool.submit
    pool.shutdown(wait=False)


@pytest.fixture
def deployment():
    with Deployment() as empty:
        yield empty
        print(empty.logs())


@pytest.fixture
def stalled(deployment):
    """A client of a cluster whose jobs never finish."""
    deployment.add_coordinator("--state-dir", "state")
    deployment.add_node(task_delay=FOREVER)
    return Client(deployment.addresses)


def on(cluster, estimator):
    return clone(estimator).set_params(cluster=cluster)


def running_tasks(client):
    return [task for node in client.nodes() for task in node["active_tasks"] if task["started"]]


def assert_same_model(actual):
    assert actual.parameters_sha256_ == clone(AUTO).fit(X, LABELS).parameters_sha256_


@pytest.mark.parametrize(
    ("estimator", "y"),
    [
        (AutoClassifier(**SMALL), LABELS),
        (AutoRegressor(search=3, **SMALL), VALUES),
        (AutoRegressor(time_column="a", **SMALL), VALUES),
        (AutoClassifier(group_column="c", **SMALL), LABELS),
    ],
)
def test_auto_gives_the_same_model_file(client, tmp_path, estimator, y):
    clone(estimator).fit(FRAME, y).save(tmp_path / "local")
    remote = on(client.address, estimator).fit(FRAME, y)
    remote.save(tmp_path / "remote")
    assert (tmp_path / "remote").read_bytes() == (tmp_path / "local").read_bytes()
    assert client.jobs()[0]["kind"] == "ensemble"


def test_multi_label_predictions_match_those_in_process(client):
    targets = np.where(X[:, :2] > 0, ["yes", "high"], ["no", "low"])
    model = AutoClassifier(cluster=client, **SMALL).fit(FRAME, targets)
    reference = client.register_model("tags", model)
    assert_array_equal(client.predict(reference, FRAME), model.predict(FRAME))
    assert_array_equal(client.predict_proba(reference, FRAME), model.predict_proba(FRAME))
    client.delete_model("tags")


def test_a_poor_model_warns(client):
    with pytest.warns(DiagnosticWarning, match="no better than"):
        AutoRegressor(cluster=client, **SMALL).fit(X[:, 2:], VALUES)


def test_a_job_has_the_settings_of_its_client(servers, client):
    node = servers.nodes[1].address
    on(Client(client.address, priority=7, node_filter=[node]), AUTO).fit(X, LABELS)
    job = servers.client("job", "show", "latest")
    assert (job["priority"], job["node_filter"]) == (7, [node])


@pytest.mark.parametrize("backend", ["threading", pytest.param("loky", marks=pytest.mark.slow)])
def test_grid_search_uses_all_nodes_and_reuses_uploaded_folds(deployment, backend):
    coordinator = deployment.add_coordinator("--state-dir", "state")
    deployment.add_node(slots=1)
    deployment.add_node(slots=1)
    deployment.wait_for_nodes()
    features = np.random.default_rng(1).normal(size=(8000, 64))
    with Proxy(coordinator.port) as proxy, joblib.parallel_config(backend):
        estimator = AutoRegressor(cluster=f"127.0.0.1:{proxy.port}", **SMALL | {"epochs": 1})
        grid = {"learning_rate": [0.1, 0.01, 0.001, 0.0001]}
        GridSearchCV(estimator, grid, cv=2, n_jobs=4, refit=False).fit(features, features[:, 0])
    # Each of 8 fits needs a quarter of these bytes. The first 4 start at once, and may all upload.
    assert features.nbytes / 2 < proxy.bytes_forwarded < 1.5 * features.nbytes
    assert all(node["tasks"] > 0 for node in Client(coordinator.address).nodes())


def test_fits_survive_a_failover_and_a_lost_node(deployment, background):
    leader, _ = deployment.add_coordinators(deployment.enter_context(PostgreSQL()), 2)
    deployment.add_node(task_delay=FOREVER, slots=3)
    client = Client(deployment.addresses)
    before = background(on(client, AUTO).fit, X, LABELS)
    wait_until(lambda: len(running_tasks(client)) == 2, "the fits to start")

    leader.kill()
    during_election = background(on(client, AUTO).fit, X, LABELS)
    wait_until(lambda: len(running_tasks(client)) == 3, "the new leader to restart the fits")
    deployment.nodes[0].kill()
    deployment.add_node(task_delay=None)

    for fit in before, during_election:
        assert_same_model(fit.result())
    assert len(client.jobs()) == 2


def test_a_fit_moves_when_its_node_shuts_down(deployment, background):
    client = Client(deployment.add_coordinator("--state-dir", "state").address)
    deployment.add_node(task_delay="1s")
    fit = background(on(client, AUTO).fit, X, LABELS)
    wait_until(lambda: running_tasks(client) or fit.done(), "the fit to start")
    deployment.nodes[0].stop()  # The node yields a checkpoint after the first step.
    deployment.add_node(task_delay=None)
    assert_same_model(fit.result())


def test_ctrl_c_cancels_the_job(stalled, background, request):
    def interrupt():
        wait_until(lambda: running_tasks(stalled), "the fit to start")
        signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    request.addfinalizer(lambda: signal.signal(signal.SIGINT, previous))
    background(interrupt)
    with pytest.raises(KeyboardInterrupt):
        on(stalled, AUTO).fit(X, LABELS)
    assert stalled.wait_for_job(stalled.jobs()[0]["job_id"])["state"] == "cancelled"


def test_job_control(stalled, background):
    fit = background(on(stalled, AUTO).fit, X, LABELS)
    job = wait_until(lambda: running_tasks(stalled), "the fit to start")[0]["job_id"]
    stalled.pause_job(job)
    assert stalled.job(job)["state"] == "paused"
    stalled.resume_job(job)
    assert stalled.job(job)["state"] != "paused"
    stalled.cancel_job(job)
    with pytest.raises(RuntimeError, match=f"job {job} cancelled"):
        fit.result()
    stalled.delete_job(job)
    with pytest.raises(LookupError):
        stalled.job(job)


def test_models_and_predictions(client):
    classifier = AutoClassifier(**SMALL).fit(FRAME, LABELS)
    regressor = AutoRegressor(**SMALL).fit(X, VALUES)
    assert client.register_model("m", classifier) == "m@1"
    assert client.register_model("m", regressor) == "m@2"
    client.set_model_alias("m@2", "staging")
    assert client.model("m@staging")["parameters_sha256"] == regressor.parameters_sha256_
    assert client.load_model("m@1").parameters_sha256_ == classifier.parameters_sha256_

    assert_array_equal(client.predict("m@1", FRAME), classifier.predict(FRAME))
    assert_array_equal(client.predict_proba("m@1", FRAME), classifier.predict_proba(FRAME))
    assert_array_equal(client.predict("m@2", X), regressor.predict(X))
    with pytest.raises(ValueError, match="regression"):
        client.predict_proba("m@2", X)
    with pytest.raises(ValueError, match=f"expecting {X.shape[1]} features"):
        client.predict("m@2", np.column_stack([X[:, 0], X]))

    assert [version["version"] for version in client.models("m")] == [2, 1]
    client.delete_model("m")
    with pytest.raises(LookupError):
        client.predict("m", X)


def test_files(client, tmp_path):
    path = tmp_path / "notes.txt"
    for version, text in enumerate(["first", "second"], start=1):
        path.write_text(text)
        assert client.upload_file(path, "a/notes.txt") == f"a/notes.txt@{version}"
    assert [(file["name"], file["bytes"]) for file in client.files("a/")] == [("a/notes.txt", 6)]
    assert [file["version"] for file in client.file_versions("a/notes.txt")] == [2, 1]
    client.download_file("a/notes.txt@1", path)
    assert path.read_text() == "first"
    client.delete_file("a/notes.txt")
    with pytest.raises(LookupError):
        client.delete_file("a/notes.txt")


def test_tls(deployment, tmp_path, monkeypatch):
    def files(name):
        return {
            "tls_cert": tmp_path / f"{name}.crt",
            "tls_key": tmp_path / f"{name}.key",
            "tls_ca": tmp_path / "ca.crt",
        }

    def options(name):
        return [f"--{key.replace('_', '-')}={path}" for key, path in files(name).items()]

    subprocess.run([ROOT / "scripts/make-certs", tmp_path], check=True)
    address = deployment.add_coordinator("--state-dir", "state", *options("coordinator")).address
    deployment.add_node(task_delay=None, options=options("node"))
    with pytest.raises((ConnectionError, PermissionError), match="TLS"):
        Client(address).nodes()
    with pytest.raises(PermissionError):
        on(Client(address, **files("viewer")), AUTO).fit(X, LABELS)
    for key, path in files("operator").items():
        monkeypatch.setenv(f"GRADMILL_{key.upper()}", str(path))
    assert_same_model(on(address, AUTO).fit(X, LABELS))


def test_an_unreachable_cluster_says_how_to_start_one(deployment):
    with pytest.raises(ConnectionError, match="gradmill up"):
        on(f"127.0.0.1:{deployment.reserve_port()}", AUTO).fit(X, LABELS)


def test_silent_coordinators_share_one_timeout():
    with contextlib.ExitStack() as stack:
        silent = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(9)]
        with pytest.raises(ConnectionError, match="^no response from .* gradmill up"):
            Client(",".join(f"127.0.0.1:{server.getsockname()[1]}" for server in silent)).nodes()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"address": "box1"}, "HOST:PORT"),
        ({"address": 9000}, "HOST:PORT"),
        ({"tls_cert": "a.crt"}, "tls_key"),
        ({"priority": 101}, "priority"),
        ({"reconnect_timeout": -1}, "reconnect_timeout"),
    ],
)
def test_invalid_options(options, message):
    with pytest.raises(ValueError, match=message):
        Client(**{"address": "box1:9000", **options})
