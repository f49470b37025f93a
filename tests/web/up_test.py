"""One command for a cluster with its page."""

import os
import signal
import socket
import subprocess
from unittest import mock

from cluster import BIN, Case, eventually


def is_closed(address):
    with socket.socket() as peer:
        return peer.connect_ex(("127.0.0.1", int(address.split(":")[1]))) != 0


class Up(Case):
    def test_openmp_binding_does_not_pin_a_process_to_one_core(self):
        self.enterContext(mock.patch.dict(os.environ, OMP_PROC_BIND="true", OMP_PLACES="cores"))
        node = self.launch([BIN / "compute_node", "0", "0"])
        self.assertEqual(os.sched_getaffinity(node.pid), os.sched_getaffinity(0))

    def test_opens_the_page_and_leaves_nothing_running(self):
        opener, opened = self.folder / "xdg-open", self.folder / "opened"
        opener.write_text(f'#!/bin/sh\nprintf %s "$1" >{opened}\n')
        opener.chmod(0o700)
        self.enterContext(mock.patch.dict(os.environ, DISPLAY=":0", PATH=f"{self.folder}:{os.environ['PATH']}"))
        words = [BIN / "gradmill", "up", "--http", "0", "--port", "0", "--nodes", "2", "--state-dir", "state"]
        for version, stop in enumerate((self.end, self.kill), 1):
            up = self.launch(words, r"\nhttp://(\S+)\n")
            self.port = int(up.address.split(":")[1])
            self.assertEqual(self.ok("GET coordinator")["nodes"]["alive"], 2)
            eventually(lambda: opened.exists() and opened.read_text() == "http://" + up.address)
            self.assertCountEqual([node["name"] for node in self.ok("GET nodes")["nodes"]], ["local-1", "local-2"])
            self.assertEqual(self.train()["registered"], f"fruit@{version}")
            second = subprocess.run(words, cwd=self.folder, capture_output=True, text=True, timeout=60)
            self.assertEqual((second.returncode, second.stderr.count("\n")), (2, 1), second.stderr)
            servers = [up.address] + [node["node"] for node in self.ok("GET nodes")["nodes"] if node["state"] == "alive"]
            stop(up)
            eventually(lambda: all(map(is_closed, servers)))

    def test_restarts_a_killed_node_with_backoff_and_rotates_its_log(self):
        log = self.folder / "state/local-nodes/local-1.log"
        log.parent.mkdir(parents=True)
        log.write_text("x" * 1_000_000)
        up = self.launch([BIN / "gradmill", "up", "--http", "0", "--port", "0", "--nodes", "1", "--state-dir", "state", "--no-open"],
                         r"\nhttp://(\S+)\n")
        self.port = int(up.address.split(":")[1])

        def live_nodes():
            return {node["incarnation"] for node in self.ok("GET nodes")["nodes"] if node["state"] == "alive"}

        def node_pid():
            return subprocess.run(["pgrep", "-P", str(up.pid), "compute_node"], capture_output=True).stdout

        eventually(live_nodes)
        for kills in (1, 2):
            before = live_nodes()
            for _ in range(kills):  # The second signal usually arrives before the node listens.
                exits = log.read_text().count("signal 9")
                eventually(node_pid)
                os.kill(int(node_pid()), signal.SIGKILL)
                eventually(lambda: log.read_text().count("signal 9") > exits)
            eventually(lambda: live_nodes() - before)
        self.assertEqual(len(self.ok("GET nodes")["nodes"]), 1)
        self.assertEqual(self.train()["state"], "succeeded")
        self.assertLess(log.stat().st_size, 10_000)
        self.assertRegex(log.read_text(), r"(?s)signal 9.*in 0\.1 s.*listening on.*in 0\.2 s")
        self.assertTrue(log.with_suffix(".log.1").exists())

    def test_node_names_work_wherever_addresses_do(self):
        self.start(nodes=0)
        address = self.launch([BIN / "compute_node", "0", "0", "--name", "ada", "--enable-fault-injection"]).address
        self.client("node", "join", address)
        eventually(lambda: self.client("node", "list")[0]["name"] == "ada")
        for command in ("node stats {}", "fault set {} --delay-ms 1", "fault clear {}", "node leave {}", "node join {}"):
            self.assertIn(address, str(self.client(*command.format("ada").split())))
            self.assertIn("no node eve", self.client(*command.format("eve").split(), code=2 if "join" in command else 6))
        for line, body in (("PUT faults", {"scope": "node", "host": "ada"}), ("POST faults:preset", {"node": "ada", "preset": "none"}),
                           ("DELETE nodes/ada", None), ("POST nodes", {"node": "ada"})):
            self.assertIn(address, str(self.ok(line, body)))
        self.assertEqual(self.ask("DELETE nodes/eve").status, 404)

    def test_interfaces_describe_and_name_image_folders_alike(self):
        self.start(nodes=0)
        for name in ("train/rose/1", "train/rose/2", "train/tulip/1", "val/rose/3", "val/daisy/1"):
            path = self.folder / f"flowers/{name}.png"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(name)
        self.client("file", "put", "--recursive", "flowers", "flowers")
        for schema in (self.client("describe", "flowers"), self.client("describe", "store:flowers"),
                       self.ok("POST data/store:flowers%2F:describe", {})["schema"]):
            self.assertEqual(schema["classes"], [{"value": "rose", "rows": 2}, {"value": "tulip", "rows": 1}])
            self.assertEqual([warning["code"] for warning in schema["warnings"]], ["rare_classes", "unknown_labels"])
        self.assertEqual(self.ok("POST data/store:flowers%2Ftrain%2F:describe", {})["model"], "flowers")

    def test_remembers_the_job_retention_setting(self):
        self.start("--keep-jobs", "300")
        self.train()
        request = {"data_id": self.upload(), "model": "fruit"}
        for job in [self.ok("POST jobs:predict", {**request, "job_id": f"j{n}"})["job_id"] for n in range(225)]:
            eventually(lambda: self.ok(f"GET jobs/{job}")["state"] == "succeeded")
        self.end(self.coordinator)
        up = self.launch([BIN / "gradmill", "up", "--http", "0", "--port", "0", "--nodes", "1", "--state-dir", "state", "--no-open"],
                         r"GRADMILL_COORDINATOR=(\S+)\n")
        self.address = up.address
        self.assertEqual(self.client("gc", "--dry-run")["jobs"], [])
        self.assertEqual(self.client("job", "show", "j0")["state"], "succeeded")

    def test_divides_the_cores_by_omp_num_threads(self):
        self.enterContext(mock.patch.dict(os.environ, OMP_NUM_THREADS=str(len(os.sched_getaffinity(0)))))
        up = self.launch([BIN / "gradmill", "up", "--http", "0", "--port", "0", "--nodes", "1", "--state-dir", "state", "--no-open"],
                         r"GRADMILL_COORDINATOR=(\S+)\n")
        self.address = up.address
        eventually(lambda: [node["state"] for node in self.client("node", "list")] == ["alive"])
        self.assertEqual(self.client("node", "list")[0]["slots"], 1)
