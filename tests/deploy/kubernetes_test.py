"""Runs the Helm chart on a real control plane and kubelet."""

import concurrent.futures
import contextlib
import re
import subprocess
import time

import pytest

from helm_release import Release, poll
from servers.kubernetes import LOOPBACK_ALIAS, Kubernetes
from servers.postgresql import PostgreSQL
from servers.process import HOST, ROOT, LaunchError, run
from servers.seaweedfs import SeaweedFS

LETTERS = ROOT / "data/letters"
IMAGE_USER = 65532
ROUNDS = 12
AUTOSCALING = "autoscaling.enabled=true,autoscaling.maxNodes=3,autoscaling.scaleDownAfter=3s"


@pytest.fixture(scope="module")
def cluster(image):
    with Kubernetes() as kubernetes:
        kubernetes.load_image(image)
        yield kubernetes


@pytest.fixture
def release(cluster, programs, tmp_path):
    cluster.add_volume(IMAGE_USER)
    with contextlib.closing(Release(cluster, programs, tmp_path)) as result:
        yield result


def training(data=LETTERS, rounds=ROUNDS):
    """Validates only at the end, so that the weight hash is that of the last round."""
    return ["train", data, "--rounds", rounds, "--validate-every", rounds, "--epochs", 1, "--hidden", 24,
            "--optimizer", "sgd", "--learning-rate", 0.001]


