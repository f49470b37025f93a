"""A private Slurm cluster. It requires root."""

import os
import subprocess

from .process import HOST, ROOT, LaunchError, ServerGroup, run, wait_until

# The daemons listen on the address of the host name, so each gets a UTS namespace in which that is loopback.
ON_LOOPBACK = ["unshare", "--uts", "sh", "-c", 'hostname localhost && exec "$@"', "sh"]

CONFIGURATION = """\
ClusterName=test
SlurmctldHost=localhost({host})
SlurmctldPort={port}
AuthInfo=socket={directory}/munge/socket
StateSaveLocation={directory}/slurmctld
SlurmctldPidFile={directory}/slurmctld.pid
SlurmdSpoolDir={directory}/%n
SlurmdPidFile={directory}/%n.pid
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
CommunicationParameters=NoInAddrAny,NoCtldInAddrAny
SchedulerParameters=batch_sched_delay=0,sched_interval=1
{nodes}
PartitionName=main Nodes=ALL Default=YES
"""


def find_program(package, name):
    """Debian adds the suffix -wlm to some of the programs."""
    for path in (ROOT / "build" / package / name, ROOT / "build" / package / f"{name}-wlm"):
        if path.exists():
            return path
    raise LaunchError("Slurm is not installed; run scripts/support/fetch-slurm")


class Slurm(ServerGroup):
    """Three nodes with one CPU each, in the partition `main`. `environment` has the variables that clients need."""

    def _launch(self):
        configuration = self.directory / "slurm.conf"
        self.environment = {"SLURM_CONF": str(configuration),
                            "PATH": f"{find_program('slurm-client', 'sbatch').parent}:{os.environ['PATH']}"}
        port = self.reserve_port()
        node_ports = {f"n{number}": self.reserve_port() for number in (1, 2, 3)}
        nodes = "\n".join(f"NodeName={name} NodeHostname=localhost NodeAddr={HOST} Port={node_port} CPUs=1"
                          for name, node_port in node_ports.items())
        configuration.write_text(CONFIGURATION.format(host=HOST, port=port, directory=self.directory, nodes=nodes))
        self._start_munge()
        self.add_server("slurmctld", port, [*ON_LOOPBACK, find_program("slurmctld", "slurmctld"), "-D", "-c"],
                        lambda _: self._is_controller_up(), env=self.environment).start()
        slurmd = [*ON_LOOPBACK, find_program("slurmd", "slurmd"), "-D", "-d", find_program("slurmd", "slurmstepd")]
        for name, node_port in node_ports.items():
            self.add_server(name, node_port, [*slurmd, "-N", name], self._is_idle, env=self.environment).start()
        self.callback(self.cancel_all)  # Jobs would outlive the daemons.

    def _start_munge(self):
        directory = self.directory / "munge"
        files = [f"--{name}-file={directory / name}" for name in ("key", "pid", "seed")]
        server = self.add_server(
            "munge", 0, [find_program("munge", "munged"), "-F", "--force", f"--socket={directory}/socket", *files],
            lambda _: (directory / "socket").exists())
        run([find_program("munge", "mungekey"), "--create", f"--keyfile={directory}/key"])
        server.start()

    def _is_controller_up(self):
        return b"is UP" in subprocess.run(["scontrol", "ping"], env=self.environment, capture_output=True).stdout

    def _is_idle(self, node):
        return self.run("sinfo", "--noheader", f"--nodes={node.name}", "--format=%T").strip() == "idle"

    def run(self, *command):
        """Runs a Slurm command and returns its standard output."""
        return run(command, env=self.environment, cwd=self.directory, timeout=120)

    def jobs(self):
        """Maps the ID of each unfinished job to its state."""
        return dict(line.split() for line in self.run("squeue", "--noheader", "--format=%A %T").splitlines())

    def cancel_all(self):
        self.run("scancel", "--quiet", "--partition=main")
        wait_until(lambda: not self.jobs(), "the Slurm jobs to end")
