"""A coordinator with its HTTP port, and nodes, as real processes on free ports."""

import collections
import contextlib
import http.client
import json
import os
import pathlib
import random
import re
import socket
import sqlite3
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
import unittest.mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
BIN = pathlib.Path(os.environ.get("GRADMILL_BIN", ROOT / "build/release/bin"))
# Sanitizers keep freed memory, so that it is measured without them.
HAS_SANITIZER = bool(os.environ.get("GRADMILL_SANITIZE"))
os.environ["GRADMILL_PYTHON"] = "/bin/false"  # Nodes start faster; see enable_pretrained().
PASSWORD = "correct horse"
ROW = {"weight": 120, "colour": "green", "picked": "2024-05-17", "price": 2.5}

Answer = collections.namedtuple("Answer", "status headers body")


def fruit(rows=60):
    """Returns a CSV table with numbers, categories, dates and missing values. `weight` predicts `kind` and `price`."""
    draw = random.Random(1)
    lines = ["weight,colour,picked,price,kind"]
    for n in range(rows):
        weight = draw.randint(50, 250)
        colour = draw.choice(["green", "red", "yellow", ""])
        price = weight / 50 + draw.random()
        kind = "plum" if weight + draw.randint(-20, 20) < 150 else "äpfel"
        lines.append(f"{weight},{colour},2024-{n % 12 + 1:02}-{n % 28 + 1:02},{price:.2f},{kind}")
    return "\n".join(lines).encode() + b"\n"


def eventually(ask, seconds=120):
    """Polls until `ask` returns a true value, and returns that value."""
    end = time.monotonic() + seconds
    while not (answer := ask()):
        assert time.monotonic() < end, "timed out waiting for a condition"
        time.sleep(0.03)
    return answer


def bearer(token):
    return {"Authorization": "Bearer " + token}


