#!/usr/bin/env python3
"""Makes a self-contained tarball from the Debian package, to be unpacked into /usr/local.

  deploy/install/tarball.py PACKAGE.deb TARBALL.tar.gz    writes the tarball and prints its name

It bundles every shared library except glibc, so it runs on any system whose glibc is at least as new as this machine's.
"""

import shutil
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from libraries import copyright_file, libraries, owner, run  # noqa: E402

GLIBC = "libc6"


def bundle_libraries(prefix: Path) -> None:
    programs = [str(program) for program in (prefix / "bin").iterdir()]
    (prefix / "lib/pintle").mkdir(parents=True)
    for library in libraries(*programs):
        package = owner(library)
        if package == GLIBC:
            continue
        shutil.copy(library, prefix / "lib/pintle")
        if package:
            shutil.copy(copyright_file(package), prefix / f"share/doc/pintle/copyright.{package}")
    # RPATH, unlike RUNPATH, also applies to the libraries' own dependencies.
    run("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib/pintle", *programs)


def relocate(root: Path) -> Path:
    """Moves what the package has outside /usr into it, and returns that directory."""
    prefix = root / "usr"
    if (root / "lib").exists():  # Debian 12's units
        shutil.copytree(root / "lib", prefix / "lib", dirs_exist_ok=True)
    for unit in (prefix / "lib/systemd/system").iterdir():
        unit.write_text(unit.read_text().replace("/usr/", "/usr/local/"))
    # Only a template, so that unpacking an upgrade cannot overwrite the configuration.
    (root / "etc/pintle/pintle.yaml").rename(prefix / "share/pintle/pintle.yaml")
    (prefix / "share/zsh/vendor-completions").rename(prefix / "share/zsh/site-functions")
    return prefix


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    package, tarball = sys.argv[1:]
    with tempfile.TemporaryDirectory() as root:
        run("dpkg-deb", "-x", package, root)
        prefix = relocate(Path(root))
        bundle_libraries(prefix)
        prefix.rename(Path(root, "pintle"))
        run("tar", "-czf", tarball, "--sort=name", "--owner=0", "--group=0", "--mode=u+w,go=rX", "-C", root, "pintle")
    print(tarball)
    return 0


if __name__ == "__main__":
    sys.exit(main())
