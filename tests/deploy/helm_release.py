"""An installation of the Helm chart, and a client that is logged in to it."""

import base64
import json
import re
import secrets
import shlex
import socket
import time

import artifacts
from servers.process import ROOT, run, wait_until

CHART = ROOT / "deploy/helm/gradmill"


def poll(condition, description):
    """Like wait_until(), for conditions that start a process."""
    return wait_until(lambda: condition() or time.sleep(0.5), description, 180)


def is_ready(pod):
    return any(item["type"] == "Ready" and item["status"] == "True" for item in pod["status"].get("conditions", []))


class Release:
    """Lives in a namespace of its own, which enforces the strictest Pod Security Standard."""

    def __init__(self, cluster, programs, home):
        self.cluster = cluster
        self.namespace = f"test-{secrets.token_hex(4)}"
        self.program = programs / "gradmill"
        self.home = home
        self.kubectl("create", "namespace", self.namespace)
        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")

    def close(self):
        """Prints diagnostics, which pytest shows after a failure, and deletes the pods."""
        print(self.kubectl("get", "pods,events"), self.logs("--tail=40", "--ignore-errors"))
        self.helm("uninstall", "gradmill", "--ignore-not-found")

    def kubectl(self, *arguments, **options):
        return self.cluster.kubectl("--namespace", self.namespace, *arguments, **options)

    def helm(self, *arguments):
        return self.cluster.helm("--namespace", self.namespace, *arguments)

    def install(self, *values):
        repository, tag = artifacts.IMAGE.split(":")
        values = (f"image.repository={repository}", f"image.tag={tag}", *values)
        notes = self.helm("install", "gradmill", CHART, "--set", ",".join(values))
        self.cluster.kubectl(*shlex.split(re.search(r"kubectl (.* wait .*)", notes)[1]))
        assert sum(map(is_ready, self.pods("coordinator").values())) == 1
        self.address = self.get("service/gradmill")["spec"]["clusterIP"]
        self.wait_until_serving()
        self.login(f"{self.address}:9000")

    def wait_until_serving(self):
        self.leader()
        poll(self._accepts_connections, "the Service")

    def _accepts_connections(self):
        with socket.socket() as probe:
            probe.settimeout(1)
            return probe.connect_ex((self.address, 9000)) == 0

    def upgrade(self, *values):
        self.helm("upgrade", "gradmill", CHART, "--reuse-values", "--set", ",".join(values))

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "--output=json"))

    def secret(self):
        return {key: base64.b64decode(value).decode() for key, value in self.get("secret/gradmill")["data"].items()}

    def pods(self, component):
        pods = self.get("pods", f"--selector=app.kubernetes.io/component={component}")["items"]
        return {pod["metadata"]["name"]: pod for pod in pods}

    def logs(self, *options):
        return self.kubectl("logs", "--selector=app.kubernetes.io/name=gradmill", "--prefix", *options)

    def leader(self):
        """Waits for a ready coordinator and returns the name of its pod."""
        return poll(lambda: [name for name, pod in self.pods("coordinator").items() if is_ready(pod)], "a leader")[0]

    def run(self, *arguments):
        return run([self.program, *map(str, arguments)], cwd=self.home, env={"HOME": str(self.home)}, timeout=300)

    def login(self, address):
        self.run("login", address, "--token", self.secret()["admin-token"])

    def client(self, *arguments):
        """Runs a gradmill command and returns its JSON output. Before install(), it trains locally."""
        return json.loads(self.run(*arguments, "--format", "json"))

    def wait_for_nodes(self, count):
        """Waits until there are `count` node pods and they are the live nodes. Returns their names."""
        def have_joined():
            names = {node["name"] for node in self.client("node", "list") if node["state"] == "alive"}
            return len(names) == count and names == set(self.pods("node"))

        poll(have_joined, f"{count} nodes")
        return list(self.pods("node"))
