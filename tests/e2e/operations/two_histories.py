"""A cluster of three whose first member has writes that the other two lose when their disks are rolled back."""

import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any

from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.processes import BINARY, run

CHAIN_EPOCHS = 128
OTHERS = (1, 2)


def command(cluster: EtcdCluster, *words: str) -> subprocess.CompletedProcess[str]:
    """On the first member's machine."""
    return run(BINARY, *words, "--", *cluster.members[0].arguments[1:], check=False)


def start(cluster: EtcdCluster, *members: int) -> None:
    for i in members:
        cluster.start_member(i)
    for i in members:
        cluster.wait_ready(i)


def copy_other_disks(cluster: EtcdCluster) -> None:
    cluster.stop()
    for i in OTHERS:
        run("cp", "-a", cluster.data_dir(i), cluster.data_dir(i) + ".copy")
    start(cluster, 0, *OTHERS)


def roll_back(cluster: EtcdCluster, i: int) -> None:
    cluster.members[i].stop(signal.SIGKILL)
    shutil.rmtree(cluster.data_dir(i))
    Path(cluster.data_dir(i) + ".copy").rename(cluster.data_dir(i))


def roll_others_back(cluster: EtcdCluster, program: str = BINARY) -> None:
    """Leaves the first member stopped, with the key `forgotten`."""
    for key in ("forgotten", "after"):  # the second entry records that the first is committed
        cluster.gateway(0).put(key, "v")
    cluster.members[0].stop(signal.SIGKILL)
    for i in OTHERS:
        roll_back(cluster, i)
        cluster.members[i].arguments[0] = program
    start(cluster, *OTHERS)
    cluster.gateway(1).put("instead", "v")


def hold_elections(cluster: EtcdCluster, count: int) -> None:
    """Between the other two members."""
    def status(i: int) -> dict[str, Any]:
        return cluster.gateway(i).must("maintenance/status")

    ids = {i: status(i)["header"]["member_id"] for i in OTHERS}
    for _ in range(count):
        wait_for("one of the two to lead", lambda: status(1).get("leader") in ids.values())
        leader, follower = OTHERS if status(1)["leader"] == ids[1] else reversed(OTHERS)
        cluster.gateway(leader).must("maintenance/transfer-leadership", {"targetID": ids[follower]})
        cluster.gateway(follower).put("elected", "v")


def set_aside(cluster: EtcdCluster) -> list[Path]:
    return list(Path(cluster.data_dir(0)).glob("set-aside-*"))
