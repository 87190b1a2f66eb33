"""The planned restarts of bench/fleet: one member after the other under load, and all members at once."""

import concurrent.futures
import signal
import ssl
import time

import cluster as deploy
from bench.lib.control_plane import ControlPlane, cpu_seconds, pid_of
from bench.lib.generator import FAULTS, Generator, Phase
from bench.lib.results import figure, table

STOP_SECONDS = 90  # as in the systemd unit and the chart
START_SECONDS = 240
NODES_AT_ONCE = 1000  # lists in flight after a start of all members


def stop(member: deploy.Process) -> float:
    """Returns the seconds that it took."""
    began = time.monotonic()
    member.stop(signal.SIGTERM, STOP_SECONDS)
    if member.child and member.child.returncode != -signal.SIGTERM:
        raise deploy.ClusterError(f"{member.name} did not stop cleanly within {STOP_SECONDS} s:\n{member.log_tail()}")
    return time.monotonic() - began


def start_stopped(plane: ControlPlane) -> float:
    """Returns the seconds until all members are ready."""
    began = time.monotonic()
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    for member in plane.processes:
        if member.pid() is None:
            member.start()
    for member, url in zip(plane.processes, plane.urls):
        deploy.wait_for(f"{member.name} to be ready", lambda member=member, url=url: pid_of(member) and deploy.http_get(
            url + "/readyz", tls=context)[0] == 200, START_SECONDS)
    return time.monotonic() - began


def nodes_per_member(plane: ControlPlane, phase: Phase) -> str:
    return "; ".join(f"{phase.counter(f'nodes_on_{i}'):,}" for i in range(len(plane.processes)))


def measure_rolling_restart(generator: Generator, spread_seconds: float, faults: list[str]) -> None:
    plane = generator.plane
    stops, starts = [], []

    def restart_each() -> None:
        for member in plane.processes:
            stops.append(stop(member))
            starts.append(start_stopped(plane))
    phase = generator.run("steady", restart_each)
    later = generator.run(f"steady {spread_seconds}")
    faults += [f"{fault} in the rolling restart" for fault in phase.faults()] + later.faults()
    if phase.counter("relists"):
        faults.append(f"{phase.counter('relists')} relists in the rolling restart")
    writes = phase.operation("write")
    print(table(["Rolling restart", ""], [
        ["each member stopped in", "; ".join(f"{each:.1f}" for each in stops) + " s"],
        ["and was ready again in", "; ".join(f"{each:.1f}" for each in starts) + " s"],
        ["failed writes", f"{writes['errors']:,} of {writes['count']:,}"],
        ["p99; max of writes", f"{figure(writes['p99_ms'])}; {figure(writes['max_ms'])} ms"],
        ["resumed watches", f"{phase.counter('broken_watches'):,}"],
        *([name.replace("_", " "), f"{phase.counter(name):,}"] for name in ("relists", *FAULTS)),
        ["generator's own delay, p99", f"{figure(phase.operation('generator-delay')['p99_ms'])} ms"],
        ["nodes per member at the end", nodes_per_member(plane, phase)],
        [f"and {spread_seconds:g} s later", nodes_per_member(plane, later)]]), flush=True)


def finish_handshakes(generator: Generator) -> None:
    """Until the generator gets to a queued handshake, it takes that dead connection for one that can carry a request."""
    def is_idle() -> bool:
        before = cpu_seconds(generator.child.pid)
        time.sleep(0.2)
        return cpu_seconds(generator.child.pid) - before < 0.005
    deploy.wait_for("the generator to be idle", is_idle, START_SECONDS)


def measure_start_of_all(generator: Generator, faults: list[str]) -> None:
    plane = generator.plane
    with concurrent.futures.ThreadPoolExecutor(len(plane.processes)) as pool:
        stopped = max(pool.map(stop, plane.processes))
    generator.run("stop watches")
    finish_handshakes(generator)
    ready = start_stopped(plane)
    phase = generator.run(f"add watches {NODES_AT_ONCE}")
    faults += [f"{fault} after the start of all members" for fault in phase.faults()]
    print(table(["Start of all members", ""], [
        ["all stopped, after SIGTERM at the same time", f"{stopped:.1f} s"],
        ["all ready", f"{ready:.1f} s"],
        ["then all nodes and informers connected, listed and watching", f"{phase.seconds:.1f} s"],
        ["CPU time for that: members; generator", f"{sum(phase.server_cpu.values()):.1f}; {phase.generator_cpu:.1f} s"],
        ["failed lists", f"{sum(each['errors'] for each in phase.tally['operations'].values()):,}"]]), flush=True)


def measure(generator: Generator, spread_seconds: float, faults: list[str]) -> None:
    start_stopped(generator.plane)  # the member that a failover has killed
    if len(generator.plane.processes) >= 3:
        measure_rolling_restart(generator, spread_seconds, faults)
    measure_start_of_all(generator, faults)
