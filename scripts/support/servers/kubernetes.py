"""A private single-machine Kubernetes cluster with real pods, Services, DNS and RBAC.

The servers run in a user namespace, so that the kubelet cannot change this machine's kernel settings or cgroups. For the
same reason, resource limits are not enforced. The cluster's network has no route to the outside.
"""

import ctypes
import json
import os
import pathlib
import secrets
import signal
import subprocess

from .process import HOST, ROOT, LaunchError, ServerGroup, http_request, run, wait_until

PROGRAMS = {"kubernetes": ROOT / "build/kubernetes/bin", "containerd": ROOT / "build/containerd"}
CATATONIT = ROOT / "build/catatonit/catatonit"
PAUSE_IMAGE = "localhost/pause:test"
ROOT_ID = 100000  # The ID that the namespace's root has on this machine.
NODE_IP = "10.244.0.1"
POD_SUBNET = "10.244.0.0/24"
LOOPBACK_ALIAS = "10.245.0.1"  # Pods reach servers on the cluster's loopback interface at this address.

SET_UP = f"""
hostname machine
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var/log
mount -t tmpfs tmpfs /var/lib
mount --make-rshared /
ip link set lo up
ip link add cni0 address 02:00:00:00:00:01 type bridge
ip address add {NODE_IP}/24 dev cni0
ip link set cni0 up
ip route add default dev cni0
echo 1 >/proc/sys/net/ipv4/conf/cni0/route_localnet
nft 'add table alias; add chain alias in {{ type nat hook prerouting priority -100; }}'
nft add rule alias in ip daddr {LOOPBACK_ALIAS} dnat to {HOST}
nft 'add chain alias source {{ type nat hook input priority 100; }}'
nft add rule alias source iifname cni0 ip daddr {HOST} snat to {HOST}
openssl genrsa -out service-accounts.key 2048
"""

CONTAINERD_CONFIG = f"""
version = 2
[plugins."io.containerd.grpc.v1.cri"]
disable_apparmor = true
disable_cgroup = true
restrict_oom_score_adj = true
sandbox_image = "{PAUSE_IMAGE}"
cni.bin_dir = "/usr/lib/cni"
cni.conf_dir = "."
"""

CNI_CONFIG = {"cniVersion": "0.4.0", "name": "pods", "plugins": [
    {"type": "bridge", "bridge": "cni0", "isDefaultGateway": True, "hairpinMode": True,
     "ipam": {"type": "host-local", "subnet": POD_SUBNET}}]}

KUBELET_CONFIG = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}}, "authorization": {"mode": "AlwaysAllow"},
    "featureGates": {"KubeletInUserNamespace": True}, "cgroupsPerQOS": False, "enforceNodeAllocatable": [],
    "failSwapOn": False, "makeIPTablesUtilChains": False, "volumePluginDir": "/var/lib/volume-plugins",
    "evictionHard": {"nodefs.available": "100Mi"}, "imageGCHighThresholdPercent": 100,
    "clusterDNS": [NODE_IP], "clusterDomain": "cluster.local", "resolvConf": ""}

COREFILE = """
. {
  ready
  kubernetes cluster.local in-addr.arpa {
    kubeconfig ../kubeconfig test
  }
}
"""