@contextlib.contextmanager
def port_forward(release):
    command = ["kubectl", "--namespace", release.namespace, "port-forward", "service/gradmill", ":9000"]
    with subprocess.Popen(command, env=release.cluster.environment, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield re.search(r"from (\S+)", process.stdout.readline())[1]
        finally:
            process.kill()


@contextlib.contextmanager
def no_new_pods(cluster):
    cluster.kubectl("cordon", "machine")
    try:
        yield
    finally:
        cluster.kubectl("uncordon", "machine")


def wait_for_round(release, job):
    """Waits until the job finishes another round, and checks that it still runs."""
    before = max(release.client("job", "show", job)["round"], 1)

    def has_advanced():
        status = release.client("job", "show", job)
        assert status["state"] == "running", status
        return status["round"] > before

    poll(has_advanced, "the next round")


@contextlib.contextmanager
def job_that_lost_a_node(release, *values):
    """Installs the chart and deletes a node during a job. No pod is replaced until the block ends.

    The client stays attached, and must receive the weights of a local run.
    """
    expected = release.client(*training())["parameters_sha256"]
    release.install("nodes.options.enable-fault-injection=true", *values)
    nodes = release.wait_for_nodes(2)
    release.run("fault", "set", "all", "--delay-ms", 300)  # Makes the job last on any machine.
    with concurrent.futures.ThreadPoolExecutor() as pool:
        job = pool.submit(release.client, *training(), "--id", "letters", "--model", "m", "--reconnect-timeout", "3min")
        poll(lambda: "running" in release.run("job", "list"), "the job")
        with no_new_pods(release.cluster):
            wait_for_round(release, "letters")
            release.kubectl("delete", "pod", nodes[0])
            wait_for_round(release, "letters")
            yield "letters"
        assert job.result()["parameters_sha256"] == expected
    assert job.result()["registered"] == "m@1"
    release.wait_for_nodes(2)
    for pod in release.pods("coordinator"):  # A new standby has no log until it runs.
        release.kubectl("wait", "pod", pod, "--for=jsonpath={.status.phase}=Running", "--timeout=3m")


def assert_no_secret_leaks(release, *others):
    tokens = [release.secret()[key].split(".")[-1] for key in ("node-token", "admin-token")]
    visible = release.logs("--tail=-1") + str(release.get("pods")) + release.helm("get", "notes", "gradmill")
    assert "listening on" in visible
    assert not any(secret in visible for secret in (*tokens, *others, "PRIVATE KEY"))


def test_one_coordinator_on_a_volume(release):
    with job_that_lost_a_node(release):
        release.kubectl("delete", "pod", release.leader())
    assert "recovering job=letters" in release.logs("--tail=-1")
    assert_no_secret_leaks(release)

    host = f"gradmill.{release.namespace}.svc:9080"
    curl = ["curl", "--silent", "--noproxy", "*", "--cacert", "/dev/stdin", "--resolve", f"{host}:{release.address}"]
    secret = release.secret()
    assert run([*curl, "--write-out", "%{http_code}", f"https://{host}/api/v1/jobs"], input=secret["ca.crt"]).endswith("401")

    for command, directory in (("backup", "state"), ("restore", "restored")):
        release.kubectl("exec", release.leader(), "--", "gradmill", command, "/tmp/backup", "--state-dir", directory)
    release.run("job", "delete", "letters")
    # An upgrade replaces a removed token and keeps the other credentials.
    release.kubectl("patch", "secret/gradmill", "--patch", '{"data": {"admin-token": null}}')
    release.upgrade("coordinator.options.state-dir=restored")
    release.kubectl("rollout", "status", "statefulset/gradmill-coordinator")
    assert [key for key, value in release.secret().items() if value != secret[key]] == ["admin-token"]
    with port_forward(release) as address:
        release.login(address)
        again = release.client(*training())
        assert release.client("job", "show", "letters")["parameters_sha256"] == again["parameters_sha256"]
        release.wait_for_nodes(2)


def test_two_coordinators_on_postgresql_and_s3(release):
    with PostgreSQL() as database, SeaweedFS() as s3:
        variables = {"PGPASSWORD": database.password, **s3.environment}
        release.kubectl("create", "secret", "generic", "store", "--from-env-file=/dev/stdin", input="".join(
            f"{name}={value.replace(HOST, LOOPBACK_ALIAS)}\n" for name, value in variables.items()))
        values = ("enabled=true", "existingSecret=store", f"blobs={s3.url}",
                  f"database=postgresql://{database.user}@{LOOPBACK_ALIAS}:{database.port}/gradmill")
        with job_that_lost_a_node(release, *(f"highAvailability.{value}" for value in values)) as job:
            (standby,) = release.pods("coordinator").keys() - {release.leader()}
            release.kubectl("delete", "pod", release.leader())
            assert release.leader() == standby
            release.wait_until_serving()
            wait_for_round(release, job)
        assert_no_secret_leaks(release, database.password, variables["AWS_SECRET_ACCESS_KEY"])

        old = release.pods("coordinator").keys()
        release.upgrade("coordinator.policy=round-robin")
        poll(lambda: old.isdisjoint(release.pods("coordinator")), "new coordinators")
        release.wait_until_serving()
        assert release.client("job", "show", job)["state"] == "succeeded"


def test_autoscaling(release):
    def submit(*arguments):
        return release.client("job", "submit", "train", "--data", *training(*arguments)[1:], "--no-wait")["job_id"]

    expected = release.client(*training())["parameters_sha256"]
    release.install(AUTOSCALING, "coordinator.options.capacity-timeout=10s")
    release.wait_for_nodes(0)
    with no_new_pods(release.cluster):
        job = submit()
        # These jobs keep up the demand for eleven slots and for one slot until they are cancelled.
        wide, narrow = submit(LETTERS, 100_000), submit(LETTERS / "train_letters1.txt", 100_000)
        poll(lambda: len(release.pods("node")) == 3, "three pending pods")
        time.sleep(12)  # Longer than the capacity timeout.
    nodes = release.wait_for_nodes(3)
    release.upgrade("service.annotations.upgraded=yes")
    assert release.wait_for_nodes(3) == nodes
    release.run("job", "cancel", wide)
    assert release.client("job", "follow", job)["parameters_sha256"] == expected
    release.wait_for_nodes(1)
    wait_for_round(release, narrow)
    release.run("job", "cancel", narrow)
    release.wait_for_nodes(0)
    assert [release.client("job", "show", name)["state"] for name in (wide, narrow)] == ["cancelled"] * 2

    account = f"--as=system:serviceaccount:{release.namespace}:gradmill-coordinator"
    for resource in ("secret/gradmill", "deployment/gradmill-node"):
        with pytest.raises(LaunchError, match="Forbidden"):
            release.get(resource, account)


def test_a_job_names_the_missing_permission(release):
    release.install(AUTOSCALING, "rbac.create=false", "coordinator.options.capacity-timeout=3s")
    release.kubectl("scale", "deployment/gradmill-node", "--replicas=0")
    release.wait_for_nodes(0)
    with pytest.raises(LaunchError, match="Kubernetes refused .* grant .* deployments/scale"):
        release.run(*training())
