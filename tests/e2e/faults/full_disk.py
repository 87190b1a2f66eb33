"""Members on small file systems that the tests fill."""

import errno
import os
import shutil

from tests.e2e.faults.fault_cluster import FaultTest
from tests.lib import http1
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import run

NO_SPACE = "etcdserver: mvcc: database space exceeded"


def mount_small_disk(test, folder, megabytes):
    """Until the end of the test, which is skipped if it may not mount."""
    mounted = run("mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", folder, check=False)
    if mounted.returncode != 0:
        test.skipTest("no right to mount: " + mounted.stderr.strip())
    test.addCleanup(run, "umount", "--lazy", folder, check=False)


class FullDisk(FaultTest):
    """What the tests on small disks share."""

    def on_small_disk(self, i, megabytes, log_elsewhere=False):
        """Member i goes on with its files on a file system of that size, all or without its log."""
        folder, aside = self.cluster.data_dir(i), self.cluster.data_dir(i) + ".aside"
        self.assertTrue(self.cluster.members[i].stop(), "SIGTERM ended it")
        os.rename(folder, aside)
        os.mkdir(folder)
        mount_small_disk(self, folder, megabytes)
        if log_elsewhere:
            os.rename(os.path.join(aside, "member", "log"), aside + ".log")
            os.symlink(aside + ".log", os.path.join(aside, "member", "log"))
        shutil.copytree(aside, folder, dirs_exist_ok=True, symlinks=True)
        self.restart(i)
        return folder

    def fill(self, folder):
        """To the last byte; the path of what fills it."""
        ballast = os.path.join(folder, "ballast")
        with open(ballast, "wb", buffering=0) as f:
            for size in (1 << 20, 4096):
                try:
                    while True:
                        f.write(bytes(size))
                except OSError as error:
                    self.assertEqual(error.errno, errno.ENOSPC)
        return ballast

    def make_start_wait(self, folder):
        """A start needs no space unless it has a file to repair. Returns the ballast."""
        for name in ("reserve", "identity.copy"):
            os.remove(os.path.join(folder, "member", name))
        return self.fill(folder)

    def refused(self, i):
        """What a put at member i is refused with."""
        return self.cluster.etcdctl("put", "full/x", "y", check=False, endpoints=self.cluster.client_url(i)).stderr

    def wait_for_writes(self, i):
        put = {"key": encoded("full/x"), "value": encoded("y")}
        wait_for("writes", lambda: self.cluster.gateway(i).request("kv/put", put)[0] == 200)

    def wait_for_report(self, i):
        wait_for("its report", lambda: "NOSPACE" in str(self.cluster.gateway(i).request("maintenance/status")))

    def full_and_back(self, victim, log_elsewhere):
        """The disk is filled under load: reads continue, and writes if there are other members; all recovers with space."""
        load = self.start_load()
        folder = self.on_small_disk(victim, 96, log_elsewhere)
        load.more(50)
        self.cluster.etcdctl("put", "full/before", "there")
        pid = self.cluster.members[victim].pid()
        ballast = self.fill(folder)
        self.wait_for_report(victim)
        self.assertEqual(http1.get(self.cluster.client_url(victim) + "/health").status, 503)
        serving = [i for i in range(self.members) if i != victim] or [victim]
        if self.members == 1:
            alarm = {"memberID": str(self.member_id(victim)), "alarm": "NOSPACE"}
            wait_for("the alarm", lambda: alarm in self.cluster.gateway().must("maintenance/alarm").get("alarms", []))
        for i in serving:
            self.assertRegex(self.refused(i), NO_SPACE if self.members == 1 else "^$")
            for consistency in ("s", "l"):
                done = self.cluster.etcdctl("get", "full/before", "--consistency=" + consistency,
                                            endpoints=self.cluster.client_url(i))
                self.assertIn("there", done.stdout)
        deleted = self.cluster.etcdctl("del", "full/before", endpoints=self.cluster.client_url(serving[0]))
        self.assertIn("1", deleted.stdout, "what takes no room goes on")
        load.more(100)  # reads
        os.remove(ballast)
        self.wait_for_writes(victim)
        self.cluster.wait_ready(victim)
        self.assertEqual(self.cluster.etcdctl("alarm", "list").stdout, "")
        load.more(200)
        self.assertEqual(self.cluster.members[victim].pid(), pid, "without a restart")
        load.finish()
