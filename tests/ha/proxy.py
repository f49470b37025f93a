"""A TCP proxy that simulates a network partition."""

import contextlib
import math
import select
import socket
import socketserver
import threading

from servers.process import HOST


class Proxy(socketserver.ThreadingTCPServer):
    """Forwards `port` to `target_port`. During a partition, connections stay open but deliver nothing."""

    daemon_threads = True

    def __init__(self, target_port):
        super().__init__((HOST, 0), None)
        self.port = self.server_address[1]
        self.bytes_forwarded = 0
        self._target = (HOST, target_port)
        self._connected = threading.Event()
        self._lock = threading.Lock()
        self.heal()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.heal()
        self.shutdown()
        self.server_close()

    def partition(self):
        self._connected.clear()

    def partition_after(self, byte_count):
        self._bytes_left = byte_count

    def is_partitioned(self):
        return not self._connected.is_set()

    def heal(self):
        """Delivers the delayed bytes, as TCP retransmission would."""
        with self._lock:
            self._bytes_left = math.inf
            self._connected.set()

    def finish_request(self, request, client_address):
        with contextlib.suppress(OSError), socket.create_connection(self._target) as upstream:
            peers = {request: upstream, upstream: request}
            for end in peers:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                for source in select.select(list(peers), [], [])[0]:
                    self._connected.wait()
                    if not (data := source.recv(1 << 16)):
                        return
                    peers[source].sendall(data)
                    with self._lock:
                        self.bytes_forwarded += len(data)
                        self._bytes_left -= len(data)
                        if self._bytes_left <= 0:
                            self.partition()
