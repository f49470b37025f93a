"""Authentication and authorisation. api_test.py checks the role of every operation."""

import base64
import hashlib
import hmac
import json
import os
import re
import select
import ssl
import subprocess
import time
import unittest

import jwt
from cluster import BIN, PASSWORD, ROOT, Case, bearer, eventually
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec


class Users(Case):
    def setUp(self):
        super().setUp()
        self.start(nodes=0)
        self.assertEqual(self.ok("GET session"), {"user": None, "role": "admin", "has_users": False})
        self.assertIn(f"coordinator: web UI at {self.url}\n", self.coordinator.log())
        self.admin = self.add_user("admin")

    def stored_accounts(self):
        return self.sql("SELECT CAST(content AS BLOB) FROM accounts")[0]

    def token(self, session, **fields):
        return self.ok("POST tokens", {"name": "a script", **fields}, session)

    def test_sign_ins_of_some_users_hold_up_no_other_one_at_their_address(self):
        eager = [{"name": name, "password": PASSWORD} for name in ("ann", "ben")]
        for user in eager:
            self.ok("POST users", user, self.admin)
        bodies = [json.dumps(user).encode() for user in eager] * 12
        head = b"POST /api/v1/session HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
        peers = [self.connect(head % len(body) + body) for body in bodies]
        select.select(peers, [], [])
        self.sign_in("admin")
        self.assertLess(len(select.select(peers, [], [], 0)[0]), 16)

    def test_retried_change_preserves_later_changes(self):
        request = {"name": "eve", "password": PASSWORD, "call_id": "1"}
        added = self.ok("POST users", request, self.admin)
        self.client("user", "delete", "eve")
        self.crash_and_start()
        self.assertEqual(self.ok("POST users", request, self.admin), added)
        self.assertNotIn("eve", self.client("user", "list"))

    def test_others_verify_tokens_and_nobody_forges_one(self):
        secret = self.token(self.admin)["secret"]
        public = jwt.PyJWKClient(self.url + "/.well-known/jwks.json").get_signing_key_from_jwt(secret)
        claims = jwt.decode(secret, public.key, ["ES256"], audience="gradmill", options={"require": ["exp", "nbf"]})
        self.assertEqual((claims["sub"], claims["role"]), ("admin", "admin"))
        own_key = json.loads(re.search(rb'"-----BEGIN[^"]+"', self.stored_accounts())[0])

        def signed(key, **changes):
            changed = {name: value for name, value in {**claims, **changes}.items() if value is not None}
            return jwt.encode(changed, key, "ES256", {"kid": public.key_id})

        self.ok("GET users", None, bearer(signed(own_key)))
        pem = public.key.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        confused = jwt.encode(claims, "x" * 32, "HS256", {"kid": public.key_id}).rpartition(".")[0]
        confused += "." + jwt.utils.base64url_encode(hmac.digest(pem, confused.encode(), hashlib.sha256)).decode()
        head, now = secret.rpartition(".")[0], int(time.time())
        for n, forged in enumerate([
            jwt.encode(claims, None, "none"), confused, signed(ec.generate_private_key(ec.SECP256R1())), head, head + ".",
            head + "." + "A" * 86, head + "." + "A" * 9000, secret[:-9], "", signed(own_key, exp=now - 1), signed(own_key, exp=None),
            signed(own_key, nbf=now + 999), signed(own_key, aud="other"), signed(own_key, aud=None), signed(own_key, jti="0"),
        ]):
            with self.subTest(n):
                self.refused(401, "sign in", "GET users", None, bearer(forged))
        brief = bearer(self.token(self.admin, seconds=2)["secret"])
        eventually(lambda: self.ask("GET jobs", None, brief).status == 401, 10)

    def test_changes_hold_at_once_and_after_a_crash(self):
        session = self.add_user("operator")
        kept, revoked, of_admin = self.token(session), self.token(session), self.token(self.admin)
        self.refused(403, "cannot create a token with a higher role", "POST tokens", {"name": "x", "role": "admin"}, session)
        self.refused(403, "cannot create other tokens", "POST tokens", {"name": "x"}, bearer(kept["secret"]))
        self.refused(404, "no such token", "DELETE tokens/" + of_admin["token"]["token_id"], None, session)
        self.assertEqual([len(self.ok("GET tokens", None, who)["tokens"]) for who in (session, self.admin)], [2, 3])
        self.ok("DELETE tokens/" + revoked["token"]["token_id"], None, bearer(revoked["secret"]))
        self.client("user", "role", "operator", "viewer")
        self.client("user", "password", "operator", stdin="another password")
        for _ in range(2):
            self.assertEqual([self.ask("GET data", None, who).status for who in
                              (self.admin, session, bearer(kept["secret"]), bearer(revoked["secret"]))], [200, 401, 403, 401])
            self.client("gc")
            self.crash_and_start()
        self.client("user", "delete", "operator")
        self.add_user("operator")  # Another one of that name.
        self.refused(401, "sign in", "GET jobs", None, bearer(kept["secret"]))
        self.assertIn("last admin", self.client("user", "delete", "admin", code=2))
        self.assertIn("already", self.client("user", "add", "admin", stdin="another password", code=2))
        self.assertIn("at least 8", self.client("user", "add", "bob", stdin="short", code=2))
        self.assertEqual([user["role"] for user in self.client("user", "list")["users"]], ["admin", "operator"])

    def test_secrets_are_not_stored_and_corruption_denies_access(self):
        secret = self.token(self.admin)["secret"]
        state = self.folder / "state"
        for path in filter(os.path.isfile, state.rglob("*")):
            self.assertEqual(path.stat().st_mode & 0o77, 0, path)
            self.assertNotRegex(path.read_bytes(), f"{PASSWORD}|{secret[-40:]}".encode())
        self.assertIn(b"$argon2id$", self.stored_accounts())
        self.kill(self.coordinator)
        state.chmod(0o755)
        self.start(nodes=0)
        self.assertEqual(state.stat().st_mode & 0o77, 0)
        self.kill(self.coordinator)
        self.sql("UPDATE accounts SET content = x''")
        self.assertIn("is corrupt", refusal_of(self, "--http", "0"))

    def test_the_audit_log_has_both_ports(self):
        self.ask("DELETE models/precious", None, self.add_user("viewer"))
        self.ask("POST session", {"name": "admin", "password": "a guess"}, source="127.0.0.9")
        self.ok("PUT policy", {"policy": "random"}, self.admin)
        self.ask("DELETE models/precious")  # Unauthenticated requests are not logged.
        self.crash_and_start()
        page = self.ok("GET audit?limit=2", None, self.admin)
        entries = page["entries"] + self.ok("GET audit?limit=3&cursor=" + page["next_cursor"], None, self.admin)["entries"]
        self.assertEqual([(entry["user"], entry["address"][-1], entry["action"], entry["subject"], bool(entry["failure"])) for entry in entries], [
            ("admin", "1", "setPolicy", "random", False), ("", "9", "signIn", "admin", True),
            ("viewer", "1", "deleteModel", "precious", True), ("viewer", "1", "signIn", "viewer", False),
            ("", "1", "addUser", "viewer viewer", False)])

    def test_a_viewer_cannot_flood_the_audit_log(self):
        viewer = self.add_user("viewer")
        for _ in range(220):
            self.ask("DELETE tokens/" + "%01" * 300, None, viewer)
        entries = [entry for entry in self.ok("GET audit?limit=1000", None, self.admin)["entries"] if entry["user"] == "viewer"]
        self.assertEqual([bool(entry["failure"]) for entry in entries], [True] * 200 + [False])  # The oldest entry is the sign-in.
        self.assertIn("left out", entries[0]["action"])
        self.ask("DELETE users/admin", None, viewer)
        self.assertEqual(self.ok("GET audit", None, self.admin)["entries"][0]["action"], "deleteUser")

    def test_a_flood_of_changes_stays_out_of_the_shared_history(self):
        for _ in range(205):
            self.ok("PUT policy", {"policy": "random"}, self.admin)
        self.ok("POST jobs:collect", None, self.admin)
        self.assertEqual(self.sql("SELECT name FROM audit ORDER BY number DESC LIMIT 7"), [""] + ["changes/admin"] * 5 + [""])

    def test_a_request_that_is_held_back_does_not_outlive_its_user(self):
        cookie, body = self.add_user("operator")["Cookie"], b'{"policy": "random"}'
        peer = self.connect(f"PUT /api/v1/policy HTTP/1.1\r\nHost: localhost\r\nCookie: {cookie}\r\nExpect: 100-continue\r\n"
                            f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n".encode())
        self.assertIn(b"100 Continue", peer.recv(99))
        self.ok("DELETE users/operator", None, self.admin)
        peer.sendall(body)
        self.assertEqual(peer.recv(12), b"HTTP/1.1 401")

    def test_cross_site_requests_are_rejected(self):
        cookie = self.ask("POST session", {"name": "admin", "password": PASSWORD}).headers["Set-Cookie"]
        self.assertIn("; HttpOnly; SameSite=Strict", cookie)
        for foreign in ({"Origin": "null"}, {"Origin": "http://127.0.0.1:1"}, {"Sec-Fetch-Site": "same-site"},
                        {"Host": "evil.example"}, {"Host": "localhost.evil.example"}, {"Host": "10.0.0.1"}):
            self.assertEqual(self.ask("POST jobs:collect", None, {**self.admin, **foreign}).status, 403, foreign)
        self.ok("POST jobs:collect", None, {**self.admin, "Origin": self.url, "Sec-Fetch-Site": "same-origin"})
        page = self.ask("GET /", None, {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "document"})
        self.assertEqual((page.status, page.headers["X-Frame-Options"]), (200, "DENY"))
        self.assertRegex(page.headers["Content-Security-Policy"], "^default-src 'self'; frame-ancestors 'none'(?!.*unsafe)")
        self.assertEqual(self.ask("GET /", None, {"If-None-Match": page.headers["ETag"]}).status, 304)


def refusal_of(test, *options):
    done = subprocess.run([BIN / "coordinator", "0", "random", "--state-dir", "state", *options], cwd=test.folder,
                          capture_output=True, text=True, timeout=60)
    test.assertEqual((done.returncode, done.stderr.count("\n")), (2, 1), done.stderr)
    return done.stderr


class SignInFlood(Case):
    def setUp(self):
        super().setUp()
        self.start(nodes=0)
        self.admin = self.add_user("admin")

    def test_only_guesses_of_a_real_users_password_are_logged(self):
        for n in range(3):
            self.ask("POST session", {"name": f"nobody{n}", "password": "a wrong one"})
        self.ask("POST session", {"name": "admin", "password": "a wrong one"})
        self.ask("POST tokens", {"name": "a script"}, {"Authorization": "Basic " + base64.b64encode(b"admin:a wrong one").decode()})
        last = self.ok("GET audit", None, self.admin)["entries"]
        self.assertEqual([entry["subject"] for entry in last if entry["failure"]], ["admin", "admin"])
        self.assertIn(b"gradmill_anonymous_refusals_total 5", self.ok("GET /metrics", None, self.admin))


def run_as_nobody(program, *words, **options):
    """Runs a program as the account `nobody`, which may reach it and its libraries only through descriptors."""
    descriptors = [os.open(path, os.O_RDONLY) for path in (program, ROOT / "build/conda/lib", ROOT / "build/conda-tests/lib")]
    executable, *libraries = (f"/proc/self/fd/{descriptor}" for descriptor in descriptors)
    try:
        return subprocess.run([program.name, *words], executable=executable, user=65534, cwd="/", pass_fds=descriptors,
                              env=os.environ | {"LD_LIBRARY_PATH": ":".join(libraries)}, capture_output=True, text=True,
                              timeout=60, **options)
    finally:
        for descriptor in descriptors:
            os.close(descriptor)


@unittest.skipUnless(os.geteuid() == 0, "switching to another account requires root")
class OtherLocalAccounts(Case):
    def as_nobody(self, *words):
        return run_as_nobody(BIN / "gradmill", *words, "--coordinator", self.address, input="another password\n")

    def get_as_nobody(self, path, *headers):
        """Returns the status and the body of a request by the account `nobody`."""
        done = run_as_nobody(ROOT / "build/conda-tests/bin/curl", "-q", "-s", "--noproxy", "*", "--max-time", "20",
                             "-w", "%{http_code}", *(f"-H{header}" for header in headers), f"http://127.0.0.1:{self.port}{path}")
        return int(done.stdout[-3:]), done.stdout[:-3]

    def test_cannot_use_gradmill_up_without_a_login(self):
        up = self.launch([BIN / "gradmill", "up", "--http", "0", "--port", "0", "--nodes", "1", "--state-dir", "state",
                          "--no-open"], r"GRADMILL_COORDINATOR=(\S+)\n")
        self.address, self.port = up.address, int(re.search(r"web UI at \S+:(\d+)", up.log())[1])
        self.upload()
        websocket = ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13",
                     "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=="]
        for request in (["/"], ["/metrics"], ["/api/v1/files"], ["/v2"], ["/api/v1/events", *websocket]):
            self.ok("GET " + request[0])
            status, body = self.get_as_nobody(*request)
            self.assertEqual(status, 403, request)
            self.assertIn("only the local account that started it", body)
        for words in (["job", "list"], ["user", "add", "mallory"]):
            done = self.as_nobody(*words)
            self.assertEqual(done.returncode, 5, done.stderr)
            self.assertIn("only the local account that started it", done.stderr)
        cookie = self.add_user("admin")["Cookie"]
        self.assertEqual(self.get_as_nobody("/api/v1/files")[0], 401)
        self.assertEqual(self.get_as_nobody("/api/v1/files", "Cookie: " + cookie)[0], 200)

    def test_cannot_use_servers_that_were_started_by_hand(self):
        self.start()
        self.assertEqual(self.get_as_nobody("/api/v1/jobs")[0], 403)
        self.assertEqual(self.as_nobody("job", "list").returncode, 5)
        self.address = self.node.address
        self.assertIn("only from its own local account", self.as_nobody("job", "list").stderr)

    def test_the_first_user_closes_an_insecure_rpc_port_to_all_but_the_owner(self):
        self.start("--insecure", nodes=0)
        self.assertEqual(self.get_as_nobody("/api/v1/jobs")[0], 200)
        self.assertEqual(self.as_nobody("job", "list").returncode, 0)
        self.add_user("admin")
        for words in (["user", "password", "admin"], ["user", "add", "mallory"], ["job", "list"]):
            done = self.as_nobody(*words)
            self.assertEqual(done.returncode, 5, done.stderr)
            self.assertIn("requires authentication", done.stderr)
        self.sign_in("admin")
        self.client("user", "password", "admin", stdin="set by the owner\n")
        self.sign_in("admin", "set by the owner")

    def test_cannot_use_the_nodes_of_gradmill_up(self):
        up = self.launch([BIN / "gradmill", "up", "--http", "0", "--port", "0", "--nodes", "1", "--state-dir", "state",
                          "--no-open"], r"GRADMILL_COORDINATOR=(\S+)\n")
        self.address = up.address
        self.address = eventually(lambda: self.client("node", "list"))[0]["node"]
        self.assertIn("only from its own local account", self.as_nobody("job", "list").stderr)

    def test_cannot_create_the_first_user_behind_a_proxy(self):
        self.start("--http-hosts", "mill.example", nodes=0)
        self.assertEqual(self.as_nobody("user", "add", "mallory").returncode, 5)
        self.add_user("admin")


