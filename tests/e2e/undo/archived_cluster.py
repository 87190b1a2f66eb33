"""What the tests of the archive share: a cluster with --archive, and Pintle's commands for it."""

import base64
import contextlib
import datetime
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from tests.e2e import harness
from tests.e2e.harness import Cluster, deploy


def new_key(folder, name="archive.key"):
    path = Path(folder, name)
    path.write_text(base64.b64encode(os.urandom(32)).decode() + "\n")
    return str(path)


def run_pintle(*arguments, status=0, environment=None):
    """Its output and errors."""
    done = subprocess.run([deploy.BINARY, *arguments], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=180, check=False)
    assert done.returncode == status, f"pintle {' '.join(arguments)}: exit {done.returncode}\n{done.stdout}"
    return done.stdout


def pairs(cluster, *flags):
    """All keys with their values, revisions and leases."""
    return json.loads(cluster.etcdctl("get", "", "--prefix", "-w", "json", *flags).stdout).get("kvs", [])


def put(cluster, key, value="v", *flags):
    """Returns the revision."""
    return json.loads(cluster.etcdctl("put", key, "-w", "json", *flags, stdin=value).stdout)["header"]["revision"]


class Archived:
    """For a TestCase with `folder` and `cluster`."""

    eventually = harness.ClusterTest.eventually

    def pintle(self, *arguments, status=0, cluster=None, member=0):
        return run_pintle(*arguments, "--", *(cluster or self.cluster).members[member].arguments[1:], status=status)

    def status(self, cluster=None):
        flags = (cluster or self.cluster).members[0].arguments[1:]
        return json.loads(subprocess.run([deploy.BINARY, "status", "--json", "--", *flags], capture_output=True,
                                         text=True, timeout=60, check=False).stdout)

    def wait_archived(self, revision, cluster=None):
        def reached():
            archive = self.status(cluster)["archive"]
            return archive and archive["newest"] and archive["newest"]["revision"] >= revision and archive
        return self.eventually(f"revision {revision} to be archived", reached, 90)

    def wait_finding(self, topic, pattern, cluster=None):
        self.eventually(f"the finding {pattern}", lambda: any(
            each["topic"] == topic and re.search(pattern, each["message"]) for each in self.status(cluster)["findings"]), 90)

    def new_cluster(self, members=1, extra=()):
        """Not yet started."""
        cluster = Cluster(tempfile.mkdtemp(dir=self.folder), members, extra=extra)
        self.addCleanup(cluster.stop)
        return cluster

    @contextlib.contextmanager
    def past(self, *arguments):
        """Yields a function that runs a shell command with the variables of `pintle archive serve`."""
        with subprocess.Popen([deploy.BINARY, "archive", "serve", *arguments, "--", *self.cluster.members[0].arguments[1:]],
                              stdout=subprocess.PIPE, text=True) as server:
            try:
                variables = [server.stdout.readline() for _ in range(3)][-1].strip()
                self.assertTrue(variables.startswith(". "), variables)

                def shell(command):
                    return subprocess.run(["sh", "-c", f"{variables}\n{command}".replace("kubectl", deploy.KUBECTL)], text=True,
                                          env={**os.environ, "HOME": self.folder}, stdout=subprocess.PIPE,
                                          stderr=subprocess.STDOUT, timeout=60, check=False).stdout
                yield shell
            finally:
                server.send_signal(signal.SIGINT)
        self.assertEqual(server.returncode, 0)
        self.assertFalse(os.path.exists(variables[2:]), "the credentials outlive the server")


def now():
    """Some way from the writes before and after it: the archive rounds times to 10 ms."""
    time.sleep(0.3)
    moment = datetime.datetime.now(datetime.timezone.utc).isoformat()
    time.sleep(0.3)
    return moment


class ArchiveTest(Archived, unittest.TestCase):
    """Each test starts its own clusters, which share one archive."""

    leader = harness.ClusterTest.leader

    def start(self, *extra, members=1):
        self.cluster = self.new_cluster(members, [f"--archive={self.archive}", *extra])
        self.cluster.start()
        return self.wait_archived(1)

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="pintle-e2e-")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.archive = Path(self.folder, "archive")

    def restored(self, *flags, members=1, extra=()):
        cluster = self.new_cluster(members, extra)
        for i in range(members):
            self.pintle("snapshot", "restore", str(self.archive), *flags, cluster=cluster, member=i)
        cluster.start()
        return cluster

    def segments(self):
        """Those with records, in order."""
        files = sorted(self.archive.glob("*/log/*/*"), key=lambda path: path.name)
        return [path for path in files if path.name.split("-")[0] <= path.name.split("-")[1]]

    def export(self, *flags, status=0):
        return self.pintle("archive", "export", f"{self.folder}/export.db", *flags, status=status)

    @contextlib.contextmanager
    def outage(self):
        self.archive.rename(f"{self.archive}.away")
        self.archive.write_text("not a directory")
        yield
        self.archive.unlink()
        os.rename(f"{self.archive}.away", self.archive)
