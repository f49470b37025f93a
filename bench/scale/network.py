"""A real cluster whose machines are network namespaces on one switch, with SeaweedFS as its store. It needs root."""
import contextlib
import ctypes
import os
import statistics
import subprocess
import time
from pathlib import Path
from typing import Iterator

from servers import SeaweedFS, wait_until
from servers.cluster import is_listening
from servers.process import ServerGroup, http_request, run

from bench.common.processes import BIN, Failed

STORE_HOST = "10.0.0.1"
PORT = 9090
CLONE_NEWNET = 0x40000000


@contextlib.contextmanager
def _private_network() -> Iterator[None]:
    """Moves this thread, and so the processes that it starts, to a network with only the switch."""
    libc = ctypes.CDLL(None)
    with open("/proc/thread-self/ns/net") as outside:
        if libc.unshare(CLONE_NEWNET) != 0:
            raise Failed("it creates network namespaces, and needs root")
        try:
            run(["ip", "-batch", "-"], input="link set lo up\nlink add switch type bridge\n"
                f"address add {STORE_HOST}/24 dev switch\nlink set switch up\n")
            yield
        finally:
            libc.setns(outside.fileno(), CLONE_NEWNET)


class Machine:
    """`inside` is the prefix of a command that runs on it."""

    def __init__(self, stack: contextlib.ExitStack, number: int) -> None:
        holder = stack.enter_context(subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        holder.stdout.readline()
        self.host, self._port = f"10.0.0.{number + 2}", f"port{number}"
        self.inside = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
        run(["ip", "link", "add", self._port, "master", "switch", "up", "type", "veth", "peer", "eth0", "netns", str(holder.pid)])
        run([*self.inside, "ip", "-batch", "-"],
            input=f"link set lo up\naddress add {self.host}/24 dev eth0\nlink set eth0 up\n")

    def limit_link(self, bits_per_second: int) -> None:
        # A queue of 20 ms drops 7 % of the packets of 16 concurrent requests, which then wait for TCP's timeouts.
        bucket = ["root", "tbf", "rate", str(bits_per_second), "burst", "64kb", "latency", "1s"]
        run(["tc", "qdisc", "add", "dev", self._port, *bucket])
        run([*self.inside, "tc", "qdisc", "add", "dev", "eth0", *bucket])

    def bytes(self) -> int:
        """Returns what its link has carried in both directions."""
        lines = Path("/proc/thread-self/net/dev").read_text().splitlines()
        counters = next(line for line in lines if line.strip().startswith(f"{self._port}:")).partition(":")[2].split()
        return int(counters[0]) + int(counters[8])


class NetworkedCluster(ServerGroup):
    """`servers` and `machines` are those of the nodes and then the coordinator. Clients run on the switch.

    The store has no link of its own, and so stands for one with enough servers.
    """

    def __init__(self, nodes: int) -> None:
        super().__init__()
        self._nodes = nodes

    def _launch(self) -> None:
        self.enter_context(_private_network())
        self._s3 = self.enter_context(SeaweedFS(gateway_host=STORE_HOST))
        self.lake = f"{self._s3.url}/lake"
        self.machines = [Machine(self, number) for number in range(self._nodes + 1)]
        self.address = [self.machines[-1].host, str(PORT)]
        node = [BIN / "compute_node", PORT, 0, "--slots", 1, "--threads", 1, "--join", ":".join(self.address)]
        coordinator = [BIN / "coordinator", PORT, "load-balancing", "--state-dir", "state", "--blobs",
                       f"{self._s3.url}/store", "--allow-read", self.lake]
        servers = []
        for machine in self.machines:
            is_node = machine is not self.machines[-1]
            servers.append(self.add_server(
                machine.host.replace(".", "-"), PORT,
                [*machine.inside, *(node if is_node else coordinator), "--host", machine.host, "--insecure", "--cache-size", "4GiB"],
                is_listening, env={**os.environ, **({} if is_node else self._s3.environment)}))
        for server in reversed(servers):
            server.start()
        wait_until(lambda: all("joined" in node.log() for node in servers[:-1]), "the nodes to join")
        self.servers = [server.process for server in servers]

    def put(self, name: str, content: bytes) -> None:
        """Writes an object below `lake`."""
        if http_request(self._s3.filer_port, f"/buckets/{self._s3.bucket}/lake/{name}", "PUT", content)[0] != 201:
            raise Failed(f"SeaweedFS did not store {name}")

    def request_seconds(self) -> float:
        """Returns the latency of a small write to the store."""
        def measure() -> float:
            start = time.monotonic()
            self.put("probe", bytes(1 << 16))
            return time.monotonic() - start

        return statistics.median(measure() for _ in range(9))
