"""Builds the programs of this folder that are written in Go, with Debian's Go and client-go (fetch-go)."""

import os
import subprocess

from tests.lib.processes import ROOT

HERE = os.path.dirname(os.path.abspath(__file__))
BUILT = os.path.join(ROOT, "build", "judge")


def build(name):
    """The path of the program in folder `name`; None when there is no Go to build it with."""
    fetched = subprocess.run([os.path.join(HERE, "fetch-go")], stdout=subprocess.PIPE, text=True, check=False)
    if fetched.returncode != 0:
        return None
    go = fetched.stdout.strip()
    environment = {**os.environ, "GO111MODULE": "off", "GOFLAGS": "", "GOPATH": os.path.join(go, "usr/share/gocode"),
                   "GOROOT": os.path.join(go, "usr/lib/go"), "GOCACHE": os.path.join(BUILT, "cache"),
                   "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
    program = os.path.join(BUILT, name)
    subprocess.run([os.path.join(go, "usr/bin/go"), "build", "-o", program, "."], cwd=os.path.join(HERE, name),
                   env=environment, check=True)
    return program
