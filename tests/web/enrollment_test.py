"""The coordinator's side of --auto-tls, tested with an independent Thrift client and X.509 library."""

import base64
import datetime
import hashlib
import ipaddress
import secrets
import ssl
import subprocess
import time

import thriftpy2
import thriftpy2.rpc
import thriftpy2.transport
from cluster import BIN, PASSWORD, ROOT, Case, eventually
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa

idl = thriftpy2.load(str(ROOT / "thrift/coordinator.thrift"), "coordinator_thrift")
PEM = serialization.Encoding.PEM


def new_key():
    return ec.generate_private_key(ec.SECP256R1())


def signing_request(key):
    """Asks for a name and extensions that the CA must not grant."""
    return (x509.CertificateSigningRequestBuilder().subject_name(x509.Name.from_rfc4514_string("CN=coordinator"))
            .add_extension(x509.BasicConstraints(True, None), True)
            .add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), False)
            .sign(key, hashes.SHA256()).public_bytes(PEM).decode())


def fingerprint(pem):
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(pem)).hexdigest()


class Enrollment(Case):
    def rpc(self, holder=None, version=idl.common.PROTOCOL_VERSION):
        """Connects with a result of enroll(), or without a certificate."""
        context = ssl.create_default_context(cadata=self.ca)
        if holder:
            file = self.folder / "holder.pem"
            file.write_bytes(holder.certificate.encode() + holder.key.private_bytes(
                PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
            context.load_cert_chain(file)
        client = thriftpy2.rpc.make_client(
            idl.CoordinatorService, "127.0.0.1", int(self.address.split(":")[1]), ssl_context=context, timeout=60_000,
            trans_factory=thriftpy2.transport.TFramedTransportFactory())
        self.addCleanup(client.close)
        client.hello(idl.common.HelloRequest(version))
        return client

    def enroll(self, token, is_node=False, key=None):
        key = key or new_key()
        issued = self.rpc().enroll(idl.EnrollRequest(token.split(".")[2], signing_request(key), is_node))
        issued.key = key
        return issued

    def token(self, role="node", **fields):
        """A login token belongs to a user who is named after the role."""
        if role != "node":
            fields["user"] = self.ok("POST users", {"name": role, "password": PASSWORD, "role": role})["name"]
        return self.ok("POST join-tokens", {"role": role, **fields})

    def denied(self, words, error=idl.common.NotAllowed):
        return self.assertRaisesRegex(error, words)

    def assert_fails(self, code, words, program, *arguments):
        done = subprocess.run([BIN / program, *arguments], cwd=self.folder, text=True, capture_output=True, timeout=120)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(words, done.stderr)
        self.assertNotIn("hunter2", done.stderr)

    def test_each_role_has_only_its_calls(self):
        self.start_with_auto_tls()

        def allowed(holder):
            client, calls = self.rpc(holder), set()
            for name in sorted(idl.CoordinatorService.thrift_services, key=lambda name: name == "logOut"):
                try:
                    getattr(client, name)(None)
                except idl.common.NotAllowed:
                    continue
                except (idl.common.InvalidRequest, idl.common.NotFound):
                    pass
                calls.add(name)
            return calls

        node, viewer, operator, admin = (allowed(self.enroll(self.token(role)["token"], role == "node"))
                                         for role in ("node", "viewer", "operator", "admin"))
        self.assertEqual(allowed(None), {"hello"})
        self.assertEqual(node, {"hello", "join", "renewCertificate"})
        self.assertIn("listJobs", viewer)
        self.assertIn("submitJob", operator - viewer)
        self.assertLess({"createJoinToken", "listCredentials", "revokeCredential", "addUser"}, admin - operator)
        self.assertNotIn("join", admin)

    def test_tokens(self):
        self.start_with_auto_tls()
        brief, node, login = self.token(seconds=1), self.token(), self.token("viewer")
        self.assertEqual(node["token"].split(".")[1], fingerprint(self.ca))
        self.assertEqual(node["command"], f"gradmill join {self.address} --token {node['token']}")
        self.assertEqual((self.folder / "admin-token").stat().st_mode & 0o777, 0o600)
        with self.denied("wrong or unknown"):
            self.enroll(node["token"] + "0", True)
        with self.denied("is a node token"):
            self.enroll(node["token"])
        with self.denied("is a login token"):
            self.enroll(login["token"], True)
        with self.denied("same release", idl.common.InvalidRequest):
            self.rpc(version=1)
        self.refused(400, "lifetime", "POST join-tokens", {"seconds": 0})
        self.refused(404, "no such token", "DELETE credentials/" + login["token"])
        viewer = self.enroll(login["token"])
        self.ok("DELETE credentials/" + login["credential"]["name"])
        with self.denied("token was revoked"):
            self.enroll(login["token"])
        self.rpc(viewer).listJobs(None)
        eventually(lambda: brief["credential"] not in self.ok("GET credentials")["tokens"])
        with self.denied("token expired"):
            self.enroll(brief["token"], True)
        audit = str(self.ok("GET audit"))
        self.assertIn(viewer.credential.name, audit)
        self.assertNotIn(login["token"].split(".")[2],
                         audit + self.coordinator.log() + str(self.sql("SELECT content FROM credentials")))

    def test_only_the_key_comes_from_a_signing_request(self):
        self.start_with_auto_tls()
        token = self.token()["token"]
        issued = self.enroll(token, True)
        certificate = x509.load_pem_x509_certificate(issued.certificate.encode())
        self.assertRegex(certificate.subject.rfc4514_string(), "^CN=node-[0-9a-f]+$")
        self.assertFalse(certificate.extensions.get_extension_for_class(x509.BasicConstraints).value.ca)
        self.assertNotIn(x509.SubjectAlternativeName, [type(extension.value) for extension in certificate.extensions])
        self.assertEqual(self.enroll(token, True, issued.key).credential.name, issued.credential.name)
        with self.denied("only for its own key"):
            self.rpc(issued).renewCertificate(idl.RenewCertificateRequest(signing_request(new_key())))
        first, *body, last = signing_request(new_key()).splitlines(keepends=True)
        altered = base64.b64decode("".join(body)).replace(b"localhost", b"otherhost")
        for request in ("nonsense", first + base64.encodebytes(altered).decode() + last,
                        signing_request(rsa.generate_private_key(65537, 1024))):
            with self.denied("signing request", idl.common.InvalidRequest):
                self.rpc().enroll(idl.EnrollRequest(token.split(".")[2], request, True))

    def test_revocation_is_immediate_and_durable(self):
        self.start_with_auto_tls()
        token, file_token = self.token("admin")["token"], (self.folder / "admin-token").read_text().strip()
        lost, kept = self.enroll(token), self.enroll(token)
        connection = self.rpc(lost)
        self.ok("DELETE credentials/" + lost.credential.name)
        with self.denied("was revoked"):
            connection.listJobs(None)
        self.kill(self.coordinator)
        self.start("--auto-tls", nodes=0)
        self.rpc(kept).listJobs(None)
        with self.denied("was revoked"):
            self.rpc(lost)
        with self.denied("was revoked"):
            self.enroll(token, key=lost.key)
        with self.denied("wrong or unknown"):
            self.enroll(file_token)

    def test_a_login_follows_its_user(self):
        self.start_with_auto_tls()
        self.refused(400, "belongs to a user", "POST join-tokens", {"role": "admin"})
        self.refused(400, "has the role admin", "POST join-tokens", {"user": "admin", "role": "viewer"})
        token = self.token("viewer")["token"]
        login = self.enroll(token)
        connection = self.rpc(login)
        with self.denied("'viewer' has the role viewer"):
            connection.deleteUser(None)
        self.ok("PATCH users/viewer", {"role": "admin"})
        for_node, for_admin = (connection.createJoinToken(idl.CreateJoinTokenRequest(user=user)).token for user in ("", "admin"))
        node = self.enroll(for_node, True)
        with self.denied("another user's login"):
            self.enroll(for_admin, key=login.key)
        self.ok("PATCH users/viewer", {"role": "viewer"})
        with self.denied("no longer an admin"):
            self.enroll(for_admin)
        self.refused(403, "role admin", "GET users", None, self.sign_in("viewer"))
        with self.denied("requires a certificate"):
            self.rpc().listJobs(None)

        self.assertEqual(self.ok("GET audit")["anonymous_refusals"], 1 + 2)  # Enrolling is anonymous too.
        self.ok("PATCH users/viewer", {"role": "admin"})
        with self.denied("token was revoked"):
            self.enroll(for_admin)
        for_node = connection.createJoinToken(idl.CreateJoinTokenRequest()).token
        self.ok("DELETE users/viewer")
        self.ok("POST users", {"name": "viewer", "password": PASSWORD, "role": "admin"})
        with self.denied("user was deleted"):
            connection.renewCertificate(idl.RenewCertificateRequest(signing_request(login.key)))
        self.assertEqual([(entry["user"], entry["action"]) for entry in self.ok("GET audit")["entries"]
                          if entry["failure"] and entry["user"] != "admin"],
                         [("viewer", action) for action in ("renewCertificate", "listUsers", "deleteUser")])
        self.kill(self.coordinator)
        self.start("--auto-tls", nodes=0)
        for attempt in (lambda: self.rpc(login), lambda: self.enroll(token), lambda: self.enroll(for_node, True)):
            with self.denied("was revoked"):
                attempt()
        self.rpc(node)
        (unowned,) = self.ok("GET credentials")["logins"]
        self.assertRegex(self.coordinator.log(), unowned["name"] + ".*has no owner")

    def test_nodes(self):
        self.start_with_auto_tls()
        token = self.token()["token"]
        node = self.launch([BIN / "compute_node", "0", "0", "--join", self.address, "--token", token])
        eventually(lambda: self.ask("GET /v2/health/ready").status == 200)
        self.assert_fails(5, "not a coordinator", "gradmill", "login", node.address, "--token", token)
        other = self.rpc(self.enroll(token, True))
        for port, words in ((1, "cannot reach this node"), (int(node.address.split(":")[1]), "another node responds")):
            with self.denied(words, idl.common.Unavailable):
                other.join(idl.JoinRequest("127.0.0.1", port, "other"))
        node.was_killed = True
        self.ok("DELETE nodes/" + node.address)
        self.assertEqual(node.wait(120), 5)
        self.assertIn("was revoked", node.log())

    def test_an_impostor_with_the_ca_certificate_receives_no_secret(self):
        self.start_with_auto_tls()
        subprocess.run([ROOT / "scripts/make-certs", "certs"], cwd=self.folder, check=True, capture_output=True)
        with (self.folder / "certs/coordinator.crt").open("a") as chain:
            chain.write(self.ca)
        impostor = self.launch([BIN / "coordinator", "0", "random", "--state-dir", "other", "--tls-ca", "certs/ca.crt",
                                "--tls-cert", "certs/coordinator.crt", "--tls-key", "certs/coordinator.key"])
        token = self.token("admin")["token"]
        self.assert_fails(5, "was not signed by the CA", "gradmill", "login", impostor.address, "--token", token)
        self.assert_fails(5, "impostor", "gradmill", "login", self.address,
                          "--token", token.replace(fingerprint(self.ca), "0" * 64))

    def is_trusted_for(self, name):
        """Signs a certificate for `name` with the stored key, and returns whether openssl accepts it."""
        [stored] = self.sql("SELECT CAST(content AS TEXT) FROM settings WHERE name = 'authority'")
        now = datetime.datetime.now(datetime.UTC)
        forged = x509.CertificateBuilder(
            x509.load_pem_x509_certificate(self.ca.encode()).subject, x509.Name.from_rfc4514_string("CN=forged"),
            new_key().public_key(), 1, now - datetime.timedelta(1), now + datetime.timedelta(1),
        ).add_extension(x509.SubjectAlternativeName([name]), False)
        key = serialization.load_pem_private_key(stored.encode(), None)
        (self.folder / "ca.crt").write_text(self.ca)
        done = subprocess.run(["openssl", "verify", "-CAfile", self.folder / "ca.crt"], text=True, capture_output=True,
                              input=forged.sign(key, hashes.SHA256()).public_bytes(PEM).decode())
        self.assertTrue(done.returncode == 0 or "permitted subtree violation" in done.stderr, done.stderr)
        return done.returncode == 0

    def test_the_ca_is_limited_to_its_hosts_and_gains_new_ones(self):
        names = [x509.DNSName(name) for name in ("localhost", "one.example", "two.example", "bank.example")]
        names += [x509.IPAddress(ipaddress.ip_address(ip)) for ip in ("::1", "192.0.2.7", "192.0.2.8", "2001:db8::1")]
        self.start_with_auto_tls("--advertise", "One.example")
        self.assertEqual([*map(self.is_trusted_for, names)], [1, 1, 0, 0, 1, 0, 0, 0])
        first_ca, token = self.ca, self.token()["token"]
        holder = self.enroll(token, True)
        for replaces in (True, False):
            self.kill(self.coordinator)
            self.start("--auto-tls", "--advertise", "192.0.2.7", "--http-hosts", "two.example", nodes=0)
            self.assertEqual("the CA has a new certificate" in self.coordinator.log(), replaces)
        # Certificates, logins and tokens of the first CA certificate remain valid.
        self.rpc(holder).renewCertificate(idl.RenewCertificateRequest(signing_request(holder.key)))
        self.client("node", "list")
        self.launch([BIN / "compute_node", "0", "0", "--join", self.address, "--token", token,
                     "--credentials-dir", "node"], r"(receiving heartbeats)")
        self.tls = ssl._create_unverified_context()
        self.ca = self.ok("GET /ca.crt").decode()
        self.assertNotEqual(self.ca, first_ca)
        self.tls = ssl.create_default_context(cadata=self.ca)
        self.ok("GET nodes")
        self.assertEqual([*map(self.is_trusted_for, names)], [1, 1, 1, 0, 1, 1, 0, 0])

    def test_a_supplied_ca_and_static_tokens(self):
        subprocess.run([ROOT / "scripts/make-certs", "certs"], cwd=self.folder, check=True, capture_output=True)
        token = f"gm1.{fingerprint((self.folder / 'certs/ca.crt').read_text())}.{secrets.token_hex(16)}"
        options = ["--ca-cert", "certs/ca.crt", "--ca-key", "certs/ca.key", "--node-token", token]
        self.start_with_auto_tls(*options)
        self.ok("DELETE credentials/" + self.enroll(token, True).credential.token)
        self.kill(self.coordinator)
        self.start("--auto-tls", *options, nodes=0)
        with self.denied("token was revoked"):
            self.enroll(token, True)
        for words, bad in {
            "requires --auto-tls": f"--node-token {token}",
            "cannot be used with --auto-tls": "--auto-tls --tls-cert certs/node.crt",
            "malformed": "--auto-tls --node-token hunter2",
            "for another CA": f"--auto-tls --node-token {token}hunter2",
            "must differ": f"--auto-tls --node-token {token} --admin-token {token}",
            "used together": "--auto-tls --ca-cert certs/ca.crt",
            "does not match": "--auto-tls --ca-cert certs/ca.crt --ca-key certs/node.key",
            "not a self-signed CA": "--auto-tls --ca-cert certs/node.crt --ca-key certs/node.key",
            "cannot be written": "--auto-tls --admin-token-file missing/token",
        }.items():
            self.assert_fails(2, words, "coordinator", "0", "random", "--state-dir", "other", *bad.split())

    def test_the_coordinator_renews_its_certificate(self):
        self.start("--auto-tls", "--certificate-lifetime", "3s", nodes=0)
        started = time.time()
        for port in (self.port, int(self.address.split(":")[1])):
            eventually(lambda: started + 3 < x509.load_pem_x509_certificate(
                ssl.get_server_certificate(("127.0.0.1", port)).encode()).not_valid_after_utc.timestamp())
