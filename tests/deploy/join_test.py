"""A secure cluster across three network namespaces, set up with the commands that `gradmill up` prints."""

import contextlib
import json
import re
import subprocess
import time

import pytest

from account import Account
from harness import training
from servers.process import run, wait_until

HEAD = "192.0.2.1"


@pytest.fixture
def machines(programs):
    """Accounts at 192.0.2.1, .2 and .3. The bridge between them is in the first namespace."""
    with contextlib.ExitStack() as stack:
        prefixes = []
        for number in (1, 2, 3):
            # The namespace lasts until the pipe to its process closes.
            holder = stack.enter_context(subprocess.Popen(
                ["unshare", "--net", "--uts", "sh", "-c", f"hostname box{number}; echo; exec cat"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            holder.stdout.readline()
            prefixes.append(["nsenter", "--net", "--uts", "--target", str(holder.pid)])
            link = "link add eth0 type bridge" if number == 1 else (
                f"link add port{number} up master eth0 type veth peer name eth0 netns {holder.pid}")
            run([*prefixes[0], "ip", *link.split()])
            run([*prefixes[-1], "ip", "-batch", "-"],
                input=f"address add 192.0.2.{number}/24 dev eth0\nlink set eth0 up\nlink set lo up\n")
        yield [stack.enter_context(Account(programs, prefix)) for prefix in prefixes]


def test_one_line_per_machine(machines):
    head, worker, laptop = machines
    expected = laptop.expected_hash(3)
    up = head.up(HEAD, ports=())
    node = worker.start(*up.join)
    laptop.gradmill(*up.login)
    wait_until(lambda: laptop.live_nodes().get("box2") == "192.0.2.2:9001", "the detected address")
    assert laptop.query(*training(3), "--node", "box2")["parameters_sha256"] == expected

    page, password = re.search(r"Web UI: (\S+)\n  user admin, password (\w+)", up.log()).groups()
    run([*laptop.prefix, "curl", "--fail", "--noproxy", "*", "--cacert", next(laptop.directory.rglob("cluster-ca.crt")),
         "--json", json.dumps({"name": "admin", "password": password}), f"{page}/api/v1/session"])

    up.stop()
    assert "gradmill logout" in laptop.gradmill("node", "list", code=4)
    early = laptop.start(*up.join, until="retrying")
    up.start()
    assert "password" not in up.log()
    wait_until(lambda: set(laptop.live_nodes()) == {"local-1", "box2", "box3"}, "all nodes after the restart")

    laptop.gradmill("node", "leave", "box2")
    assert node.process.wait(120) == 5
    assert "was removed" in worker.gradmill(*up.join, code=5)
    assert early.is_running()
    assert head.query(*training(3), "--node", "box3")["parameters_sha256"] == expected


def test_impostor_and_unreachable_node(machines):
    head, worker, impostor = machines
    up = head.up(HEAD)
    other = impostor.up("192.0.2.3")
    assert "impostor" in worker.gradmill("join", other.address, "--token", up.join[-1], code=5)

    node = worker.start(*up.join, "--advertise", "192.0.2.99", until="cannot reach this node at 192.0.2.99:9001")
    assert "--advertise" in node.log()
    assert "192.0.2.99" not in head.gradmill("node", "list")


def test_certificates_in_use_renew_themselves(machines):
    head, worker, laptop = machines
    lifetime = 15
    up = head.up(HEAD, GRADMILL_COORDINATOR_CERTIFICATE_LIFETIME=f"{lifetime}s")
    node = worker.start(*up.join)
    laptop.gradmill(*up.login)
    expired = time.monotonic() + lifetime + 1
    while time.monotonic() < expired:
        laptop.gradmill("job", "list")
        time.sleep(1)

    node.stop()
    worker.start("join", up.address)
    laptop.gradmill(*training(1), "--node", "box2")
    assert "has expired" in head.gradmill("job", "list", code=5)  # This login was never used.
