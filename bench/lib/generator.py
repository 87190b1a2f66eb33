"""Runs pintle-fleet (bench/kubelets) against a control plane, and measures the servers during each of its phases."""

import contextlib
import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import cluster as deploy
from bench.lib.control_plane import ControlPlane, cpu_seconds, log

PROGRAM = os.environ.get("PINTLE_FLEET", os.path.join(deploy.ROOT, "build", "release", "pintle-fleet"))
FAULTS = ("missed_events", "wrong_events", "unfinished", "not_watching")
IDLE_CORES = 0.25
MAX_IDLE_WAIT_SECONDS = 60


@dataclass
class Phase:
    tally: dict[str, Any]  # as bench/kubelets/tally.cc writes it
    seconds: float
    server_cpu: dict[str, float]  # seconds, by process name
    generator_cpu: float

    def operation(self, name: str) -> dict[str, Any]:
        none = {"count": 0, "errors": 0, "first_error": "", "p50_ms": 0, "p99_ms": 0, "max_ms": 0}
        return dict(self.tally["operations"].get(name, none))

    def counter(self, name: str) -> int:
        return int(self.tally.get(name, 0))

    def cpu_ms_per(self, name: str) -> float:
        return sum(self.server_cpu.values()) * 1e3 / max(int(self.operation(name)["count"]), 1)

    def faults(self) -> list[str]:
        return [*(f"{each['errors']} failed {name} requests ({each['first_error']})"
                  for name, each in self.tally["operations"].items() if each["errors"]),
                *(f"{self.counter(name)} {name.replace('_', ' ')}" for name in FAULTS if self.counter(name))]


class Generator:
    def __init__(self, plane: ControlPlane, child: "subprocess.Popen[str]", is_full: bool = False) -> None:
        self.plane = plane
        self.is_full = is_full
        self.child = child

    def read(self) -> dict[str, Any]:
        assert self.child.stdout
        line = self.child.stdout.readline()
        if not line:
            raise deploy.ClusterError(f"pintle-fleet exited with status {self.child.wait()}")
        return dict(json.loads(line))

    def server_cpu(self) -> dict[str, float]:
        return {process.name: cpu_seconds(pid) for process in self.plane.processes if (pid := process.pid())}

    def run(self, command: str, during: Callable[[], None] | None = None) -> Phase:
        """`during`: for "steady" without a duration, which lasts until it returns. It may restart servers, whose CPU time
        then counts from their start."""
        assert self.child.stdin
        pids = {process.name: process.pid() for process in self.plane.processes}
        servers, own, start = self.server_cpu(), cpu_seconds(self.child.pid), time.monotonic()
        print(command, file=self.child.stdin, flush=True)
        if during:
            during()
            print(file=self.child.stdin, flush=True)
        tally = self.read()
        servers.update({process.name: 0 for process in self.plane.processes if process.pid() != pids[process.name]})
        phase = Phase(tally, time.monotonic() - start, {name: now - servers[name] for name, now in self.server_cpu().items()},
                      cpu_seconds(self.child.pid) - own)
        log(f"{command}: {phase.seconds:.1f} s; CPU of the servers {sum(phase.server_cpu.values()):.1f} s, "
            f"of the generator {phase.generator_cpu:.1f} s" + "".join("; " + fault for fault in phase.faults()))
        return phase

    def run_cleanly(self, command: str) -> Phase:
        """For phases whose figures mean nothing if a request fails."""
        phase = self.run(command)
        if faults := phase.faults():
            self.plane.pids()  # a server that exited explains more
            raise deploy.ClusterError(f"{command}: {'; '.join(faults)}")
        return phase

    def wait_until_idle(self) -> None:
        """Background work, such as what follows a compaction, would be charged to the next phase's requests."""
        for _ in range(MAX_IDLE_WAIT_SECONDS * 2):
            before = sum(self.server_cpu().values())
            time.sleep(0.5)
            if sum(self.server_cpu().values()) - before < IDLE_CORES * 0.5:
                return
        log("the servers do not become idle")

    def load(self) -> float:
        """Creates the nodes and their running pods; returns the seconds that it took."""
        kinds = ("namespaces", "roles", "apps", "nodes", "pods", "tokens") if self.is_full else ("namespaces", "nodes", "pods")
        return sum(self.run_cleanly("add " + what).seconds for what in kinds)


@contextlib.contextmanager
def start_generator(plane: ControlPlane, flags: Sequence[str]) -> Iterator[Generator]:
    if not os.path.exists(PROGRAM):
        raise deploy.ClusterError(f"{PROGRAM} is missing: cmake --preset release && cmake --build --preset release")
    clients = os.path.join(plane.directory, "clients")
    os.mkdir(clients)
    # Kubelets are Go programs and offer X25519. A host's OpenSSL configuration may make the generator offer P-384 instead,
    # which triples the cost of a handshake on both sides. The servers keep the host's configuration.
    environment = {**os.environ, "OPENSSL_CONF": os.devnull}
    child = deploy.start_child(
        [PROGRAM, "--servers=" + ",".join(plane.urls), f"--client-ca-file={plane.client_ca}.crt",
         f"--client-ca-key-file={plane.client_ca}.key", f"--directory={clients}", *flags],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment,
        start_new_session=True)  # as the servers: Linux shares the cores among sessions first
    with child:
        try:
            if deploy.End.asked:
                raise SystemExit(1)
            log("issuing client certificates")
            generator = Generator(plane, child, "--full" in flags)
            generator.read()
            yield generator
        finally:
            child.kill()