class Case(unittest.TestCase):
    """A test with a temporary directory. Its processes must exit cleanly when it ends."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gradmill-web-")))
        self.enterContext(unittest.mock.patch.dict(os.environ, XDG_CONFIG_HOME=str(self.folder / "config")))
        self.address, self.port = ":0", 0
        self.headers = {}  # of all requests
        self.tls = None

    def enable_pretrained(self):
        """Lets later processes run pretrained models, and caches tiny networks as hf:tiny/NAME."""
        self.enterContext(unittest.mock.patch.dict(
            os.environ, GRADMILL_PYTHON=sys.executable, PYTHONPATH=str(ROOT / "python"),
            GRADMILL_CACHE=str(self.folder / "cache"), HF_HUB_OFFLINE="1"))
        subprocess.run([sys.executable, ROOT / "python/tests/tiny_networks.py", self.folder], check=True, timeout=120)
        (self.folder / "cache/models").mkdir(parents=True, exist_ok=True)
        for file in self.folder.glob("*.safetensors"):
            (self.folder / f"cache/models/tiny%2F{file.name}").hardlink_to(file)

    def prepared(self, started, state="succeeded"):
        """Waits for a preparation to end, and returns its status."""
        line = "GET preparations/" + started["preparation_id"]
        eventually(lambda: self.ok(line)["state"] != "running")
        status = self.ok(line)
        self.assertEqual(status["state"], state, status["message"])
        return status

    def launch(self, words, ready=r"listening on (\S+)\n"):
        """Starts a process and waits for `ready` in its output. The first group becomes its `address`."""
        log = self.enterContext(tempfile.NamedTemporaryFile(dir=self.folder))
        process = subprocess.Popen(words, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        process.log = pathlib.Path(log.name).read_text
        process.was_killed = False
        self.addCleanup(self.end, process)
        eventually(lambda: re.search(ready, process.log()) or process.poll() is not None)
        self.assertRegex(process.log(), ready)
        process.address = re.search(ready, process.log())[1]
        return process

    def end(self, process):
        process.terminate()
        try:
            self.assertTrue(process.wait(30) == 0 or process.was_killed, process.log())
            self.assertNotIn("Sanitizer", process.log())
        finally:
            process.kill()

    def kill(self, process):
        process.was_killed = True
        process.kill()
        process.wait()

    def start(self, *options, nodes=1, host=""):
        """Starts a cluster, reusing any earlier ports and state directory."""
        if not self.port:  # Bound sockets keep others from getting these ports during a restart.
            held = [self.enterContext(socket.socket()) for _ in range(2)]
            for holder in held:
                holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                holder.bind(("127.0.0.1", 0))
            self.address, self.port = f":{held[0].getsockname()[1]}", held[1].getsockname()[1]
        self.coordinator = self.launch([BIN / "coordinator", self.address.split(":")[1], "load-balancing", "--http",
                                        f"{host}{self.port}", "--state-dir", "state", *options])
        self.address = self.coordinator.address
        self.url = f"http://127.0.0.1:{self.port}"
        for _ in range(nodes):
            self.node = self.launch([BIN / "compute_node", "0", "0", "--slots", "1", "--enable-fault-injection"])
            self.client("node", "join", self.node.address)
            eventually(lambda: self.ask("GET /v2/health/ready").status == 200)

    def start_with_auto_tls(self, *options):
        """Starts a coordinator with its own CA, and makes the client and HTTP requests those of an admin."""
        self.start("--auto-tls", "--admin-token-file", "admin-token", *options, nodes=0)
        self.tls = ssl._create_unverified_context()
        self.ca = self.ok("GET /ca.crt").decode()
        self.tls = ssl.create_default_context(cadata=self.ca)
        self.tls.verify_flags |= ssl.VERIFY_X509_STRICT
        self.client("login", self.address, "--token", (self.folder / "admin-token").read_text().strip())
        self.headers = self.add_user("admin")

    def crash_and_start(self):
        self.kill(self.coordinator)
        self.start(nodes=0)

    def sql(self, statement):
        """Runs a statement on the coordinator's database and returns the first column of its result."""
        with contextlib.closing(sqlite3.connect(self.folder / "state/gradmill.db", timeout=60)) as database, database:
            return [row[0] for row in database.execute(statement)]

    def corrupt_blobs_of(self, owner):
        """Overwrites the blobs of `owner`, such as model/NAME, with zeros."""
        owned = f"digest IN (SELECT content FROM blob_refs WHERE name = '{owner}')"
        self.sql(f"UPDATE blobs SET data = zeroblob(bytes) WHERE object_key IS NULL AND {owned}")
        for key in self.sql(f"SELECT object_key FROM blobs WHERE object_key IS NOT NULL AND {owned}"):
            file = self.folder / "state/blobs" / key
            file.write_bytes(bytes(file.stat().st_size))

    def client(self, *words, code=0, stdin=""):
        """Runs the client and returns its JSON output, or its stderr if `code` is not 0."""
        done = subprocess.run([BIN / "gradmill", *words, "--format", "json"], cwd=self.folder, input=stdin, text=True,
                              capture_output=True, timeout=120, env={**os.environ, "GRADMILL_COORDINATOR": self.address})
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else json.loads(done.stdout)

    def ask(self, line, body=None, headers=None, source="127.0.0.1"):
        """`line` is "METHOD /path"; without its slash, a path is below /api/v1. A dict goes as JSON."""
        method, path = line.split(" ")
        headers = {**self.headers, **(headers or {})}
        if isinstance(body, dict):
            body, headers = json.dumps(body), {"Content-Type": "application/json", **headers}
        where = dict(host="127.0.0.1", port=self.port, timeout=120, source_address=(source, 0))
        peer = http.client.HTTPSConnection(**where, context=self.tls) if self.tls else http.client.HTTPConnection(**where)
        with contextlib.closing(peer):
            peer.request(method, path if path.startswith("/") else "/api/v1/" + path, body, headers)
            with peer.getresponse() as response:
                kind = response.headers.get_content_type()
                data = response.read() if kind != "text/event-stream" or "job_id" in path else b""
                return Answer(response.status, response.headers, json.loads(data) if data and "json" in kind else data)

    def ok(self, *request, **more):
        answer = self.ask(*request, **more)
        self.assertEqual(answer.status, 200, (request[0], answer.body))
        return answer.body

    def refused(self, status, words, *request, **more):
        answer = self.ask(*request, **more)
        self.assertEqual(answer.status, status, (request[0], answer.body))
        self.assertIn(words, answer.body["error" if " /v2" in request[0] else "detail"])
        self.assertEqual("Retry-After" in answer.headers, status in (429, 503))
        return answer

    def upload(self, table=None, name="fruit.csv"):
        return self.ok(f"POST data?name={name}", table or fruit())["data_id"]

    def finish(self, job):
        self.ok(f"GET events?job_id={job}")
        status = self.ok(f"GET jobs/{job}")
        self.assertEqual(status["state"], "succeeded", status["message"])
        return status

    def train(self, **fields):
        return self.finish(self.ok("POST jobs", {"data_id": self.upload(), "preset": "fast", **fields})["job_id"])

    def sign_in(self, name, password=PASSWORD):
        """Returns the Cookie header of a new session."""
        answer = self.ask("POST session", {"name": name, "password": password})
        self.assertEqual(answer.status, 200, answer.body)
        return {"Cookie": answer.headers["Set-Cookie"].split(";")[0]}

    def add_user(self, role):
        """Creates a user named after the role, and returns the Cookie header of a session."""
        self.client("user", "add", role, "--role", role, stdin=PASSWORD + "\n")
        return self.sign_in(role)

    def connect(self, first=b""):
        peer = self.enterContext(socket.create_connection(("127.0.0.1", self.port), timeout=60))
        peer.sendall(first)
        return peer

    def check_that_unread_responses_take_no_memory(self):
        size = len(self.ok("GET /swagger-ui.js"))
        self.assertGreater(size, 1e6)
        with self.memory_grows_below(100 * size / 1e6 / 4):
            peers = [self.connect(b"GET /swagger-ui.js HTTP/1.1\r\nHost: localhost\r\n\r\n") for _ in range(100)]
            self.assertEqual({peer.recv(12) for peer in peers}, {b"HTTP/1.1 200"})
        for peer in peers:
            peer.close()

    @contextlib.contextmanager
    def memory_grows_below(self, megabytes):
        """Asserts a limit on the growth of the coordinator's peak memory."""
        process = pathlib.Path(f"/proc/{self.coordinator.pid}")

        def read(name):
            return int(re.search(name + r":\s+(\d+)", (process / "status").read_text())[1]) * 1024 / 1e6

        before = read("VmHWM")
        yield
        if not HAS_SANITIZER:
            self.assertLess(read("VmHWM") - before, megabytes)
