"""Leader election. Each fault strikes during a job whose client stays attached."""

import contextlib
import functools
import signal

from harness import Case, Deployment, finished_rounds, is_ready, refers_to, training
from servers import wait_until
from servers.process import http_request

ROUNDS = 40


@functools.cache
def expected_hash():
    with Deployment() as local:
        digest = local.expected_hash(ROUNDS)
        assert digest != local.expected_hash(ROUNDS - 1), "the hash must depend on the last round"
        return digest


class Failover(Case):
    @contextlib.contextmanager
    def running_job(self):
        self.cluster.add_node()
        leader = self.cluster.leader()
        result = self.cluster.attach(*training(ROUNDS), "--model", "m")
        self.assertLess(wait_until(lambda: finished_rounds(leader), "the first round"), ROUNDS)
        yield
        job = result()
        self.assertEqual(job["parameters_sha256"], expected_hash())
        self.assertEqual([report["round"] for report in job["rounds"]], list(range(1, ROUNDS + 1)))
        self.assertEqual(job["registered"], "m@1")

    def test_standby_refers_callers_to_the_leader(self):
        leader, standby = self.cluster.add_coordinators(self.postgresql, 2)
        wait_until(lambda: refers_to(standby, leader), "a referral")
        self.assertEqual(http_request(standby.http_port, "/livez")[0], 200)
        status, body = http_request(standby.http_port, "/api/v1/jobs", "POST", b"{}")
        self.assertEqual(status, 503)
        self.assertIn(f"http://127.0.0.1:{leader.http_port}", body.decode())
        dead = f"127.0.0.1:{self.cluster.reserve_port()}"
        for addresses in (standby.address, f"{dead},{standby.address}", f"{standby.address},{leader.address}"):
            self.assertEqual(self.cluster.client("job", "list", at=addresses), [])
        standby.stop()
        self.assertEqual(standby.process.returncode, 0)
        self.assertTrue(is_ready(leader))

    def test_client_names_a_leader_that_it_cannot_reach(self):
        store = self.cluster.new_store(self.postgresql)
        dead = f"127.0.0.1:{self.cluster.reserve_port()}"
        self.cluster.add_coordinator(*store, "--advertise", dead)
        standby = self.cluster.add_coordinator(*store)
        wait_until(lambda: dead in standby.log(), "a referral")
        self.assert_fails(f"the leader is {dead}", "gradmill", "job", "list", "--coordinator", standby.address,
                          "--reconnect-timeout", "200ms", code=4)

    def test_killed_leader(self):
        leader, standby = self.cluster.add_coordinators(self.postgresql, 2)
        with self.running_job():
            acknowledged = finished_rounds(leader)
            leader.kill()
            self.assertGreaterEqual(finished_rounds(self.cluster.leader()), acknowledged)
        leader.start()
        wait_until(lambda: refers_to(leader, standby), "a referral")

    def test_a_failed_job_resumes_on_the_next_leader(self):
        store = self.cluster.new_store(self.postgresql)
        leader = self.cluster.add_coordinator(*store, "--capacity-timeout", "2s")
        self.cluster.leader()
        standby = self.cluster.add_coordinator(*store)
        self.cluster.add_node()
        result = self.cluster.attach(*training(ROUNDS))
        acknowledged = wait_until(lambda: finished_rounds(leader), "the first round")
        self.cluster.nodes[0].kill()
        self.assertRaisesRegex(AssertionError, "job resume", result)
        leader.stop()
        self.cluster.client("job", "resume", "latest")
        self.assertGreaterEqual(finished_rounds(standby), acknowledged)
        self.cluster.nodes[0].start()
        self.assertEqual(self.cluster.client("job", "follow", "latest")["parameters_sha256"], expected_hash())

    def test_frozen_leader_returns_as_a_standby_on_the_same_ports(self):
        leader, standby = self.cluster.add_coordinators(self.postgresql, 2, any_port=True)
        with self.running_job():
            leader.process.send_signal(signal.SIGSTOP)
        leader.process.send_signal(signal.SIGCONT)
        self.assertFalse(is_ready(leader))
        wait_until(lambda: refers_to(leader, standby), "a referral")
        standby.stop()
        job = self.cluster.client("job", "follow", "latest", at=leader.address)
        self.assertEqual(job["parameters_sha256"], expected_hash())
        leader.stop()
        self.assertEqual(leader.process.returncode, 0)

    def test_leader_partitioned_from_the_database(self):
        leader, standby = self.cluster.add_coordinators(self.postgresql, 2)
        with self.running_job():
            leader.link.partition()
            self.cluster.leader(other_than=leader)
            self.assertEqual(http_request(leader.http_port, "/api/v1/jobs")[0], 503)
        leader.link.heal()
        wait_until(lambda: refers_to(leader, standby), "a referral")

    def test_database_restart_only_pauses_work(self):
        [leader] = self.cluster.add_coordinators(self.postgresql, 1)
        with self.running_job():
            self.postgresql.server.kill()
            try:
                wait_until(lambda: http_request(leader.http_port, "/api/v1/jobs")[0] == 503, "the lease to expire")
            finally:
                self.postgresql.server.start()
        self.assertNotIn("leader_deposed", leader.log())

    def test_sigterm_releases_the_lease(self):
        leader = self.cluster.add_coordinator("--database", self.postgresql.url, "--blobs", "blobs")
        with self.running_job():
            leader.stop()
            self.assertEqual(leader.process.returncode, 0)
            self.assertEqual(self.postgresql.sql("SELECT lease_expires_ms FROM gradmill"), "0")
            leader.start()
