"""Many concurrent clients."""

import concurrent.futures
import itertools
import json
import resource

from cluster import HAS_SANITIZER, ROW, Case
from hostile_test import UPGRADE, statuses


class Crowd(Case):
    def test_a_thousand_websockets_receive_job_events(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
        self.start(nodes=0)

        def hear(peer, words):
            heard = b""
            while words not in heard:
                heard += peer.recv(4096) or self.fail(heard)

        with self.memory_grows_below(100):
            peers = [self.connect(UPGRADE) for _ in range(20 if HAS_SANITIZER else 1000)]
            for peer in peers:
                hear(peer, b"reset")
            self.ok("POST jobs", {"job_id": "news", "data_id": self.upload()})
            for peer in peers:
                hear(peer, b'"key":"news"')
        self.end(self.coordinator)

    def test_large_requests_do_not_wait_for_each_other_or_for_slow_ones(self):
        self.start()
        self.train()
        body = json.dumps({"model": "fruit", "rows": [ROW] * 300}).encode().ljust(200_000 if HAS_SANITIZER else 8_000_000)
        head = (b"POST /api/v1/predictions HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                b"Connection: close\r\nContent-Length: %d\r\n\r\n" % len(body))
        peers = [self.connect(head + body[:-1]) for _ in range(10)]
        for peer in peers[:-1]:
            peer.sendall(b" ")
        self.assertEqual([statuses(peer) for peer in peers[:-1]], [[200]] * 9)

    def test_no_user_takes_all_streams(self):
        self.start("--max-http-clients", "32", nodes=0)
        admin, viewer = self.add_user("admin"), self.add_user("viewer")
        answers = [self.connect(UPGRADE[:-2] + f"Cookie: {viewer['Cookie']}\r\n\r\n".encode()).recv(12) for _ in range(24)]
        self.assertEqual((answers[0], answers[-1]), (b"HTTP/1.1 101", b"HTTP/1.1 503"))
        self.ok("GET events", None, admin)

    def test_no_user_takes_all_connections(self):
        self.start("--max-http-clients", "32", nodes=0)
        admin, viewer = self.add_user("admin"), self.add_user("viewer")
        head = ("POST /api/v1/predictions HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/csv\r\nContent-Length: 8000000\r\n"
                f"Expect: 100-continue\r\nCookie: {viewer['Cookie']}\r\n\r\n")
        answers = [self.connect(head.encode()).recv(12) for _ in range(32)]
        self.assertEqual((answers[0], answers[-1]), (b"HTTP/1.1 100", b"HTTP/1.1 503"))
        self.ok("GET jobs", None, admin)

    def test_incomplete_headers_cannot_exhaust_connections(self):
        self.start("--max-http-clients", "16", nodes=0)
        peers = [self.connect(b"G") for _ in range(16)]
        for peer in peers:
            peer.sendall(b"ET /livez HTTP/1.1\r\nHost: localhost\r\n\r\nG")
            self.assertEqual(peer.recv(12), b"HTTP/1.1 200")
        self.ok("GET jobs")

    def test_no_host_keeps_all_connections_by_making_new_ones(self):
        self.start("--max-http-clients", "16", nodes=0)
        for _ in range(16):
            self.connect(b"G")
        self.ok("GET jobs", source="127.0.0.2")

    def test_weights_are_reproducible_under_load_and_policy_changes(self):
        self.start(nodes=2)
        self.headers = self.add_user("admin")
        alone = self.train()["parameters_sha256"]
        policies = itertools.cycle(["random", "load-balancing", "round-robin"])
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            jobs = [pool.submit(self.train, job_id=job) for job in ("twice", "twice", "other")]

            def pester():
                while not all(job.done() for job in jobs):
                    self.ok("PUT policy", {"policy": next(policies)})
                    self.ok("POST predictions", {"model": "fruit", "rows": [ROW]})
                    self.ok("DELETE tokens/" + self.ok("POST tokens", {"name": "brief"})["token"]["token_id"])
                    for path in ("/metrics", "timeline", "jobs", "audit"):
                        self.ok("GET " + path)

            for future in [pool.submit(pester) for _ in range(3)]:
                future.result()
        self.assertEqual([job.result()["parameters_sha256"] for job in jobs], [alone] * 3)
        self.assertEqual(len(self.ok("GET jobs")["jobs"]), 3)
