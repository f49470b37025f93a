"""Invalid store options and coordinator lists."""

from harness import Case


class BadInput(Case):
    def assert_refused(self, message, *options):
        error = self.assert_fails(message, "coordinator", 0, "random", *options)
        self.assertEqual(error.count("\n"), 1, error)
        self.assertNotIn("hunter2", error)

    def test_options(self):
        self.assert_refused("--database requires --blobs", "--database", self.postgresql.url)
        self.assert_refused("postgresql://", "--database", "mysql://ada:hunter2@db/x", "--blobs", "blobs")

    def test_unusable_database(self):
        url = self.postgresql.url
        for message, bad_url in (
                ("password authentication failed", url.replace(self.postgresql.password, "hunter2")),
                ("does not exist", url + "_typo"),
                ("refused", url.replace(f":{self.postgresql.port}/", f":{self.cluster.reserve_port()}/")),
                ("--database", "postgresql://ada:hunter2%zz@127.0.0.1/x")):
            with self.subTest(message):
                self.assert_refused(message, "--database", bad_url, "--blobs", "blobs")
                error = self.assert_fails(message, "gradmill", "backup", "file", "--database", bad_url, "--blobs", "blobs")
                self.assertNotIn("hunter2", error)

    def test_standby_with_another_blob_store(self):
        store = self.cluster.new_store(self.postgresql)
        self.cluster.add_coordinator(*store)
        self.assert_refused("does not belong", *store[:-1], "elsewhere")

    def test_newer_schema(self):
        store = ["--database", self.postgresql.url, "--blobs", self.cluster.directory / "blobs"]
        self.cluster.add_coordinator(*store).stop()
        self.postgresql.sql("UPDATE gradmill SET schema_version = 999")
        self.assert_refused("schema version 999", *store)

    def test_coordinator_lists(self):
        first, second = (f"127.0.0.1:{self.cluster.reserve_port()}" for _ in range(2))
        command = ("gradmill", "job", "list")
        self.assert_fails("'b' is not HOST:PORT", *command, "--coordinator", f"{first},b")
        self.assert_fails("GRADMILL_COORDINATOR", *command, GRADMILL_COORDINATOR=f"{first},")
        self.assertIn(second, self.assert_fails(first, *command, "--coordinator", f"{first},{second}", code=4))
