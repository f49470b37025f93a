"""A private PostgreSQL server."""

import os
import pathlib
import pwd
import secrets
import shutil
import signal

from .process import HOST, ROOT, LaunchError, ServerGroup, run

UNPACKED = ROOT / "build/postgresql"
CONDA_PROGRAMS = ROOT / "build/conda-tests/bin"


def find_programs(root):
    """The directory of the newest PostgreSQL server in Debian's layout under `root`, or None."""
    directories = [path.parent for path in pathlib.Path(root).glob("usr/lib/postgresql/*/bin/initdb")]
    return max(directories, key=lambda path: float(path.parent.name), default=None)


class PostgreSQL(ServerGroup):
    """`url` names an empty database and includes the superuser's password. `server` is the process."""

    user = "gradmill"

    def __init__(self, fsync=False):
        """Without `fsync`, commits survive a crash of the server but not of the machine."""
        super().__init__()
        self.password = secrets.token_hex(16)
        self._fsync = fsync

    def _launch(self):
        self._programs = CONDA_PROGRAMS if CONDA_PROGRAMS.exists() else find_programs("/") or self._copy_unpacked_programs()
        self.port = self.reserve_port()
        account = {}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            account = {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
        # SIGQUIT leads to crash recovery like SIGKILL, but also ends the backends and frees shared memory.
        self.server = self.add_server(
            "postgresql", self.port,
            [self._programs / "postgres", "-D", ".", "-h", HOST, "-p", self.port, "-k", "",
             f"--fsync={self._fsync}", "--jit=off", "--dynamic_shared_memory_type=mmap"],
            lambda server: "ready to accept connections" in server.log(),
            signals=(signal.SIGINT, signal.SIGQUIT), **account)
        password_file = self.directory / "password"
        password_file.write_text(self.password)
        if account:
            for path in (password_file, self.server.directory, self.directory):
                os.chown(path, account["user"], account["group"])
        run([self._programs / "initdb", "-D", self.server.directory, "-U", self.user, "--pwfile", password_file,
             "--auth=scram-sha-256", "--encoding=UTF8", "--locale=C", "--no-sync"], cwd=self.directory, **account)
        self.server.start()
        self.url = self.create_database("gradmill")

    def _copy_unpacked_programs(self):
        """The server's account may have no access to the checkout, so it runs a copy."""
        if not find_programs(UNPACKED):
            raise LaunchError("PostgreSQL is not installed; run scripts/support/fetch-postgresql")
        return find_programs(shutil.copytree(UNPACKED, self.directory / "programs", symlinks=True))

    def create_database(self, name):
        """Creates an empty database and returns its URL."""
        self.sql(f'CREATE DATABASE "{name}"', "postgres")
        return f"postgresql://{self.user}:{self.password}@{HOST}:{self.port}/{name}"

    def sql(self, statement, database="gradmill"):
        """Runs a statement and returns its rows, one per line, with `|` between columns."""
        return run([self._programs / "psql", "-XAtq", "-h", HOST, "-p", str(self.port), "-U", self.user,
                    "-d", database, "-c", statement], env={"PGPASSWORD": self.password}, timeout=120).strip()
