"""The build backend (PEP 517) with which pip installs gradmill from its sources.

It runs scripts/package, so the wheel has the same toolchain as every other build, and contains its
libraries.
"""

import os
import subprocess
from pathlib import Path

from scikit_build_core.build import build_sdist, prepare_metadata_for_build_wheel

__all__ = ["build_sdist", "build_wheel", "prepare_metadata_for_build_wheel"]


def build_wheel(
    wheel_directory: str,
    config_settings: dict[str, object] | None = None,
    metadata_directory: str | None = None,
) -> str:
    """Builds the wheel into `wheel_directory`, and returns its file name."""
    # pip isolates this process through PYTHONPATH, which would hide the packages of build/tools.
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    command = ["scripts/package", "wheel", "--output", wheel_directory]
    done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(done.returncode)  # The script has printed the cause.
    return Path(done.stdout.strip()).name
