"""The `gradmill file` commands and `store:` paths, end to end."""

import contextlib
import os
import random
import signal
import subprocess

from harness import Case, training
from proxy import Proxy
from servers import wait_until

MIB = 1 << 20


def versions(result):
    return [f"{file['name']}@{file['version']}" for file in result]


class FileCase(Case):
    def setUp(self):
        super().setUp()
        self.root = self.cluster.directory
        (self.root / "tmp").mkdir()

    def tearDown(self):
        super().tearDown()
        self.assertEqual([*self.root.glob("tmp/gradmill-*"), *self.root.rglob("*.part")], [])

    def start_coordinator(self):
        self.cluster.add_coordinator("--blobs", self.root / "blobs")
        self.cluster.environment.update(GRADMILL_COORDINATOR=self.cluster.addresses, TMPDIR=str(self.root / "tmp"))

    def write(self, name, content):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_bytes(content)
        return name

    def tree(self, name):
        return {str(path.relative_to(self.root / name)): path.read_bytes()
                for path in (self.root / name).rglob("*") if path.is_file()}

    def file(self, *arguments):
        return versions(self.cluster.client("file", *arguments)["files"])

    def content(self, name):
        self.file("get", name, "copy")
        return (self.root / "copy").read_bytes()

    def spawn(self, *arguments, stderr=subprocess.DEVNULL):
        process = self.enterContext(subprocess.Popen(
            [self.cluster.programs / "gradmill", *arguments], cwd=self.root, env=self.cluster.environment,
            stdout=subprocess.PIPE, stderr=stderr, text=True))
        self.addCleanup(process.kill)
        return process


