"""Lists and events with thousands of models."""

import concurrent.futures
import json
import time

from cluster import Case


class Thousands(Case):
    def events(self, since=0):
        stream = self.connect(b"GET /api/v1/events?since=%d HTTP/1.1\r\nHost: localhost\r\n\r\n" % since).makefile()
        return (json.loads(line[6:]) for line in self.enterContext(stream) if line.startswith("data: "))

    def test_pagination_scales_and_lagging_subscribers_get_a_reset(self):
        self.start()
        (self.folder / "few.csv").write_text("1,0\n3,0\n7,1\n9,1\n" * 2)
        self.client(*"job submit train --data few.csv --rounds 2000 --epochs 1 --hidden 1 --learning-rate 0.001 --id long --model few".split())
        self.ok("GET jobs/long/logs")  # Once this is answered, the last events are durable.
        log = self.ok("GET jobs/long/logs?last=200")
        self.assertEqual((len(log["events"]), log["ended"]), (200, True))
        self.assertIn(2000, [event["round"] for event in log["events"]])

        first = next(self.events())  # This client stays, and reads no more.
        file = self.ok("GET models/few/file")

        def register(n):
            """A disk that stalls for seconds is answered by 503, which tells a client to try again."""
            request = (f"POST models?model=m{n}", file, {"Content-Type": "application/octet-stream"})
            answer = self.ask(*request)
            if answer.status != 200:
                self.assertEqual((answer.status, answer.body["detail"]), (503, "the store is busy; this request changed nothing"))
                time.sleep(int(answer.headers["Retry-After"]))
                self.ok(*request)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(register, range(4200)))
        next(event for event in self.events() if event["seq"] > first["seq"] + 4096)
        self.assertEqual(next(self.events(first["seq"]))["topic"], "reset")

        def seconds():
            start = time.monotonic()
            self.assertEqual(len(self.ok("GET models?limit=20")["models"]), 20)
            return time.monotonic() - start

        self.assertLess(min(seconds() for _ in range(10)), 0.1)
        self.check_that_a_crowd_shares_its_scrapes()

    def check_that_a_crowd_shares_its_scrapes(self):
        for n in range(1000):
            self.ok("POST predictions", {"model": f"m{n}", "rows": [[1]]})

        def seconds(clients):
            start = time.monotonic()
            peers = [self.connect(b"HEAD /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n") for _ in range(clients)]
            self.assertEqual({peer.recv(12) for peer in peers}, {b"HTTP/1.1 200"})
            return time.monotonic() - start

        self.assertLess(min(seconds(64) / seconds(1) for _ in range(3)), 12)
