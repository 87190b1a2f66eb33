#!/usr/bin/env python3
"""Makes a container image from the Debian package: the package's files under /usr, this machine's copies of the libraries
that they need, and nothing else. The program is also installed as etcd.

  deploy/install/image.py PACKAGE.deb IMAGE.tar    writes an OCI archive (`ctr image import`) and prints its name

The same package on the same machine gives the same bytes.
"""

import glob
import gzip
import hashlib
import io
import json
import os
import sys
import tarfile
import tempfile

sys.dont_write_bytecode = True
from libraries import copyright_file, libraries, owner, run  # noqa: E402

NAME = "localhost/pintle/etcd"  # kubeadm wants the last part to be "etcd"
GO_ARCHITECTURES = {"ppc64el": "ppc64le"}  # where Debian's name differs
ACCOUNTS = {"etc/passwd": "root:x:0:0:root:/root:/sbin/nologin\n", "etc/group": "root:x:0:\n"}
FOLDERS = {"tmp": 0o1777, "var/lib/etcd": 0o700}
LINKS = {"bin": "usr/bin", "lib": "usr/lib", "lib64": "usr/lib64", "usr/bin/etcd": "pintle"}


def library_files(programs: list[str]) -> dict[str, str]:
    """Path in the image → file on this machine, for the libraries, the loader and their licenses."""
    files = {}
    for library in libraries(*programs):
        files["usr" + library.removeprefix("/usr")] = os.path.realpath(library)
        if package := owner(library):
            files[f"usr/share/doc/{package}/copyright"] = copyright_file(package)
    return files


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


def make_layer(root: str) -> bytes:
    layer = Layer()
    for name, mode in FOLDERS.items():
        layer.add(name, mode, tarfile.DIRTYPE)
    for name, target in LINKS.items():
        layer.add(name, 0o777, tarfile.SYMTYPE, link=target)
    for name, text in ACCOUNTS.items():
        layer.add(name, 0o644, tarfile.REGTYPE, text.encode())
    files = library_files(glob.glob(f"{root}/usr/bin/*"))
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

    def blob(kind: str, data: bytes) -> dict[str, object]:
        out.add("blobs/" + digest(data).replace(":", "/"), 0o644, tarfile.REGTYPE, data)
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest(data), "size": len(data)}

    platform: dict[str, object] = {"architecture": architecture, "os": "linux"}
    config = {**platform, "rootfs": {"type": "layers", "diff_ids": [digest(layer)]},
              "config": {"Env": ["PATH=/usr/local/bin:/usr/bin:/bin"], "Cmd": ["etcd"], "WorkingDir": "/var/lib/etcd",
                         "ExposedPorts": {"2379/tcp": {}, "2380/tcp": {}}}}
    manifest = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
                "config": blob("config.v1+json", json.dumps(config).encode()),
                "layers": [blob("layer.v1.tar+gzip", gzip.compress(layer, 6, mtime=0))]}
    named = {**blob("manifest.v1+json", json.dumps(manifest).encode()), "platform": platform,
             "annotations": {"io.containerd.image.name": name, "org.opencontainers.image.ref.name": name.split(":")[1]}}
    index = {"schemaVersion": 2, "manifests": [named]}
    out.add("index.json", 0o644, tarfile.REGTYPE, json.dumps(index).encode())
    out.add("oci-layout", 0o644, tarfile.REGTYPE, b'{"imageLayoutVersion": "1.0.0"}')
    out.tar.close()
    with open(archive, "wb") as file:
        file.write(out.bytes.getvalue())


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    package, archive = sys.argv[1:]
    version = run("dpkg-deb", "-f", package, "Version").strip().replace("+", "-")  # no "+" in tags
    architecture = run("dpkg-deb", "-f", package, "Architecture").strip()
    with tempfile.TemporaryDirectory() as root:
        run("dpkg-deb", "-x", package, root)
        write_image(archive, make_layer(root), f"{NAME}:{version}", GO_ARCHITECTURES.get(architecture, architecture))
    print(archive)
    return 0


if __name__ == "__main__":
    sys.exit(main())
