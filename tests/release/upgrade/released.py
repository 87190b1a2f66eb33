"""The binary, the package and the image of an earlier commit, built from the repository's own history."""

import fcntl
import glob
import os
import shutil
import subprocess
import sys

from tests.lib.processes import ROOT, fetch_etcd

# Oldest first. Their data opens in every later version.
RELEASES = ("d854916", "e2d60fe", "9b2948c", "ecc4a477", "e7457e30", "80c55c04", "a7255eb1")
# 1.3.0. It has this version's feature level, so its members can always take over again.
PREVIOUS = RELEASES[-1]


def build(folder: str, *targets: str, options: tuple[str, ...] = ()) -> None:
    """The release build of the sources there."""
    # So what another tree has compiled already need not be compiled again.
    environment = {**os.environ, "CCACHE_BASEDIR": folder, "CCACHE_NOHASHDIR": "1"}
    for command in (["cmake", "--preset", "release", *options], ["cmake", "--build", "--preset", "release", "--target", *targets]):
        done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{' '.join(command)} in {folder}:\n{done.stdout}{done.stderr}")


def tree(commit: str) -> str:
    """A clone of that commit with its release build. Built once, in build/released/<commit>."""
    clone = os.path.join(ROOT, "build", "released", commit)
    os.makedirs(os.path.dirname(clone), exist_ok=True)
    with open(clone + ".lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(os.path.join(clone, "built")):
            print(f"building {commit} in {os.path.relpath(clone, ROOT)}", flush=True)
            shutil.rmtree(clone, ignore_errors=True)
            subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, clone], check=True)
            subprocess.run(["git", "-C", clone, "checkout", "--quiet", commit], check=True)
            build(clone, "pintle", options=("-DPINTLE_TESTS=OFF", "-DPINTLE_BENCH=OFF"))
            with open(os.path.join(clone, "built"), "w", encoding="ascii"):
                pass
    return clone


def binary(commit: str) -> str:
    return os.path.join(tree(commit), "build", "release", "pintle")


def package(commit: str) -> str:
    """The Debian package of that binary, by that commit's own deploy/package."""
    clone = tree(commit)
    pattern = os.path.join(glob.escape(clone), "build", "package", "pintle_*.deb")
    if not glob.glob(pattern):
        subprocess.run(["deploy/package", "--build", "build/release"], cwd=clone, check=True)
    return glob.glob(pattern)[0]


def image(commit: str) -> str:
    """The container image archive of that package, by that commit's own script."""
    archive = os.path.join(tree(commit), "build", "package", "image.tar")
    if not os.path.exists(archive):
        subprocess.run(["deploy/install/image.py", package(commit), archive + ".new", fetch_etcd("3.5")], cwd=tree(commit),
                       check=True, stdout=subprocess.DEVNULL)
        os.replace(archive + ".new", archive)
    return archive
