"""A pseudo-terminal with an interactive shell, which a test uses as a person would."""

import codecs
import contextlib
import os
import pty
import re
import subprocess
import termios
import threading

import psutil

PASSWORD = "correct horse battery"
# Markers that no program prints. The first prompt has the exit code of the last command.
PROMPT = r"«(?P<status>\d+)» "
CONTINUATION = r"«more» "
PASSWORD_PROMPT = r"(?P<password>[Pp]assword[^\n]*: ?)$"
TIMEOUT_SECONDS = 900


def displayed(output):
    """Returns what remains on the screen: no escape sequences, and the last text that was written over each line."""
    text = re.sub(r"\x1b\[[\d;?]*[A-Za-z]", "", output)
    return "\n".join(line.rstrip("\r").rpartition("\r")[2] for line in text.split("\n"))


class Terminal:
    """Runs Bash in a terminal of 100 columns. `enter` is a command prefix that enters a sandbox.

    Everything that appears is also printed, so that the report of a failed test has the transcript.
    """

    def __init__(self, directory, environment, enter=()):
        self._master, slave = pty.openpty()
        termios.tcsetwinsize(slave, (40, 100))
        prompts = {"PS1": "«$?» ", "PS2": "«more» ", "TERM": "xterm-256color", "HISTFILE": "",
                   "VIRTUAL_ENV_DISABLE_PROMPT": "1"}
        self._process = subprocess.Popen(
            [*enter, "env", "--chdir", directory, "setsid", "--ctty", "bash", "--norc", "--noediting", "-o", "pipefail"],
            stdin=slave, stdout=slave, stderr=slave, env=environment | prompts)
        os.close(slave)
        self._unread = ""
        self._is_open = True
        self._changed = threading.Condition()
        # A server that nobody watches would block once the terminal's buffer is full.
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        self.expect(PROMPT)

    def _read(self):
        with open(self._master, "rb", buffering=0, closefd=False) as stream, contextlib.suppress(OSError):
            decoder = codecs.getincrementaldecoder("utf-8")("replace")
            while chunk := stream.read(65536):
                with self._changed:
                    self._unread += decoder.decode(chunk)
                    self._changed.notify_all()
        with self._changed:
            self._is_open = False
            self._changed.notify_all()

    def send(self, text):
        os.write(self._master, text.encode())

    def expect(self, pattern):
        """Waits for a regular expression, and answers password prompts meanwhile.

        Returns the match and the raw output up to its end. Fails after TIMEOUT_SECONDS.
        """
        expected, output = re.compile(f"{pattern}|{PASSWORD_PROMPT}"), ""
        while True:
            with self._changed:
                self._changed.wait_for(lambda: expected.search(self._unread) or not self._is_open, TIMEOUT_SECONDS)
                match = expected.search(self._unread)
                assert match, f"{pattern!r} did not appear after:\n{displayed(self._unread)}"
                text, self._unread = self._unread[:match.end()], self._unread[match.end():]
            print(displayed(text), end="", flush=True)
            output += text
            if not match["password"]:
                return match, output
            self.send(PASSWORD + "\n")

    def run(self, script):
        """Types each line, and fails unless each command exits with 0. Returns the raw output, with the echoed input."""
        output = ""
        for line in script.splitlines():
            self.send(line + "\n")
            match, text = self.expect(f"{PROMPT}|{CONTINUATION}")
            output += text.removesuffix(match[0]).removesuffix("\n") + "\n"
            assert match["status"] in (None, "0"), f"exit code {match['status']}:\n{displayed(text)}"
        return output

    def close(self):
        """Kills the shell and everything that it started."""
        with contextlib.suppress(psutil.NoSuchProcess):
            for process in psutil.Process(self._process.pid).children(recursive=True):
                with contextlib.suppress(psutil.NoSuchProcess):
                    process.kill()
        self._process.kill()
        self._process.wait()
        self._reader.join(5)
        os.close(self._master)
        print(displayed(self._unread))
