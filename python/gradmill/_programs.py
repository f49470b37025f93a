"""The console scripts, which start the C++ programs inside the package."""

import os
import signal
import sys
from typing import NoReturn

import gradmill


def program_path(name: str) -> str:
    """Return the path of the program ``client``, ``coordinator`` or ``compute_node``."""
    for directory in gradmill.__path__:  # An editable installation has two directories.
        path = os.path.join(directory, "bin", name)
        if os.path.exists(path):
            return path
    raise FileNotFoundError(f"the program {name} is missing; reinstall gradmill")


def _execute(name: str) -> NoReturn:
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execv(program_path(name), sys.argv)


def client() -> NoReturn:
    """Replace this process with the command-line client."""
    _execute("client")


def coordinator() -> NoReturn:
    """Replace this process with a coordinator."""
    _execute("coordinator")


def node() -> NoReturn:
    """Replace this process with a compute node."""
    _execute("compute_node")
