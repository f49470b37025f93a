"""Injects seeded faults between a cluster and its S3 store while a client trains. Run scripts/chaos --store."""

import argparse
import concurrent.futures
import contextlib
import http.client
import http.server
import json
import random
import sys
import threading
import time
import urllib.parse

from harness import Deployment
from lake import ROUNDS, SETTINGS, Lake, orders, write_like_spark
from servers import LaunchError, MinIO, exit_on_signals, wait_until
from servers.process import HOST

FAULT_SECONDS = (1, 6)


class NodeProxy(http.server.ThreadingHTTPServer):
    """The HTTP proxy of the nodes. `fault`, if set, is called with each Exchange instead of forwarding it."""

    def __init__(self):
        super().__init__((HOST, 0), Exchange)
        self.fault = None
        self.faulty_requests = 0
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Exchange(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with contextlib.suppress(OSError, http.client.HTTPException):
            self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if fault := self.server.fault:
                self.server.faulty_requests += fault(self) is not False
            else:
                self.forward()

    do_PUT = do_GET

    def log_message(self, *_):
        pass

    def forward(self, change_content=lambda content: content):
        url = urllib.parse.urlsplit(self.path)
        with contextlib.closing(http.client.HTTPConnection(url.netloc, timeout=10)) as store:
            store.request(self.command, f"{url.path}?{url.query}", self.body or None, self.headers)
            response = store.getresponse()
            self.respond(response.status, change_content(response.read()), response.getheader("ETag", ""))

    def respond(self, status, content, etag=""):
        self.send_response(status)
        self.send_header("Content-Length", len(content))
        self.send_header("ETag", etag)
        self.end_headers()
        self.wfile.write(content)


@contextlib.contextmanager
def disturbing(proxy, fault):
    """Lasts until the fault has hit a request, so that no run passes without it."""
    before, proxy.fault = proxy.faulty_requests, fault
    yield
    wait_until(lambda: proxy.faulty_requests > before, "a node to use the store")
    proxy.fault = None


def flipped(content):
    return content and bytes([content[0] ^ 1]) + content[1:]


# Each fault takes the cluster, the store and the proxy, and returns a context in which it is in effect.


def slow_store(_cluster, _store, proxy):
    """each request of a node takes a second longer"""
    return disturbing(proxy, lambda exchange: time.sleep(1) or exchange.forward())


def failing_store(_cluster, _store, proxy):
    """the store responds to nodes with HTTP 503"""
    return disturbing(proxy, lambda exchange: exchange.respond(503, b"<Error><Code>SlowDown</Code></Error>"))


def unreachable_store(_cluster, _store, proxy):
    """the requests of nodes get no response"""
    return disturbing(proxy, lambda _: time.sleep(7))


def expired_urls(_cluster, _store, proxy):
    """each URL reaches the store with a date in the past"""
    def backdate(exchange):
        exchange.path = exchange.path.replace("X-Amz-Date=20", "X-Amz-Date=19")
        exchange.forward()

    return disturbing(proxy, backdate)


def corrupt_blobs(_cluster, _store, proxy):
    """a bit flips in each upload, and in each download from the cluster's store"""
    def corrupt(exchange):
        if "/store/" not in exchange.path:
            exchange.forward()
            return False
        exchange.body = flipped(exchange.body)
        return exchange.forward(flipped)

    return disturbing(proxy, corrupt)


@contextlib.contextmanager
def death_in_upload(cluster, _store, proxy):
    """SIGKILL of the nodes during an upload, which the store still completes"""
    def kill(exchange):
        if exchange.command == "PUT":
            for node in cluster.nodes:
                node.kill()
        with contextlib.suppress(OSError):
            exchange.forward()
        return exchange.command == "PUT"

    with disturbing(proxy, kill):
        yield
    for node in cluster.nodes:
        node.start()


@contextlib.contextmanager
def crash_store(_cluster, store, _proxy):
    """SIGKILL of the store, which is started again later"""
    store.gateway.kill()
    yield
    store.gateway.start()


@contextlib.contextmanager
def crash_coordinator(cluster, _store, _proxy):
    """SIGKILL of the coordinator, which abandons the objects of unfinished rounds"""
    cluster.coordinators[0].kill()
    yield
    cluster.coordinators[0].start()


FAULTS = {fault.__name__.replace("_", "-"): fault
          for fault in (slow_store, failing_store, unreachable_store, expired_urls, corrupt_blobs, death_in_upload,
                        crash_store, crash_coordinator)}


def train_until(stop, cluster, table, expected_hash):
    """Returns the number of jobs, and deletes each with its model."""
    jobs = 0
    while not stop.is_set():
        job = cluster.client("train", table, *ROUNDS, "--reconnect-timeout", "2min")
        assert job["parameters_sha256"] == expected_hash, f"job {job['job_id']} has the wrong weights"
        cluster.client("model", "delete", "orders", "--yes")
        cluster.client("job", "delete", job["job_id"])
        jobs += 1
    return jobs


def inject(cluster, store, proxy, options):
    """Injects every fault equally often, and returns their total number."""
    draw = random.Random(options.seed)
    deadline = time.monotonic() + 60 * options.minutes
    count = 0
    while count == 0 or time.monotonic() < deadline:
        for name in draw.sample(list(FAULTS), len(FAULTS)):
            time.sleep(draw.uniform(0.2, 2))
            seconds = draw.uniform(*FAULT_SECONDS)
            print(f"chaos: {name} for {seconds:.1f} s", file=sys.stderr)
            with FAULTS[name](cluster, store, proxy):
                time.sleep(seconds)
            count += 1
    return count


def run(cluster, store, proxy, pool, options):
    lake = Lake(store)
    write_like_spark(orders(20_000), cluster.directory / "orders")
    lake.upload(cluster.directory / "orders", "orders")
    expected_hash = cluster.client("train", "orders", *ROUNDS, at="")["parameters_sha256"]
    cluster.add_coordinator("--state-dir", "state", "--blobs", lake.url("store"), "--allow-read", lake.url("orders"))
    for _ in range(2):
        cluster.add_node(**SETTINGS, task_delay=None, slots=1,
                         http_proxy=f"http://{HOST}:{proxy.server_port}", no_proxy="")
    stop = threading.Event()
    client = pool.submit(train_until, stop, cluster, lake.url("orders"), expected_hash)
    try:
        faults = inject(cluster, store, proxy, options)
    finally:
        stop.set()
        jobs = client.result()
    wait_until(lambda: cluster.client("gc") and len(lake.objects("store")) == 1, "abandoned objects to be removed", 30)
    assert "X-Amz-" not in cluster.logs(), "a log contains a presigned URL"
    return {"seed": options.seed, "faults": faults, "jobs": jobs}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=1)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--format", choices=("text", "json"), default="text")
    parser.add_argument("--list-faults", action="store_true")
    options = parser.parse_args()
    if options.list_faults:
        print("\n".join(f"{name:22}{fault.__doc__}" for name, fault in FAULTS.items()))
        return
    exit_on_signals()
    with (MinIO() as store, NodeProxy() as proxy, Deployment(environment=store.environment | SETTINGS) as cluster,
          concurrent.futures.ThreadPoolExecutor(1) as pool):
        try:
            report = run(cluster, store, proxy, pool, options)
        except (AssertionError, LaunchError) as error:
            sys.exit(f"{cluster.logs()}\nchaos: seed {options.seed} failed: {error}")
    print(json.dumps(report) if options.format == "json" else
          "seed {seed}: {faults} faults; all {jobs} jobs finished with the expected weights".format(**report))


if __name__ == "__main__":
    main()
