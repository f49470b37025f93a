"""Many at a time."""

import concurrent.futures
import itertools
import resource

from cluster import HAS_SANITIZER, ROW, Case
from hostile_test import UPGRADE


class Crowd(Case):
    def test_a_thousand_websockets_hear_of_a_job(self):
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

    def test_bits_stay_the_same_while_all_is_asked_and_the_policy_changes(self):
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

            for one in [pool.submit(pester) for _ in range(3)]:
                one.result()
        self.assertEqual([job.result()["parameters_sha256"] for job in jobs], [alone] * 3)
        self.assertEqual(len(self.ok("GET jobs")["jobs"]), 3)
