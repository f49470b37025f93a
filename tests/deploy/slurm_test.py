"""Autoscaling against a real Slurm cluster."""

import json
import subprocess
import time
from pathlib import Path

import pytest

from servers import Slurm, wait_until
from servers.process import run
from slurm_cluster import LETTERS, NARROW_JOB, WIDE_JOB, ElasticCluster


@pytest.fixture(scope="module")
def slurm():
    with Slurm() as cluster:
        yield cluster


def test_jobs_keep_their_weights_while_scaling_up_and_down(programs, slurm):
    with ElasticCluster(programs, slurm, "--scale-down-after", "8s") as cluster:
        assert not slurm.jobs()
        for job, results in zip((WIDE_JOB, NARROW_JOB), cluster.scale_up_and_down()):
            local = json.loads(cluster.gradmill("train", *job, "--format", "json").stdout)
            outcomes = {(result["state"], result["parameters_sha256"]) for result in results}
            assert outcomes == {("succeeded", local["parameters_sha256"])}
        assert [size for size in cluster.sizes() if size != 2][-3:] == [3, 1, 0]

        # Online predictions also bring a node back.
        request = ["predict", "letters@champion", LETTERS / "validate_letters.txt"]
        wait_until(lambda: cluster.call(*request).returncode == 0, "a prediction")
        assert cluster.sizes()[-1] == 1


def test_a_job_waits_for_queued_nodes_beyond_the_capacity_timeout(programs, slurm):
    with ElasticCluster(programs, slurm, "--sbatch-options=--hold", "--capacity-timeout", "5s") as cluster:
        job = cluster.submit(WIDE_JOB)
        wait_until(lambda: "waiting for 3 requested nodes" in cluster.call("job", "show", job).stdout, "the notice")
        time.sleep(6)
        assert cluster.metric("demanded_slots") == 11
        assert cluster.metric("autoscaler_desired_nodes") == 3
        slurm.run("scontrol", "release", ",".join(slurm.jobs()))
        assert cluster.query("job", "follow", job)["state"] == "succeeded"


def test_nodes_join_over_tls_without_revealing_secrets(programs, slurm):
    options = ["--auto-tls", "--host", "0.0.0.0", "--advertise", "127.0.0.1", "--admin-token-file", "token"]
    with ElasticCluster(programs, slurm, *options, PGPASSWORD="for the coordinator") as cluster:
        admin_token = (cluster.server.directory / "token").read_text().strip()
        cluster.gradmill("login", cluster.server.address, "--token", admin_token).check_returncode()
        assert cluster.query("train", *NARROW_JOB)["state"] == "succeeded"

        job = min(slurm.jobs(), key=int)
        process = Path("/proc", run(["pgrep", "-f", f"join={cluster.server.address} .*slurm-{job}$"]).strip())
        variables = dict(entry.split("=", 1) for entry in (process / "environ").read_text().split("\0") if entry)
        assert "PGPASSWORD" not in variables
        secret = variables["GRADMILL_NODE_TOKEN"].split(".")[-1]
        for text in (slurm.run("squeue", "--format=%all"), slurm.run("scontrol", "--details", "show", "job"),
                     slurm.run("scontrol", "write", "batch_script", job, "-"), (process / "cmdline").read_text(),
                     cluster.server.log(), (cluster.server.directory / f"slurm-{job}.out").read_text()):
            assert text and secret not in text


def test_nodes_are_adopted_after_a_crash_replaced_when_lost_and_released_at_shutdown(programs, slurm):
    with ElasticCluster(programs, slurm, "--min-nodes", 2) as cluster:
        wait_until(lambda: cluster.live_nodes() == 2, "two nodes")
        kept, lost = slurm.jobs()
        unrelated = slurm.run("sbatch", "--parsable", "--hold", "--wrap=true").strip()
        cluster.server.kill()
        slurm.run("scancel", lost)
        wait_until(lambda: lost not in slurm.jobs(), "the cancellation")
        cluster.server.start()
        wait_until(lambda: cluster.live_nodes() == 2, "a replacement")
        assert kept in slurm.jobs() and len(slurm.jobs()) == 3
        cluster.server.stop()
        wait_until(lambda: list(slurm.jobs()) == [unrelated], "the nodes to be released")


@pytest.mark.parametrize("options, message", [
    (["--sbatch-options=--partition=missing"], "Invalid partition name"),
    (["--sbatch-options=--hold", "--node-start-timeout", "1s"], "did not join within --node-start-timeout"),
    (["--sbatch-options=--export=ALL,GRADMILL_NODE_THREADS=many"], "the node in Slurm job"),
], ids=["refused", "never started", "crashing"])
def test_a_job_without_nodes_fails_with_the_cause(programs, slurm, options, message):
    with ElasticCluster(programs, slurm, "--capacity-timeout", "4s", *options) as cluster:
        done = cluster.call("train", *WIDE_JOB)
        assert done.returncode == 1
        assert message in done.stderr.splitlines()[-1]


@pytest.mark.parametrize("options, message", [
    ("--max-nodes 3", "--max-nodes requires --autoscale"),
    ("--autoscale slurm", "--autoscale requires --max-nodes"),
    ("--autoscale slurm --max-nodes 2 --min-nodes 3", "--min-nodes"),
    ("--autoscale kubernetes --max-nodes 2", "requires --kubernetes-deployment"),
    ("--autoscale kubernetes --max-nodes 2 --kubernetes-deployment nodes", "must run in a pod"),
])
def test_bad_options(programs, tmp_path, options, message):
    done = subprocess.run([programs / "coordinator", "0", "1", "--state-dir", "state", *options.split()],
                          cwd=tmp_path, env={}, capture_output=True, text=True, timeout=60)
    assert done.returncode == 2
    assert message in done.stderr
