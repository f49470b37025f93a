"""A private machine on which the documentation's ports, host names and paths work as they are written."""

import contextlib
import os
import shutil
import subprocess
from pathlib import Path

import psutil

from user import ROOT, User

# The machines that the documentation names are all this one.
HOSTS = "127.0.0.1 localhost db\n127.0.1.1 box1 box2 head head1 head2 worker1 worker2 fruit.example.com\n"
RESOLVER = "nameserver 10.0.2.3\n"  # slirp4netns forwards this address to the real resolver.


@contextlib.contextmanager
def user_in_sandbox(scratch, system=Path("/"), checkout=ROOT, account=None, **variables):
    """Yields a user in the root directory of the repository. Needs root.

    The sandbox has its own processes, ports and mounts, and can connect to the outside, to download models and packages.
    Changes to the repository go to an overlay, and are discarded. `system` is the root directory of another Linux system
    to run in, and `checkout` the repository's path there. `scratch` is an empty directory. In another system, the user
    is root unless `account` is a numeric ID.
    """
    (scratch / "hosts").write_text(HOSTS)
    (scratch / "resolv.conf").write_text(RESOLVER)
    namespaces = ["--mount", "--net", "--pid", "--uts"]
    command = ["unshare", *namespaces, "--kill-child", "--mount-proc", Path(__file__).with_suffix(".sh"), system, checkout, scratch]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as sandbox:
        assert sandbox.stdout.readline() == "ready\n", "the sandbox did not start; it needs root"
        (init,) = psutil.Process(sandbox.pid).children()
        enter = ["nsenter", f"--target={init.pid}", *namespaces, *([shutil.which("chroot"), system] if system != Path("/") else [])]
        files = Path(f"/proc/{init.pid}/root{system}{checkout}")
        if account:
            enter.insert(-1, f"--userspec={account}:{account}")
            (scratch / "home/tmp").mkdir(parents=True)
            for directory in (scratch, scratch / "home", scratch / "home/tmp", files):
                os.chown(directory, account, account)
        variables["TMPDIR"] = "/dev/shm"  # PostgreSQL runs as another user, who cannot enter `scratch`.
        with outbound_network(init.pid), User(scratch / "home", checkout, files=files, enter=enter, **variables) as user:
            yield user


@contextlib.contextmanager
def outbound_network(pid):
    """Connects the network namespace of a process to the outside, but not to this machine's loopback interface."""
    ready, signal = os.pipe()
    command = ["slirp4netns", "--configure", "--mtu=65520", "--disable-host-loopback", f"--ready-fd={signal}", "--exit-fd=0",
               str(pid), "tap0"]
    with open(ready, "rb") as readiness, subprocess.Popen(
            command, pass_fds=[signal], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        os.close(signal)
        assert readiness.read(1), "slirp4netns did not start; it needs /dev/net/tun"
        yield