class Commands(FileCase):
    def setUp(self):
        super().setUp()
        self.start_coordinator()

    def test_versions(self):
        for number, content in enumerate((b"one", b"", b"three"), 1):
            self.assertEqual(self.file("put", self.write("a.csv", content), "d/"), [f"d/a.csv@{number}"])
        self.assertEqual(self.file("versions", "d/a.csv"), ["d/a.csv@3", "d/a.csv@2", "d/a.csv@1"])
        self.assertEqual((self.content("d/a.csv"), self.content("store:d/a.csv@1")), (b"three", b"one"))
        self.file("get", "d/a.csv", "last", "--last", 2)
        self.file("get", "d/a.csv@1", "last")
        self.assertEqual(self.tree("last"), {"a@3.csv": b"three", "a@2.csv": b"", "a.csv": b"one"})
        self.assertRegex(self.cluster.run("gradmill", "file", "ls").stdout, r"\nd/a.csv +3 +5 B .*\n1 file, 5 B\n$")
        wait_until(lambda: "\nstore:d/a.csv\n" in self.cluster.run("gradmill", "--complete=store:d", "train").stdout,
                   "shell completion, which gives up quickly on a busy machine", seconds=30)

        location = self.cluster.client("file", "where", "d/a.csv")["location"]
        self.assertIn(str(self.root / "blobs"), location)
        self.assertEqual(self.file("ls", "--server", location), ["d/a.csv@3"])

        self.assertEqual(self.cluster.client("file", "rm", "d/a.csv"), {"files": 1, "versions": 3, "bytes": 8})
        self.assertEqual(self.file("ls"), [])
        self.assertEqual(self.file("put", "a.csv", "d/a.csv"), ["d/a.csv@4"])

    def test_directory_with_more_files_than_one_call_holds(self):
        files = {f"many/{n}.txt": b"%d" % n for n in range(1001)}
        files |= {"large": random.Random(1).randbytes(5 * MIB), "zeros": bytes(8 * MIB), "grün [1]": b"x"}
        for name, content in files.items():
            self.write(f"in/{name}", content)
        self.file("--recursive", "put", "in/", "set")
        self.file("put", "in/many/1.txt", "settings")
        listing = self.cluster.client("file", "ls", "set")
        self.assertEqual((listing["count"], listing["bytes"]), (len(files), sum(map(len, files.values()))))
        self.file("get", "--recursive", "set", "out")
        self.assertTrue(self.tree("out") == files)
        self.file("get", "set/m*/99[89].txt", "some")
        self.assertEqual(self.tree("some"), {"many/998.txt": b"998", "many/999.txt": b"999"})
        self.assertEqual(self.content("set/grün [1]"), b"x")
        self.assertEqual(self.file("ls", "set/grün [1]"), ["set/grün [1]@1"])
        self.assertEqual(self.file("ls", "*/1000.*"), ["set/many/1000.txt@1"])
        self.assertEqual(self.cluster.client("file", "rm", "--recursive", "set")["files"], len(files))
        self.assertEqual(self.file("ls"), ["settings@1"])

    def test_bad_input(self):
        self.file("put", self.write("a", b"1"), "d/a")
        os.mkfifo(self.root / "pipe")
        for command, code, message in (
                ("file put a d/../b", 2, ".."), ("file put a b@2", 2, "omit @2"), ("file put data d", 2, "--recursive"),
                ("file put none b", 2, "none: cannot be read"), ("file put pipe b", 2, "not a regular file"),
                ("file get d/a pipe", 2, "not a regular file"), ("file get d out", 2, "--recursive"),
                ("file get d/a@2 out", 6, "d/a"), ("file get *.csv out", 6, "*.csv"), ("file rm d", 2, "--recursive"),
                ("file rm --recursive d@1", 2, "all versions"), ("file rm d/a@99", 6, "d/a@99"),
                ("file rm none", 6, "none"), ("file versions none", 6, "none"),
                ("file rm d/*", 2, "is a pattern"), ("file get d/a -", 2, "local file"),
                ("file get d/a store:b", 2, "local file"), ("backup store:b", 2, "local file"),
                ("file where none", 6, "none"), ("train store:none", 6, "store:none"),
                ("train data --output store:../m", 2, ".."), ("model import store:d/a --model m", 2, " store:d/a@1")):
            with self.subTest(command):
                self.assert_fails(message, "gradmill", *command.split(), code=code)
        for command in ("train store:d/a", "train data --output store:m"):
            self.assert_fails("--coordinator", "gradmill", *command.split(), GRADMILL_COORDINATOR="")
        self.assertEqual(self.file("ls"), ["d/a@1"])

    def test_corrupt_data_is_reported_and_replaces_nothing(self):
        self.file("put", self.write("a", b"the original"), "a")
        [blob] = (name for name, content in self.tree("blobs").items() if content == b"the original")
        self.write(f"blobs/{blob}", b"the 0riginal")
        self.assert_fails("corrupt", "gradmill", "file", "get", "a", "a", code=1)
        self.file("put", "a", "a")
        self.assertEqual(self.content("a@1"), b"the original")

    def test_progress_bar_appears_only_on_a_terminal(self):
        self.assertEqual(self.cluster.run("gradmill", "file", "put", self.write("a", b"123"), "a").stderr, "")
        reader, terminal = os.openpty()
        self.addCleanup(os.close, reader)
        process = self.spawn("file", "get", "a", "b", stderr=terminal)
        os.close(terminal)
        self.assertEqual(process.communicate(timeout=120)[0], "a@1: 3 B saved to b\n")
        shown = b""
        with contextlib.suppress(OSError):  # A terminal reports its end as EIO.
            while True:
                shown += os.read(reader, 4096)
        self.assertRegex(shown, rb"downloading \[#+\] 100% of 3 B")

    def test_commands_read_and_write_stored_files(self):
        self.cluster.add_node(task_delay=None)
        client, options = self.cluster.client, training(1)[2:]
        stored = self.file("put", "--recursive", "data", "sets/toy")
        job = client("train", "store:sets/toy", *options, "--output", "store:m.safetensors", "--timing", "store:t.csv")
        self.assertEqual((job["registered"], job["model"]), ("toy@1", "store:m.safetensors@1"))
        self.assertEqual(job["parameters_sha256"], self.cluster.expected_hash(1))
        self.assertEqual(versions(client("model", "show", "toy@1")["inputs"]), stored)
        shown = client("model", "show", "store:m.safetensors")
        self.assertEqual((shown["model"], shown["parameters_sha256"]), (job["model"], job["parameters_sha256"]))

        for name in ("train_1", "validate_1"):
            self.file("put", f"data/{name}.txt", "rows.txt")
        job = client("train", "store:rows.txt@1", *options, "--validation", "store:rows.txt")
        self.assertEqual(job["model"], "rows.safetensors")
        self.assertRegex(self.cluster.run("gradmill", "model", "show", "rows@1").stdout,
                         r"input: +store:rows.txt@1\ninput: +store:rows.txt@2\n")
        self.assertEqual(client("describe", "store:rows.txt"), client("describe", "data/validate_1.txt"))

        for name, command in (("job.safetensors", "job output latest"), ("m.onnx", "model export store:m.safetensors"),
                              ("p.csv", "predict store:m.safetensors store:rows.txt"),
                              ("job.csv", "job submit predict --model toy@1 --data store:rows.txt")):
            for output in (name, f"store:{name}"):
                client(*command.split(), "--output", output)
            self.assertTrue(self.content(name) == (self.root / name).read_bytes(), name)
        self.assertIn(b"round", self.content("t.csv"))
        self.assertEqual(client("model", "import", "store:m.safetensors", "--model", "copy")["version"], 1)


