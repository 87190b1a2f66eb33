"""Puts beside the work that hurts a store: what bench/compare measures for their tail.

Puts come at a fixed rate, and a late one is timed from when it was due. pintle-bench measures them alone, then beside the
trouble, most of which it makes itself (--while). The rest is here: a member that comes back after it was away for long,
and a disk that stands still for a second. For that each member has a file system of its own, mounted from a file, which
needs root.
"""

import dataclasses
import json
import os
import statistics
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any

import cluster as deploy

RATE = 2000  # a second: less than half of what the slower server can do on two cores
LOAD = ["put", f"--rate={RATE}", "--clients=64", "--connections=64", "--keys=100000", "--warmup=3", "--json"]
DISK_BYTES = 2 << 30
APPLIED = "etcd_server_proposals_applied_total"
# Ignores what ends us, so that no disk stays frozen.
STALL = 'trap "" HUP INT TERM; fsfreeze --freeze "$0" || exit; sleep 1; fsfreeze --unfreeze "$0"'

Result = dict[str, Any]
Step = Callable[[deploy.Cluster, int], None]  # is told who leads


def metric(cluster: deploy.Cluster, member: int, name: str) -> float:
    """All series of that name together; 0 when there is none, or nobody answers."""
    page = deploy.http_get(cluster.client_url(member) + "/metrics")[1]
    return sum(float(line.split()[-1]) for line in page.splitlines() if line.startswith((name + " ", name + "{")))


def leader_of(cluster: deploy.Cluster) -> int:
    def leaders() -> list[int]:
        return [i for i in range(cluster.size) if metric(cluster, i, "etcd_server_is_leader") == 1]
    return int(deploy.wait_for("a leader", leaders)[0])


def follower_beside(leader: int) -> int:
    return (leader + 1) % 3


def send_away(cluster: deploy.Cluster, leader: int) -> None:
    cluster.members[follower_beside(leader)].stop()


def bring_back(cluster: deploy.Cluster, leader: int) -> None:
    """Returns when the member has what the others had."""
    member = follower_beside(leader)
    goal = metric(cluster, leader, APPLIED)
    cluster.start_member(member)
    deploy.wait_for("the member to catch up", lambda: metric(cluster, member, APPLIED) >= goal, 120)
    if metric(cluster, member, "etcd_network_snapshot_receive_success") == 0:
        raise deploy.ClusterError("the member that was away has caught up without a snapshot")


def mount_disks(cluster: deploy.Cluster) -> None:
    """A file system for each member, before it starts."""
    for i in range(cluster.size):
        image, folder = os.path.join(cluster.folder, f"m{i + 1}.disk"), cluster.data_dir(i)
        with open(image, "wb") as f:
            f.truncate(DISK_BYTES)
        # Everything now: the kernel would go on with it while we measure.
        subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image], check=True)
        os.makedirs(folder, mode=0o700)
        subprocess.run(["mount", "-o", "loop", image, folder], check=True)
        os.chmod(folder, 0o700)
        os.rmdir(os.path.join(folder, "lost+found"))


def unmount_disks(cluster: deploy.Cluster) -> None:
    """Those that there are, however far mount_disks has come."""
    with open("/proc/mounts", encoding="utf-8") as f:
        places = [line.split()[1] for line in f]
    for place in places:
        if place.startswith(cluster.folder + "/"):
            subprocess.run(["umount", place], check=True)


def stall_disk(cluster: deploy.Cluster, leader: int) -> None:
    """Returns a second after the disk works again: by then the puts that waited are answered."""
    with subprocess.Popen(["sh", "-c", STALL, cluster.data_dir(leader)], start_new_session=True) as stall:
        pass  # waits, also when we are interrupted: what is frozen must not be unmounted
    if stall.returncode != 0:
        raise deploy.ClusterError("fsfreeze has failed")
    time.sleep(1)


@dataclasses.dataclass(frozen=True)
class Scenario:
    title: str
    load: Sequence[str]  # pintle-bench's arguments
    own_disks: bool = False
    before: Step | None = None  # before anything is written
    trouble: Step | None = None  # what pintle-bench does not do; returns when it is over


SCENARIOS = {
    "tail-compaction": Scenario("a million dead versions are compacted", ["--while=compacting", "--fill=1100000"]),
    "tail-watch": Scenario("watchers 500,000 revisions behind catch up", ["--while=catching-up", "--fill=500000"]),
    "tail-list": Scenario("100,000 keys are listed in a loop", ["--while=listing", "--fill=100000"]),
    "tail-snapshot": Scenario("a member that was away gets a snapshot", ["--while=other", "--fill=400000"],
                              before=send_away, trouble=bring_back),
    "tail-disk": Scenario("the leader's disk stalls for a second", ["--while=other", "--fill=100000"],
                          own_disks=True, trouble=stall_disk),
}


