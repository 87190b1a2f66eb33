"""The cgroups of one machine: one per hierarchy with cgroup v1, a single one with v2."""

import contextlib
import errno
import os
from pathlib import Path

from cluster import ClusterError

from .commands import retry

MOUNT = Path("/sys/fs/cgroup")
REQUIRED = {"cpu", "memory", "pids"}


def version() -> int:
    return 2 if (MOUNT / "cgroup.controllers").exists() else 1


def own_v1_groups() -> dict[str, Path]:
    """This process's cgroup in each mounted v1 hierarchy, by its comma-separated controllers."""
    mounts = [line.split() for line in Path("/proc/self/mountinfo").read_text().splitlines() if " - cgroup " in line]
    groups = {}
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for fields in mounts:
            root, mount_point, options = fields[3], Path(fields[4]), fields[-1].split(",")
            if mount_point.parent == MOUNT and controllers.split(",")[0] in options:
                groups[controllers] = mount_point / os.path.relpath(path, root)
    return groups


def check() -> None:
    if version() == 2:
        available, parents = (MOUNT / "cgroup.controllers").read_text().split(), [MOUNT]
    else:
        groups = own_v1_groups()
        available, parents = ",".join(groups).split(","), list(groups.values())
    if missing := REQUIRED.difference(available):
        raise ClusterError(f"real nodes need the cgroup controllers {', '.join(sorted(missing))}, which {MOUNT} lacks")
    if not all(os.access(parent, os.W_OK) for parent in parents):
        raise ClusterError(f"real nodes need to create cgroups, and {MOUNT} is read-only")


def enable_v2_controllers() -> None:
    """Lets top-level cgroups use the controllers, as any container runtime does."""
    control = MOUNT / "cgroup.subtree_control"
    missing = REQUIRED.difference(control.read_text().split())
    try:
        if missing:
            control.write_text(" ".join(f"+{controller}" for controller in missing))
    except OSError as error:
        raise ClusterError(f"cannot enable {', '.join(sorted(missing))} in {control}: {error.strerror}") from None


def remove_tree(group: Path) -> bool:
    """False while processes are still leaving it."""
    empty = True
    for directory, _, files in os.walk(group, topdown=False):
        if "freezer.state" in files:  # v1: a killed process that runc had frozen exits only when thawed
            with contextlib.suppress(FileNotFoundError):
                Path(directory, "freezer.state").write_text("THAWED")
        try:
            os.rmdir(directory)
        except OSError as error:
            if error.errno not in (errno.EBUSY, errno.ENOENT):
                raise
            empty = False
    return empty


class Cgroups:
    """`record` lists the directories, because deploy/down may run in another cgroup than deploy/up did."""

    def __init__(self, record: Path) -> None:
        self.record = record

    def directories(self) -> list[Path]:
        return [Path(line) for line in self.record.read_text().splitlines()] if self.record.exists() else []

    def create(self, name: str) -> None:
        # With v1 the caller's limits keep applying. With v2 a cgroup that has processes cannot delegate controllers.
        if version() == 2:
            enable_v2_controllers()
        parents = [MOUNT] if version() == 2 else list(own_v1_groups().values())
        self.record.write_text("".join(f"{parent / name}\n" for parent in parents))
        for parent in parents:
            (parent / name).mkdir(exist_ok=True)
            for setting in ("cpuset.cpus", "cpuset.mems"):  # a new v1 cpuset is empty and accepts no process
                if version() == 1 and (parent / setting).exists():
                    (parent / name / setting).write_text((parent / setting).read_text())

    def join_command(self) -> list[str]:
        """A command prefix. With v2, machine-init keeps the machine's own processes in the leaf `init`."""
        script = ('while read -r group; do [ ! -d "$group/init" ] || group=$group/init; echo 0 >"$group/cgroup.procs"; '
                  'done <"$0"; exec "$@"')
        return ["sh", "-ec", script, str(self.record)]

    def remove(self) -> None:
        groups = self.directories()
        retry(f"the cgroups in {self.record} to empty", lambda: all([remove_tree(group) for group in groups]), seconds=60)
        self.record.unlink(missing_ok=True)
