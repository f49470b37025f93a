"""A client of the HTTP API of `gradmill up --host`."""

import base64
import contextlib
import http.client
import json
import re
import ssl


class HttpError(Exception):
    """A response whose status is not a success."""

    def __init__(self, request, status, body):
        super().__init__(f"{request}: {status} {body[:500]}")
        self.status = status


class HttpsClient:
    """Creates an API token with the password that `up` has printed. Thread-safe: each request has its own connection."""

    def __init__(self, account, up):
        self._address, password = re.search(r"Web UI: https://(\S+)\n  user admin, password (\w+)", up.log()).groups()
        self._context = ssl.create_default_context(cafile=next(account.directory.rglob("cluster-ca.crt")))
        self._authorization = "Basic " + base64.b64encode(f"admin:{password}".encode()).decode()
        self._authorization = "Bearer " + self.post("/api/v1/tokens", {"name": "test"})["secret"]

    @contextlib.contextmanager
    def open(self, method, path, body=None, content_type="application/octet-stream"):
        """Yields the unread response, or raises HttpError."""
        with contextlib.closing(http.client.HTTPSConnection(self._address, timeout=300, context=self._context)) as link:
            link.request(method, path, body, {"Authorization": self._authorization, "Content-Type": content_type})
            with link.getresponse() as response:
                if response.status >= 300:
                    raise HttpError(f"{method} {path}", response.status, response.read())
                yield response

    def request(self, *arguments):
        """Takes the arguments of open(), and returns the response's body."""
        with self.open(*arguments) as response:
            return response.read()

    def post(self, path, document):
        return json.loads(self.request("POST", path, json.dumps(document), "application/json"))
