"""Commands find the account's running `gradmill up`, and nothing else."""

import fcntl
import os
import shutil
import subprocess
import tempfile
import unittest

from account import Account
from harness import BIN, training
from servers import wait_until


class OwnCluster(unittest.TestCase):
    def setUp(self):
        self.user = self.enterContext(Account())

    def records(self):
        return sorted(self.user.directory.glob("config/gradmill/up/*/*"))

    def output_of(self, *arguments, **variables):
        return subprocess.check_output([*self.user.command, *map(str, arguments)], cwd=self.user.directory,
                                       env=self.user.environment | variables, stderr=subprocess.STDOUT, text=True, timeout=300)

    def assert_no_cluster(self):
        self.assertIn("no cluster found", self.user.gradmill("job", "list", code=2))

    def test_commands_use_the_oldest_running_cluster(self):
        shutil.copytree(self.user.directory / "data", self.user.directory / "fruit/train")
        train, predict = ["train", "fruit/train", "--preset", "fast", "--epochs", 2], ["predict", "fruit", "--row", "1,1"]
        first, second = self.user.up_without_tls(), self.user.up_without_tls("second")
        self.assertIn("not your default", second.log())
        place = f"on the cluster at {first.address} (gradmill up)"
        self.assertIn(place, self.output_of(*train))
        self.assertIn("fruit.safetensors on this machine", self.output_of(*predict))
        registered = ["predict", "fruit@1", *predict[2:]]
        self.assertIn(f"fruit@1 {place}", self.output_of(*registered))
        self.assertIn(f"on the cluster at {first.address}", self.output_of(*registered, GRADMILL_COORDINATOR=first.address))
        for options in (["--local"], ["--threads", 1]):
            self.assertIn("on this machine", self.output_of(*train, *options))
        self.user.gradmill(*train, "--local", GRADMILL_COORDINATOR=first.address)
        self.user.gradmill(*train, "--local", "--coordinator", first.address, code=2)
        self.assertEqual(len(self.user.query("job", "list")), 1)
        self.assertEqual(self.user.query("job", "list", GRADMILL_COORDINATOR=second.address), [])
        self.user.gradmill("job", "list", code=2, GRADMILL_COORDINATOR="")
        self.user.gradmill("backup", "backup.db")

        first.stop()
        self.assertEqual(self.user.query("job", "list"), [])
        second.stop()
        self.assertEqual(self.records(), [])
        self.assertIn("fruit.safetensors on this machine", self.output_of(*predict))

    def test_record_of_a_killed_cluster_is_ignored_and_removed(self):
        self.user.up_without_tls().kill()
        [stale] = self.records()
        stale.write_text(f"{self.user.add_coordinator().address} 0")  # As if its port had been reused.
        self.assert_no_cluster()
        self.user.gradmill(*training(1))
        self.user.up_without_tls("second")
        self.assertFalse(stale.exists())

    @unittest.skipUnless(os.geteuid() == 0, "needs a second account")
    def test_other_accounts_can_forge_neither_the_record_nor_the_server(self):
        self.user.up_without_tls().kill()
        [record] = self.records()
        fcntl.flock(self.enterContext(record.open()), fcntl.LOCK_EX)
        port = self.user.reserve_port()
        record.write_text(f"127.0.0.1:{port} 0")
        state = self.enterContext(tempfile.TemporaryDirectory())
        os.chown(state, 65534, -1)
        as_nobody = ["setpriv", "--reuid=65534", "--inh-caps=+dac_override", "--ambient-caps=+dac_override"]
        command = [*as_nobody, BIN / "coordinator", port, "random", "--state-dir", state, "--insecure"]
        foreign = self.user.add_server("foreign", 0, command, lambda server: "listening on" in server.log())
        self.addCleanup(foreign.stop)
        foreign.start()
        self.assertIn("no longer belongs", self.user.gradmill(*training(1), code=4))
        record.chmod(0o644)
        self.assert_no_cluster()
        record.chmod(0o600)
        os.chown(record, 65534, -1)
        self.assert_no_cluster()

    def test_login_of_a_stopped_cluster_is_not_in_the_way(self):
        port = self.user.reserve_port()
        self.user.up(ports=("--port", port, "--http", 0)).stop()
        self.user.gradmill(*training(1))
        self.user.up_without_tls(port=port)
        wait_until(self.user.live_nodes, "the local node")
