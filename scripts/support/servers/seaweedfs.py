"""A private S3 service: a SeaweedFS master, volume servers, and a filer with the S3 gateway."""

import collections
import contextlib
import json
import os
import secrets
import shutil

from .process import HOST, ROOT, LaunchError, ServerGroup, http_request, wait_until

MASTER_CONFIG = '''
[master.maintenance]
sleep_minutes = 1
scripts = """
  lock
  volume.fix.replication -apply
  s3.clean.uploads -timeAgo=24h
  unlock
"""

[master.volume_growth]
copy_1 = 1
'''

FILER_CONFIG = '''
[postgres2]
enabled = true
hostname = "{host}"
port = {database.port}
username = "{database.user}"
password = "{database.password}"
database = "seaweedfs"
sslmode = "disable"
connection_max_idle = 10
connection_max_open = 20
createTable = """
  CREATE TABLE IF NOT EXISTS "%s" (
    dirhash BIGINT, name VARCHAR(65535), directory VARCHAR(65535), meta BYTEA, PRIMARY KEY (dirhash, name))
"""
enableUpsert = true
upsertQuery = """
  INSERT INTO "%[1]s" (dirhash, name, directory, meta) VALUES ($1, $2, $3, $4)
  ON CONFLICT (dirhash, name) DO UPDATE SET directory = EXCLUDED.directory, meta = EXCLUDED.meta
"""
'''


def find_weed():
    weed = shutil.which("weed") or shutil.which(ROOT / "build/seaweedfs/bin/weed")
    if not weed:
        raise LaunchError("SeaweedFS is not installed; run scripts/support/fetch-seaweedfs")
    return os.path.abspath(weed)


class SeaweedFS(ServerGroup):
    """`url` names an empty bucket and `environment` has the AWS_* variables for it.

    The processes are `master`, `volume_servers` and `gateway`.
    """

    bucket = "gradmill"
    url = f"s3://{bucket}"

    def __init__(self, replicated=False, database=None, gateway_host=HOST):
        """`replicated` keeps four copies on five volume servers instead of one copy on one.

        The filer's index is not replicated with the volumes. It is kept in `database`, a running
        PostgreSQL, or else in a directory. The S3 gateway listens on `gateway_host`.
        """
        super().__init__()
        self.copies, self._volume_server_count = (4, 5) if replicated else (1, 1)
        self._database, self._gateway_host = database, gateway_host

    def _launch(self):
        self._weed = find_weed()
        self.master = self._add_master()
        self.volume_servers = [self._add_volume_server(n + 1) for n in range(self._volume_server_count)]
        self.gateway = self._add_gateway()
        self.master.start()
        for server in (*self.volume_servers, self.gateway):
            server.start(wait=False)
        for server in (*self.volume_servers, self.gateway):
            server.wait_until_ready()
        self._create_bucket()

    def _reserve_port_pair(self):
        """Returns an HTTP port. SeaweedFS also listens 10,000 above it, for gRPC."""
        while True:
            port = self.reserve_port()
            with contextlib.suppress(OSError, OverflowError):
                self.reserve_port(port + 10000)
                return port

    def _command(self, role, port):
        return [self._weed, "-logtostderr", role, f"-ip={HOST}", f"-port={port}"]

    def _add_master(self):
        port = self._reserve_port_pair()
        master = self.add_server(
            "seaweedfs-master", port,
            [*self._command("master", port), "-mdir=.", "-peers=none", "-telemetry=false",
             f"-defaultReplication=00{self.copies - 1}", "-volumeSizeLimitMB=256"],
            lambda _: b'"IsLeader":true' in http_request(port, "/cluster/status")[1])
        (master.directory / "master.toml").write_text(MASTER_CONFIG)
        return master

    def _add_volume_server(self, number):
        port = self._reserve_port_pair()
        return self.add_server(
            f"seaweedfs-volume-{number}", port,
            [*self._command("volume", port), f"-master={self.master.address}", "-dir=.",
             "-max=200", "-minFreeSpace=100MiB", "-preStopSeconds=0"],
            lambda server: http_request(port, "/status")[0] == 200 and server.address in self._topology())

    def _add_gateway(self):
        port, self.filer_port = self._reserve_port_pair(), self._reserve_port_pair()
        key, secret = secrets.token_hex(8), secrets.token_hex(16)
        self.environment = {"AWS_ENDPOINT_URL": f"http://{self._gateway_host}:{port}", "AWS_REGION": "us-east-1",
                            "AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret,
                            "AWS_ENDPOINT_URL_S3": "", "AWS_SESSION_TOKEN": ""}  # Override the user's own.
        gateway = self.add_server(
            "seaweedfs-s3", port,
            [*self._command("filer", self.filer_port), f"-master={self.master.address}",
             "-localSocket=filer.sock", "-s3", f"-s3.ip.bind={self._gateway_host}", f"-s3.port={port}",
             "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-s3.config=s3.json"],
            lambda _: http_request(port, "/status", host=self._gateway_host)[0] == 200,
            env={name: value for name, value in os.environ.items() if not name.startswith("AWS_")})
        identity = {"name": "gradmill", "actions": ["Read", "Write", "List"],
                    "credentials": [{"accessKey": key, "secretKey": secret}]}
        (gateway.directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
        if self._database:
            self._database.create_database("seaweedfs")
            (gateway.directory / "filer.toml").write_text(FILER_CONFIG.format(host=HOST, database=self._database))
        return gateway

    def _create_bucket(self):
        """Writing a file through the filer creates the bucket and allocates its first volume."""
        path = f"/buckets/{self.bucket}/probe"
        for _ in range(2):  # Once it has a volume, a new master delays further writes until it is 15 s old.
            wait_until(lambda: http_request(self.filer_port, path, "PUT", b"probe")[0] == 201, "a writable bucket")
        http_request(self.filer_port, path, "DELETE")

    def _topology(self):
        """The master's view: a list of volumes for the address of each live volume server."""
        status, body = http_request(self.master.port, "/vol/status")
        centres = json.loads(body)["Volumes"]["DataCenters"] if status == 200 else {}
        return {address: volumes or [] for racks in centres.values() for rack in racks.values()
                for address, volumes in rack.items()}

    def locator_options(self):
        """Returns the coordinator options that let `gradmill file where` name the volume servers."""
        return ["--seaweedfs-filer", f"http://{HOST}:{self.filer_port}", "--seaweedfs-master", f"http://{self.master.address}"]

    def replicas(self):
        """Maps each volume of the bucket to the running servers that hold a copy."""
        topology = self._topology()
        holders = collections.defaultdict(list)
        for server in self.volume_servers:
            for volume in topology.get(server.address, []):
                if volume["Collection"] == self.bucket and server.is_running():
                    holders[volume["Id"]].append(server)
        return dict(holders)
