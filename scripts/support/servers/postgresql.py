"""A private PostgreSQL server."""

import os
import secrets
import signal

from .process import HOST, ROOT, LaunchError, ServerGroup, run

PROGRAMS = (ROOT / "build/conda-tests/bin").resolve()
# PostgreSQL refuses to run as root. Its account keeps one privilege, because the programs are in root's home directory.
AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--securebits=+no_setuid_fixup",
             "--inh-caps=+dac_override", "--ambient-caps=+dac_override", "--pdeathsig=keep"]


class PostgreSQL(ServerGroup):
    """`url` names an empty database and includes the superuser's password. `server` is the process."""

    user = "gradmill"

    def __init__(self, fsync=False):
        """Without `fsync`, commits survive a crash of the server but not of the machine."""
        super().__init__()
        self.password = secrets.token_hex(16)
        self._fsync = fsync

    def _launch(self):
        if not PROGRAMS.exists():
            raise LaunchError("PostgreSQL is not installed; run scripts/support/install-test-tools")
        self.port = self.reserve_port()
        account = AS_NOBODY if os.geteuid() == 0 else []
        # SIGQUIT leads to crash recovery like SIGKILL, but also ends the backends and frees shared memory.
        self.server = self.add_server(
            "postgresql", self.port,
            [*account, PROGRAMS / "postgres", "-D", ".", "-h", HOST, "-p", self.port, "-k", "",
             f"--fsync={self._fsync}", "--jit=off", "--dynamic_shared_memory_type=mmap"],
            lambda server: "ready to accept connections" in server.log(),
            signals=(signal.SIGINT, signal.SIGQUIT))
        password_file = self.directory / "password"
        password_file.write_text(self.password)
        if account:
            for path in (password_file, self.server.directory, self.directory):
                os.chown(path, 65534, 65534)
        run([*account, PROGRAMS / "initdb", "-D", self.server.directory, "-U", self.user, "--pwfile", password_file,
             "--auth=scram-sha-256", "--encoding=UTF8", "--locale=C", "--no-sync"], cwd=self.directory)
        self.server.start()
        self.url = self.create_database("gradmill")

    def create_database(self, name):
        """Creates an empty database and returns its URL."""
        self.sql(f'CREATE DATABASE "{name}"', "postgres")
        return f"postgresql://{self.user}:{self.password}@{HOST}:{self.port}/{name}"

    def sql(self, statement, database="gradmill"):
        """Runs a statement and returns its rows, one per line, with `|` between columns."""
        return run([PROGRAMS / "psql", "-XAtq", "-h", HOST, "-p", str(self.port), "-U", self.user,
                    "-d", database, "-c", statement], env={"PGPASSWORD": self.password}, timeout=120).strip()
