"""Starts real servers on free loopback ports, for scripts/ha-cluster and the tests.

PostgreSQL, SeaweedFS, MinIO and Cluster are context managers. Entering starts the servers and waits until they
are ready; leaving stops them and deletes their data. Only the standard library is required.
"""

from .cluster import Cluster
from .minio import MinIO
from .postgresql import PostgreSQL
from .process import LaunchError, Server, exit_on_signals, wait_until
from .seaweedfs import SeaweedFS
from .slurm import Slurm

__all__ = ["Cluster", "LaunchError", "MinIO", "PostgreSQL", "SeaweedFS", "Server", "Slurm", "exit_on_signals", "wait_until"]
