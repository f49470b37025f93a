"""A user's account on one machine, for the tests and the benchmark of up --host, join and login."""

import json
import re
import secrets
import shlex
import subprocess

from harness import BIN, Deployment


class Account(Deployment):
    """Has its own home directory, and therefore its own login. `prefix` can enter a network namespace."""

    def __init__(self, programs=BIN, prefix=()):
        super().__init__(programs)
        self.prefix = prefix
        self.command = [*prefix, programs / "gradmill"]

    def _launch(self):
        super()._launch()
        del self.environment["GRADMILL_COORDINATOR"]
        self.environment["XDG_CONFIG_HOME"] = str(self.directory / "config")

    def gradmill(self, *arguments, code=0, stdin=None, **variables):
        """Returns the output of a command, or its error message if it is expected to fail."""
        done = subprocess.run([*self.command, *map(str, arguments)], cwd=self.directory, text=True, input=stdin,
                              env={**self.environment, **variables}, capture_output=True, timeout=300)
        assert done.returncode == code, done.stderr
        assert not re.search(r"gm1\.[0-9a-f]{64}", done.stderr), "a token was logged"
        return done.stderr if code else done.stdout

    def query(self, *arguments, **variables):
        return json.loads(self.gradmill(*arguments, "--format", "json", **variables))

    def start(self, *arguments, until="receiving heartbeats", **variables):
        """Starts a command that keeps running, and waits for the text `until`."""
        server = self.add_server(secrets.token_hex(4), 0, [*self.command, *arguments],
                                 lambda server: until in server.log(), env={**self.environment, **variables})
        self.callback(server.stop)
        server.start()
        return server

    def up(self, host="127.0.0.1", ports=("--port", 0, "--http", 0), **variables):
        """Starts a cluster. The result's `join` and `login` are the arguments of the printed commands."""
        server = self.start("up", "--host", host, *ports, "--nodes", 1, "--no-open", until="Ctrl-C", **variables)
        server.join, server.login = map(shlex.split, re.findall(r"^  gradmill (.+)", server.log(), re.MULTILINE))
        server.address = server.join[1]
        return server

    def up_without_tls(self, state="state", port=0):
        """Starts a cluster for this machine only."""
        server = self.start("up", "--port", port, "--http", 0, "--nodes", 1, "--no-open", "--state-dir", self.directory / state,
                            until="GRADMILL_COORDINATOR=")
        server.address = re.search(r"listening on (\S+)", server.log())[1]
        return server

    def loopback_options(self):
        """Returns the options with which `join` listens on a free loopback port."""
        return ["--host", "127.0.0.1", "--port", self.reserve_port()]

    def live_nodes(self):
        """Maps node names to addresses."""
        return {node["name"]: node["node"] for node in self.query("node", "list") if node["state"] == "alive"}
