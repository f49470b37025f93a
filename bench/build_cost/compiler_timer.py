"""Runs a compiler, and logs the CPU time and the peak memory of each translation unit as a line of JSON.

usage: compiler_timer.py LOG COMPILER [ARGUMENT...]
"""
import json
import os
import sys

if __name__ == "__main__":
    log, *command = sys.argv[1:]
    _, status, usage = os.wait4(os.posix_spawnp(command[0], command, os.environ), 0)
    if "-c" in command and "-o" in command:
        with open(log, "a") as stream:
            print(json.dumps({"output": command[command.index("-o") + 1], "bytes": 1024 * usage.ru_maxrss,
                              "seconds": usage.ru_utime + usage.ru_stime}), file=stream)
    sys.exit(os.waitstatus_to_exitcode(status))
