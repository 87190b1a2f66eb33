"""haproxy on the gateway: the API address of kubelets, kube-proxy, the controller manager and the scheduler."""

from pathlib import Path

from cluster import ROOT

from .commands import Progress, retry
from .machine import Machine
from .network import GATEWAY

URL = f"https://{GATEWAY}:6443"
EXAMPLE = Path(ROOT, "deploy", "examples", "haproxy.cfg")


def configuration(addresses: list[str]) -> str:
    """The example, with each line for m1 repeated for every address."""
    lines = []
    for line in EXAMPLE.read_text().splitlines():
        if line.lstrip().startswith("server m1"):
            for number, address in enumerate(addresses, 1):
                lines.append(line.replace("m1", f"m{number}").replace("10.0.0.1:6443", address))
        elif not line.lstrip().startswith("server "):
            lines.append(line)
    return "\n".join([*lines, ""])


def start(gateway: Machine, addresses: list[str]) -> None:
    gateway.write("/etc/haproxy/haproxy.cfg", configuration(addresses))
    # Without a limit it sizes its tables by the limit of open files, which can be a billion.
    gateway.start_daemon("haproxy", "-db", "-n", "2000", "-f", "/etc/haproxy/haproxy.cfg")


def wait_ready(gateway: Machine, progress: Progress) -> None:
    retry("the load balancer", lambda: gateway.run("curl", "-fsSk", "--max-time", "5", f"{URL}/readyz"), progress,
          check=lambda: gateway.check_daemon("haproxy"))