def enter_namespace(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
        raise LaunchError(f"cannot enter {file.name}: {os.strerror(ctypes.get_errno())}")


def responds(port, path):
    return lambda _: http_request(port, path)[0] == 200


class Kubernetes(ServerGroup):
    """Needs root. While the cluster is open, the calling thread and its new processes are in the cluster's network."""

    def _launch(self):
        if os.geteuid() != 0:
            raise LaunchError("the Kubernetes test cluster needs root")
        if not all(path.exists() for path in (CATATONIT, *PROGRAMS.values())):
            raise LaunchError("Kubernetes is not installed; run scripts/support/fetch-kubernetes")
        self._create_namespaces()
        self._write_credentials()
        self._start(["etcd", "--unsafe-no-fsync"], responds(2379, "/health")).wait_until_ready()
        api_server = self._start_api_server()
        self._start(["containerd", "--config=config.toml"], lambda server: "successfully booted" in server.log(),
                    {"config.toml": CONTAINERD_CONFIG, "pods.conflist": json.dumps(CNI_CONFIG)}).wait_until_ready()
        self.load_image(self._build_pause_image())
        api_server.wait_until_ready()
        for server in self._start_api_clients():
            server.wait_until_ready()
        self.kubectl("wait", "node/machine", "--for=create")
        self.kubectl("wait", "node/machine", "--for=condition=Ready", "--timeout=120s")

    def _create_namespaces(self):
        """When the PID namespace's first process dies, the kernel ends all servers and pods and drops their mounts."""
        def children(server):
            return pathlib.Path(f"/proc/{server.process.pid}/task/{server.process.pid}/children").read_text().strip()

        holder = self.add_server(
            "namespaces", 0,
            ["unshare", "--user", "--net", "--uts", "--pid", "--kill-child", "--mount-proc", CATATONIT, "-P"], children)
        holder.start()
        init = pathlib.Path("/proc", children(holder))
        self.callback(wait_until, lambda: not holder.is_running(), "the pods to end")
        self.callback(os.kill, int(init.name), signal.SIGKILL)
        for name in ("uid_map", "gid_map"):
            (init / name).write_text(f"0 {ROOT_ID} 65536")
        self._own(self.directory)
        self._nsenter = ["nsenter", "--target", init.name]
        run(self._inside(["sh", "-ec", SET_UP], self.directory))
        for name, directory in PROGRAMS.items():  # The namespace's root may have no access to the checkout.
            (self.directory / "programs" / name).mkdir(parents=True)
            run([*self._nsenter, "--mount", "--pid", "mount", "-n", "--bind", directory, self.directory / "programs" / name])
        self.callback(enter_namespace, self.enter_context(open("/proc/thread-self/ns/net")))
        with (init / "ns/net").open() as network:
            enter_namespace(network)

    def _inside(self, command, directory="/"):
        path = ":".join(f"{self.directory}/programs/{name}" for name in PROGRAMS)
        return [*self._nsenter, "--user", "--mount", "--net", "--uts", "--pid", "env", "--ignore-environment",
                f"--chdir={directory}", f"PATH={path}:/usr/sbin:/usr/bin", *command]

    @staticmethod
    def _own(path, user=0):
        os.chown(path, ROOT_ID + user, ROOT_ID + user)

    def _write_credentials(self):
        token = secrets.token_hex(16)
        self._certificate = f"{self.directory}/kube-apiserver/apiserver.crt"
        (self.directory / "tokens").write_text(f"{token},admin,1,system:masters\n")
        (self.directory / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://{NODE_IP}:6443",
                                                      "certificate-authority": self._certificate}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))
        self.environment = {"KUBECONFIG": f"{self.directory}/kubeconfig", "HOME": str(self.directory),
                            "PATH": f"{PROGRAMS['kubernetes']}:{os.environ['PATH']}"}

    def _start(self, command, is_ready=lambda _: True, files=None):
        """Starts a server without waiting for it. In a private network, it can use its default ports."""
        server = self.add_server(command[0], 0, self._inside(command, self.directory / command[0]), is_ready)
        self._own(server.directory)
        for name, text in (files or {}).items():
            (server.directory / name).write_text(text)
        server.start(wait=False)
        return server

    def _start_api_server(self):
        def is_ready(_):
            probe = ["curl", "--fail", "--max-time", "10", "--cacert", self._certificate, f"https://{NODE_IP}:6443/readyz"]
            return subprocess.run(probe, env=self.environment, capture_output=True).returncode == 0

        return self._start(
            ["kube-apiserver", f"--etcd-servers=http://{HOST}:2379", f"--advertise-address={NODE_IP}", "--cert-dir=.",
             "--service-cluster-ip-range=10.96.0.0/24", "--kubelet-preferred-address-types=InternalIP",
             "--token-auth-file=../tokens", "--authorization-mode=RBAC", "--service-account-issuer=test",
             "--service-account-key-file=../service-accounts.key",
             "--service-account-signing-key-file=../service-accounts.key"],
            lambda server: "Serving securely" in server.log() and is_ready(server))

    def _start_api_clients(self):
        config = "--kubeconfig=../kubeconfig"
        controller = [config, "--secure-port=0", "--leader-elect=false"]
        return [
            self._start(["kube-controller-manager", *controller, f"--root-ca-file={self._certificate}",
                         "--flex-volume-plugin-dir=/var/lib/volume-plugins"]),
            self._start(["kube-scheduler", *controller]),
            self._start(["kubelet", config, "--config=config.json", f"--node-ip={NODE_IP}"],
                        responds(10248, "/healthz"), {"config.json": json.dumps(KUBELET_CONFIG)}),
            self._start(["kube-proxy", config, "--proxy-mode=nftables", "--masquerade-all", "--conntrack-max-per-core=0",
                         "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0"],
                        responds(10256, "/livez")),
            self._start(["coredns"], responds(8181, "/ready"), {"Corefile": COREFILE})]

    def _build_pause_image(self):
        """Every pod has a container that only holds its namespaces. Its image usually comes from a registry."""
        archive = self.directory / "pause.tar"
        buildah = ["buildah", "--storage-driver=vfs", f"--root={self.directory}/images", f"--runroot={self.directory}/run"]
        container = run([*buildah, "from", "scratch"]).strip()
        run([*buildah, "add", container, CATATONIT, "/pause"])
        run([*buildah, "config", '--entrypoint=["/pause", "-P"]', container])
        run([*buildah, "commit", container, f"docker-archive:{archive}:{PAUSE_IMAGE}"])
        return archive

    def load_image(self, archive):
        """Makes the image in a Docker archive available to pods."""
        with open(archive, "rb") as file:
            run(self._inside(["ctr", "--namespace=k8s.io", "images", "import", "-"]), stdin=file, timeout=600)

    def add_volume(self, owner):
        """Offers a PersistentVolume to one claim. It needs an `owner` because hostPath volumes ignore fsGroup."""
        path = self.directory / f"volume-{secrets.token_hex(4)}"
        path.mkdir()
        self._own(path, owner)
        path.chmod(0o2775)  # The mode that fsGroup leaves.
        self.kubectl("create", "--filename=-", input=json.dumps({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": path.name},
            "spec": {"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": str(path)}}}))

    def kubectl(self, *arguments, **options):
        """Runs kubectl as the cluster's administrator and returns its output."""
        return run(["kubectl", *map(str, arguments)], env=self.environment, timeout=600, **options)

    def helm(self, *arguments, **options):
        """Runs helm as the cluster's administrator and returns its output."""
        return run(["helm", *map(str, arguments)], env=self.environment, timeout=600, **options)
