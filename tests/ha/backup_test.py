"""gradmill backup and gradmill restore."""

from harness import Case, finished_rounds, training
from servers import wait_until

ROUNDS = 30


class Backup(Case):
    def check_migration(self, source, target):
        """Backs up `source` during a job, and finishes the job on `target`."""
        cluster = self.cluster
        old = cluster.add_coordinator(*source)
        cluster.add_node()
        cluster.client(*training(1), "--model", "kept")
        cluster.client("model", "export", "kept@1", "--output", "before.safetensors")
        cluster.client("job", "submit", "train", "--data", *training(ROUNDS)[1:], "--id", "running", "--no-wait")
        wait_until(lambda: finished_rounds(old), "the first round")
        cluster.client("user", "add", "ada", stdin="correct horse\n")

        written = cluster.client("backup", "state.backup", *source)
        self.assertEqual(written["jobs"], 2)
        self.assertEqual((cluster.directory / "state.backup").stat().st_mode & 0o077, 0)
        old.kill()
        restored = cluster.client("restore", "state.backup", *target)
        self.assertEqual({**restored, "store": written["store"]}, written)
        self.assertNotIn(self.postgresql.password, written["store"] + restored["store"])

        cluster.add_coordinator(*target)
        job = cluster.client("job", "follow", "running")
        self.assertEqual(job["parameters_sha256"], cluster.expected_hash(ROUNDS))
        self.assertEqual([user["name"] for user in cluster.client("user", "list")["users"]], ["ada"])
        cluster.client("model", "export", "kept@1", "--output", "after.safetensors")
        self.assertEqual(*[(cluster.directory / f"{name}.safetensors").read_bytes() for name in ("before", "after")])
        self.assertRegex(self.assert_fails("", "gradmill", "restore", "state.backup", *target), "in use|not empty")

    def test_sqlite_to_postgresql(self):
        self.check_migration(["--state-dir", self.cluster.directory / "state"], self.cluster.new_store(self.postgresql))

    def test_postgresql_to_sqlite(self):
        self.check_migration(self.cluster.new_store(self.postgresql), ["--state-dir", self.cluster.directory / "state"])

    def test_skip_corrupt_saves_the_rest(self):
        cluster = self.cluster
        state = cluster.directory / "state"
        old = cluster.add_coordinator("--state-dir", state)
        cluster.add_node(task_delay=None)
        cluster.client(*training(1), "--model", "m", "--id", "first")
        for path in state.glob("blobs/*/*-*"):
            path.write_bytes(b"damaged")
        cluster.client("file", "put", "data/train_1.txt", "intact")
        old.stop()
        backup = ["backup", "partial", "--state-dir", state]
        self.assert_fails("--skip-corrupt", "gradmill", *backup, code=1)
        self.assertEqual(cluster.client(*backup, "--skip-corrupt")["skipped"],
                         [{"kind": "job", "name": "first"}, {"kind": "model", "name": "m@1"}])

        target = cluster.new_store(self.postgresql)
        self.assertIn("skipped corrupt data of the model m@1", cluster.run("gradmill", "restore", "partial", *target).stdout)
        address = cluster.add_coordinator(*target).address
        cluster.client("file", "get", "intact", "copy")
        self.assert_fails("missing or corrupt", "gradmill", "model", "export", "m@1", "--output", "copy.safetensors",
                          "--coordinator", address, code=1)
        cluster.client("job", "delete", "first")
        cluster.client("model", "delete", "m", "--yes")
        self.assertEqual(cluster.client("backup", "complete", *target)["skipped"], [])

    def test_default_store_is_named_and_is_not_assumed_for_a_named_coordinator(self):
        address = self.cluster.add_coordinator().address
        for command in ("backup", "restore"):
            self.assert_fails("--state-dir", "gradmill", command, "file", "--coordinator", address)
            self.assert_fails("--state-dir", "gradmill", command, "file", GRADMILL_COORDINATOR=address)
        done = self.cluster.run("gradmill", "backup", "file")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(str(self.cluster.directory / "home/gradmill"), done.stderr)

    def test_bad_files_and_stores(self):
        directory = self.cluster.directory
        self.assert_fails("no gradmill store", "gradmill", "backup", "file", "--state-dir", "typo")
        self.assertFalse((directory / "typo").exists() or (directory / "file").exists())
        self.cluster.add_coordinator()
        self.cluster.client("backup", "file", at="")
        content = (directory / "file").read_bytes()
        self.assert_fails("already exists", "gradmill", "backup", "file")
        (directory / "truncated").write_bytes(content[:len(content) // 2])
        for name in ("truncated", "data/train_1.txt"):
            self.assert_fails(name, "gradmill", "restore", name, "--state-dir", "new")
        self.cluster.client("restore", "file", "--state-dir", "new")
