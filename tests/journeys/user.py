"""A person with a home directory, a working directory and some terminals."""

import contextlib
import os
import re
from pathlib import Path

from terminal import PROMPT, Terminal, displayed

ROOT = Path(__file__).resolve().parents[2]
# The settings with which this machine reaches PyPI and Hugging Face.
INHERITED = re.compile(r"PIP_.*|HF_.*|SSL_CERT_.*|.*_CA_BUNDLE|.*_PROXY", re.IGNORECASE)
# The commands that keep running, and what they print once they are ready.
SERVERS = {
    r"(\S*/)?gradmill up\b": "Ctrl-C",
    r"gradmill join\b": "receiving heartbeats",
    r"(\S*/)?gradmill serve\b": "listening on",
    r"(gradmill-)?coordinator |compute_node |gradmill-node ": "listening on",
    r"scripts/ha-cluster": "ready; Ctrl-C",
}


class User(contextlib.ExitStack):
    """Runs commands and Python code in terminals. Leaving the context ends all their processes.

    `home` has the same path for the test and for the commands. `directory` is the working directory as the commands see
    it, and `files` is the same directory as the test sees it. `enter` is a command prefix that enters a sandbox.
    """

    def __init__(self, home, directory, *, files=None, enter=(), **variables):
        super().__init__()
        self.home, self.files = home, files or directory
        self._directory, self._enter = directory, enter
        (home / "tmp").mkdir(parents=True, exist_ok=True)
        (home / ".curlrc").write_text("fail-with-body\n")  # Otherwise, curl exits with 0 after any status.
        self._environment = {name: value for name, value in os.environ.items() if INHERITED.fullmatch(name)} | {
            "HOME": str(home), "TMPDIR": str(home / "tmp"), "PATH": os.environ["PATH"], "LANG": "C.UTF-8"} | variables
        self._servers = []
        self._starting = 0  # Servers in the background that are not yet listening.
        self._interpreter = None
        self.transcript = ""  # The displayed output of all commands so far, and of each server until it was ready.
        self.shell = self._open_terminal()

    def _open_terminal(self):
        terminal = Terminal(self._directory, self._environment, self._enter)
        self.callback(terminal.close)
        return terminal

    def _open_another_terminal(self):
        """Opens a terminal with the directory and the exported variables of the first."""
        terminal = self._open_terminal()
        self.shell.run("export -p >~/.exports")
        terminal.run('. ~/.exports && cd "$PWD"')
        return terminal

    def _record(self, output):
        text = displayed(output)
        assert "Traceback (most recent call last)" not in text, text
        self.transcript += text
        return text

    def run(self, script):
        """Types shell commands, each of which must succeed, and returns the displayed output.

        A server that would occupy the terminal gets another one, where it runs until `stop_servers()`.
        """
        output = ""
        for command in re.split(r"(?<!\\)\n", script.strip()):
            ready = next((text for server, text in SERVERS.items() if re.match(server, command)), None)
            in_background = re.search(r"&\s*(#.*)?$", command)
            if ready and not in_background:
                output += self._record(self._start_server(command, ready))
            else:
                text = self._record(self.shell.run(command))
                self._starting = max(0, self._starting + bool(ready) - text.count("listening on"))
                output += text
        return output

    def await_background_servers(self):
        """Waits until each server that was started with `&` is listening."""
        while self._starting:
            self._record(self.shell.expect("listening on")[1])
            self._starting -= 1

    def output(self, command):
        """Runs one command, and returns its standard output alone."""
        self.run(f"{command} >~/.output")
        return (self.home / ".output").read_text().strip()

    def _start_server(self, command, ready):
        terminal = self._open_another_terminal()
        terminal.send(command + "\n")
        match, output = terminal.expect(f"{ready}[^\n]*\n|{PROMPT}")
        assert not match["status"], f"the server exited with {match['status']}:\n{displayed(output)}"
        self._servers.append(terminal)
        return output

    def stop_servers(self):
        """Presses Ctrl-C in the terminal of each server, newest first, and ends the shell's background jobs."""
        while self._servers:
            terminal = self._servers.pop()
            terminal.send("\x03")
            self._record(terminal.expect(PROMPT)[1])
        self.shell.run('for job in $(jobs -pr); do kill "$job"; done; wait')

    def python(self, code, name="test"):
        """Runs code in this user's interactive interpreter, which keeps its variables. Returns the raw output."""
        if not self._interpreter:
            self._interpreter = self._open_another_terminal()
            self._interpreter.send("PYTHON_BASIC_REPL=1 python -q\n")
            self._interpreter.expect(">>> $")
        # The interpreter would take a blank line within a block for the end of that block.
        source = self.home / f"{re.sub(r'[^a-zA-Z0-9]', '_', name)}.py"
        source.write_text(code)
        self._interpreter.send(f"exec(compile(open({str(source)!r}).read(), {str(source)!r}, 'exec'))\n")
        match, output = self._interpreter.expect(f">>> $|{PROMPT}")
        assert not match["status"], f"Python exited with {match['status']}:\n{displayed(output)}"
        self._record(output)
        return output

    def printed(self, pattern):
        """Returns the first group of the last match of a regular expression in the transcript."""
        matches = re.findall(pattern, self.transcript, re.MULTILINE)
        assert matches, f"nothing matched {pattern!r}"
        return matches[-1]
