"""The nodes' network: a bridge on the machine `gateway`, which also routes between the nodes' pods.

The host gets one link to that bridge, with routes to pods and Services. The gateway has no default route, so the host
forwards nothing and needs no firewall rule or sysctl."""

import glob
import ipaddress
import json
import os
import sysconfig
from pathlib import Path

from cluster import ClusterError, Process

from .commands import retry, run
from .machine import Machine
from .requirements import Tools

LAN, PODS, SERVICES = "10.200.0.0/24", "10.244.0.0/16", "10.96.0.0/16"
GATEWAY, HOST, DNS = "10.200.0.1", "10.200.0.2", "10.96.0.10"
HOST_LINK = "pintle0"
MAX_NODES = 20
SLIRP_DNS = "10.0.2.3"  # slirp4netns relays it to the host's resolver
EGRESS_RULES = f"""*nat
-A PREROUTING -d {GATEWAY} -p udp --dport 53 -j DNAT --to-destination {SLIRP_DNS}
-A POSTROUTING -o tap0 -j MASQUERADE
COMMIT
"""


def node_address(number: int) -> str:
    return f"10.200.0.{10 + number}"


def check_host_routes() -> None:
    """Our routes must not hide a network that the host uses."""
    for route in json.loads(run(["ip", "-4", "-json", "route"])):
        if route["dst"] == "default":
            continue
        network = ipaddress.IPv4Network(route["dst"])
        for ours in (LAN, PODS, SERVICES):
            if network.prefixlen > 1 and network.overlaps(ipaddress.IPv4Network(ours)):  # a VPN's /1 is a default route
                hint = ": run deploy/down where that cluster was started" if route.get("dev") == HOST_LINK else ""
                raise ClusterError(f"the nodes need {ours}, but this machine routes {network} to {route.get('dev')}{hint}")


class Network:
    def __init__(self, directory: Path) -> None:
        self.gateway = Machine(directory, "gateway")

    def has_link(self, name: str) -> bool:
        return self.gateway.running() and os.path.exists(f"/proc/{self.gateway.pid()}/root/sys/class/net/{name}")

    def start(self, tools: Tools) -> None:
        if self.has_link("lan"):
            return
        self.stop()
        check_host_routes()
        self.gateway.start(tools)
        # Redirected clients would keep sending a Service's traffic to a node that has stopped.
        self.gateway.run("sh", "-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects")
        run(["ip", "-batch", "-"], f"""
            link add {HOST_LINK} address 02:00:00:00:00:02 type veth peer name host netns {self.gateway.pid()}
            address add {HOST}/24 dev {HOST_LINK}
            link set {HOST_LINK} up
            route add {PODS} via {GATEWAY}
            route add {SERVICES} via {GATEWAY}
        """)
        self.gateway.run("ip", "-batch", "-", stdin=f"""
            link add lan address 02:00:00:00:00:01 up type bridge
            address add {GATEWAY}/24 dev lan
            link set host master lan up
        """)

    def connect(self, machine: Machine, number: int) -> None:
        """Gives a machine that has just booted its link, address and resolver."""
        self.disconnect(machine.name)
        # A fixed MAC address keeps the neighbours' ARP caches valid when the machine restarts.
        run(["nsenter", f"--target={self.gateway.pid()}", "--net", "ip", "link", "add", machine.name, "master", "lan", "up",
             "type", "veth", "peer", "name", "eth0", "address", f"02:00:00:00:01:{number:02x}", "netns", str(machine.pid())])
        machine.write("/etc/resolv.conf", f"nameserver {GATEWAY}\n", 0o644)
        machine.run("ip", "-batch", "-", stdin=f"""
            link set eth0 up
            address add {node_address(number)}/24 dev eth0
            route add default via {GATEWAY}
        """)

    def disconnect(self, name: str) -> None:
        """The kernel removes a dead namespace's links only later, when their names may be wanted again."""
        if self.has_link(name):
            self.gateway.run("sh", "-c", 'ip link delete "$0" || [ ! -e "/sys/class/net/$0" ]', name)

    def route(self, destination: str, node: str) -> None:
        self.gateway.run("ip", "route", "replace", destination, "via", node)

    def slirp(self, root: str) -> Process:
        """NAT in user space. It runs on the host, with the libraries that were unpacked for it."""
        libraries = f"{root}/usr/lib/{sysconfig.get_config_var('MULTIARCH')}"
        loader = min(glob.glob(f"{libraries}/ld*.so.*"), default="")  # stop() also works once the root is deleted
        return Process("slirp4netns", str(self.gateway.directory), [
            loader, "--library-path", libraries, f"{root}/usr/bin/slirp4netns", "--configure",
            "--disable-host-loopback", str(self.gateway.pid()), "tap0"])

    def start_egress(self, tools: Tools) -> None:
        slirp = self.slirp(tools.root)
        if slirp.pid() is None:
            (self.gateway.directory / "egress").write_text(tools.root)
            self.gateway.run("iptables-restore", stdin=EGRESS_RULES)
            slirp.start()
        retry("the route to the outside", lambda: slirp.pid() is None or self.gateway.run("ip", "route", "show", "default"))
        if slirp.pid() is None:
            raise ClusterError(f"slirp4netns has exited; the end of its log:\n{slirp.log_tail()}")

    def stop_egress(self) -> None:
        record = self.gateway.directory / "egress"
        if record.exists():
            self.slirp(record.read_text()).stop()
            record.unlink()

    def stop(self) -> bool:
        self.stop_egress()
        self.disconnect("host")
        return self.gateway.stop()
