"""Installs the package in a minimal Debian system, and follows the documented steps for systemd, backups and upgrades."""

import json
import shutil
from pathlib import Path

import pytest
from servers.process import ROOT, run, wait_until

from machine import Machine

COMMANDS = ["gradmill", "gradmill-coordinator", "gradmill-node"]
SERVICES = "gradmill-coordinator gradmill-node"
SUBMIT = "gradmill job submit train --data /letters --rounds 100 --epochs 20 --hidden 24 --format json"


@pytest.fixture(scope="module")
def machine(base_tree, deb):
    with Machine(base_tree, deb) as booted:
        assert booted.attempt(f"systemctl is-enabled {SERVICES}").stdout.split() == ["disabled"] * 2
        shutil.copytree(ROOT / "data/letters", booted.root / "letters")
        yield booted


@pytest.fixture(scope="module")
def cluster(machine):
    """The machine with both services running and root logged in. The node's token is already deleted."""
    machine.shell("systemctl enable --now gradmill-coordinator")
    wait_until(lambda: "listening on" in machine.journal(), "the coordinator")
    machine.shell("GRADMILL_TOKEN=$(cat /var/lib/gradmill/admin-token) gradmill login box1:9000")
    token = json.loads(machine.shell("gradmill token create --format json"))["token"]
    machine.shell(f"""
        printf '%s\\n' GRADMILL_NODE_JOIN=box1:9000 GRADMILL_NODE_TOKEN={token} |
          install -m 600 /dev/stdin /etc/gradmill/node.env
        systemctl enable --now gradmill-node""")
    wait_until(lambda: ":9001" in machine.shell("gradmill node list"), "the node")
    machine.shell("sed -i /TOKEN/d /etc/gradmill/node.env")
    assert token.rpartition(".")[2] not in machine.journal()
    return machine


def test_passes_lintian(deb):
    run(["lintian", "--fail-on=error,warning", "--suppress-tags=initial-upload-closes-no-bugs", deb])


def test_trains_the_model_of_the_source_build(machine, programs, tmp_path):
    """The default model has trees, so it depends on the version of XGBoost."""
    train = "gradmill samples >&2 && gradmill train data/penguins/penguins.csv --local --format json"
    packaged = machine.shell(f"cd $(mktemp -d) && {train}")
    built = run(["sh", "-c", f'PATH="$0:$PATH" && {train}', programs], cwd=tmp_path, timeout=300)
    assert json.loads(packaged)["parameters_sha256"] == json.loads(built)["parameters_sha256"]


def test_installs_commands_pages_and_completions(machine):
    files = [Path(line) for line in machine.shell("dpkg --listfiles gradmill").splitlines()]
    assert sorted(path.name for path in files if path.parent.name == "bin") == COMMANDS
    assert not [path for path in files if path.name.startswith("client")]
    assert Path("/usr/share/gradmill/alerts.yml") in files
    for command in COMMANDS:
        assert machine.shell(f"{command} --help").startswith(f"usage: {command} ")
        assert Path(f"/usr/share/man/man1/{command}.1.gz") in files
        completed = machine.shell(f". /usr/share/bash-completion/completions/{command}; complete -p")
        assert sorted(line.split()[-1] for line in completed.splitlines()) == COMMANDS


def test_services_are_confined(cluster):
    for service in SERVICES.split():
        cluster.shell(f"systemd-analyze security --offline=true --threshold=20 {service}.service")
        pid = cluster.shell(f"systemctl show --value --property=MainPID {service}")
        assert "NoNewPrivs:\t1" in cluster.shell(f"cat /proc/{pid}/status")
        assert "Read-only" in cluster.attempt(f"touch /proc/{pid}/root/etc/probe").stderr
    assert "Permission denied" in cluster.attempt("runuser -u gradmill-node ls /var/lib/gradmill").stderr


def test_the_confined_node_trains_trees(cluster):
    cluster.shell("gradmill train /letters/train_letters1.txt --preset fast --learners trees")


def test_reload_and_restart_after_a_crash(cluster):
    cluster.shell(f"systemctl reload {SERVICES}")
    wait_until(lambda: cluster.journal().count("no certificate files to reload") == 2, "both services to handle SIGHUP")
    assert cluster.shell(f"systemctl is-active {SERVICES}").split() == ["active"] * 2
    cluster.shell(f"systemctl kill --signal=KILL {SERVICES}")
    wait_until(lambda: cluster.attempt("gradmill node list").returncode == 0, "the restart")
    cluster.shell("gradmill train /letters --rounds 1 --epochs 1 --hidden 8")


def test_job_survives_a_reinstallation(cluster):
    expected = json.loads(cluster.shell(SUBMIT))["parameters_sha256"]
    show_pids = f"systemctl show --value --property=MainPID {SERVICES}"
    before = set(cluster.shell(show_pids).split())
    cluster.shell(f"{SUBMIT} --no-wait --id upgrade")
    wait_until(lambda: json.loads(cluster.shell("gradmill job show upgrade --format json"))["rounds"], "a round")
    cluster.shell("gradmill job pause upgrade; echo '# edited' >>/etc/gradmill/node.conf; dpkg -i /gradmill.deb")
    assert before.isdisjoint(cluster.shell(show_pids).split())
    wait_until(lambda: cluster.attempt("gradmill node list").returncode == 0, "the restart")
    cluster.shell("grep edited /etc/gradmill/node.conf; gradmill job resume upgrade")
    assert json.loads(cluster.shell("gradmill job follow upgrade --format json"))["parameters_sha256"] == expected


def test_restored_cluster_accepts_the_same_node_and_login(cluster):
    cluster.shell("""
        gradmill train /letters --rounds 1 --epochs 1 --hidden 8 --model saved
        cd /var/lib/gradmill
        runuser -u gradmill -- gradmill backup monday.backup --state-dir state
        systemctl stop gradmill-coordinator
        mv state state.old
        runuser -u gradmill -- gradmill restore monday.backup --state-dir state
        systemctl start gradmill-coordinator""")
    wait_until(lambda: cluster.attempt("gradmill model show saved@1").returncode == 0, "the restored model")
    cluster.shell("gradmill train /letters --rounds 1 --epochs 1 --hidden 8")


def test_purge_stops_the_services_and_keeps_the_data(cluster):
    """Must be the last test of this module."""
    cluster.shell("dpkg --purge gradmill; test -d /var/lib/gradmill/state; test ! -e /usr/libexec/gradmill")
    assert cluster.attempt(f"systemctl is-active {SERVICES}").stdout.split() == ["inactive"] * 2
