"""A Debian system that boots systemd in a container, with a network of its own."""

import os
import subprocess
from pathlib import Path

from servers.process import ServerGroup, run, wait_until

# Gives the container the cgroup $0 as the root of a unified hierarchy, even if the host does not run systemd.
BOOT = """
echo $$ >"$0/cgroup.procs"
exec unshare --cgroup --pid --kill-child --mount-proc sh -ec '
  mount -t tmpfs tmpfs /run
  umount --lazy /sys/fs/cgroup
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  exec systemd-nspawn --boot --keep-unit --register=no --private-network --link-journal=no --machine=box1 \\
    --system-call-filter="seccomp landlock_add_rule landlock_create_ruleset landlock_restrict_self" \\
    --directory="$0"' "$1"
"""
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive"}


class Machine(ServerGroup):
    """A copy of the tree `base`, named box1, in which apt has installed systemd and the file `package`."""

    def __init__(self, base, package):
        super().__init__()
        self._base, self._package = base, package

    def _launch(self):
        self.root = self.directory / "root"
        run(["cp", "-a", self._base, self.root])
        run(["cp", self._package, self.root / "gradmill.deb"])
        (self.root / "etc/hostname").write_text("box1\n")
        run(["chroot", self.root, "sh", "-ec",
             "apt-get update; apt-get install -y --no-install-recommends systemd /gradmill.deb"],
            env=os.environ | ENVIRONMENT, timeout=900)
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n127.0.1.1 box1\n")
        self._cgroup = self._create_cgroup()
        self.add_server("systemd", 0, ["sh", "-ec", BOOT, self._cgroup, self.root], self._has_booted).start()

    def _create_cgroup(self):
        mount = run(["findmnt", "--first-only", "--noheadings", "--types=cgroup2", "--output=TARGET"]).strip()
        own = Path("/proc/self/cgroup").read_text().rpartition("0::/")[2].strip()
        cgroup = Path(mount, own, self.directory.name)
        cgroup.mkdir()

        @self.callback
        def remove():
            (cgroup / "cgroup.kill").write_text("1")
            wait_until(lambda: "populated 0" in (cgroup / "cgroup.events").read_text(), "the container to end")
            run(["find", cgroup, "-type", "d", "-delete"])

        return cgroup

    def _has_booted(self, _server):
        processes = self._cgroup / "payload/init.scope/cgroup.procs"
        self._init = processes.read_text().split()[:1] if processes.exists() else []
        return self._init and self.attempt("systemctl is-active multi-user.target").returncode == 0

    def attempt(self, script):
        """Runs a Bash script as the machine's root, and returns the completed process."""
        return subprocess.run(["nsenter", "--all", "--target", *self._init, "bash", "-ec", script],
                              env=ENVIRONMENT, capture_output=True, text=True, timeout=180)

    def shell(self, script):
        """Returns the output of a script that must succeed."""
        done = self.attempt(script)
        assert done.returncode == 0, done.stdout + done.stderr + self.journal()
        return done.stdout.strip()

    def journal(self):
        return self.attempt("journalctl --unit 'gradmill-*' --output cat").stdout
