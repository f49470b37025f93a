"""The default recipe on the letters: error, time and the speed-up from a second node."""
from typing import Callable

from bench.common.cluster import Cluster, Training


def measure(log: Callable[[str], None]) -> dict[str, float]:
    """Runs each job once, because the jobs are long."""
    def train(nodes: int, preset: str) -> Training:
        log(f"ensemble with preset {preset}, nodes: {nodes}")
        with Cluster(nodes) as cluster:
            return cluster.train("--preset", preset, timeout=600)

    one_node, two_nodes, accurate = train(1, "auto"), train(2, "auto"), train(2, "accurate")
    return {"members_error": two_nodes.curve[-1][1], "members_s": two_nodes.seconds,
            "members_nodes2": one_node.seconds / two_nodes.seconds,
            "accurate_members_error": accurate.curve[-1][1]}
