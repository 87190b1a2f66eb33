#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
"""What the requests of bench/fleet cost a real member, with TLS, authorization, protobuf and Raft: README.md."""

import argparse
import contextlib
import json
import os
import shutil
from collections.abc import Callable, Iterator

from bench.lib import generator as fleet
from cluster import ClusterError, clean_up_on_signals
from bench.lib.control_plane import ControlPlane, sandbox
from tests.cost.callgrind import Profile
from tests.cost.cluster_cost import CALLGRIND, PATIENT, control
from tests.cost.json_writes import JsonClient
from tests.lib.processes import BUILD

NODES = 16  # so few that the generator sends one request at a time, and no two share a Raft round
FLEET = [f"--nodes={NODES}", "--pods-per-node=30", "--informers=1"]
OPERATIONS = ("list-node", "lease", "node-status", "pod-status", "pod-create")
REQUESTS = 100
# Periodic tasks cost the same whatever the load, which callgrind slows down fifty times. A flush writes the objects of all
# earlier operations into a segment, and would count for the one that it happens to meet.
WITHOUT_TASKS = ["--toggle-collect=pintle::server::kube::TaskRunner::Run(pintle::server::kube::TaskRunner::Entry&)",
                 "--toggle-collect=pintle::server::storage::SegmentStore::FlushNow()", "--collect-atstart=yes"]


class Meter:
    """Counts per request, by operation."""

    def __init__(self, plane: ControlPlane, output: str, keep: str | None) -> None:
        self.plane, self.output, self.keep = plane, output, keep
        self.dumps = 0
        self.counts: dict[str, dict[str, float]] = {}

    @contextlib.contextmanager
    def counting(self, operation: str, requests: int) -> Iterator[None]:
        control(self.plane.cluster, "zero")
        yield
        control(self.plane.cluster, "dump")
        self.dumps += 1
        profile = Profile()
        profile.read(f"{self.output}.{self.dumps}")
        if not profile.instructions or not profile.allocations:
            raise ClusterError("callgrind has counted nothing")
        self.counts[operation] = {"instructions": round(profile.instructions.total() / requests),
                                  "allocations": round(profile.allocations.total() / requests)}
        if self.keep is not None:
            shutil.copy(f"{self.output}.{self.dumps}", os.path.join(self.keep, operation))

    def calls(self, operation: str, send: Callable[[int], None], numbers: range) -> None:
        with self.counting(operation, len(numbers)):
            for number in numbers:
                send(number)


def measure(keep: str | None = None) -> dict[str, dict[str, float]]:
    fleet.PROGRAM = os.environ.get("PINTLE_FLEET", os.path.join(BUILD, "pintle-fleet"))
    with sandbox() as directory:
        plane = ControlPlane(directory, 1, PATIENT)
        meter = Meter(plane, os.path.join(directory, "callgrind"), keep)
        member, = plane.processes
        member.arguments = [*CALLGRIND, *WITHOUT_TASKS, f"--callgrind-out-file={meter.output}", *member.arguments]
        with plane.running(), fleet.start_generator(plane, FLEET) as generator:
            generator.load()
            client = JsonClient(plane)
            client.prepare()
            control(plane.cluster, "instrumentation", "on")
            meter.calls("first-list-node", client.list_node, range(NODES))
            for operation, send in (("custom-status", client.patch_custom_status), ("apply", client.apply)):
                send(0)
                meter.calls(operation, send, range(1, REQUESTS + 1))
            generator.run_cleanly("add watches")
            for operation in OPERATIONS:
                generator.run_cleanly(f"burst {operation} 60 {NODES}")  # what only a node's first request does
                with meter.counting(operation, REQUESTS):
                    if generator.run_cleanly(f"burst {operation} 60 {REQUESTS}").operation(operation)["count"] != REQUESTS:
                        raise ClusterError(f"{operation}: the requests took too long")
    return meter.counts


def main() -> None:
    clean_up_on_signals()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keep", metavar="DIRECTORY", help="for callgrind's files, which callgrind_annotate reads")
    arguments = parser.parse_args()
    if arguments.keep is not None:
        os.makedirs(arguments.keep, exist_ok=True)
    for operation, counts in measure(arguments.keep).items():
        print(operation, json.dumps(counts))


if __name__ == "__main__":
    main()
