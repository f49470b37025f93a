"""The replicated set-up: PostgreSQL, SeaweedFS, two coordinators and two compute nodes."""

import json
import os
import pathlib

from .postgresql import PostgreSQL
from .process import ROOT, LaunchError, ServerGroup, http_request, run, wait_until
from .seaweedfs import SeaweedFS


def is_listening(server):
    return "listening on" in server.log()


class Cluster(ServerGroup):
    """`addresses` is the value for --coordinator. The parts are `database`, `s3`, `coordinators` and `nodes`."""

    def __init__(self, programs=None):
        """`programs` is the directory of gradmill's executables: by default GRADMILL_BIN or the release build."""
        super().__init__()
        self.programs = pathlib.Path(programs or os.environ.get("GRADMILL_BIN", ROOT / "build/release/bin")).resolve()

    def _launch(self):
        for name in ("coordinator", "compute_node", "gradmill"):
            if not (self.programs / name).exists():
                raise LaunchError(f"{self.programs / name} does not exist; build it with scripts/quickstart")
        self.database = self.enter_context(PostgreSQL(fsync=True))
        self.s3 = self.enter_context(SeaweedFS(replicated=True, database=self.database))
        # Secrets go into the environment because other users can read command lines.
        self.environment = {"PGPASSWORD": self.database.password, **self.s3.environment}
        self.store_options = ["--database", self.database.url.replace(f":{self.database.password}", ""),
                              "--blobs", self.s3.url]
        self.http_ports = {}
        self.coordinators = [self._add_coordinator(number) for number in (1, 2)]
        self.addresses = ",".join(server.address for server in self.coordinators)
        self.nodes = [self._add_node(number) for number in (1, 2)]
        for server in (*self.coordinators, *self.nodes):
            server.start()
        self.leader()
        wait_until(lambda: len(self.client("node", "list")) == len(self.nodes), "the nodes to join")

    def _add_coordinator(self, number):
        port, http_port = self.reserve_port(), self.reserve_port()
        server = self.add_server(
            f"coordinator-{number}", port,
            [self.programs / "coordinator", port, "load-balancing", "--http", http_port, "--state-dir", "state",
             *self.store_options, *self.s3.locator_options()],
            is_listening, env={**os.environ, **self.environment})
        self.http_ports[server] = http_port
        return server

    def _add_node(self, number):
        port = self.reserve_port()
        slots = max(1, len(os.sched_getaffinity(0)) // 2)
        return self.add_server(
            f"node-{number}", port,
            [self.programs / "compute_node", port, 0, "--slots", slots, "--join", self.addresses], is_listening)

    def servers(self):
        return [self.database.server, self.s3.master, *self.s3.volume_servers, self.s3.gateway,
                *self.coordinators, *self.nodes]

    def leader(self):
        """Waits until a coordinator is ready, and returns it."""
        def ready_coordinators():
            return [server for server, port in self.http_ports.items() if http_request(port, "/readyz")[0] == 200]

        return wait_until(ready_coordinators, "a leader")[0]

    def client(self, *arguments):
        """Runs a gradmill command against the cluster and returns its JSON output."""
        return json.loads(run([self.programs / "gradmill", *map(str, arguments), "--coordinator", self.addresses,
                               "--format", "json"], cwd=self.directory, timeout=300))
