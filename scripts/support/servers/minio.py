"""A private MinIO server: a second implementation of S3, which also checks regions and issues temporary credentials."""

import os
import secrets
import shutil

from .process import HOST, ROOT, LaunchError, ServerGroup, http_request


class MinIO(ServerGroup):
    """`url` names an empty bucket and `environment` has the AWS_* variables for it. The process is `gateway`."""

    bucket = "gradmill"
    url = f"s3://{bucket}"
    region = "eu-west-1"

    def _launch(self):
        program = shutil.which(ROOT / "build/conda-tests/bin/minio")
        if not program:
            raise LaunchError("MinIO is not installed; run scripts/support/install-test-tools")
        port, key, secret = self.reserve_port(), secrets.token_hex(8), secrets.token_hex(16)
        self.environment = {"AWS_ENDPOINT_URL": f"http://{HOST}:{port}", "AWS_REGION": self.region,
                            "AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret,
                            "AWS_ENDPOINT_URL_S3": "", "AWS_SESSION_TOKEN": ""}  # Override the user's own.
        self.gateway = self.add_server(
            "minio", port, [os.path.abspath(program), "server", "--quiet", "--address", f"{HOST}:{port}", "."],
            lambda _: http_request(port, "/minio/health/cluster")[0] == 200,
            env={"PATH": os.environ["PATH"], "HOME": str(self.directory), "MINIO_ROOT_USER": key,
                 "MINIO_ROOT_PASSWORD": secret, "MINIO_SITE_REGION": self.region, "MINIO_BROWSER": "off",
                 "MINIO_UPDATE": "off"})
        (self.gateway.directory / self.bucket).mkdir()
        self.gateway.start()