def forget_peaks(cluster: deploy.Cluster) -> None:
    for member in cluster.members:
        if (pid := member.pid()) is not None:
            with open(f"/proc/{pid}/clear_refs", "w", encoding="ascii") as f:
                f.write("5")


def most_bytes(cluster: deploy.Cluster, what: str) -> int:
    """Of the members' `what`: VmRSS is their memory, VmHWM the most that it has been since forget_peaks."""
    found = []
    for member in cluster.members:
        with open(f"/proc/{member.pid()}/status", encoding="ascii") as f:
            found += [int(line.split()[1]) << 10 for line in f if line.startswith(what + ":")]
    return max(found)


def measure(cluster: deploy.Cluster, bench: str, scenario: Scenario, seconds: float) -> Result:
    """Starts the members, and leaves them to the caller. Of the two results of pintle-bench the first is "alone"."""
    if scenario.own_disks:
        mount_disks(cluster)
    cluster.start()
    leader = leader_of(cluster)
    if scenario.before:
        scenario.before(cluster, leader)
    # pintle-bench makes its trouble at the first: where it can do most harm.
    there = sorted((i for i in range(cluster.size) if cluster.members[i].pid()), key=lambda i: i != leader)
    command = [bench, *LOAD, *scenario.load, f"--seconds={seconds}",
               "--endpoints=" + ",".join(cluster.client_url(i) for i in there)]
    with open(os.path.join(cluster.folder, "pintle-bench.log"), "w+", encoding="utf-8") as log:
        load = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        assert load.stdin is not None and load.stdout is not None

        def result() -> Result:
            if line := load.stdout.readline():
                return dict(json.loads(line))
            log.seek(0)
            raise deploy.ClusterError(f"{' '.join(command)}: {log.read()[-2000:]}")
        try:
            alone = result()
            forget_peaks(cluster)
            changes = metric(cluster, leader, "etcd_server_leader_changes_seen_total")
            if scenario.trouble:
                scenario.trouble(cluster, leader)
            load.stdin.close()
            beside = result()
            changes = metric(cluster, leader, "etcd_server_leader_changes_seen_total") - changes
            return {**beside, "alone": alone, "peak_bytes": most_bytes(cluster, "VmHWM"), "elections": int(changes)}
        finally:
            load.kill()
            load.wait()


def summary(result: Result) -> str:
    return (f"p99 {result['alone']['p99_us'] / 1e3:.2f} -> {result['p99_us'] / 1e3:.2f} ms, most "
            f"{result['max_us'] / 1e3:.0f} ms, {result['operations']:,} puts in {result['seconds']:.1f} s, "
            f"{result['rounds']:.2f} times, {result['errors']} errors, {result['elections']} elections, "
            f"{result['peak_bytes'] / 1e6:.0f} MB")


HEAD = ["| while | Pintle p99 ms, alone and then | ratio | etcd p99 ms, alone and then | ratio | longest ms | peak MB |",
        "|---|---|---|---|---|---|---|"]


def row(scenario: Scenario, ours: list[Result], theirs: list[Result]) -> str:
    def median(results: list[Result], value: Callable[[Result], float]) -> float:
        return statistics.median(value(r) for r in results)

    def p99s(results: list[Result]) -> str:
        ratio = median(results, lambda r: r["p99_us"] / r["alone"]["p99_us"])
        return (f"{median(results, lambda r: r['alone']['p99_us']) / 1e3:.1f} → "
                f"{median(results, lambda r: r['p99_us']) / 1e3:.1f} | **{ratio:.2f}×**")

    def both(value: Callable[[Result], float]) -> str:
        return f"{median(ours, value):,.0f} / {median(theirs, value):,.0f}"

    notes = ""
    for what in ("errors", "elections"):
        counts = [sum(r[what] for r in results) for results in (ours, theirs)]
        notes += f" ({what} {counts[0]} / {counts[1]})" if any(counts) else ""
    return (f"| {scenario.title}{notes} | {p99s(ours)} | {p99s(theirs)} | {both(lambda r: r['max_us'] / 1e3)} "
            f"| {both(lambda r: r['peak_bytes'] / 1e6)} |")
