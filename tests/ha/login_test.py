"""up --host, join, login and the token commands, on loopback."""

import pathlib
import re
import time
import unittest
from datetime import datetime, timedelta

from account import Account
from harness import training
from servers import wait_until


class Login(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.owner = cls.enterClassContext(Account())
        cls.up = cls.owner.up()

    def setUp(self):
        self.user = self.enterContext(Account())

    def new_token(self, *options):
        created = self.owner.query("token", "create", *options)
        return created["token"], created["credential"]["name"]

    def test_login_lasts_until_it_is_revoked_or_forgotten(self):
        self.owner.gradmill("user", "add", "eve", stdin="a long password")
        token, _ = self.new_token("--user", "eve")
        login = self.user.query("login", self.up.address, GRADMILL_TOKEN=token)
        wait_until(lambda: "local-1" in self.user.live_nodes(), "the local node")
        self.assertEqual(next(self.user.directory.rglob("*.key")).stat().st_mode & 0o777, 0o600)
        self.user.gradmill("token", "create", code=5)
        self.user.gradmill(*training(1), code=5)
        self.user.gradmill(*training(1), GRADMILL_COORDINATOR="")
        self.user.gradmill("--local", *training(1))
        self.user.gradmill("job", "list", "--coordinator", self.user.add_coordinator().address)  # Without TLS.

        self.assertIn(login["name"], self.owner.gradmill("token", "list"))
        self.owner.gradmill("token", "revoke", login["name"])
        self.assertIn("revoked", self.user.gradmill("job", "list", code=5))
        self.assertEqual(self.user.gradmill("logout"), "logged out\n")
        self.assertEqual(list(self.user.directory.rglob("*.key")), [])
        self.assertIn("run gradmill login", self.user.gradmill("job", "list", code=2))

    def test_logout_and_a_new_login_revoke_the_old_login(self):
        names = [self.user.query(*self.up.login)["name"] for _ in range(2)]
        self.assertTrue(self.user.query("logout")["revoked"])
        self.assertNotRegex(self.owner.gradmill("token", "list"), "|".join(names))

    def test_jobs_and_models_keep_their_creator(self):
        self.owner.gradmill("user", "add", "bob", "--role", "operator", stdin="a long password")
        self.user.gradmill("login", self.up.address, "--token", self.new_token("--user", "bob")[0])
        for account in (self.user, self.owner):  # The second submission refers to the same job.
            account.gradmill(*training(1), "--id", "mine", "--model", "mine")
        self.owner.gradmill("user", "delete", "bob")
        self.assertIn("user was deleted", self.user.gradmill("job", "list", code=5))
        for noun in ("job", "model"):
            self.assertRegex(self.owner.gradmill(noun, "show", "mine@1" if noun == "model" else "mine"), r"created by: +bob")
            self.assertIn(" bob", self.owner.gradmill(noun, "list"))

    def test_removed_node_is_locked_out_until_it_gets_a_new_token(self):
        join = ["join", self.up.address, "--name", "ada", *self.user.loopback_options()]
        token, _ = self.new_token()
        node = self.user.start(*join, "--token", token)
        self.assertNotIn(token, node.log() + pathlib.Path(f"/proc/{node.process.pid}/cmdline").read_text())
        node.stop()
        node = self.user.start(*join)
        self.owner.gradmill(*training(1), "--node", "ada")

        self.assertIn("no node eve", self.owner.gradmill("node", "leave", "eve", code=6))
        self.owner.gradmill("node", "leave", "ada")
        self.assertEqual(node.process.wait(120), 5)
        self.assertIn("was removed", self.user.gradmill(*join, "--token", token, code=5))
        self.user.start(*join, "--token", self.new_token()[0])
        wait_until(lambda: "ada" in self.owner.live_nodes(), "the node's return")

    def test_first_start_creates_a_user_instead_of_asking_for_one(self):
        self.assertIn("user admin, password", self.up.log())
        self.assertNotIn("gradmill user add", self.up.log())

    def test_login_at_the_web_port_names_the_remedy(self):
        page = re.search(r"Web UI: https://(\S+)", self.up.log())[1]
        self.assertIn("use the RPC port", self.user.gradmill("login", page, code=4, GRADMILL_TOKEN=self.up.login[-1]))

    def test_leave_rejects_an_ambiguous_name(self):
        for _ in range(2):
            self.user.start(*self.up.join, "--name", "twin", *self.user.loopback_options())
        self.assertIn("several nodes", self.owner.gradmill("node", "leave", "twin", code=2))

    def test_token_lifetime_in_hours_and_days(self):
        for options, hours in (([], 24), (["--ttl", "2h"], 2), (["--ttl", "7d"], 168)):
            token = self.owner.query("token", "create", *options)["credential"]
            lifetime = datetime.fromisoformat(token["expires"]) - datetime.fromisoformat(token["created"])
            self.assertEqual(lifetime, timedelta(hours=hours))

    def test_bad_tokens_get_one_error(self):
        expired, _ = self.new_token("--ttl", "1s")
        revoked, name = self.new_token()
        self.owner.gradmill("token", "revoke", name)
        time.sleep(1)
        _, fingerprint, secret = self.up.join[-1].split(".")
        join, login = ["join", *self.user.loopback_options()], ["login"]
        cases = [(join, self.up.login[-1], 5, "login token"), (login, self.up.join[-1], 5, "node token")]
        for command in (join, login):
            cases += [(command, "", 2, "--token is required"), (command, secret, 2, "token"),
                      (command, expired, 5, "expired"), (command, revoked, 5, "revoked"),
                      (command, f"gm1.{fingerprint}.{'x' * 32}", 5, "wrong"),
                      (command, f"gm1.{'0' * 64}.{secret}", 5, "impostor")]
        for command, token, code, cause in cases:
            with self.subTest(command=command[0], cause=cause):
                message = self.user.gradmill(*command, self.up.address, code=code, GRADMILL_TOKEN=token)
                self.assertIn(cause, message)
                self.assertEqual(message.count("\n"), 1, message)
                self.assertNotIn(secret, message)
        self.assertEqual(list(self.user.directory.rglob("*.key")), [])

    def test_up_reuses_its_own_login_when_the_host_changes(self):
        first = self.user.up("127.0.0.2")
        (login,) = self.user.query("token", "list")["logins"]
        wait_until(self.user.live_nodes, "the local node")
        (old_node,) = self.user.query("token", "list")["nodes"]
        first.stop()
        moved = self.user.up()
        self.assertIn(moved.address, self.user.gradmill("token", "create"))
        after = self.user.query("token", "list")
        self.assertNotIn(old_node["name"], [node["name"] for node in after["nodes"]])
        self.assertEqual([(each["name"], each["user"]) for each in after["logins"]], [(login["name"], "admin")])
        self.assertEqual([token["user"] for token in after["tokens"] if token["user"]], ["admin"])
        moved.stop()
        self.assertEqual(self.user.query("logout"), {"was_logged_in": True, "revoked": False})

    def test_up_keeps_a_login_to_another_cluster(self):
        self.user.gradmill(*self.up.login)
        self.user.up()
        self.assertIn("not your default", self.user.up_without_tls().log())
        self.assertIn(self.up.address, self.user.gradmill("token", "create"))
