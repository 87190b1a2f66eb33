"""Builds container images from local files, in the archive format of `docker save`, and imports archives."""

import hashlib
import io
import json
import subprocess
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from cluster import ClusterError

from .commands import run
from .machine import ENVIRONMENT, Machine
from .requirements import Tools

PAUSE = "localhost/pause:3.10.1"  # the tag that kubeadm 1.34 looks for
Files = Mapping[str, Path | str]  # by path in the image: a file to copy, or the target of a symbolic link


def add(archive: tarfile.TarFile, name: str, content: bytes = b"", mode: int = 0o755, kind: bytes = tarfile.REGTYPE,
        link: str = "") -> None:
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode, entry.type, entry.linkname = len(content), mode, kind, link
    archive.addfile(entry, io.BytesIO(content))


def layer(files: Files) -> bytes:
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as archive:
        add(archive, "tmp", mode=0o1777, kind=tarfile.DIRTYPE)
        for directory in sorted({str(parent) for name in files for parent in Path(name).parents} - {"."}):
            add(archive, directory, kind=tarfile.DIRTYPE)
        for name, source in files.items():
            if isinstance(source, Path):
                add(archive, name, source.read_bytes())
            else:
                add(archive, name, kind=tarfile.SYMTYPE, link=source)
    return data.getvalue()


def build(path: Path, names: Sequence[str], files: Files, command: Sequence[str]) -> Path:
    content = layer(files)
    architecture = run(["dpkg", "--print-architecture"]).strip().replace("ppc64el", "ppc64le")  # as Go names it
    config = {"architecture": architecture, "os": "linux", "config": {"Env": ["PATH=/bin:/usr/bin:/usr/sbin"], "Cmd": command},
              "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(content).hexdigest()}"]}}
    manifest = [{"Config": "config.json", "Layers": ["layer.tar"], "RepoTags": names}]
    with tarfile.open(path, "w") as archive:
        add(archive, "manifest.json", json.dumps(manifest).encode())
        add(archive, "config.json", json.dumps(config).encode())
        add(archive, "layer.tar", content)
    return path


def busybox_files(tools: Tools) -> Files:
    program = Path(tools.root, "usr/bin/busybox")
    return {**{f"bin/{applet}": "busybox" for applet in run([str(program), "--list"]).split()}, "bin/busybox": program}


def build_defaults(directory: Path, tools: Tools) -> list[Path]:
    """The images of every node. busybox has two tags, to try rolling updates with."""
    return [
        build(directory / "pause.tar", [PAUSE], {"bin/pause": Path(tools.root, "usr/bin/catatonit")}, ["pause", "-P"]),
        build(directory / "busybox.tar", ["localhost/busybox:1", "localhost/busybox:2"], busybox_files(tools), ["sh"]),
        build(directory / "coredns.tar", ["localhost/coredns:1"], {"bin/coredns": Path(tools.coredns)}, ["coredns"])]


def load(machine: Machine, archive: Path) -> list[str]:
    """Imports an OCI or `docker save` archive into the machine's containerd, and returns the images' names."""
    with archive.open("rb") as file:
        done = subprocess.run(machine.command("ctr", "--namespace=k8s.io", "images", "import", "-"), stdin=file,
                              env=ENVIRONMENT, capture_output=True, text=True)
    if done.returncode != 0:
        raise ClusterError(f"{machine.name} cannot import {archive}: {done.stderr.strip()}")
    names = [line.split()[1] for line in done.stdout.splitlines() if line.startswith("unpacking ")]
    if not names:
        raise ClusterError(f"{archive} names no image: save the image by its name and tag, not by its ID")
    return names
