"""A pytest plugin that gives each run its own temporary directory, and removes it after a success.

Parallel runs that share pytest's default directory crash when two remove the same stale link.
"""

import shutil
import tempfile

import pytest

_DIRECTORY = pytest.StashKey[str]()


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    if config.option.basetemp is None:
        config.option.basetemp = config.stash[_DIRECTORY] = tempfile.mkdtemp(prefix="pytest-")


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    if _DIRECTORY in session.config.stash and not session.testsfailed:
        shutil.rmtree(session.config.stash[_DIRECTORY], ignore_errors=True)
