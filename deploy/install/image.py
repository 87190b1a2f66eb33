#!/usr/bin/env python3
"""Makes a container image from the Debian package: the package's files under /usr, this machine's copies of the libraries
that they need, and the public CAs. As in etcd's image, /usr/local/bin has etcd, which is Pintle, and etcd's own tools.

  deploy/install/image.py PACKAGE.deb IMAGE.tar [TOOLS]    writes the archive and prints its name

The archive is for `ctr image import` and `docker load`. TOOLS is the directory that deploy/fetch-etcd prints (default: 3.5's).

The same package on the same machine gives the same bytes.
"""

import glob
import gzip
import hashlib
import io
import json
import os
import re
import sys
import tarfile
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from libraries import copyright_file, libcurl, libraries, owner, run  # noqa: E402

NAME = "localhost/pintle/etcd"  # kubeadm wants the last part to be "etcd"
GO_ARCHITECTURES = {"ppc64el": "ppc64le"}  # where Debian's name differs
TEXTS = {"etc/passwd": "root:x:0:0:root:/root:/sbin/nologin\n", "etc/group": "root:x:0:\n",
         "etc/nsswitch.conf": "hosts: files dns\n",
         "etc/pintle-image": "With this file, a member without --data-dir does not start outside the mounted volumes.\n"}
FOLDERS = {"tmp": 0o1777, "var/tmp": 0o1777, "var/lib/etcd": 0o755}  # any user may start in the working directory
# kubeadm runs `etcd` from the PATH, and etcd's own image has it as /usr/local/bin/etcd.
LINKS = {"bin": "usr/bin", "lib": "usr/lib", "lib64": "usr/lib64", "usr/bin/etcd": "pintle",
         "usr/local/bin/etcd": "../../bin/pintle"}
CA_BUNDLE = "etc/ssl/certs/ca-certificates.crt"
PUBLIC_CAS = "/usr/share/ca-certificates/mozilla"  # not this machine's bundle, which may include private CAs
FETCH_ETCD = Path(__file__).resolve().parents[1] / "fetch-etcd"


def library_files(programs: list[str]) -> dict[str, str]:
    """Path in the image → file on this machine, for the libraries, the loader and their licenses."""
    files = {}
    curl = libcurl()  # loaded on demand, for an archive in S3
    for library in {curl, *libraries(*programs, curl)}:
        files["usr" + library.removeprefix("/usr")] = os.path.realpath(library)
        if package := owner(library):
            files[f"usr/share/doc/{package}/copyright"] = copyright_file(package)
    return files


def tool_files(tools: str) -> dict[str, str]:
    """Path in the image → file on this machine. etcd 3.4 has no etcdutl."""
    files = {"usr/local/bin/etcdctl": f"{tools}/etcdctl",
             "usr/share/doc/etcd-client/copyright": f"{tools}/../share/doc/etcd-client/copyright"}
    if os.path.exists(f"{tools}/etcdutl"):
        files["usr/local/bin/etcdutl"] = f"{tools}/etcdutl"
    return files


def public_cas() -> bytes:
    if not (files := sorted(Path(PUBLIC_CAS).glob("*.crt"))):
        raise SystemExit("the package ca-certificates is not installed")
    return b"".join(file.read_bytes() for file in files)


def image_tag(root: str, package: str) -> str:
    """etcd's version, by which kubeadm chooses flags, and then the release: 3.7.1-pintle.1.0.0."""
    etcd = run(f"{root}/usr/bin/pintle", "--version").splitlines()[0].split()[-1]
    release = run("dpkg-deb", "-f", package, "Version").strip().split(":")[-1]
    return re.sub(r"[^\w.-]", "-", f"{etcd}-pintle.{release}")  # no "+" or "~" in tags


class Layer:
    """A tar file whose entries say nothing of who made it, and when."""

    def __init__(self) -> None:
        self.bytes = io.BytesIO()
        self.tar = tarfile.open(fileobj=self.bytes, mode="w", format=tarfile.GNU_FORMAT)
        self.there: set[str] = set()

    def add(self, name: str, mode: int, kind: bytes, content: bytes = b"", link: str = "") -> None:
        if name in self.there:
            return
        if parent := os.path.dirname(name):
            self.add(parent, 0o755, tarfile.DIRTYPE)
        self.there.add(name)
        entry = tarfile.TarInfo(name)
        entry.mode, entry.type, entry.size, entry.linkname = mode, kind, len(content), link
        self.tar.addfile(entry, io.BytesIO(content))

    def add_file(self, name: str, path: str) -> None:
        with open(path, "rb") as file:
            self.add(name, 0o755 if os.access(path, os.X_OK) else 0o644, tarfile.REGTYPE, file.read())


