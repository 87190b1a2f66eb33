"""haproxy on the gateway: the API address of kubelets, kube-proxy, the controller manager and the scheduler."""

from pathlib import Path

from cluster import ROOT

from .commands import Progress, retry
from .machine import Machine
from .network import GATEWAY, HOST

URL = f"https://{GATEWAY}:6443"
EXAMPLE = Path(ROOT, "deploy", "examples", "haproxy.cfg")


def configuration(ports: list[int]) -> str:
    kept = [line for line in EXAMPLE.read_text().splitlines() if not line.lstrip().startswith("server ")]
    servers = [f"    server m{number} {HOST}:{port}" for number, port in enumerate(ports, 1)]
    return "\n".join([*kept, *servers, ""])


def start(gateway: Machine, ports: list[int], progress: Progress) -> None:
    gateway.write("/etc/haproxy/haproxy.cfg", configuration(ports))
    # Without a limit it sizes its tables by the limit of open files, which can be a billion.
    gateway.start_daemon("haproxy", "-db", "-n", "2000", "-f", "/etc/haproxy/haproxy.cfg")
    retry("the load balancer", lambda: gateway.run("curl", "-fsSk", "--max-time", "5", f"{URL}/readyz"), progress,
          check=lambda: gateway.check_daemon("haproxy"))
