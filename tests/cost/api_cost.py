#!/usr/bin/env python3
"""What the requests of bench/fleet cost a real member, with TLS, authorization, protobuf and Raft: README.md."""

import argparse
import json
import os
import shutil
import sys

sys.dont_write_bytecode = True
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [os.path.join(ROOT, "deploy"), os.path.join(ROOT, "bench")]
import cluster as deploy  # noqa: E402

os.environ.setdefault("PINTLE_FLEET", os.path.join(os.path.dirname(deploy.BINARY), "pintle-fleet"))
from callgrind import Profile  # noqa: E402
from cluster_cost import CALLGRIND, PATIENT, control  # noqa: E402
from control_plane import ControlPlane, sandbox  # noqa: E402
from generator import start_generator  # noqa: E402

# With so few nodes the generator sends one request at a time, so that no two share a Raft round.
FLEET = ["--nodes=16", "--pods-per-node=30", "--informers=1"]
OPERATIONS = ("list-node", "lease", "node-status", "pod-status", "pod-create")
REQUESTS = 100


def measure(keep: str | None = None) -> dict[str, dict[str, float]]:
    """Counts per request, by operation."""
    counts: dict[str, dict[str, float]] = {}
    with sandbox() as directory:
        plane = ControlPlane(directory, 1, PATIENT)
        member, = plane.processes
        output = os.path.join(directory, "callgrind")
        member.arguments = [*CALLGRIND, f"--callgrind-out-file={output}", *member.arguments]
        with plane.running(), start_generator(plane, FLEET) as generator:
            generator.load()
            generator.run_cleanly("add watches")
            control(plane.cluster, "instrumentation", "on")
            for dump, operation in enumerate(OPERATIONS, 1):
                generator.run_cleanly(f"burst {operation} 60 16")  # what only a node's first request does
                control(plane.cluster, "zero")
                phase = generator.run_cleanly(f"burst {operation} 60 {REQUESTS}")
                control(plane.cluster, "dump")
                profile = Profile()
                profile.read(f"{output}.{dump}")
                if not profile.instructions or not profile.allocations:
                    raise deploy.ClusterError("callgrind has counted nothing")
                requests = phase.operation(operation)["count"]
                counts[operation] = {"instructions": round(profile.instructions.total() / requests),
                                     "allocations": round(profile.allocations.total() / requests)}
                if keep is not None:
                    shutil.copy(f"{output}.{dump}", os.path.join(keep, operation))
    return counts


def main() -> None:
    deploy.clean_up_on_signals()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keep", metavar="DIRECTORY", help="for callgrind's files, which callgrind_annotate reads")
    arguments = parser.parse_args()
    if arguments.keep is not None:
        os.makedirs(arguments.keep, exist_ok=True)
    for operation, counts in measure(arguments.keep).items():
        print(operation, json.dumps(counts))


if __name__ == "__main__":
    main()
