"""Measures the anonymous memory of servers, which excludes mapped files and the page cache."""

import concurrent.futures
import pathlib
import re


def anonymous_mb(server):
    """Returns 0 once the process has ended."""
    try:
        found = re.search(r"RssAnon:\s+(\d+) kB", pathlib.Path(f"/proc/{server.process.pid}/status").read_text())
    except (FileNotFoundError, ProcessLookupError):
        return 0
    return int(found[1]) * 1024 / 1e6 if found else 0


def peak_anonymous_mb(servers, work):
    """Calls `work`, and returns each server's largest sample in megabytes."""
    peaks = {server: anonymous_mb(server) for server in servers}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(work)
        while concurrent.futures.wait([running], timeout=0.01).not_done:
            peaks = {server: max(peak, anonymous_mb(server)) for server, peak in peaks.items()}
        running.result()
    return peaks
