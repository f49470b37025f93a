"""Fixtures of the deployment tests, which the suite `deploy` of scripts/test runs as root.

GRADMILL_BUILD names the build tree (default: build/release). The artifacts are cached in build/deploy. Each fixture
is a path that its variable can override, for example to test a released package.
"""

import os
from pathlib import Path

import pytest

import artifacts


def override(variable):
    return Path(os.environ[variable]).resolve() if os.environ.get(variable) else None


def pytest_collection_modifyitems(items):
    """Exempts the fixtures from the time limit, because the first test that needs an artifact builds it."""
    for item in items:
        if item.path.parent == Path(__file__).parent:
            marker = item.get_closest_marker("timeout")
            item.add_marker(pytest.mark.timeout(marker.args[0] if marker else 600, func_only=True), append=False)


@pytest.fixture(scope="session")
def build_tree():
    return override("GRADMILL_BUILD") or artifacts.ROOT / "build/release"


@pytest.fixture(scope="session")
def programs(build_tree):
    """The directory with gradmill, coordinator and compute_node."""
    return override("GRADMILL_BIN") or build_tree / "bin"


@pytest.fixture(scope="session")
def deb(build_tree):
    return override("GRADMILL_DEB") or artifacts.deb(build_tree)


@pytest.fixture(scope="session")
def base_tree():
    """A minimal Debian system. Copy it before changing it."""
    return override("GRADMILL_BASE_TREE") or artifacts.base_tree()


@pytest.fixture(scope="session")
def image(request):
    """A Docker archive of the image artifacts.IMAGE."""
    return override("GRADMILL_IMAGE") or artifacts.image(*map(request.getfixturevalue, ("deb", "base_tree")))