class OtherMachines(Case):
    def test_need_tls_and_a_user(self):
        self.assertIn("requires TLS and a user", refusal_of(self, "--http", "0.0.0.0:0"))
        self.assertIn("is not PORT or HOST:PORT", refusal_of(self, "--http", "70000"))
        subprocess.run([ROOT / "scripts/make-certs", self.folder / "certs", "--host", "box.example"], check=True, capture_output=True)

        def tls(name):
            return ["--tls-cert", f"certs/{name}.crt", "--tls-key", f"certs/{name}.key", "--tls-ca", "certs/ca.crt"]

        self.start(*tls("coordinator"), nodes=0, host="0.0.0.0:")  # It serves nobody who lacks this test's password.
        self.tls = ssl.create_default_context(cafile=self.folder / "certs/ca.crt")
        self.refused(401, "gradmill user add", "POST users", {"name": "mallory", "password": PASSWORD})
        self.assertIn("requires the role admin", self.client("user", "add", "ada", *tls("operator"), stdin=PASSWORD, code=5))
        self.client("gc", *tls("operator"))
        self.client("user", "add", "ada", *tls("admin"), stdin=PASSWORD)
        self.assertIn("; Secure", self.ask("POST session", {"name": "ada", "password": PASSWORD}).headers["Set-Cookie"])
        entries = self.ok("GET audit", None, {**self.sign_in("ada"), "Host": "box.example"})["entries"]
        self.assertEqual([(entry["user"], bool(entry["failure"])) for entry in entries[-3:]],
                         [("admin", False), ("operator", False), ("operator", True)])
        self.refused(403, "--http-hosts", "GET /", None, {"Host": "other.example"})

    def test_tls_closes_the_web_ui_on_loopback_too(self):
        subprocess.run([ROOT / "scripts/make-certs", self.folder / "certs"], check=True, capture_output=True)
        self.start("--tls-cert", "certs/coordinator.crt", "--tls-key", "certs/coordinator.key", "--tls-ca", "certs/ca.crt",
                   nodes=0)
        self.tls = ssl.create_default_context(cafile=self.folder / "certs/ca.crt")
        self.refused(401, "gradmill user add", "GET data")

    def test_cannot_leave_the_page_without_an_admin(self):
        self.start("--insecure", nodes=0)
        self.refused(400, "first user must be an admin", "POST users", {"name": "eve", "password": PASSWORD, "role": "viewer"})

    def test_behind_a_proxy_need_a_user_unless_insecure(self):
        for options, status in (([], 401), (["--insecure"], 200)):
            self.start("--http-hosts", "Mill.example", *options, nodes=0)
            self.assertEqual(self.ask("GET jobs", None, {"Host": "mill.example", "Origin": "https://mill.example"}).status, status)
            self.end(self.coordinator)
