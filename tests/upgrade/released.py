"""The binary and the package of an earlier commit, built from the repository's own history."""

import fcntl
import glob
import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# Oldest first. Their data opens in every later version, and their clusters can be upgraded in place.
RELEASES = ("d854916", "e2d60fe", "9b2948c", "ecc4a477", "e7457e30")


def includes(commit: str, release: str) -> bool:
    return subprocess.run(["git", "-C", ROOT, "merge-base", "--is-ancestor", release, commit], check=False).returncode == 0


def build(folder: str, *targets: str, options: tuple[str, ...] = ()) -> None:
    """The release build of the sources there."""
    # So what another tree has compiled already need not be compiled again.
    environment = {**os.environ, "CCACHE_BASEDIR": folder, "CCACHE_NOHASHDIR": "1"}
    for command in (["cmake", "--preset", "release", *options], ["cmake", "--build", "--preset", "release", "--target", *targets]):
        done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{' '.join(command)} in {folder}:\n{done.stdout}{done.stderr}")


def binary(commit: str) -> str:
    """Built once, in build/released/<commit>."""
    folder = os.path.join(ROOT, "build", "released", commit)
    os.makedirs(folder, exist_ok=True)
    with open(os.path.join(folder, "lock"), "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(os.path.join(folder, "built")):
            print(f"building {commit} in {os.path.relpath(folder, ROOT)}", flush=True)
            archive = subprocess.run(["git", "-C", ROOT, "archive", commit], check=True, stdout=subprocess.PIPE)
            subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
            build(folder, "pintle", options=("-DPINTLE_TESTS=OFF", "-DPINTLE_BENCH=OFF"))
            with open(os.path.join(folder, "built"), "w", encoding="ascii"):
                pass
    return os.path.join(folder, "build", "release", "pintle")


def package(commit: str) -> str:
    """The Debian package, by that commit's own deploy/package. Built once, in build/released/<commit>-package."""
    clone = os.path.join(ROOT, "build", "released", commit + "-package")
    pattern = os.path.join(glob.escape(clone), "build", "package", "pintle_*.deb")
    if not os.path.exists(clone):
        subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, clone], check=True)
    if not glob.glob(pattern):
        subprocess.run(["git", "-C", clone, "checkout", "--quiet", commit], check=True)
        subprocess.run([os.path.join(clone, "deploy", "package")], check=True)
    return glob.glob(pattern)[0]
