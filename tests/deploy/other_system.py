"""A minimal Debian system with a copy of this checkout in /gradmill, and commands that run in it."""

import contextlib
import filecmp
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from artifacts import CACHE, ROOT, base_tree
from servers.process import run
from user import INHERITED

USER = 1000  # An ordinary user, who owns /gradmill and /home/ada.
QUICKSTART_OUTPUT = re.findall(r"^final validation error: .*", (ROOT / "README.md").read_text(), re.MULTILINE)[:2]
# Unlike chroot, pivot_root leaves the command free to create user namespaces.
ENTER = """
mount --rbind "$0" "$0" && cd "$0"
mount --rbind /sys sys && mount --rbind /dev dev && mount -t tmpfs tmpfs dev/shm && mount -t proc proc proc
pivot_root . mnt && umount --lazy mnt && cd /gradmill && exec "$@"
"""


def run_inside(tree, *command, user=0, **variables):
    """Runs a command in /gradmill. It has a PID namespace, so that no process or mount outlives it."""
    environment = {name: value for name, value in os.environ.items() if INHERITED.fullmatch(name)}
    environment |= {"HOME": "/home/ada" if user else "/root", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"} | variables
    enter = ["unshare", "--mount", "--pid", "--kill-child", "sh", "-ec", ENTER, tree]
    account = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
    # The first process must reap orphans, as a shell does.
    return subprocess.run([*enter, *account, "bash", "-c", '"$@"; exit', "bash", *command], env=environment,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True)


def check_inside(tree, *command, **settings):
    """Like run_inside(), but the command must succeed."""
    result = run_inside(tree, *command, **settings)
    assert result.returncode == 0, result.stdout[-20_000:] + result.stderr[-20_000:]
    return result


def _prepare(tree, release, packages):
    """Creates the system unless it exists, and copies new and changed sources to it."""
    if not tree.exists():
        run(["cp", "--archive", base_tree(release), tree], timeout=600)
        shutil.copytree("/usr/local/share/ca-certificates", tree / "usr/local/share/ca-certificates")
        (tree / "etc/hosts").write_text("127.0.0.1 localhost\n")
        (tree / "gradmill").mkdir()
        check_inside(tree, "useradd", "--create-home", f"--uid={USER}", "--skel=/var/opt", "ada")
        if packages:
            check_inside(tree, "sh", "-c", f"apt-get update && apt-get install -y --no-install-recommends {packages}")
    listing = run(["git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    for name in listing.split("\0"):
        source, copy = ROOT / name, tree / "gradmill" / name
        if source.is_file() and not (copy.exists() and filecmp.cmp(source, copy, shallow=False)):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, copy)
    run(["chown", "-R", f"{USER}:{USER}", tree / "gradmill"], timeout=600)
    return tree


@contextlib.contextmanager
def minimal_system(release, packages="", kept=None):
    """Yields the root directory of a system with further `packages`, separated by spaces.

    If the environment variable `kept` is set, the system stays at that path, and a later run rebuilds incrementally.
    """
    if path := kept and os.environ.get(kept):
        yield _prepare(Path(path).resolve(), release, packages)
        return
    CACHE.mkdir(parents=True, exist_ok=True)  # /tmp may be small, or forbid device files.
    with tempfile.TemporaryDirectory(dir=CACHE) as directory:
        yield _prepare(Path(directory, "system"), release, packages)
