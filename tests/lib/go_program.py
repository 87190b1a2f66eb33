"""Builds the programs that are written in Go, with Debian's Go and libraries (fetch-go)."""

import os
import subprocess

from tests.lib.processes import ROOT

BUILT = os.path.join(ROOT, "build", "go")


def environment(*package):
    """The variables for running go and gofmt; None when there is no Go. `package` is a Debian package besides client-go."""
    fetched = subprocess.run([os.path.join(ROOT, "tests/lib/fetch-go"), *package], stdout=subprocess.PIPE, text=True, check=False)
    if fetched.returncode != 0:
        return None
    go = fetched.stdout.strip()
    return {**os.environ, "PATH": os.path.join(go, "usr/bin") + os.pathsep + os.environ["PATH"], "GO111MODULE": "off",
            "GOFLAGS": "", "GOPATH": os.path.join(go, "usr/share/gocode"), "GOROOT": os.path.join(go, "usr/lib/go"),
            "GOCACHE": os.path.join(BUILT, "cache"), "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}


def build(directory, *package):
    """The path of the program in that directory of the repository; None when there is no Go to build it with."""
    variables = environment(*package)
    if variables is None:
        return None
    program = os.path.join(BUILT, os.path.basename(directory))
    subprocess.run(["go", "build", "-o", program, "."], cwd=os.path.join(ROOT, directory), env=variables, check=True)
    return program
