"""The shared libraries of a program, for the image and the tarball."""

import os
import re
import subprocess


def run(*command: str) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def libraries(*programs: str) -> list[str]:
    """The paths that the dynamic loader opens, its own included."""
    listing = run("ldd", *programs)
    if missing := re.findall(r"(\S+) => not found", listing):
        raise SystemExit(f"libraries are not installed: {' '.join(missing)}")
    return sorted(set(re.findall(r"(/\S+) \(0x", listing)))


def libcurl() -> str:
    if not (found := re.search(r"libcurl\.so\.4 .*=> (\S+)", run("/sbin/ldconfig", "-p"))):
        raise SystemExit("libcurl is not installed")
    return found.group(1)


def owner(library: str) -> str | None:
    """The Debian package, which may list the file with or without /usr."""
    path = library.removeprefix("/usr")
    found = subprocess.run(["dpkg", "-S", path, "/usr" + path], capture_output=True, text=True, check=False).stdout
    match = re.search(r"^([^:\s]+):", found, re.M)
    return match.group(1) if match else None


def copyright_file(package: str) -> str:
    return os.path.realpath(f"/usr/share/doc/{package}/copyright")
