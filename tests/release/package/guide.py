"""The code blocks of the guides in docs/, and the packages that they install."""

import os
import re
import subprocess
import tempfile

from tests.lib.processes import ROOT


def read(page: str) -> str:
    with open(os.path.join(ROOT, "docs", page), encoding="utf-8") as file:
        return file.read()


def blocks(page: str, heading: str | None = None, language: str = "sh") -> list[str]:
    """Those of one section, or of the whole page."""
    text = read(page)
    if heading:
        text = re.split(r"\n##+ ", re.split(rf"\n##+ {re.escape(heading)}\n", text)[1])[0]
    found = re.findall(rf"^```{language}\n(.*?)^```", text, re.M | re.S)
    assert found, f"no {language} block in {page}, section {heading}"
    return found


def build_package(build: str, directory: str, *flags: str) -> list[str]:
    """Runs deploy/package, and returns the files that it made."""
    done = subprocess.run([os.path.join(ROOT, "deploy", "package"), "--build", build, "--out", directory, *flags], check=True,
                          stdout=subprocess.PIPE, text=True)
    return [line for line in done.stdout.splitlines() if line.startswith("/")]


def make_later_version(package: str) -> None:
    """Rebuilds the package in place as a later version, with a changed configuration file, which dpkg would ask about."""
    with tempfile.TemporaryDirectory() as root:
        subprocess.run(["dpkg-deb", "-R", package, root], check=True)
        subprocess.run(["sed", "-i", "/^Version: /s/$/.later/", root + "/DEBIAN/control"], check=True)
        with open(root + "/etc/pintle/pintle.yaml", "a", encoding="utf-8") as file:
            file.write("# later\n")
        os.remove(package)
        subprocess.run(["dpkg-deb", "-Zgzip", "-z1", "--root-owner-group", "-b", root, package], check=True, capture_output=True)
