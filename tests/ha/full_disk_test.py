"""A cluster whose only volume fills up, and the alert rules that report it."""

import contextlib
import os
import re
import shutil
import subprocess
import time
import unittest
from pathlib import Path

from account import Account
from harness import training
from https_client import HttpsClient
from servers.process import ROOT, run, wait_until

RULES = ROOT / "deploy/helm/gradmill/files/alerts.yml"
MIB = 1 << 20


class FullDisk(unittest.TestCase):
    def test_alert_rules(self):
        promtool = ROOT / "build/prometheus/promtool"
        if not promtool.exists():
            self.skipTest("conda-forge's Prometheus has no promtool")
        run([promtool, "check", "rules", RULES])
        run([promtool, "test", "rules", Path(__file__).with_name("alerts_test.yml")])

    def mount_disk(self, user):
        """Gives the user's commands a small volume for state and temporary files. Returns its path for this process."""
        disk = user.directory / "home"
        disk.mkdir()
        holder = user.enter_context(subprocess.Popen(
            ["unshare", "--map-root-user", "--mount", "sh", "-ec", 'mount -t tmpfs -o size=128m none "$0"; echo; exec cat', disk],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not holder.stdout.readline():
            self.skipTest("mounting is not permitted")
        user.command[:0] = ["nsenter", "--user", "--mount", "--preserve-credentials", f"--target={holder.pid}",
                            "env", f"--chdir={user.directory}", f"TMPDIR={disk}"]
        return Path(f"/proc/{holder.pid}/root{disk}")

    def check_metrics(self, api):
        text = api.request("GET", "/metrics").decode()
        samples = {name: float(value) for name, value in re.findall(r"^gradmill_(\S+) (\S+)$", text, re.MULTILINE)}
        absent = set(re.findall(r"gradmill_(\w+)", RULES.read_text())) - {name.split("{")[0] for name in samples}
        self.assertEqual(absent, {"autoscaler_desired_nodes"})  # tests/deploy/slurm_test.py reads this one.
        self.assertLess(samples['disk_available_bytes{volume="blobs"}'], samples['disk_reserve_bytes{volume="blobs"}'])
        self.assertGreater(samples["store_write_failures_total"], 0)
        self.assertEqual(samples['nodes{state="alive"}'], 1)
        for kind in ("api_token", "coordinator", "login", "node"):
            expiry = samples[f'credential_expiry_timestamp_seconds{{kind="{kind}"}}']
            self.assertAlmostEqual((expiry - time.time()) / 86400, 90, delta=1)

    def test_serves_and_can_be_freed_after_a_restart(self):
        user = self.enterContext(Account())
        disk = self.mount_disk(user)
        up = user.up(ports=("--port", user.reserve_port(), "--http", user.reserve_port()))
        self.addCleanup(lambda: print(up.log()))
        api = HttpsClient(user, up)
        (user.directory / "old").write_bytes(os.urandom(40 * MIB))
        user.gradmill("file", "put", "old", "old")
        for rounds in (1, 2):
            user.gradmill(*training(rounds), "--model", "m")
        user.gradmill("model", "promote", "m@1", "--force")
        user.gradmill("fault", "set", "all", "--delay-ms", 60_000)  # Until the restart.
        for job, rounds in (("kept", 30), ("cancelled", 1)):  # The second computes to its end on the full disk.
            user.gradmill("job", "submit", "train", "--data", *training(rounds)[1:], "--id", job, "--model", "m", "--no-wait")

        up.stop()
        with contextlib.suppress(OSError), (disk / "other").open("wb") as other:
            other.write(bytes(shutil.disk_usage(disk).total))
        self.assertEqual(shutil.disk_usage(disk).free, 0)
        up.start()
        wait_until(lambda: "out of disk space" in user.gradmill("job", "show", "kept"), "the notice")
        for refused in (training(3), ["file", "put", "data/train_1.txt", "new"]):
            self.assertIn("out of disk space", user.gradmill(*refused, code=1))
        self.assertEqual(api.request("GET", "/readyz"), b"ok\n")
        self.assertTrue(api.post("/api/v1/predictions", {"model": "m@1", "rows": [[0.1, 0.2]]})["predictions"])
        self.check_metrics(api)
        self.assertIn("MiB in reserve", user.gradmill("backup", "home/backup", code=1))

        for command in ("model delete m@2", "job cancel cancelled", "gc --keep-jobs 1 --discard-unfetched 0s", "file rm old"):
            user.gradmill(*command.split())
        job = user.query("job", "follow", "kept")
        expected = user.query(*training(30), "--local")["parameters_sha256"]
        self.assertEqual((job["parameters_sha256"], job["registered"]), (expected, "m@3"))
