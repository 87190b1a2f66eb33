"""What the tests of the archive share: a cluster with --archive, and Pintle's commands for it."""

import base64
import contextlib
import datetime
import json
import os
import re
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from tests.lib import timers
from tests.lib.cluster import ClusterTest, EtcdCluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd_servers import ALL_KEYS
from tests.lib.member import wait_ready
from tests.lib.processes import BINARY, KUBECTL, pintle, run, temporary_directory

# In seconds. The intervals between looks and between bases follow a short --archive-retention down to the segments' one.
QUICK_ARCHIVE = {"archive.segment": 0.25, "archive.poll": 0.05, "archive.reopen": 0.25}


def new_key(folder, name="archive.key"):
    path = Path(folder, name)
    path.write_text(base64.b64encode(os.urandom(32)).decode() + "\n")
    return str(path)


def run_pintle(*arguments, status=0, environment=None):
    """Its output and errors."""
    done = subprocess.run([BINARY, *arguments], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=DEADLINE, check=False)
    assert done.returncode == status, f"pintle {' '.join(arguments)}: exit {done.returncode}\n{done.stdout}"
    return done.stdout


def pairs(cluster, **options):
    """All keys with their values, revisions and leases."""
    return cluster.gateway().must("kv/range", {**ALL_KEYS, **options}).get("kvs", [])


def put(cluster, key, value="v", **options):
    """Returns the revision."""
    return int(cluster.gateway().put(key, value, **options)["header"]["revision"])


def compact(cluster, revision):
    cluster.gateway().must("kv/compaction", {"revision": revision, "physical": True})


def start_etcd(cluster, arguments):
    """Runs a real etcd in the place of the cluster's only member."""
    cluster.members[0].arguments = arguments
    cluster.members[0].start()
    wait_ready(cluster.members[0], cluster.client_url(0))


class StoreAlone(EtcdCluster):
    def member_arguments(self, i):
        return [*(flag for flag in super().member_arguments(i) if not flag.startswith("--api-listen-url")),
                f"--archive={self.archive()}"]


class Archived:
    """For a TestCase with `folder` and `cluster`."""

    def pintle(self, *arguments, status=0, cluster=None, member=0):
        return run_pintle(*arguments, "--", *(cluster or self.cluster).members[member].arguments[1:], status=status)

    def status(self, cluster=None):
        flags = (cluster or self.cluster).members[0].arguments[1:]
        return json.loads(pintle("status", "--json", "--", *flags, check=False).stdout)

    def wait_archived(self, revision, cluster=None):
        def reached():
            archive = self.status(cluster)["archive"]
            return archive and archive["newest"] and archive["newest"]["revision"] >= revision and archive
        return wait_for(f"revision {revision} to be archived", reached)

    def wait_finding(self, topic, pattern, cluster=None):
        wait_for(f"the finding {pattern}", lambda: any(
            each["topic"] == topic and re.search(pattern, each["message"]) for each in self.status(cluster)["findings"]))

    def new_cluster(self, members=1, extra=()):
        """Not yet started."""
        cluster = EtcdCluster(tempfile.mkdtemp(dir=self.folder), members, extra=extra)
        self.addCleanup(cluster.stop)
        return cluster

    @contextlib.contextmanager
    def past(self, *arguments):
        """Yields a function that runs a shell command with the variables of `pintle archive serve`."""
        with subprocess.Popen([BINARY, "archive", "serve", *arguments, "--", *self.cluster.members[0].arguments[1:]],
                              stdout=subprocess.PIPE, text=True) as server:
            try:
                variables = [server.stdout.readline() for _ in range(3)][-1].strip()
                self.assertTrue(variables.startswith(". "), variables)

                def shell(command):
                    return run("sh", "-c", f"exec 2>&1\n{variables}\n{command}".replace("kubectl", KUBECTL),
                               env={**os.environ, "HOME": self.folder}, check=False).stdout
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


class ArchivedClusterTest(Archived, ClusterTest):
    def setUp(self) -> None:
        self.wait_archived(1)  # writes before the first base have no authors and no times of their own


class ArchiveTest(Archived, unittest.TestCase):
    """Each test starts its own clusters, which share one archive."""

    shortened_timers = QUICK_ARCHIVE

    def start(self, *extra, members=1):
        self.cluster = self.new_cluster(members, [f"--archive={self.archive}", *extra])
        self.cluster.start()
        return self.wait_archived(1)

    def setUp(self):
        timers.shorten(self.addCleanup, self.shortened_timers)
        self.folder = temporary_directory(self.addCleanup)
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