def make_layer(root: str, tools: str) -> bytes:
    layer = Layer()
    for name, mode in FOLDERS.items():
        layer.add(name, mode, tarfile.DIRTYPE)
    for name, target in LINKS.items():
        layer.add(name, 0o777, tarfile.SYMTYPE, link=target)
    for name, text in TEXTS.items():
        layer.add(name, 0o644, tarfile.REGTYPE, text.encode())
    layer.add(CA_BUNDLE, 0o644, tarfile.REGTYPE, public_cas())
    files = library_files(glob.glob(f"{root}/usr/bin/*")) | tool_files(tools)
    files["usr/share/doc/ca-certificates/copyright"] = copyright_file("ca-certificates")
    for folder, _, names in os.walk(os.path.join(root, "usr")):
        files |= {os.path.relpath(os.path.join(folder, name), root): os.path.join(folder, name) for name in names}
    for name in sorted(files):
        layer.add_file(name, files[name])
    layer.tar.close()
    return layer.bytes.getvalue()


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def write_image(archive: str, layer: bytes, name: str, architecture: str) -> None:
    """https://github.com/opencontainers/image-spec: layout, index, manifest, configuration, layer."""
    out = Layer()
    paths = {}

    def blob(kind: str, data: bytes) -> dict[str, object]:
        paths[kind] = "blobs/" + digest(data).replace(":", "/")
        out.add(paths[kind], 0o644, tarfile.REGTYPE, data)
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest(data), "size": len(data)}

    platform: dict[str, object] = {"architecture": architecture, "os": "linux"}
    config = {**platform, "rootfs": {"type": "layers", "diff_ids": [digest(layer)]},
              "config": {"Env": ["PATH=/usr/local/bin:/usr/bin:/bin", f"SSL_CERT_FILE=/{CA_BUNDLE}"],
                         "Cmd": ["/usr/local/bin/etcd"], "WorkingDir": "/var/lib/etcd",
                         "ExposedPorts": {"2379/tcp": {}, "2380/tcp": {}}}}
    manifest = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
                "config": blob("config.v1+json", json.dumps(config).encode()),
                "layers": [blob("layer.v1.tar+gzip", gzip.compress(layer, 1, mtime=0))]}
    named = {**blob("manifest.v1+json", json.dumps(manifest).encode()), "platform": platform,
             "annotations": {"io.containerd.image.name": name, "org.opencontainers.image.ref.name": name.split(":")[1]}}
    index = {"schemaVersion": 2, "manifests": [named]}
    out.add("index.json", 0o644, tarfile.REGTYPE, json.dumps(index).encode())
    out.add("oci-layout", 0o644, tarfile.REGTYPE, b'{"imageLayoutVersion": "1.0.0"}')
    # Docker's classic image store reads this file instead of the index.
    docker = [{"Config": paths["config.v1+json"], "RepoTags": [name], "Layers": [paths["layer.v1.tar+gzip"]]}]
    out.add("manifest.json", 0o644, tarfile.REGTYPE, json.dumps(docker).encode())
    out.tar.close()
    with open(archive, "wb") as file:
        file.write(out.bytes.getvalue())


def main() -> int:
    if len(sys.argv) not in (3, 4):
        print(__doc__, file=sys.stderr)
        return 2
    package, archive = sys.argv[1:3]
    tools = sys.argv[3] if sys.argv[3:] else run(str(FETCH_ETCD), "3.5").strip()
    architecture = run("dpkg-deb", "-f", package, "Architecture").strip()
    with tempfile.TemporaryDirectory() as root:
        run("dpkg-deb", "-x", package, root)
        write_image(archive, make_layer(root, tools), f"{NAME}:{image_tag(root, package)}",
                    GO_ARCHITECTURES.get(architecture, architecture))
    print(archive)
    return 0


if __name__ == "__main__":
    sys.exit(main())
