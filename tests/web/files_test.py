"""The versioned file store through the REST API."""

import gzip
import http.client
import random

from cluster import Case, eventually, fruit

CHUNK = 4 << 20


class Files(Case):
    def listing(self, query):
        """Follows the cursors of one-entry pages, and returns each NAME@VERSION."""
        found, cursor = [], ""
        while cursor is not None:
            page = self.ok(f"GET {query}limit=1&cursor={cursor}")
            found += [f"{file['name']}@{file['version']}" for file in page["files"]]
            found += page["folders"]
            cursor = page["next_cursor"]
        return found

    def test_versions_listings_and_deletion(self):
        self.start(nodes=0)
        for name, content in [("d%2Fa.csv", b"one"), ("d%2Fa.csv?call_id=1", b"two"), ("d%2Fa.csv?call_id=1", b"two"),
                              ("d%2Fb.txt", b""), ("e.csv", b"e")]:
            self.ok(f"PUT files/{name}", content)
        self.assertEqual(self.ok("GET audit")["entries"][0]["subject"], "e.csv@1")
        self.crash_and_start()
        self.assertEqual([self.ok(f"GET files/d%2F{name}") for name in ("a.csv?version=1", "a.csv", "b.txt")],
                         [b"one", b"two", b""])
        self.assertEqual(self.listing("files?glob=*.csv&"), ["d/a.csv@2", "e.csv@1"])
        self.assertEqual(self.listing("files?prefix=d/&"), ["d/a.csv@2", "d/b.txt@1"])
        self.assertEqual(self.listing("files/d%2Fa.csv/versions?"), ["d/a.csv@2", "d/a.csv@1"])
        location = self.ok("GET files/e.csv/location")["location"]
        self.assertTrue((self.folder / "state/blobs").samefile(location))
        self.assertEqual([len(self.listing(f"files?server={server}&")) for server in (location, "other:1")], [3, 0])
        self.assertEqual(self.ok("DELETE files/d%2Fa.csv?version=2")["versions"], 1)
        self.assertEqual(self.ask("DELETE files/d%2Fa.csv?version=2").status, 404)
        self.assertEqual(self.ok("DELETE files/d%2Fa.csv"), {"files": 1, "versions": 1, "bytes": 3})
        self.refused(404, "no such stored file", "GET files/d%2Fa.csv?version=1")
        self.refused(404, "as %2F", "GET files/d/b.txt")
        self.refused(400, "'..'", "PUT files/..%2Fx", b"x")

    def test_unfetched_results_are_kept_and_limit_new_jobs(self):
        self.start("--keep-jobs", "1", "--max-unfetched", "2")
        self.train(epochs=1)
        job = {"model": "fruit@1", "data_id": self.upload()}
        for name, more in ("stored", {"output": "store:p.csv"}), ("first", {}), ("second", {}):
            self.finish(self.ok("POST jobs:predict", {**job, "job_id": name, **more})["job_id"])
        collected = self.client("gc", "--keep-jobs", "0")
        self.assertEqual((collected["jobs"], collected["unfetched_jobs"]), (["stored"], 2))
        self.refused(403, "gradmill job output", "POST jobs:predict", job)
        self.client("job", "output", "first")
        self.finish(self.ok("POST jobs:predict", {**job, "job_id": "third"})["job_id"])
        self.assertEqual(self.client("gc", "--discard-unfetched", "1h")["jobs"], [])
        self.assertEqual(self.client("gc", "--discard-unfetched", "0s")["jobs"], ["second", "third"])
        self.ok("POST jobs:predict", job)

    def test_folders_replace_their_files(self):
        self.start(nodes=0)
        for name in "a", "a.txt", "a%2F1", "a%2F2", "a%2Fb%2F3.csv", "a%2F%C3%A9", "a0", "c%2F4":
            self.ok(f"PUT files/{name}", b"x")
        self.assertEqual(self.listing("files?folders=true&"), ["a@1", "a.txt@1", "a/", "a0@1", "c/"])
        self.assertEqual(self.listing("files?folders=true&prefix=a/&"), ["a/1@1", "a/2@1", "a/b/", "a/é@1"])
        self.assertEqual(self.listing("files?folders=true&glob=*.csv&"), ["a/"])
        self.assertEqual(self.ok("GET files?folders=true")["folders"], ["a/", "c/"])

    def test_large_files_are_streamed_and_corruption_is_never_served(self):
        self.start(nodes=0)
        content = random.Random(1).randbytes(12 * CHUNK + 7)
        with self.memory_grows_below(35):
            self.ok("PUT files/large", content)
            self.assertTrue(self.ok("GET files/large") == content)
        self.assertEqual(self.ask("HEAD files/large").headers["Content-Length"], str(len(content)))
        [tail] = self.sql("SELECT object_key FROM blobs WHERE bytes = 7")
        (self.folder / "state/blobs" / tail).write_bytes(bytes(7))
        self.assertRaises(http.client.IncompleteRead, self.ask, "GET files/large")
        self.corrupt_blobs_of("file/large@1")
        self.refused(500, "corrupt", "GET files/large")

    def test_an_interrupted_upload_leaves_nothing(self):
        self.start(nodes=0)
        peer = self.connect(b"PUT /api/v1/files/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9999999\r\n\r\n" + bytes(CHUNK))
        eventually(lambda: self.sql("SELECT digest FROM blobs"))
        peer.close()
        eventually(lambda: self.ok("GET audit")["entries"])
        self.client("gc")
        self.assertEqual(self.listing("files?") + self.sql("SELECT digest FROM blobs"), [])

    def test_lineage_survives_a_restart_and_does_not_change_the_result(self):
        self.start(nodes=0)
        table = fruit()
        self.ok("PUT files/d%2Ffruit.csv", table)
        self.ok("PUT files/d%2Ffruit.csv", gzip.compress(table[:99]) + gzip.compress(table[99:]))
        for job, suffix in (("old", "@1"), ("new", "")):
            self.ok("POST jobs", {"job_id": job, "model": job, "data_id": "store:d/fruit.csv" + suffix, "preset": "fast"})
        self.kill(self.coordinator)
        self.start()
        old, new = self.finish("old"), self.finish("new")
        self.assertEqual(old["parameters_sha256"], new["parameters_sha256"])
        self.crash_and_start()
        for model, version in (("old", 1), ("new", 2)):
            self.assertEqual(self.client("model", "show", model)["inputs"], [{"name": "d/fruit.csv", "version": version}])
