#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
"""What a put, a get, an event and a pod cost, counted: README.md.

  tests/cost/cost_test.py           compares with expected.json
  tests/cost/cost_test.py --write   writes it
  tests/cost/cost_test.py --only-api | --only-store   one part; only the store's needs an idle machine
"""

import json
import os
import re
import sys
import tempfile

from cluster import clean_up_on_signals
from tests.cost import api_cost, cluster_cost, watch_memory
from tests.lib.cluster import EtcdCluster
from tests.lib.processes import BUILD, ROOT, run

EXPECTED = os.path.join(ROOT, "tests", "cost", "expected.json")
MOST_GROWTH = 1.1
MOST_GROWTH_UNDER_LOAD = 1.25  # the size of a batch depends on timing

Counts = dict[str, float]


def instructions(program: list[str], count: int) -> float:
    with tempfile.TemporaryDirectory() as folder:
        counted = run("valgrind", "--tool=callgrind", "--collect-atstart=no", "--toggle-collect=Measured",
                      f"--callgrind-out-file={folder}/out", *program, timeout=None)  # callgrind can take minutes
    collected = re.search(r"Collected : (\d+)", counted.stderr)
    if collected is None:
        sys.exit(f"callgrind has counted nothing: {counted.stderr}")
    return round(int(collected[1]) / count)


def api_request(operation: str) -> Counts:
    """With every node watching its pods during a status patch. Growth is the cost among ten times the pods and nodes."""
    count = 200
    small, large = (instructions([os.path.join(BUILD, "face_cost"), operation, str(count), str(pods)], count)
                    for pods in (100, 1000))
    return {"instructions": large, "growth": round(large / small, 2)}


def lone_put() -> Counts:
    """Over three members, with a client that waits for each answer."""
    with tempfile.TemporaryDirectory() as folder:
        servers = EtcdCluster(os.path.join(folder, "cluster"), 3)
        try:
            servers.start()
            pids = ",".join(str(one.pid()) for one in servers.members)
            urls = ",".join(url.removeprefix("http://") for url in servers.client_urls())
            done = run(os.path.join(BUILD, "pintle-bench"), "put", "--clients=1", "--connections=1", "--keys=1000",
                       "--seconds=3", "--json", f"--endpoints={urls}", f"--server-pids={pids}")
        finally:
            servers.stop()
    return {"context_switches": json.loads(done.stdout)["server_switches_per_op"]}


def main(words: list[str]) -> int:
    clean_up_on_signals()
    found: dict[str, Counts] = {}
    if words != ["--only-store"]:
        for operation in ("create", "list-node", "list-label", "status"):
            found[f"pods: {operation}"] = api_request(operation)
        found |= {f"fleet: {name}": {"instructions": counts["instructions"]} for name, counts in api_cost.measure().items()}
        found["idle watch"] = watch_memory.measure()
    if words != ["--only-api"]:
        found |= {name: cluster_cost.measure(name).counts() for name in cluster_cost.WORKLOADS}
        found["lone put, three members"] = lone_put()
    if words == ["--write"]:
        with open(EXPECTED, "w", encoding="utf-8") as file:
            json.dump(found, file, indent=2, ensure_ascii=False)
            file.write("\n")
        return 0
    with open(EXPECTED, encoding="utf-8") as file:
        expected: dict[str, Counts] = json.load(file)
    grown = 0
    for operation, counts in found.items():
        for name, count in counts.items():
            before = expected[operation][name]
            depends_on_timing = operation in cluster_cost.WORKLOADS or operation.startswith("fleet")
            growth = MOST_GROWTH_UNDER_LOAD if depends_on_timing else MOST_GROWTH
            verdict = "GROWN" if count > before * growth + (0.1 if name == "allocations" else 0) else ""
            grown += bool(verdict)
            print(f"{operation:24} {name:16} {count:10} {before:10} {verdict}")
    return 1 if grown else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