class Interruptions(FileCase):
    DATA = random.Random(1).randbytes(28 * MIB)

    def stalled(self, *arguments):
        """Starts a transfer of DATA whose network stalls after some chunks. Returns the client and the proxy."""
        leader, *standbys = self.cluster.coordinators
        proxy = self.enterContext(Proxy(leader.port))
        proxy.partition_after(21 * MIB)
        addresses = ",".join([f"127.0.0.1:{proxy.port}", *(server.address for server in standbys)])
        process = self.spawn("file", *arguments, "--coordinator", addresses)
        wait_until(lambda: proxy.is_partitioned() or process.poll() is not None, "a part of the transfer")
        self.assertIsNone(process.poll())
        return process, proxy

    def interrupt(self, number, code, *arguments):
        process, proxy = self.stalled(*arguments)
        process.send_signal(number)
        self.assertEqual((process.communicate(timeout=120)[0], process.returncode), ("", code))
        proxy.heal()

    def test_interrupted_transfers_leave_nothing(self):
        self.start_coordinator()
        self.write("big", self.DATA)
        self.interrupt(signal.SIGINT, 130, "put", "big", "big")
        self.interrupt(signal.SIGKILL, -signal.SIGKILL, "put", "big", "big")
        self.assertEqual(self.file("ls"), [])
        self.assertEqual(self.file("put", "big", "big"), ["big@1"])
        self.interrupt(signal.SIGINT, 130, "get", "big", self.write("out/big", b"old"))
        self.assertTrue(self.tree("out") == {"big": b"old"})

    def test_put_continues_on_the_next_leader_and_resends_collected_chunks(self):
        store = ("--database", self.postgresql.url, "--blobs", self.root / "blobs")
        self.cluster.add_coordinator(*store)
        leader = self.cluster.leader()
        self.cluster.add_coordinator(*store)
        process, proxy = self.stalled("put", self.write("big", self.DATA), "big")
        leader.kill()
        self.assertNotEqual(self.postgresql.sql("SELECT count(*) FROM blobs"), "0")
        self.postgresql.sql("DELETE FROM blobs")  # As garbage collection does after its grace period.
        proxy.heal()
        self.assertEqual(process.communicate(timeout=300)[0], "big@1: 29.4 MB stored\n")
        self.assertEqual(self.file("versions", "big"), ["big@1"])
        self.assertTrue(self.content("big") == self.DATA)
