"""Checks that this machine can run nodes, and fetches their programs."""

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from cluster import ROOT, ClusterError
from upstream_controllers import PROGRAMS, find_programs

from . import cgroups
from .commands import run

PACKAGES = ("base-files bash busybox-static catatonit containerd containernetworking-plugins coreutils curl dash grep haproxy "
            "iproute2 iptables mount runc sed slirp4netns util-linux").split()
COREDNS_VERSION = "1.8.4"


@dataclass(frozen=True)
class Tools:
    root: str  # Debian's packages, unpacked
    kubernetes: str  # the directory of kubelet and the other upstream programs
    coredns: str


def require_root() -> None:
    if os.geteuid() != 0:
        raise ClusterError("real nodes need root, for namespaces and cgroups: run this in a root shell (sudo -s)")


def check_machine(directory: str) -> None:
    """`directory`: where the nodes' disks will be."""
    require_root()
    existing = next(path for path in (Path(directory), *Path(directory).parents) if path.exists())
    if run(["stat", "--file-system", "--format=%T", str(existing)]).strip() == "overlayfs":
        raise ClusterError(f"containerd cannot store images in {directory}, which is on overlayfs: mount a volume there")
    probe = subprocess.run("unshare --uts --ipc --net --pid --cgroup --fork --mount-proc true".split(),
                           capture_output=True, text=True)
    if probe.returncode != 0:
        raise ClusterError(f"real nodes need namespaces, which this machine or container denies: {probe.stderr.strip()}")
    cgroups.check()


def fetch(script: str, *arguments: str) -> str:
    """Runs deploy/fetch-conda or deploy/fetch-debian, and returns the directory that it prints."""
    done = subprocess.run([os.path.join(ROOT, "deploy", script), *arguments], stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        raise ClusterError(f"deploy/{script} could not fetch {arguments[0]}")
    return done.stdout.strip()


def find_coredns(directory: str) -> str:
    if found := shutil.which(os.path.join(directory, "coredns")):
        return found
    try:
        return os.path.join(fetch("fetch-conda", "coredns", COREDNS_VERSION), "coredns")
    except ClusterError as error:
        raise ClusterError(f"{error}. Put micromamba or conda on PATH, or CoreDNS's own release into {directory}.") from None


def find_tools(directory: str | None) -> Tools:
    """`directory`: where the user has upstream's programs; None for conda-forge's."""
    kubernetes = find_programs(directory, (*PROGRAMS, "kubelet", "kube-proxy"))
    coredns = find_coredns(kubernetes)
    return Tools(fetch("fetch-debian", "node-root", *PACKAGES), kubernetes, coredns)
