"""Clusters and jobs for the failover tests, the failover chaos run and the benchmarks."""

import json
import os
import pathlib
import random
import re
import secrets
import subprocess
import tempfile
import unittest

from proxy import Proxy
from servers import PostgreSQL, wait_until
from servers.cluster import is_listening
from servers.process import ROOT, ServerGroup, http_request

BIN = pathlib.Path(os.environ.get("GRADMILL_BIN", ROOT / "build/release/bin")).resolve()


def training(rounds):
    """The arguments of a job on Deployment's data. Its checkpoints are too large to be stored inline."""
    return ["train", "data", "--rounds", rounds, "--epochs", 1, "--hidden", "280,256", "--optimizer", "sgd",
            "--learning-rate", 0.001, "--server-optimizer", "momentum",
            "--validate-every", rounds]  # Otherwise the hash would be that of an early best round.


def is_ready(coordinator):
    return http_request(coordinator.http_port, "/readyz")[0] == 200


def refers_to(standby, leader):
    status, body = http_request(standby.http_port, "/readyz")
    return status == 503 and f"the leader is {leader.address} " in body.decode()


def finished_rounds(coordinator):
    """The number of durable rounds of the newest job, or 0 if the coordinator is not serving."""
    status, body = http_request(coordinator.http_port, "/api/v1/jobs")
    jobs = json.loads(body)["jobs"] if status == 200 else []
    return jobs[0]["round"] if jobs else 0


def wait_for_round(coordinator):
    """Waits until `coordinator` serves and then finishes a round."""
    before = wait_until(lambda: finished_rounds(coordinator), "a running job")
    wait_until(lambda: finished_rounds(coordinator) > before, "the next round")


class Deployment(ServerGroup):
    """A directory with a small data set, and the gradmill processes that the caller adds."""

    command_timeout = 300

    def __init__(self, programs=BIN, environment=None):
        super().__init__()
        self.programs = programs
        self.environment = {**os.environ, "GRADMILL_COORDINATOR": "", **(environment or {})}
        self.coordinators, self.nodes = [], []

    def _launch(self):
        self.environment["XDG_STATE_HOME"] = str(self.directory / "home")
        (self.directory / "data").mkdir()
        draw = random.Random(1)
        for name in ("train_1", "train_2", "validate_1"):
            rows = [f"{draw.random() + n % 2:.3f},{draw.random():.3f},{n % 2}\n" for n in range(20)]
            (self.directory / "data" / f"{name}.txt").write_text("".join(rows))

    @property
    def addresses(self):
        return ",".join(server.address for server in self.coordinators)

    def new_store(self, postgresql):
        """Returns the options for an empty database and blob directory."""
        name = "test_" + secrets.token_hex(4)
        return ["--database", postgresql.create_database(name), "--blobs", str(self.directory / name)]

    def add_coordinator(self, *options, any_port=False, policy="round-robin"):
        port, http_port = (0, 0) if any_port else (self.reserve_port(), self.reserve_port())
        server = self.add_server(
            f"coordinator-{len(self.coordinators)}", port,
            [self.programs / "coordinator", port, policy, "--http", http_port, *options],
            is_listening, env=self.environment)
        self.coordinators.append(server)
        server.start()
        server.address = re.search(r"listening on (\S+)", server.log())[1]
        server.http_port = int(re.search(r"https?://\S+:(\d+)\n", server.log())[1])
        return server

    def add_coordinators(self, postgresql, count, **options):
        """Starts a leader and standbys on a new store. Each has a `link` to the database, which is a Proxy."""
        store = self.new_store(postgresql)
        for _ in range(count):
            link = self.enter_context(Proxy(postgresql.port))
            proxied = [word.replace(f":{postgresql.port}/", f":{link.port}/") for word in store]
            self.add_coordinator(*proxied, **options).link = link
            self.leader()
        return self.coordinators

    def add_node(self, task_delay="40ms", slots=2, options=(), wait=True, **variables):
        """The delay makes jobs last without using the CPU. Without `wait`, call wait_for_nodes() afterwards."""
        port = self.reserve_port()
        load = [1, "--load-delay", task_delay] if task_delay else [0]
        self.nodes.append(self.add_server(
            f"node-{len(self.nodes)}", port,
            [self.programs / "compute_node", port, *load, "--slots", slots, "--join", self.addresses, *options],
            (lambda server: "joined" in server.log()) if wait else is_listening,
            env={**{name: value for name, value in os.environ.items() if not name.startswith("AWS_")}, **variables}))
        self.nodes[-1].start()

    def wait_for_nodes(self):
        expected = ["alive"] * len(self.nodes)
        wait_until(lambda: [node["state"] for node in self.client("node", "list")] == expected, "live nodes")

    def leader(self, other_than=None):
        """Waits until a coordinator is ready, and returns it."""
        candidates = [server for server in self.coordinators if server is not other_than]
        return wait_until(lambda: next(filter(is_ready, candidates), None), "a leader")

    def run(self, program, *arguments, stdin="", **variables):
        return subprocess.run([self.programs / program, *map(str, arguments)], cwd=self.directory, input=stdin,
                              env={**self.environment, **variables}, text=True, capture_output=True,
                              timeout=self.command_timeout)

    def client(self, *arguments, at=None, stdin=""):
        """Returns the JSON output of a command. `at` defaults to all coordinators; "" runs it locally."""
        done = self.run("gradmill", *arguments, "--format", "json", stdin=stdin,
                        GRADMILL_COORDINATOR=self.addresses if at is None else at)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def attach(self, *arguments):
        """Starts a client in the background, and returns a function that waits for its JSON output."""
        out, err = (self.enter_context(tempfile.TemporaryFile("w+")) for _ in range(2))
        process = self.enter_context(subprocess.Popen(
            [self.programs / "gradmill", *map(str, arguments), "--coordinator", self.addresses, "--format", "json"],
            cwd=self.directory, env=self.environment, stdin=subprocess.DEVNULL, stdout=out, stderr=err))
        self.callback(process.kill)

        def result():
            process.wait(300)
            out.seek(0)
            err.seek(0)
            assert process.returncode == 0, err.read()
            return json.load(out)

        return result

    def expected_hash(self, rounds):
        """Trains without a cluster."""
        return self.client(*training(rounds), at="")["parameters_sha256"]

    def logs(self):
        return "".join(f"--- {server.name}\n{server.log()}" for server in (*self.coordinators, *self.nodes))


class Case(unittest.TestCase):
    """Has one PostgreSQL server per class and one Deployment per test."""

    @classmethod
    def setUpClass(cls):
        cls.postgresql = cls.enterClassContext(PostgreSQL())

    def setUp(self):
        self.cluster = self.enterContext(Deployment())

    def tearDown(self):
        logs = self.cluster.logs()
        print(logs)  # Shown if the test fails.
        self.assertNotIn("Sanitizer", logs)
        self.assertNotIn(self.postgresql.password, logs)

    def assert_fails(self, message, *command, code=2, **variables):
        done = self.cluster.run(*command, **variables)
        self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
        self.assertIn(message, done.stderr)
        self.assertNotIn(self.postgresql.password, done.stderr)
        return done.stderr
