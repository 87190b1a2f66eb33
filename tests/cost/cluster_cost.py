#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
"""What a request costs three members, over sockets and under load, by stage: README.md."""

import argparse
import glob
import json
import os
import shutil
import subprocess
import tempfile
from typing import NamedTuple

import cluster as deploy
from cluster import ClusterError, clean_up_on_signals
from tests.cost.callgrind import Profile
from tests.lib.cluster import EtcdCluster
from tests.lib.processes import BUILD, run

BENCH = os.path.join(BUILD, "pintle-bench")
# A member writes its index file once the writes pause. Whether that falls into the count is a matter of timing.
WITHOUT_INDEX_FILE = ["--toggle-collect=pintle::server::replica::IndexKeeper::Step*", "--collect-atstart=yes"]
CALLGRIND = ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--compress-strings=no", "--fair-sched=yes",
             *WITHOUT_INDEX_FILE]
PATIENT = ["--heartbeat-interval=500", "--election-timeout=5000"]  # callgrind makes a member fifty times slower
# Those of bench/compare, on a store that has all their keys. 25,000 records fill two segments.
WORKLOADS = {
    "put-1000": ["put", "--clients=1000", "--connections=100", "--keys=100000", "--fill=100000", "--total=25000"],
    "txn-64": ["txn", "--clients=64", "--connections=64", "--keys=10000", "--fill=10000", "--total=25000"],
    "get-64": ["range", "--clients=64", "--connections=64", "--keys=100000", "--total=20000"],
    # One writer: with more, the number of events in a response depends on timing, and the count varies twofold.
    "watch": ["watch", "--clients=1", "--watchers=1000", "--total=300"],
    "put-1": ["put", "--clients=1", "--keys=1000", "--fill=1000", "--total=1000"],
}


class Cost(NamedTuple):
    profile: Profile
    operations: int
    wal_bytes: float

    def counts(self) -> dict[str, float]:
        return {"instructions": round(self.profile.instructions.total() / self.operations),
                "allocations": round(self.profile.allocations.total() / self.operations, 2),
                "wal_bytes": round(self.wal_bytes / self.operations, 1)}

    def table(self) -> str:
        instructions = self.profile.by_stage(self.profile.instructions)
        allocations = self.profile.by_stage(self.profile.allocations)
        return "\n".join(f"  {stage:32}{count / self.operations:8,.0f} ({allocations[stage] / self.operations:.2f})"
                         for stage, count in instructions.items())


def wal_bytes(servers: EtcdCluster) -> float:
    return sum(servers.metrics(i)["etcd_disk_wal_write_bytes_total"] for i in range(servers.size))


def control(servers: deploy.Cluster, *command: str) -> None:
    for member in servers.members:
        run("vgdb", f"--pid={member.pid()}", *command)


def run_workload(servers: EtcdCluster, workload: list[str]) -> tuple[int, float]:
    """Returns the number of operations, and the bytes that they added to the WALs."""
    command = [BENCH, *workload, "--wait", "--json", "--endpoints=" + ",".join(servers.client_urls())]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as bench:
        if bench.stdout is None or bench.stdout.readline() != "ready\n":
            raise ClusterError("pintle-bench failed to fill the store")
        before = wal_bytes(servers)
        control(servers, "instrumentation", "on")
        result = json.loads(bench.communicate("\n")[0])
    control(servers, "dump")
    if result["errors"]:
        raise ClusterError(f"pintle-bench {' '.join(workload)}: requests failed")
    control(servers, "instrumentation", "off")
    return result["operations"], wal_bytes(servers) - before


def measure(name: str, keep: str | None = None) -> Cost:
    with tempfile.TemporaryDirectory() as directory:
        servers = EtcdCluster(os.path.join(directory, "cluster"), 3, extra=PATIENT)
        for member in servers.members:
            member.arguments = [*CALLGRIND, f"--callgrind-out-file={directory}/{name}.{member.name}", *member.arguments]
        try:
            servers.start()
            operations, written = run_workload(servers, WORKLOADS[name])
        finally:
            servers.stop()
        profile = Profile()
        for path in glob.glob(f"{directory}/{name}.*.1"):  # the first dump of each member
            profile.read(path)
            if keep is not None:
                shutil.copy(path, keep)
    if not profile.instructions or not profile.allocations:
        raise ClusterError("callgrind has counted nothing")
    return Cost(profile, operations, written)


def main() -> None:
    clean_up_on_signals()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("workloads", nargs="+", choices=list(WORKLOADS))
    parser.add_argument("--keep", metavar="DIRECTORY", help="for callgrind's files, which callgrind_annotate reads")
    arguments = parser.parse_args()
    if arguments.keep is not None:
        os.makedirs(arguments.keep, exist_ok=True)
    for name in arguments.workloads:
        cost = measure(name, arguments.keep)
        print(name, json.dumps(cost.counts()), "\n" + cost.table(), flush=True)


if __name__ == "__main__":
    main()
