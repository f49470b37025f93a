"""A fixture with a coordinator and one node."""

import pytest
from harness import Deployment


@pytest.fixture(scope="module", name="cluster")
def cluster_fixture():
    with Deployment() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        started.wait_for_nodes()
        yield started
