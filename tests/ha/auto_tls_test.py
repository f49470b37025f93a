"""The CA, tokens and certificates of --auto-tls survive a failover and a restore."""

from harness import Case, training
from servers import wait_until

ROUNDS = 2


class AutoTls(Case):
    def test_failover_removal_and_restore(self):
        cluster = self.cluster
        expected_hash = cluster.expected_hash(ROUNDS)
        cluster.environment["XDG_CONFIG_HOME"] = str(cluster.directory / "config")
        store, token_file = cluster.new_store(self.postgresql), cluster.directory / "admin-token"
        leader = cluster.add_coordinator(*store, "--auto-tls", "--admin-token-file", token_file)
        wait_until(token_file.exists, "a leader")
        standby = cluster.add_coordinator(*store, "--auto-tls")
        for addresses in (standby.address, cluster.addresses):  # The standby refers a joiner to the leader.
            cluster.client("login", addresses, "--token", token_file.read_text().strip(), at="")
        for user in ("ada", "bob"):
            cluster.client("user", "add", user, stdin="a long password")
        node_token, login_token, _ = (cluster.client("token", "create", *options)["token"]
                                      for options in ([], ["--user", "ada"], ["--user", "bob"]))
        cluster.client("user", "delete", "bob")
        cluster.add_node("1min", options=["--token", node_token])

        leader.kill()
        result = cluster.attach(*training(ROUNDS))
        wait_until(lambda: cluster.client("node", "list")[0]["running"], "a task on the slow node")
        cluster.client("node", "leave", cluster.client("node", "list")[0]["node"])
        self.assertEqual(cluster.nodes[0].process.wait(120), 5)
        cluster.add_node(options=["--token", node_token])
        self.assertEqual(result()["parameters_sha256"], expected_hash)

        self.assertEqual([token["user"] for token in cluster.client("token", "list")["tokens"] if token["user"]], ["ada"])

        restored = ["--state-dir", cluster.directory / "restored"]
        cluster.client("backup", "state.backup", *store)
        cluster.client("restore", "state.backup", *restored)
        standby.stop()
        address = cluster.add_coordinator(*restored, "--auto-tls").address
        cluster.client("login", address, "--token", login_token, at="")
        self.assertEqual(len(cluster.client("job", "list", at=address)), 1)
