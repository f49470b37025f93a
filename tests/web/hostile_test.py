"""Malicious and invalid input."""

import concurrent.futures
import contextlib
import gzip
import os
import random
import re
import select
import time

from cluster import HAS_SANITIZER, ROW, Case, eventually, fruit

GET = b"GET /livez HTTP/1.1\r\nHost: localhost\r\n"
POST = b"POST /api/v1/data HTTP/1.1\r\nHost: localhost\r\n"
CHUNKED = POST + b"Transfer-Encoding: chunked\r\n\r\n"
UPGRADE = (b"GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: upgrade\r\n"
           b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
JSON = {"Content-Type": "application/json"}


def statuses(peer):
    """Returns the status of each response until the connection closes."""
    with peer, peer.makefile("rb") as stream:
        return [int(status) for status in re.findall(rb"^HTTP/1.1 (\d+)", stream.read(), re.M)]


class HostileBytes(Case):
    def test_malformed_request_closes_only_its_connection(self):
        self.start(nodes=0)
        smuggled = b"\r\n0\r\n\r\n" + GET + b"\r\n"
        for sent, *wanted in [
            (POST + b"Content-Length: 5\r\nTransfer-Encoding: chunked\r\n" + smuggled, 400),
            (POST + b"Transfer-Encoding: chunked\r\nContent-Length: 5\r\n" + smuggled, 400),
            (POST + b"Content-Length: 5\r\nContent-Length: 0\r\n" + smuggled, 400),
            (GET + b"Transfer-Encoding: identity\r\n" + smuggled, 400),
            (GET + b"Transfer-Encoding : chunked\r\n" + smuggled, 400),
            (b"POST /nothing HTTP/1.1\r\nHost: localhost\r\nContent-Length: 45\r\n" + smuggled, 404),
            (POST + b"Content-Length: -1\r\n\r\n", 400),
            (POST + b"Content-Length: 18446744073709551621\r\n" + smuggled, 400),
            (CHUNKED + b"fffffffffffffffff\r\n", 400),
            (CHUNKED + b"1;" + b"x" * 100_000, 400, 431),  # It depends on the version of Beast.
            (CHUNKED + b'%x;a="\n"\r\n%s\r\n0\r\n\r\n' % (len(fruit()), fruit()) + b"\0", 400),
            (GET + b"Host: other\r\n\r\n", 400),
            (b"GET /livez HTTP/1.0\r\n\r\n", 400),
            (b"GET /api/v1/jobs/%z HTTP/1.0\r\nHost: localhost\r\n\r\n", 400),
            (b"GET /../state/identity HTTP/1.0\r\nHost: localhost\r\n\r\n", 404),
            (b"TRACE / HTTP/1.0\r\nHost: localhost\r\n\r\n", 405),
            (GET + b"X: " + b"x" * 100_000, 431),
            (GET + b"X: x\r\n" * 20_000, 431),
            (GET + b"X: x\r\n" + b" folded\r\n" * 1000 + b"\r\n", 431),
            (b"GET /" + b"x" * 100_000, 431),
            (b"\x7f\xff\xff\xff\x80\x01\x00\x01", 400),
            (b"\xff\xff\xff\xff", 400),
            (b"\x16\x03\x01\x02\x00", 400),
            (bytes(1 << 20), 400),
            (random.Random(1).randbytes(1 << 20), 400),
            (UPGRADE.replace(b"13", b"7"), 426),
            (UPGRADE.replace(b"Key", b"Lock"), 400),
        ]:
            with self.subTest(sent[:120]), self.memory_grows_below(10):
                self.assertIn(statuses(self.connect(sent)), [[status] for status in wanted])
        for frame in (b"\x82\xff\x7f" + b"\xff" * 99, b"\x81\x01x", b"\x8f\x80mask"):
            peer = self.connect(UPGRADE)
            self.assertEqual(peer.recv(12), b"HTTP/1.1 101")
            peer.sendall(frame)
            self.assertEqual(statuses(peer), [])
        self.assertEqual(self.ok("GET data")["data"], [])

    def test_pipelined_requests_are_served_in_order(self):
        self.start(nodes=0)
        upload = CHUNKED + b"%x\r\n%s\r\n0\r\nOrigin: late\r\n\r\n" % (len(fruit()), fruit())
        some = GET + b"\r\n" + upload + GET.replace(b"GET /livez", b"HEAD /no") + b"\r\n"
        self.assertEqual(statuses(self.connect(some * 5 + GET + b"Connection: close\r\n\r\n")), [200, 200, 404] * 5 + [200])

    def test_pipelined_requests_do_not_wait_in_a_buffer(self):
        self.start_with_auto_tls()
        # They arrive in one TLS record, and each ends where a read of the socket or of OpenSSL's buffer ends.
        requests = [(GET + b"Connection: %s\r\nX: " % word).ljust(1020, b"x") + b"\r\n\r\n"
                    for word in [b"keep-alive"] * 7 + [b"close"]]
        peer = self.tls.wrap_socket(self.connect(), server_hostname="127.0.0.1")
        peer.sendall(b"".join(requests))
        self.assertEqual(statuses(peer), [200] * 8)

    def test_slow_and_silent_peers_run_out_of_time(self):
        self.start(nodes=0)
        silent = self.connect()
        slow = [self.connect(GET + b"X: "), self.connect(POST + b"Content-Length: 999\r\n\r\n")]
        half = self.connect(POST + b"Content-Length: 99999\r\n\r\n" + fruit())
        half.shutdown(1)
        for _ in range(11):  # Each byte comes in time; all of them do not.
            for peer in slow:
                with contextlib.suppress(ConnectionError):
                    peer.send(b"x")
            time.sleep(0.4)
        self.assertEqual([statuses(peer) for peer in (silent, half, *slow)], [[], [400], [408], [408]])
        self.assertEqual(self.sql("SELECT digest FROM blobs"), [])

    def test_a_request_cut_or_changed_at_any_byte_harms_nobody(self):
        self.start(nodes=0)
        whole = CHUNKED.replace(b"data", b"jobs:collect")[:-2] + b'Content-Type: application/json\r\n\r\n10\r\n{"dry_run":true}\r\n0\r\n\r\n'

        def send(data):
            peer = self.connect(data)
            peer.shutdown(1)
            return statuses(peer)

        for n in range(1, len(whole)):
            self.assertEqual(send(whole[:n]), [400], n)
            self.assertLess(max(send(whole[:n] + bytes([whole[n] ^ 0xFF]) + whole[n + 1:])), 500, n)
        self.assertEqual(send(whole), [200])

    def test_two_hundred_slow_peers_are_cut_and_delay_nobody(self):
        self.start(nodes=0)
        slow = [self.connect(GET + b"X: ") for _ in range(200)]
        self.ok("GET jobs")
        self.assertEqual(select.select(slow[-1:], [], [], 0)[0], [], "the answer came while they were still there")
        self.assertEqual([statuses(peer) for peer in slow], [[408]] * 200)

    def test_unread_responses_take_no_memory(self):
        self.start(nodes=0)
        self.check_that_unread_responses_take_no_memory()

    def test_idle_connections_are_evicted(self):
        self.start("--max-http-clients", "4", nodes=0)
        for _ in range(4):
            self.connect(GET + b"\r\n").recv(1)
        self.ok("GET /livez")


class ConnectionChurn(Case):
    def test_ten_thousand_connections_come_and_go(self):
        self.start(nodes=0)
        self.ok("GET /livez")

        def held():
            return sum(len(os.listdir(f"/proc/{self.coordinator.pid}/{kind}")) for kind in ("fd", "task"))

        before = held()
        for _ in range(300 if HAS_SANITIZER else 10_000):
            self.assertEqual(statuses(self.connect(GET + b"Connection: close\r\n\r\n")), [200])
        eventually(lambda: held() <= before + 2, 30)


class BadInput(Case):
    def test_invalid_prediction_requests(self):
        self.start()
        self.train()
        with self.memory_grows_below(40):
            for body, words in [(b"[" * 4_000_000, "nested too deeply"), (b'{"rows": [[NaN]]}', "no NaN"), (b"[]", "must be a JSON object"),
                                (b'{"rows": [[1e999]]}', "out of range for a double"), (b'{"model": "\xff"}', "not valid JSON"), (b"{}", "'model' is missing")]:
                self.refused(400, words, "POST predictions", body, JSON)
        for rows, words in [([], "non-empty array"), ([1, 2, 3, 4], "array of objects or arrays"), ([[1]], "row 1 has 1 columns; the model expects 4"),
                            ([{"weight": 1}], "no column 'colour'"), ([{**ROW, "weight": "\x1b[2J"}], "'weight' has '\\x1b[2J'"),
                            ([{**ROW, "picked": "soon"}], "dates in the format %Y-%m-%d"), ([{**ROW, "price": {}}], "a cell must be"),
                            ([{**ROW, "picked": 20240517}], "expects dates in the format"), ([{**ROW, "price": "1,250"}], "decimal separator is ambiguous")]:
            self.refused(400, words, "POST predictions", {"model": "fruit", "rows": rows})
        self.refused(400, "'ignore': unexpected array", "POST jobs", {"ignore": [[]]})
        self.refused(400, "'data_id' is missing", "POST jobs", {})
        self.refused(415, "Content-Encoding", "POST /v2/models/fruit/infer", gzip.compress(b"{}"), {"Content-Encoding": "gzip"})
        self.refused(412, "If-Match", "DELETE models/fruit", None, {"If-Match": '"1"'})
        # None of these requests may delete all versions.
        self.refused(400, "no body", "DELETE models/fruit", {"version": 2})
        self.refused(400, "'verison' is unknown", "DELETE models/fruit?verison=2")
        self.refused(400, "must be an integer", "DELETE models/fruit?version=")
        self.refused(400, "must be at least 1", "DELETE models/fruit?version=0")
        self.assertEqual(self.ask("DELETE models/fruit@2").status // 100, 4)
        self.ok("POST predictions", {"model": "fruit", "rows": [ROW]})

    def test_invalid_row_does_not_fail_other_rows(self):
        self.start()
        self.train()
        [sound] = self.ok("POST predictions", {"model": "fruit", "rows": [ROW]})["predictions"]
        for odd in ({"weight": [1]}, {"picked": 20240517}, {"price": "1,250"}):
            answer = self.ok("POST predictions", {"model": "fruit", "rows": [{**ROW, **odd}] + [ROW] * 9})
            self.assertEqual((list(answer["predictions"][0]), answer["predictions"][1:]), (["error"], [sound] * 9))
            self.assertIn(*odd, answer["warnings"][0]["message"])
        self.assertEqual(self.ok("POST predictions", {"model": "fruit", "rows": [{}] + [ROW] * 9})["predictions"][1:], [sound] * 9)
        self.assertIn("row 10 has 1 columns", self.ok("POST predictions", {"model": "fruit", "rows": [ROW] * 9 + [[1]]})["predictions"][9]["error"])
        line, names, csv = "POST predictions?model=fruit", b"weight,colour,picked,price\n", {"Content-Type": "text/csv"}
        self.refused(400, "dates in the format", line, names + b"1,red,20240517,2\n", csv)
        self.refused(400, "decimal separator is ambiguous", line, names + b'1,red,2024-05-17,"1,250"\n', csv)
        self.assertIn(b'version="1",code="400"} 2', self.ok("GET /metrics"))

    def test_concurrent_wide_tables_use_bounded_memory(self):
        self.start()
        self.train()
        request = ("POST predictions?model=fruit", b"," * 99990 + b"\n", {"Content-Type": "text/csv"})
        # One table takes about 90 MB, and the budget admits four per caller. Eight at once would exceed the limit.
        with self.memory_grows_below(550), concurrent.futures.ThreadPoolExecutor(32) as pool:
            answers = pool.map(lambda _: self.ask(*request).status, range(2 if HAS_SANITIZER else 32))
            self.assertLessEqual(set(answers), {400, 503})

    def test_invalid_tables(self):
        self.start("--max-table-bytes", "1000000", nodes=0)
        for body, words in [(b"", "table.csv: "), (random.Random(1).randbytes(9999), "table.csv: "), (b"PK\3\4" + bytes(99), "zip archive"),
                            (fruit() + b"1,2\n" + fruit(), "62"), (gzip.compress(b"1,2\n" * 5_000_000), "after decompression"),
                            (b"\x93NUMPY\1\0", "save it as CSV")]:
            self.refused(400, words, "POST data", body)
        self.refused(400, "invalid file name", "POST data?name=a%0Ab", fruit())
        self.client("gc")
        self.assertEqual(self.sql("SELECT digest FROM blobs"), [])

    def test_parsing_stops_when_the_client_leaves(self):
        self.start(nodes=0)
        table = gzip.compress(b"a,b,y\n" + b'"x y",$1.5,z\n' * (500_000 if HAS_SANITIZER else 8_000_000), 1)
        head = b"POST /api/v1/data?name=left.csv HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/octet-stream\r\n"
        self.connect(head + b"Content-Length: %d\r\n\r\n" % len(table) + table).close()
        self.upload(table, "stayed.csv")
        self.upload(table, "later.csv")  # The first would have been stored by now.
        self.assertEqual([file["name"] for file in self.ok("GET files")["files"]], ["later.csv", "stayed.csv"])

    def test_an_endless_upload_takes_no_memory(self):
        self.start("--max-table-bytes", "200000000", nodes=0)
        with self.memory_grows_below(20), self.assertRaises(ConnectionError):
            peer = self.connect(CHUNKED)
            while True:
                peer.sendall(b"100000\r\n" + b"1,2\n" * (1 << 18) + b"\r\n")
        self.assertEqual(self.ok("GET files")["files"], [])
        self.assertIn("too large", self.ok("GET audit")["entries"][0]["failure"])
