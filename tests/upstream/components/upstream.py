"""Upstream's kube-controller-manager and kube-scheduler on a cluster of ours: a member or more with the façade, simulated
nodes, and nobody else's controllers. What they complain about is read from their logs."""

import collections
import contextlib
import json
import os
import re
import subprocess

from tests.lib.kube_apiserver import find_program
from tests.lib.cluster import Cluster
from tests.lib.processes import BINARY, Process, temporary_directory

PROGRAMS = ("kube-controller-manager", "kube-scheduler")
# klog: severity, month and day, time, thread, source] text
KLOG = re.compile(r"^([EWF])\d{4} [\d:.]+ +\d+ ([\w.-]+:\d+)\] (.*)")
# What differs from one line to the next of the same complaint.
CHANGING = re.compile(r'\b[0-9a-f]{8}-[0-9a-f-]{27}\b|\b\d+(\.\d+)?(ms|µs|s|m)?\b|-[bcdfghjklmnpqrstvwxz2456789]{5}\b')


def find_programs(folder):
    """The two programs' paths: in `folder`, or beside conda-forge's kube-apiserver without one."""
    folder = folder or os.path.dirname(find_program())
    return [find_program(os.path.join(folder, name)) for name in PROGRAMS]


def insecure_port(program):
    """The flag that closes it, where the release still has one."""
    told = subprocess.run([program, "--help"], capture_output=True, text=True, check=False).stdout
    return ["--port=0"] if re.search(r"^ *--port ", told, re.MULTILINE) else []


class Upstream:
    """The cluster and the two programs; `with` starts and ends them."""

    def __init__(self, programs, members, nodes):
        self.cleanups = contextlib.ExitStack()
        self.folder = temporary_directory(self.cleanups.callback)
        self.nodes = nodes
        self.cluster = Cluster(self.folder, members)
        server = "--server=" + ",".join(self.cluster.api_urls())
        self.kubelets = Process("nodes", self.folder, [
            BINARY, "controllers", server, "--controllers=", f"--simulated-nodes={nodes}"])
        # No ports, and no folder made on this machine. All else is as its makers chose it, protobuf included.
        flags = {name: [f"--kubeconfig={self.cluster.kubeconfig()}", "--secure-port=0", *insecure_port(path)]
                 for path, name in zip(programs, PROGRAMS)}
        flags["kube-controller-manager"].append(f"--flex-volume-plugin-dir={self.folder}/volumes")
        self.judges = [Process(name, self.folder, [path, *flags[name]])
                       for path, name in ((path, os.path.basename(path)) for path in programs)]

    def __enter__(self):
        try:
            self.cluster.start()
            for process in [self.kubelets, *self.judges]:
                process.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for process in [*self.judges, self.kubelets]:
            process.stop()
        self.cluster.stop()
        self.cleanups.close()

    def kubectl(self, *arguments, **keywords):
        return self.cluster.kubectl(*arguments, **keywords).stdout

    def apply(self, manifest):
        """`manifest`: an object as Python has it."""
        return self.kubectl("create", "-f", "-", stdin=json.dumps(manifest))

    def get(self, path):
        """The object or list at a path of the API; None when there is none."""
        status, value = self.cluster.api().request("GET", path)
        return value if status == 200 else None

    def ended(self):
        """Names of the programs that are no longer there."""
        return [p.name for p in [*self.judges, self.kubelets] if p.pid() is None]

    def complaints(self):
        """(program, how often, severity, source, text) of warnings and errors, alike ones once, the most frequent first."""
        out = []
        for process in self.judges:
            counts, first = collections.Counter(), {}
            with open(process.log_file, encoding="utf-8", errors="replace") as log:
                for line in log:
                    found = KLOG.match(line)
                    if not found:
                        continue
                    key = (found[1], found[2], CHANGING.sub("…", found[3]))
                    counts[key] += 1
                    first.setdefault(key, found[3])
            out += [(process.name, count, key[0], key[1], first[key]) for key, count in counts.most_common()]
        return out
