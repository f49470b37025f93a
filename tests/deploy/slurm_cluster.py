"""A coordinator that scales on Slurm, for slurm_test.py and bench/cluster/autoscale.py."""

import json
import os
import re
import subprocess

from servers.cluster import is_listening
from servers.process import ROOT, ServerGroup, http_request, wait_until

LETTERS = ROOT / "data/letters"
NETWORK = ["--epochs", 1, "--hidden", 24, "--learning-rate", 0.0001]
WIDE_JOB = [LETTERS, "--rounds", 5, *NETWORK]  # Eleven tasks at a time.
NARROW_JOB = [LETTERS / "train_letters1.txt", "--rounds", 100, *NETWORK]  # One task at a time.


class ElasticCluster(ServerGroup):
    """`server` is the coordinator, which starts up to three nodes. `options` and `variables` are passed to it."""

    def __init__(self, programs, slurm, *options, **variables):
        super().__init__()
        self.programs = programs
        self.slurm = slurm
        self._options = options
        self._variables = variables

    def _launch(self):
        port, self.http_port = self.reserve_port(), self.reserve_port()
        self._environment = {**os.environ, **self.slurm.environment, "HOME": str(self.directory),
                             "XDG_CONFIG_HOME": str(self.directory)}
        self.callback(self.slurm.cancel_all)
        self.server = self.add_server(
            "coordinator", port,
            [self.programs / "coordinator", port, "round-robin", "--state-dir", "state", "--http", self.http_port,
             "--autoscale", "slurm", "--max-nodes", 3, *self._options],
            is_listening, env={**self._environment, **self._variables})
        self.server.start()

    def gradmill(self, *arguments):
        return subprocess.run([self.programs / "gradmill", *map(str, arguments)], cwd=self.directory,
                              env=self._environment, capture_output=True, text=True, timeout=300)

    def call(self, *arguments):
        """Runs a command against the coordinator, and returns the finished process."""
        return self.gradmill(*arguments, "--coordinator", self.server.address, "--format", "json")

    def query(self, *arguments):
        """Runs a command that must succeed, and returns its JSON output."""
        done = self.call(*arguments)
        assert done.returncode == 0, done.stderr + self.server.log()
        return json.loads(done.stdout)

    def submit(self, job):
        return self.query("job", "submit", "train", "--data", *job, "--no-wait")["job_id"]

    def live_nodes(self):
        return sum(node["state"] == "alive" for node in self.query("node", "list"))

    def sizes(self):
        """The numbers of nodes that the autoscaler has requested, in order."""
        return [int(size) for size in re.findall(r"autoscale from=\d+ to=(\d+)", self.server.log())]

    def metric(self, name):
        text = http_request(self.http_port, "/metrics")[1].decode()
        return float(re.search(rf"^gradmill_{name} (\S+)$", text, re.MULTILINE)[1])

    def train_until(self, job, nodes):
        """Repeats a job until exactly `nodes` nodes are alive. Returns the results, also of failed jobs."""
        results = []

        def train():
            results.append(json.loads(self.call("train", *job).stdout))
            return self.live_nodes() == nodes

        wait_until(train, f"{nodes} live nodes")
        return results

    def scale_up_and_down(self):
        """Takes the cluster from 0 to 3, 1 and 0 nodes. Returns the results of the wide and the narrow jobs."""
        results = self.train_until(WIDE_JOB, nodes=3), self.train_until(NARROW_JOB, nodes=1)
        wait_until(lambda: not self.slurm.jobs() and self.sizes()[-1] == 0, "the last node to be released")
        return results
